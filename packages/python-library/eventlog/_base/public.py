"""Marks the classes that the package exports."""


def public[T: type](kind: T) -> T:
    """Makes tracebacks, `help` and pickles name the class as users import it."""
    kind.__module__ = "eventlog"
    return kind
