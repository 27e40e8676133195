"""Tells the errors of a database's own condition from those that a record causes."""

# The connection, a server that has become read-only, a conflict with another transaction, resources, a lock timeout, a
# shutdown, and I/O. A statement timeout is not among them, because the record may be its cause.
_POSTGRES_STATES = ("08", "25006", "25P03", "40", "53", "55P03", "57P", "58")
_SQLITE_NAMES = ("SQLITE_BUSY", "SQLITE_LOCKED", "SQLITE_NOMEM", "SQLITE_READONLY", "SQLITE_IOERR", "SQLITE_FULL")


def is_outage(error: BaseException | None) -> bool:
    """SQLAlchemy and Django raise their own exceptions from those of the driver."""
    while error is not None:
        state = getattr(error, "sqlstate", None) or getattr(error, "pgcode", None)
        if (
            str(state).startswith(_POSTGRES_STATES)
            or str(getattr(error, "sqlite_errorname", None)).startswith(_SQLITE_NAMES)
            or getattr(error, "connection_invalidated", False)
        ):
            return True
        error = error.__cause__
    return False
