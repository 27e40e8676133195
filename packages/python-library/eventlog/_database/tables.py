"""Finds eventlog's tables among the schemas of a database."""

from collections.abc import Callable
from typing import NamedTuple

from eventlog._base.errors import Error
from eventlog._database.link import Link

_EXISTS = """SELECT 1 FROM pg_class JOIN pg_namespace ON relnamespace = pg_namespace.oid
    WHERE quote_ident(nspname) = :schema AND relname = :name"""

_FIND = """SELECT coalesce((SELECT CAST(CAST(relnamespace AS regnamespace) AS text) FROM pg_class
                             WHERE oid = to_regclass(:name)), quote_ident(current_schema())),
    EXISTS (SELECT FROM pg_class JOIN pg_namespace ON relnamespace = pg_namespace.oid
            WHERE nspname = 'public' AND relname = :name AND has_schema_privilege(pg_namespace.oid, 'USAGE')
              AND has_table_privilege(pg_class.oid, 'SELECT'))"""


class TableName(NamedTuple):
    schema: str  # quoted if necessary; empty in SQLite
    name: str  # needs no quotes

    def __str__(self) -> str:
        return f"{self.schema}.{self.name}" if self.schema else self.name

    def sibling(self, name: str) -> TableName:
        return TableName(self.schema, name)

    def exists(self, link: Link) -> bool:
        if link.dialect == "sqlite":
            return bool(link.execute("SELECT 1 FROM sqlite_master WHERE name = :name", name=self.name))
        return bool(link.execute(_EXISTS, schema=self.schema, name=self.name))


def locate(link: Link, name: str, has_our_position: Callable[[TableName], bool]) -> TableName:
    """Returns the table that the connection's search_path finds, or else where it would be created.

    Releases up to 0.2.0 ignored the search_path, so a table in `public` is chosen if only it has our position.
    """
    if link.dialect == "sqlite":
        return TableName("", name)
    [(schema, is_in_public)] = link.execute(_FIND, name=name)
    found, public = TableName(schema or "", name), TableName("public", name)
    is_ours = found == public or (schema is not None and found.exists(link) and has_our_position(found))
    if not is_ours and is_in_public and has_our_position(public):
        return public
    if schema is None:
        raise Error(f"cannot create the table {name}: no schema of the connection's search_path exists")
    return found
