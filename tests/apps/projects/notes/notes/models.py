# SPDX-License-Identifier: Apache-2.0
"""A note, and the job that completes it."""
from django.db import models


class Note(models.Model):
    text = models.TextField()
    words = models.IntegerField(null=True)


def count_words(key):
    note = Note.objects.get(pk=key)
    note.words = len(note.text.split())
    note.save()
