"""Tests that misuse raises an error in Python terms, and changes nothing."""

import pickle
import re
from datetime import datetime
from pathlib import Path
from typing import Any, get_args

import pytest

import eventlog
from eventlog import Log
from eventlog._base.errors import in_python
from processes import ROOT, raises

WRONG = [
    (TypeError, "must not be None", "users.append({}.get('email'), key='ann')"),
    (TypeError, "must not be None", "users.extend([('bob', 'first'), ('ann', None)])"),
    (TypeError, "must not be None", "users.extend([None])"),
    (TypeError, "must not be None", "users.send(None, key='ann')"),
    (TypeError, "must not be None", "log.write().__enter__().append(users, None, key='ann')"),
    (TypeError, "must not be None", "log.queue('users').put(None, key='ann')"),
    (ValueError, "DELETE needs a key", "users.append(eventlog.DELETE)"),
    (TypeError, "a key must be str or bytes, not int", "users.append('x', key=7)"),
    (TypeError, "a key must be str or bytes", "users.append('x', key=eventlog.DELETE)"),
    (TypeError, "a key must be str or bytes, not NoneType", "users.latest(None)"),
    (TypeError, "a value must be str or bytes, not dict", "users.append({'a': 1})"),
    (TypeError, "a value must be str or bytes, not int", "users.append(3)"),
    (ValueError, "surrogates", "users.append('\\ud800')"),
    (TypeError, "append takes one", "users.extend('one text is no list')"),
    (TypeError, "append takes one", "users.extend(b'bytes')"),
    (TypeError, r"items\(\)", "users.extend({'ann': 'x'})"),
    (TypeError, "not iterable", "users.extend(None)"),
    (ValueError, "pair", "users.extend([('ann', 'x', {}, 'y')])"),
    (TypeError, "headers must be", "users.append('x', headers=['ab'])"),
    (TypeError, "value of a header", "users.append('x', headers={'a': None})"),
    (ValueError, "time zone", "users.append('x', timestamp=datetime(2026, 1, 1))"),
    (ValueError, "time zone", "log.read('users', start=datetime(2026, 1, 1))"),
    (ValueError, "time zone", "eventlog.memory(now=datetime(2026, 1, 1))"),
    (ValueError, "1970", "users.append('x', timestamp=datetime.fromisoformat('1969-12-31T00:00Z'))"),
    (TypeError, "must be a datetime", "users.append('x', timestamp=0)"),
    (ValueError, "partition cannot be -1", "users.append('x', partition=-1)"),
    (ValueError, "partition cannot be", "users.append('x', partition=2**32)"),
    (ValueError, "version cannot be -2", "users.append('x', key='ann', expected_version=-2)"),
    (TypeError, "version must be an int", "users.append('x', key='ann', expected_version=False)"),
    (TypeError, "version must be an int", "log.write().__enter__().expect(users, 'ann', None)"),
    (ValueError, "partitions must be 1 to", "log.topic('t', partitions=0)"),
    (ValueError, "durability must be 'disk' or 'process'", "log.topic('t', durability='fast')"),
    (ValueError, "key_index must be", "log.topic('t', key_index='no')"),
    (ValueError, "segment.bytes", "log.topic('t', configs={'segment.byte': 1})"),
    (ValueError, "retention", "log.topic('t', retention=0)"),
    (ValueError, "a b", "log.topic('a b')"),
    (TypeError, "name of a topic must be a str", "log.read(users)"),
    (TypeError, "at least one topic", "log.consumer('users')"),
    (ValueError, "must not be empty", "log.consumer('', 'users')"),
    (ValueError, "start must be", "log.consumer('g', 'users', start=0)"),
    (ValueError, "must be 'start' or 'end'", "log.read('users', start='beginning')"),
    (ValueError, "timeout must be 0 or more", "log.consumer('g', 'users', timeout=float('nan'))"),
    (TypeError, "timeout must be a timedelta or seconds", "log.consumer('g', 'users', timeout=True)"),
    (ValueError, "tries must be 1 to", "log.queue('t', tries=0)"),
    (ValueError, "backoff must be", "log.queue('t', backoff=0)"),
    (ValueError, "delay must be", "log.queue('users').put('x', delay=float('inf'))"),
    (ValueError, "no task yet", "log.queue('users').run()"),
    (TypeError, "threads=", "log.queue('users').run(4)"),
    (TypeError, "name=", "log.queue('users').task('invite')"),
    (TypeError, "missing a required argument", "log.queue('users').task(lambda a: a).put()"),
    (TypeError, "set is not JSON", "log.queue('users').task(lambda a: a).put([datetime.max, {1}])"),
    (TypeError, "frozenset is not JSON", "log.queue('users').task(lambda a: a).put({frozenset(): 1})"),
    (TypeError, "missing a required argument", "log.queue('users').task(every=60)(lambda a: a)"),
    (ValueError, "allows only 20", "log.queue('users').task(tries=21)(print)"),
    (ValueError, "waits at least 1 s", "log.queue('users').task(backoff=0.5)(print)"),
    (ValueError, "time_limit must be", "log.queue('users').task(time_limit=0)"),
    (ValueError, "time zone", "log.queue('users').task(print).after(datetime(2026, 1, 1))"),
    (ValueError, "cannot be combined", "log.queue('users').task(print).options(at=datetime.max, delay=1)"),
    (TypeError, "unique must be a str", "log.queue('users').task(print).options(unique=True)"),
    (TypeError, "put takes a task", "log.write().__enter__().put(print)"),
    (ValueError, "keep must be", "log.queue('t', keep=0)"),
    (ValueError, "no comma", "log.queue('t', group='a,b', keep=1)"),
    (ValueError, "state must be", "log.queue('users').jobs('done')"),
    (TypeError, "job ID must be a str", "log.queue('users').job(0)"),
    (TypeError, "at least one queue", "log.run()"),
    (TypeError, "must be a Queue", "log.working('users')"),
    (ValueError, "cannot be combined", "log.queue('users').run(print, threads=2, processes=2)"),
    (ValueError, "concurrency must be", "log.queue('users').run(print, concurrency=0)"),
    (TypeError, "around must be", "log.queue('users').run(print, around=1)"),
    (RuntimeError, "inside its block", "log.write().append(users, 'never written')"),
    (RuntimeError, "nothing is written yet", "log.write().offsets"),
    (TypeError, "must be a Topic", "log.write().__enter__().append('users', 'x')"),
    (ValueError, "needs a log from memory", "log.advance(1)"),
    (ValueError, "mode must be", "eventlog.open(directory, mode='r')"),
    (ValueError, "repair cannot be combined", "eventlog.open(directory, mode='read', repair='skip')"),
    (ValueError, "valid directory name", "eventlog.open(f'{directory}\\0')"),
    (TypeError, "pickle", "pickle.dumps(users.latest('ann'))"),
    (TypeError, "call eventlog.open in the other process", "pickle.dumps(users)"),
]


