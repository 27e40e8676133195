"""The task framework under test: `django.tasks` or `django_tasks`."""

from importlib import import_module

from django.conf import settings

tasks = import_module(settings.FRAMEWORK)
exceptions = import_module(f"{settings.FRAMEWORK}.exceptions")
signals = import_module(f"{settings.FRAMEWORK}.signals")
