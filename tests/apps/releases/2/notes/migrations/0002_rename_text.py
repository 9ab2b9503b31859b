# SPDX-License-Identifier: Apache-2.0
"""Renames a column.  Version 1 cannot read the table afterwards."""
from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("notes", "0001_initial")]
    operations = [migrations.RenameField("Note", "text", "body")]
