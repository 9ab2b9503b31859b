# SPDX-License-Identifier: Apache-2.0
"""The login page, and the list of notes with the form for a new one."""
import django
from django.conf import settings
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import LoginView
from django.forms import modelform_factory
from django.shortcuts import redirect, render
from django.urls import path
from redis import Redis
from rq import Queue

from notes.models import Note, count_words

NoteForm = modelform_factory(Note, exclude=["words"])
queue = Queue(connection=Redis.from_url(settings.REDIS_URL or "redis://"))


def index(request):
    return render(request, "page.html", {"notes": list(Note.objects.values_list()), "title": settings.SITE_NAME,
                                         "version": django.get_version()})


@login_required
def new(request):
    form = NoteForm(request.POST or None)
    if not form.is_valid():
        return render(request, "page.html", {"form": form})
    queue.enqueue(count_words, form.save().pk)
    return redirect("/")


urlpatterns = [path("", index), path("new/", new),
               path("accounts/login/", LoginView.as_view(template_name="page.html"))]
