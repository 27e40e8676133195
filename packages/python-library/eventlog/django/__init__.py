"""A backend for Django's task framework, and the management command `eventlog_worker`.

    INSTALLED_APPS = [..., "eventlog.django"]
    TASKS = {
        "default": {
            "BACKEND": "eventlog.django.backend.EventlogBackend",
            "OPTIONS": {"directory": BASE_DIR / "jobs"},
        },
    }

It uses `django.tasks` of Django 6, or the backport django-tasks if Django is older or "django_tasks" is an installed
application.
"""

from importlib.util import find_spec

if find_spec("django") is None:
    raise ModuleNotFoundError("eventlog.django needs Django: install the extra eventlog-db[django]", name="django")


class TaskAborted(Exception):
    """In `TaskResult.errors`: an attempt or a job has ended without an exception from the task.

    For example, the worker died, the attempt exceeded its time limit, or the job was cancelled.
    """
