"""Runs the recorder tests that come with the `eventsourcing` package, in memory, as the owner and as a guest."""

from pathlib import Path

import pytest

pytest.importorskip("Crypto")

from eventsourcing.dcb import tests as dcb  # noqa: E402
from eventsourcing.persistence import InfrastructureFactory, IntegrityError, StoredEvent  # noqa: E402
from eventsourcing.tests import persistence as theirs  # noqa: E402

import eventlog  # noqa: E402
import eventlog.eventsourcing as ours  # noqa: E402

# unittest's classes cannot use a fixture with parameters, so each of their tests is a parameter too.
CASES = {
    "AggregateRecorder": theirs.AggregateRecorderTestCase,
    "ApplicationRecorder": theirs.ApplicationRecorderTestCase,
    "TrackingRecorder": theirs.TrackingRecorderTestCase,
    "ProcessRecorder": theirs.ProcessRecorderTestCase,
}
TESTS = [(kind, case, name) for kind, case in CASES.items() for name in dir(case) if "test_" in name]
TESTS.append(("ApplicationRecorder", theirs.NonInterleavingNotificationIDsBaseCase, "test"))


@pytest.mark.parametrize(("kind", "case", "name"), TESTS, ids=[f"{kind}.{name}" for kind, _, name in TESTS])
def test_recorder(log: eventlog.Log, kind: str, case: type, name: str) -> None:
    test = type("Test", (case,), {"create_recorder": lambda self: getattr(ours, kind)(log, "app")})(name)
    test.setUp()
    getattr(test, name)()


@pytest.mark.parametrize("name", ["_test_append_read", "_test_append_subscribe"])
def test_dcb_recorder(log: eventlog.Log, name: str) -> None:
    case = getattr(dcb, "DcbRecorderTestCase", None) or dcb.DCBRecorderTestCase
    getattr(case(), name)(ours.DCBRecorder(log, "app"))


def test_an_aggregate_that_was_loaded_before_its_erasure_is_not_saved(log: eventlog.Log) -> None:
    recorder = ours.ApplicationRecorder(log, "app", has_uuids=False)
    for name in ("erased", "kept"):
        recorder.insert_events([StoredEvent(originator_id=name, originator_version=1, topic="T", state=b"")])
    log.event_store("app.events").erase(stream="erased")
    recorder.insert_events([StoredEvent(originator_id="kept", originator_version=2, topic="T", state=b"")])
    with pytest.raises(IntegrityError, match="has been erased"):
        recorder.insert_events([StoredEvent(originator_id="erased", originator_version=2, topic="T", state=b"")])


def snapshot_recorders(log: eventlog.Log) -> tuple[ours.AggregateRecorder, ours.AggregateRecorder]:
    events = ours.ApplicationRecorder(log, "app", has_uuids=False)
    events.insert_events([StoredEvent(originator_id="a", originator_version=1, topic="T", state=b"")])
    return events, ours.AggregateRecorder(log, "app", purpose="snapshots", has_uuids=False)


def test_a_snapshot_that_is_too_large_is_skipped(log: eventlog.Log, caplog: pytest.LogCaptureFixture) -> None:
    events, snapshots = snapshot_recorders(log)
    for size in (2 << 20, 20 << 20):
        large = StoredEvent(originator_id="a", originator_version=2, topic="T", state=bytes(size))
        snapshots.insert_events([large])
        with pytest.raises(Exception, match="limit") as error:
            events.insert_events([large])
        assert error.typename == "OperationalError"
    assert (snapshots.select_events("a"), caplog.text.count("cannot save a snapshot of a")) == ([], 2)


def test_a_snapshot_does_not_bring_its_erased_aggregate_back(log: eventlog.Log) -> None:
    _, snapshots = snapshot_recorders(log)
    snapshots.insert_events([StoredEvent(originator_id="a", originator_version=1, topic="T", state=b"secret")])
    assert len(snapshots.select_events("a", desc=True, limit=1)) == 1
    log.event_store("app.events").erase(stream="a")
    assert snapshots.select_events("a", desc=True, limit=1) == []
    assert log.event_store("app.snapshots").streams() == {}


def test_the_factory_is_chosen_by_the_environment(directory: Path) -> None:
    env = {"PERSISTENCE_MODULE": "eventlog.eventsourcing", "EVENTLOG_DIRECTORY": str(directory)}
    factory: object = InfrastructureFactory.construct(env)
    assert isinstance(factory, ours.Factory)
    factory.process_recorder(), factory.aggregate_recorder("snapshots")
    assert {"application.events", "application.snapshots", "application.tracking"} <= set(factory.log.topics())
    factory.close()
