"""Errors, argument validation, times and waits. Nothing here uses a log."""
