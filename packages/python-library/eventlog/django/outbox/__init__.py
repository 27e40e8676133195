"""The Django application whose migration creates the outbox table."""
