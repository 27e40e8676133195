"""Recognizes the objects of drivers, without importing any."""

import sys
from typing import Literal

type Dialect = Literal["sqlite", "postgres"]
type Kind = Literal["sqlite3", "psycopg2", "psycopg", "async psycopg", "asyncpg"]

DIALECTS: dict[str, Dialect] = {"sqlite": "sqlite", "postgresql": "postgres"}
"""By the names that SQLAlchemy and Django use."""

_CONNECTIONS: dict[Kind, tuple[str, str]] = {
    "sqlite3": ("sqlite3", "Connection"),
    "psycopg2": ("psycopg2.extensions", "connection"),
    "psycopg": ("psycopg", "Connection"),
    "async psycopg": ("psycopg", "AsyncConnection"),
    "asyncpg": ("asyncpg", "Connection"),
}


def is_instance(value: object, module: str, *names: str) -> bool:
    loaded = sys.modules.get(module)
    return any(isinstance(value, getattr(loaded, name, ())) for name in names)


def kind_of(connection: object) -> Kind:
    for kind, (module, name) in _CONNECTIONS.items():
        if is_instance(connection, module, name):
            return kind
    raise TypeError(f"expected a connection of sqlite3, psycopg or asyncpg, not {type(connection).__name__}")


def is_django(value: object) -> bool:
    return is_instance(value, "django.utils.connection", "ConnectionProxy") or is_instance(
        value, "django.db.backends.base.base", "BaseDatabaseWrapper"
    )


def is_session(value: object) -> bool:
    return is_instance(value, "sqlalchemy.orm", "Session")


def is_async_session(value: object) -> bool:
    return is_instance(value, "sqlalchemy.ext.asyncio", "AsyncSession")
