"""Runs jobs on threads, on an event loop and in child processes."""
