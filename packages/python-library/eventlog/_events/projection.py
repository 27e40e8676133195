"""Keeps a view in a database up to date, on a thread."""

from eventlog._base.errors import Error
from eventlog._base.public import public
from eventlog._base.time import Duration
from eventlog._connect.connector import Background, check_connector_name
from eventlog._database.driver import Driver
from eventlog._events.store_state import StoreState
from eventlog._events.view_updater import Checks, Definition, ViewUpdater, new_coordinator


@public
class Projection(Background):
    """Applies each matching event to a database exactly once, in order. Returned by `EventStore.projection`.

    It waits for `EventStore.rebuild_view` if `error` has one of these reasons:

    - "WRONG_LOG": the view was built from another store.
    - "CONFIG_MISMATCH": the query has changed without a new version, or a newer release was rolled back.
    - "DURABLE_DATA_MISSING": the database has lost the checkpoint.
    - "LOG_TRUNCATED": a restore has discarded events that the view contains.
    """

    def __init__(self, store: StoreState, driver: Driver, view: Definition) -> None:
        check_connector_name(view.name)
        coordinator = new_coordinator(store, view)
        coordinator.check_name()
        coordinator.announce()
        coordinator.request_check()
        self._store = store
        self._checks = checks = Checks()
        super().__init__(store.log, view.name, "view", driver, lambda: ViewUpdater(store, driver, view, checks))

    def catch_up(self, timeout: Duration | None = None) -> None:
        """Waits until the events that exist now are applied, in whichever process, and after a rebuild that is due.

        Raises `TimeoutError`, or `Error` ("WRONG_LOG"; in a standby, as `EventStore.wait_for`).
        """
        head = self._store.native.head()
        self._checks.requested = request = self._checks.requested + 1

        def is_done() -> bool:
            # The group's copy of the checkpoint is out of date if the view has just been emptied.
            return (self._checks.answered >= request or self._is_standby()) and self._has_reached(head)

        self._wait_until(is_done, timeout)

    def _has_reached(self, position: int) -> bool:
        try:
            self._store.native.wait_for(self.name, position, 0)
        except Error as error:
            if error.reason != "TIMED_OUT":
                raise
            return False
        return True
