"""The names of the task framework that the project uses: `django.tasks`, or its backport."""

from typing import TYPE_CHECKING

import django
from django.conf import settings

try:
    if (
        TYPE_CHECKING
        or django.VERSION < (6,)
        or any(app.partition(".")[0] == "django_tasks" for app in settings.INSTALLED_APPS)
    ):
        from django_tasks import task_backends
        from django_tasks.backends.base import BaseTaskBackend
        from django_tasks.base import Task, TaskContext, TaskError, TaskResult, TaskResultStatus
        from django_tasks.exceptions import InvalidTaskError as InvalidTask
        from django_tasks.exceptions import TaskResultDoesNotExist
        from django_tasks.signals import task_enqueued, task_finished, task_started
        from django_tasks.utils import normalize_json
    else:
        from django.tasks import task_backends
        from django.tasks.backends.base import BaseTaskBackend
        from django.tasks.base import Task, TaskContext, TaskError, TaskResult, TaskResultStatus
        from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
        from django.tasks.signals import task_enqueued, task_finished, task_started
        from django.utils.json import normalize_json
except ModuleNotFoundError as error:
    message = "eventlog.django needs Django 6, or Django 5.2 with django-tasks: install the extra eventlog-db[django]"
    raise ModuleNotFoundError(message, name=error.name) from error

TASKS_LOGGER = Task.__module__.rpartition(".")[0]

__all__ = [
    "TASKS_LOGGER",
    "BaseTaskBackend",
    "InvalidTask",
    "Task",
    "TaskContext",
    "TaskError",
    "TaskResult",
    "TaskResultDoesNotExist",
    "TaskResultStatus",
    "normalize_json",
    "task_backends",
    "task_enqueued",
    "task_finished",
    "task_started",
]
