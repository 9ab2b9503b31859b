# SPDX-License-Identifier: Apache-2.0
"""The login page, the list of notes, the form for a new one, and the uploads."""
from django.conf import settings
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import LoginView
from django.db.migrations.recorder import MigrationRecorder
from django.forms import modelform_factory
from django.shortcuts import redirect, render
from django.urls import path
from django.views.static import serve
from redis import Redis
from rq import Queue

from notes import RELEASE
from notes.models import Note, complete_note

NoteForm = modelform_factory(Note, exclude=["words"])
queue = Queue(connection=Redis.from_url(settings.REDIS_URL))


def index(request):
    schema = MigrationRecorder.Migration.objects.filter(app="notes").count()
    return render(request, "page.html", {"notes": list(Note.objects.values_list()), "title": settings.SITE_NAME,
                                         "release": RELEASE, "schema": schema})


@login_required
def new(request):
    form = NoteForm(request.POST or None, request.FILES or None)
    if not form.is_valid():
        return render(request, "page.html", {"form": form})
    queue.enqueue(complete_note, form.save().pk)
    return redirect("/")


urlpatterns = [path("", index), path("new/", new),
               path("media/<path:path>", serve, {"document_root": settings.MEDIA_ROOT}),
               path("accounts/login/", LoginView.as_view(template_name="page.html"))]
