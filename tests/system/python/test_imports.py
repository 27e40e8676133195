"""A process imports only the features that it uses."""

import os

import pytest

import eventlog
from processes import Processes

FEATURES = "print(*sorted({name.split('.')[1] for name in sys.modules if name.startswith('eventlog.')}))"
CORE = {"_api", "_base", "_core", "_topics"}


def test_topics_need_no_other_feature_and_no_further_import(processes: Processes) -> None:
    program = processes.start(f"""
        {FEATURES}
        imported = set(sys.modules)
        with eventlog.open(directory) as log:
            log.topic('t').append('x')
            assert [record.text for record in log.consumer('g', 't', timeout=0)] == ['x']
        print(set(sys.modules) - imported, imported & {{'asyncio', 'json', 'pickle', 'socket', 'sqlite3'}})
        """)
    assert set(program.line().split()) == CORE
    assert program.finish() == (0, "set() set()\n")


@pytest.mark.parametrize(
    ("use", "features"),
    [
        ("eventlog.event", {"_events", "_serialization"}),
        ("log.queue('q').put('x')", {"_jobs", "_serialization"}),
        ("log.queue('q', timeout=0).run(print)", {"_jobs", "_serialization", "_worker"}),
        ("log.health()", {"_connect"}),
    ],
)
def test_a_feature_is_imported_on_first_use(processes: Processes, use: str, features: set[str]) -> None:
    code, output = processes.start(f"log = eventlog.memory(); {use}; {FEATURES}").finish()
    assert (code, set(output.split())) == (0, CORE | features)


@pytest.mark.parametrize(
    "check",
    [
        "assert set(eventlog.__all__) <= set(dir(eventlog)) and not hasattr(eventlog, 'Outboxes')",
        "from eventlog import *; assert set(eventlog.__all__) <= set(globals())",
        "import pickle; assert pickle.loads(b'ceventlog\\nCommit\\n(I7\\nI00\\ntR.').position == 7",
        "assert type(eventlog.memory().event_store('s').append(eventlog.RawEvent('E'))).__module__ == 'eventlog'",
        "from unittest.mock import create_autospec; create_autospec(eventlog.Log).queue('q')",
        "import typing; assert typing.get_type_hints(eventlog.Log.outbox)['return'] is eventlog.Outbox",
    ],
)
def test_introspection_finds_what_is_not_imported_yet(processes: Processes, check: str) -> None:
    assert processes.start(check).finish() == (0, "")


def test_exported_classes_belong_to_the_package() -> None:
    exports = [getattr(eventlog, name) for name in eventlog.__all__]
    assert {each.__module__ for each in exports if isinstance(each, type)} == {"eventlog"}


def test_threads_can_use_features_first(processes: Processes) -> None:
    program = processes.start("""
        from concurrent.futures import ThreadPoolExecutor
        log = eventlog.memory()
        uses = [lambda: log.queue('q'), lambda: log.event_store('s'), log.write, log.health, lambda: eventlog.Outbox]
        barrier = threading.Barrier(len(uses))
        list(ThreadPoolExecutor(len(uses)).map(lambda use: (barrier.wait(), use()), uses))
        """)
    assert program.finish() == (0, "")


def test_an_exit_handler_can_use_a_feature_first(processes: Processes) -> None:
    program = processes.start("""
        import atexit
        atexit.register(lambda: print(log.queue('q').put('x')))
        log = eventlog.open(directory)
        """)
    assert program.finish() == (0, "0\n")


@pytest.mark.skipif(not hasattr(os, "fork"), reason="only for POSIX")
def test_a_fork_waits_for_the_import_of_another_thread(processes: Processes) -> None:
    program = processes.start("""
        import warnings
        warnings.simplefilter('ignore', DeprecationWarning)
        importing, forking = threading.Event(), threading.Event()

        def pause(event, args):
            if event == 'import' and args[0] == 'eventlog._jobs.codec' and not importing.is_set():
                importing.set()
                forking.wait()

        sys.addaudithook(pause)
        os.register_at_fork(before=forking.set)
        threading.Thread(target=lambda: eventlog.Queue).start()
        importing.wait()
        if os.fork() == 0:
            print(eventlog.memory().queue('q').put('x'))
            os._exit(0)
        os.wait()
        """)
    assert program.finish() == (0, "0\n")


def test_a_feature_that_is_first_used_under_freezegun_works_afterwards(processes: Processes) -> None:
    pytest.importorskip("freezegun")
    program = processes.start("""
        import dataclasses, datetime, freezegun
        Due = dataclasses.make_dataclass('Due', [('at', datetime.datetime)])
        with freezegun.freeze_time('2020-01-01'):
            store = eventlog.memory().event_store('s')
        store.append(due := eventlog.event(Due)(datetime.datetime.now(datetime.UTC)))
        assert [each.data for each in store.read()] == [due]
        """)
    assert program.finish() == (0, "")
