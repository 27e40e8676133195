"""Converts annotated values to JSON and back, for events, snapshots and the arguments of tasks."""
