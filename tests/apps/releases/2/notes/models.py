# SPDX-License-Identifier: Apache-2.0
"""A note, and the job that completes it."""
from django.core.files.storage import default_storage
from django.db import models


class Note(models.Model):
    body = models.TextField()
    words = models.IntegerField(null=True)
    picture = models.FileField(blank=True)


def complete_note(key):
    note = Note.objects.get(pk=key)
    if note.picture:
        default_storage.save("thumbnails/" + note.picture.name, note.picture)
    note.words = len(note.body.split())
    note.save()
