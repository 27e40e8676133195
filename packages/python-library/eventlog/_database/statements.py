"""Runs statements on a connection of any driver.

A statement is a single one, with parameters of the form `:name`. asyncpg converts no types, so pass an array as a list,
and cast a parameter whose type PostgreSQL cannot infer.
"""

import re
import sys
from collections.abc import Callable, Generator, Mapping
from contextlib import closing
from functools import lru_cache, partial
from typing import Any, Literal, NamedTuple

from eventlog._database.kinds import is_async_session, is_django, is_instance, is_session, kind_of

type Rows = list[tuple[Any, ...]]


class Statement(NamedTuple):
    sql: str
    parameters: Mapping[str, object] | list[Mapping[str, object]]
    """With a list, which only SQLite accepts, the statement runs once for each element."""


type Steps[T] = Generator[Statement, Rows, T]
"""Yields statements, and receives their rows. This lets synchronous and asynchronous calls share their logic."""

type _Style = Literal["named", "percent", "dollar"]
_ENGINE_STYLES: dict[str, _Style] = {"pysqlite": "named", "aiosqlite": "named", "asyncpg": "dollar"}
_TOKEN = re.compile(r"""'[^']*'|"[^"]*"|(?<![:\w]):(\w+)""")


def statement(sql: str, **parameters: object) -> Statement:
    return Statement(sql, parameters)


def run[T](target: Any, steps: Steps[T], engine: Any = None) -> T:
    """Runs the steps in the open transaction of a connection, cursor or session.

    `engine` selects the connection of a session that has several.
    """
    return drive(steps, partial(execute, _connection_of(target, engine)))


def drive[T](steps: Steps[T], execute: Callable[[Statement], Rows]) -> T:
    try:
        step = next(steps)
        while True:
            step = steps.send(execute(step))
    except StopIteration as end:
        return end.value  # type: ignore[no-any-return]


async def arun[T](target: Any, steps: Steps[T], engine: Any = None) -> T:
    """As `run`, for asynchronous drivers."""
    if is_instance(target, "sqlalchemy.ext.asyncio", "async_scoped_session"):
        target = target()
    if is_async_session(target) or is_instance(target, "sqlalchemy.ext.asyncio", "AsyncConnection"):
        return await target.run_sync(run, steps, engine)  # type: ignore[no-any-return]
    connection = target.connection if is_instance(target, "psycopg", "AsyncCursor") else target
    if not is_instance(connection, "psycopg", "AsyncConnection") and not is_instance(
        connection, "asyncpg", "Connection"
    ):
        raise TypeError(
            "expected an AsyncSession, an AsyncConnection, or a connection of asyncpg or async psycopg, not "
            f"{type(target).__name__}"
        )
    try:
        step = next(steps)
        while True:
            step = steps.send(await aexecute(connection, step))
    except StopIteration as end:
        return end.value  # type: ignore[no-any-return]


def execute(connection: Any, step: Statement) -> Rows:
    """Takes a connection of a synchronous driver, SQLAlchemy or Django."""
    if is_instance(connection, "sqlalchemy.engine", "Connection"):
        result = connection.exec_driver_sql(*_in_style(step, _ENGINE_STYLES.get(connection.dialect.driver, "percent")))
        return [tuple(row) for row in result] if result.returns_rows else []
    cursor, style = _new_cursor(connection)
    with closing(cursor):
        (cursor.executemany if isinstance(step.parameters, list) else cursor.execute)(*_in_style(step, style))
        return list(cursor.fetchall()) if cursor.description else []


async def aexecute(connection: Any, step: Statement) -> Rows:
    """Takes a connection of asyncpg or async psycopg."""
    if kind_of(connection) == "asyncpg":
        sql, parameters = _in_style(step, "dollar")
        return [tuple(row) for row in await connection.fetch(sql, *parameters)]
    cursor, style = _new_cursor(connection)
    async with cursor:
        await cursor.execute(*_in_style(step, style))
        return list(await cursor.fetchall()) if cursor.description else []


def binds_of(session: Any) -> dict[object, Any]:
    """Returns the session's own dictionary of engines by model, which is private before SQLAlchemy 2.1."""
    return vars(session).get("_Session__binds") or getattr(session, "binds", {})


def _connection_of(target: Any, engine: Any) -> Any:
    if is_instance(target, "sqlalchemy.orm", "scoped_session"):
        target = target()
    if is_session(target):
        binds = set(binds_of(target).values())
        if engine not in binds:
            engine = binds.pop() if target.bind is None and len(binds) == 1 else None
        return target.connection(None if engine is None else {"bind": engine})
    if is_instance(target, "sqlalchemy.engine", "Connection") or is_django(target):
        return target
    connection = target if hasattr(target, "cursor") else getattr(target, "connection", target)
    if hasattr(target, "run_sync") or kind_of(connection) in ("asyncpg", "async psycopg"):
        raise TypeError(f"{type(target).__name__} is asynchronous: await the method with the prefix 'a', as `aappend`")
    return connection


def _new_cursor(connection: Any) -> tuple[Any, _Style]:
    """The cursor returns tuples, whatever the connection's default."""
    if is_django(connection):
        return connection.cursor(), "percent"
    if (kind := kind_of(connection)) == "psycopg2":
        return connection.cursor(cursor_factory=sys.modules["psycopg2.extensions"].cursor), "percent"
    cursor = connection.cursor()
    if kind == "sqlite3":
        cursor.row_factory = None
        return cursor, "named"
    cursor.row_factory = sys.modules["psycopg.rows"].tuple_row
    return cursor, "dollar" if is_instance(cursor, "psycopg", "RawCursor", "AsyncRawCursor") else "percent"


def _in_style(step: Statement, style: _Style) -> tuple[str, Any]:
    if style == "named":
        return step
    sql, names = _translate(step.sql, style)
    if style == "percent":
        return sql, step.parameters
    assert not isinstance(step.parameters, list)
    return sql, tuple(step.parameters[name] for name in names)


@lru_cache(256)
def _translate(sql: str, style: _Style) -> tuple[str, list[str]]:
    """Also returns the names of the parameters, in the order of their numbers."""
    numbers: dict[str, int] = {}

    def placeholder(token: re.Match[str]) -> str:
        if (name := token[1]) is None:
            return token[0]
        return f"%({name})s" if style == "percent" else f"${numbers.setdefault(name, len(numbers) + 1)}"

    return _TOKEN.sub(placeholder, sql.replace("%", "%%") if style == "percent" else sql), list(numbers)
