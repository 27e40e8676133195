"""The project that django_runner.py runs. Its files are in the working directory."""

import json
import os
from pathlib import Path
from urllib.parse import parse_qsl

FRAMEWORK = os.environ["TASK_FRAMEWORK"]

INSTALLED_APPS = ["eventlog.django", "shop", *(["django_tasks"] if FRAMEWORK == "django_tasks" else [])]
ROOT_URLCONF = "site_wsgi"
ALLOWED_HOSTS = ["localhost"]
SECRET_KEY = "for tests"
TIME_ZONE = "Europe/Berlin"
DATABASES = {
    "default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db.sqlite3"},
    "stock": {"ENGINE": "django.db.backends.sqlite3", "NAME": "stock.sqlite3"},
}
if server := dict(parse_qsl(os.environ.get("POSTGRES", ""))):
    DATABASES["default"] = {"ENGINE": "django.db.backends.postgresql", **{k.upper(): v for k, v in server.items()}}
TASKS = {
    "default": {
        "BACKEND": "eventlog.django.backend.EventlogBackend",
        "QUEUES": ["urgent", "default"],
        "OPTIONS": {
            "directory": Path.cwd() / "jobs",
            "tries": 2,
            "backoff": 0.001,
            "keep": 3600 * 24 * 30,
            "imports": ["shop.elsewhere"],
            "tasks": {f"shop.tasks.{name}": {"time_limit": 0.05, "tries": 1} for name in ("hang", "hang_in_thread")},
            **json.loads(os.environ.get("TASK_OPTIONS", "{}")),
        },
    },
}
if "database" in os.environ.get("TASK_OPTIONS", ""):
    INSTALLED_APPS.append("eventlog.django.outbox")  # as a project that also opens an outbox itself
