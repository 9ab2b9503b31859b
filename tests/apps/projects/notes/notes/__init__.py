# SPDX-License-Identifier: Apache-2.0
"""A Django project: users post notes with pictures, and a worker counts the words and makes thumbnails."""
RELEASE = 1
