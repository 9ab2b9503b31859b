# SPDX-License-Identifier: Apache-2.0
"""Django's defaults, with addresses and secrets from the environment."""
import os

SECRET_KEY = os.environ["SECRET_KEY"]
SITE_NAME = os.getenv("SITE_NAME")
REDIS_URL = os.getenv("REDIS_URL")
ALLOWED_HOSTS = [os.getenv("DOMAIN", "localhost")]
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "HOST": os.getenv("POSTGRES_HOST"),
                         "NAME": os.getenv("POSTGRES_DB"), "USER": os.getenv("POSTGRES_USER"),
                         "PASSWORD": os.getenv("POSTGRES_PASSWORD")}}
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "notes"]
MIDDLEWARE = ["django.contrib.sessions.middleware.SessionMiddleware", "django.middleware.common.CommonMiddleware",
              "django.middleware.csrf.CsrfViewMiddleware", "django.contrib.auth.middleware.AuthenticationMiddleware"]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}]
LOGGING = {"version": 1, "handlers": {"console": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["console"]}}
MEDIA_ROOT = "/app/media"
ROOT_URLCONF = "notes.urls"
LOGIN_REDIRECT_URL = "/"
