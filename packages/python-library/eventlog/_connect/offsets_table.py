"""The table in which a database keeps the offsets of its inboxes. The C++ library uses the same one."""

from collections.abc import Iterable

from eventlog import _core
from eventlog._base.errors import Error
from eventlog._connect.claims import Action, Claim, ClaimRow, TableState
from eventlog._database.link import Link
from eventlog._database.tables import TableName, locate
from eventlog._topics.log_state import LogState

type Place = tuple[str, int]  # a topic and a partition
type Positions = dict[Place, _core.Position]

_CREATE = """CREATE TABLE {table} (connector text, topic text, partition int, next_offset bigint NOT NULL,
    leader_epoch int NOT NULL, metadata text NOT NULL, PRIMARY KEY (connector, topic, partition))"""

_READ = "SELECT topic, partition, next_offset, leader_epoch, metadata FROM {table} WHERE connector = :name"

# An inbox that was suspended and replaced may still finish its batch, so the update is conditional.
_MOVE = """INSERT INTO {table} AS stored VALUES (:name, :topic, :partition, :offset, :epoch, :topic_id)
    ON CONFLICT (connector, topic, partition)
    DO UPDATE SET next_offset = :offset, leader_epoch = :epoch, metadata = :topic_id
    WHERE stored.next_offset = :previous"""


def by_place(positions: Iterable[_core.Position]) -> Positions:
    return {(position.topic, position.partition): position for position in positions}


class OffsetsTable:
    """The rows of one inbox. The `metadata` of a position is the ID of its topic."""

    def __init__(self, log: LogState, name: str) -> None:
        self.stored: Positions = {}
        self._log = log
        self._name = name
        self._claim = Claim(log, name)

    def open(self, link: Link, starts: Positions, adopts: bool) -> None:
        """Claims the rows, and reads them. `starts` has the first offset of each partition of the inbox."""
        self._link = link
        in_log = by_place(self._log.native.positions(self._name))
        known = [each for place, each in in_log.items() if place in starts and each.offset > starts[place].offset]
        with link.transaction(writes=True):
            self._table = locate(link, "eventlog_offsets", lambda table: any(map(self._is_ours, self._read(table))))
            row = ClaimRow(link, self._table, "inbox", self._name)
            row.lock()
            exists = self._table.exists(link)
            found = self._read(self._table) if exists else []
            state = TableState(exists, bool(found), bool(found) and not any(map(self._is_ours, found)))
            owner = self._log.native.lineage()
            action = self._claim.take(row, owner, state, knows_position=bool(known), adopts=adopts)
            if not exists:
                link.execute(_CREATE.format(table=self._table))
            self.stored = by_place(found)
            if action in (Action.DISCARD, Action.ADOPT):
                link.execute(f"DELETE FROM {self._table} WHERE connector = :name", name=self._name)
                self.stored = {}
                self.stored = self.move(by_place(known))
        for place, position in self.stored.items():
            if place in starts:
                self._check_topic(position)

    def move(self, ends: Positions) -> Positions:
        """Runs in the open transaction. Returns the value for `stored` after the commit."""
        self._claim.check()
        for place, end in ends.items():
            if (previous := self.stored.get(place)) is not None:
                self._check_topic(previous)
            end.metadata = self._log.native.topic_id(end.topic)
            if not self._link.change(
                _MOVE.format(table=self._table),
                name=self._name,
                topic=end.topic,
                partition=end.partition,
                offset=end.offset,
                epoch=end.leader_epoch,
                topic_id=end.metadata,
                previous=-1 if previous is None else previous.offset,
            ):
                raise Error(f"another client has changed the stored offsets of {self._name}", "CONFLICT")
        return self.stored | ends

    def with_remedy(self, error: Error) -> Error:
        """For an error from resuming at the stored offsets. `Log.health` would omit a note."""
        message = f"{error}. To continue at the log's position, {self._claim.remedy()}"
        if error.reason in ("LOG_TRUNCATED", "BEYOND_HIGH_WATERMARK"):
            message += (
                ". Records that are produced again after a restore are then applied again, unless the handler "
                "deduplicates by the header `id`"
            )
        return type(error)(message, error.reason, error.offset)

    def _read(self, table: TableName) -> list[_core.Position]:
        return [_core.Position(*row) for row in self._link.execute(_READ.format(table=table), name=self._name)]

    def _is_ours(self, stored: _core.Position) -> bool:
        native = self._log.native
        return not stored.metadata or (
            stored.topic in native.topics() and stored.metadata == native.topic_id(stored.topic)
        )

    def _check_topic(self, stored: _core.Position) -> None:
        if stored.metadata and stored.metadata != self._log.native.topic_id(stored.topic):
            raise Error(
                f"topic {stored.topic} was recreated, and the database has records of the old one. To apply the new "
                "one from its start, call `adopt()`"
            )
