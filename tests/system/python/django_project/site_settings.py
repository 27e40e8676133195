"""The project of test_django.py. Its files are in the working directory."""

import os
from pathlib import Path

FRAMEWORK = os.environ["TASK_FRAMEWORK"]

INSTALLED_APPS = ["eventlog.django", "shop", *(["django_tasks"] if FRAMEWORK == "django_tasks" else [])]
ROOT_URLCONF = "site_wsgi"
ALLOWED_HOSTS = ["localhost"]
SECRET_KEY = "for tests"
TIME_ZONE = "Europe/Berlin"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db.sqlite3"}}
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
        },
    },
}
