"""The inbox."""

from eventlog import _core
from eventlog._base.public import public
from eventlog._base.time import Duration
from eventlog._connect.connector import Connector
from eventlog._connect.dead_letters import dead_letter_topic, redrive_topic
from eventlog._connect.inbox_sink import InboxSink, Settings
from eventlog._database.driver import Driver
from eventlog._topics.log_state import LogState


@public
class Inbox(Connector):
    """Applies each record of some topics to a database exactly once, in order. Returned by `Log.inbox`.

    It skips the aborted transactions of Kafka clients. If the database is restored from a backup, it resumes at the
    restored offsets. If the log has lost records that were applied, or the database its offsets, it reports that and
    waits.
    """

    def __init__(self, log: LogState, driver: Driver, settings: Settings) -> None:
        self._topics = settings.topics
        super().__init__(log, settings.name, "inbox", driver, lambda: InboxSink(log, driver, settings))

    def catch_up(self, timeout: Duration | None = None) -> None:
        """Waits until the records that exist now are applied, in whichever process.

        Raises `TimeoutError`, or `Error` if a topic does not exist ("UNKNOWN_TOPIC") or the database belongs to another
        log ("WRONG_LOG").
        """
        native = self._log.native
        # Not read_committed, so that the ends include the records behind an open transaction.
        reader = _core.Consumer.read(
            native, [*self._topics, redrive_topic(self.name) + "*"], _core.Place.end(), None, False
        )
        ends = [end for end in reader.positions() if end.offset > 0 and end.topic != dead_letter_topic(self.name)]
        reader.close()

        def is_done() -> bool:
            committed = native.committed(self.name)
            return all(committed.get((end.topic, end.partition), 0) >= end.offset for end in ends)

        self._wait_until(is_done, timeout)
