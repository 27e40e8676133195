"""The application's label, which must not collide with a project's own "outbox"."""

from django.apps import AppConfig


class EventlogOutboxConfig(AppConfig):
    name = "eventlog.django.outbox"
    label = "eventlog_outbox"
