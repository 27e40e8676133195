"""The Django application, which provides the management command."""

from django.apps import AppConfig


class EventlogConfig(AppConfig):
    name = "eventlog.django"
    label = "eventlog"
