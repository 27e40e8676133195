"""The Django application, which provides the management command and the migration."""

from importlib import import_module

from django.apps import AppConfig


class EventlogConfig(AppConfig):
    name = "eventlog.django"
    label = "eventlog"

    def ready(self) -> None:
        import_module("eventlog.django._framework")  # `django.tasks` registers the check of backends on import