@pytest.mark.parametrize(("kind", "says", "code"), WRONG, ids=[code for _, _, code in WRONG])
def test_invalid_arguments_are_rejected(directory: Path, kind: type[Exception], says: str, code: str) -> None:
    with eventlog.memory() as log:
        users = log.topic("users", key_index=True)
        users.append("ann@example.org", key="ann")
        names: dict[str, Any] = {"eventlog": eventlog, "datetime": datetime, "pickle": pickle}
        with pytest.raises(kind, match=says) as raised:
            eval(code, names | {"log": log, "users": users, "directory": directory})
        assert "Options" not in str(raised.value)
        assert [user.text for user in log.read("*")] == ["ann@example.org"]
        assert log.topics() == ["users"] and not directory.exists()


def test_errors_carry_the_expected_reason(log: Log) -> None:
    topic = log.topic("t")
    with raises("NO_KEY_INDEX", "key_index=True"):
        topic.latest("ann")
    with raises("NO_KEY_INDEX", "key_index=True"):
        topic.append("x", key="ann", expected_version=eventlog.NEW)
    with raises("RECORD_TOO_LARGE", "the limit for a record is 1048576"):
        topic.append(bytes(2 << 20))
    with raises("UNKNOWN_PARTITION"):
        topic.append("x", partition=1)
    with raises("UNKNOWN_TOPIC", "typo"):
        log.consumer("g", "typo")
    with raises("UNKNOWN_TOPIC"):
        log.reset("g", "typo")
    with raises("UNKNOWN_GROUP"):
        log.lag("nobody")
    with raises("RESERVED_TOPIC"):
        log.topic("__acls")
    with raises("BEYOND_HIGH_WATERMARK"):
        log.read("t", start=1)
    with raises("NO_GROUP"):
        log.read("t").commit()
    with log.consumer("g", "t", share=False), raises("GROUP_ACTIVE", "share=True"):
        log.consumer("g", "t", share=False)
    with eventlog.memory() as other, raises("WRONG_LOG"), other.write() as write:
        write.append(topic, "x")
    assert log.topics() == ["t"]
    log.close()
    for late in (lambda: topic.append("x"), lambda: topic.send("x"), log.topics, lambda: log.read("t")):
        with pytest.raises(eventlog.Closed):
            late()


def test_write_cannot_be_reused_after_its_block(log: Log) -> None:
    topic = log.topic("t")
    with log.write() as write:
        write.append(topic, "once")
    with pytest.raises(RuntimeError):
        write.append(topic, "lost")
    with pytest.raises(RuntimeError), write:
        pass
    assert [record.text for record in log.read("t")] == ["once"]


def test_every_library_error_reason_has_a_python_name() -> None:
    names = set(re.findall(r'"([A-Z_]+)"', (ROOT / "src/base/error.cc").read_text("utf-8")))
    assert names - {"NONE", "WOKEN_UP"} == set(get_args(eventlog.Reason)) - {"UNFINISHED_BATCH"}


def test_messages_that_reach_python_contain_no_cpp_names() -> None:
    out_of_reach = ("Log::RunMaintenance", "Consumer::ListOffsets", "Producer::", "Replica::", "kCreateIfMissing")
    sources = [path for path in (ROOT / "src").glob("*/*.cc") if path.parent.name not in ("cli", "test_broker")]
    code = "".join(re.sub(r'//.*|"\s+"', "", path.read_text("utf-8")) for path in sources)  # joins adjacent literals
    texts = [text for text in re.findall(r'"((?:[^"\\\n]|\\.)*)"', code) if "::" in text]
    assert len(texts) > 10
    assert [text for text in texts if "::" in in_python(text) and not any(it in text for it in out_of_reach)] == []
