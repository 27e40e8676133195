"""The open log, its topics and its consumers."""
