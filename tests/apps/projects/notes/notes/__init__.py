# SPDX-License-Identifier: Apache-2.0
"""A Django project: users write notes, and a worker counts their words."""
