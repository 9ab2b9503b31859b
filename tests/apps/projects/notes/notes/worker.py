# SPDX-License-Identifier: Apache-2.0
"""The configuration of `rq worker`.  It loads Django once, not for each job."""
import django
from django.conf import settings

django.setup()
REDIS_URL = settings.REDIS_URL
