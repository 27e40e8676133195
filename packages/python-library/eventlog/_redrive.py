"""Moves dead letters back to their queue.

It uses the same group as `eventlog queue redrive`, so the two exclude each other, and resume each other.

A redriven job keeps its ID in a header. The same write replaces the outcome of that ID by the state "redriven", whose
value is a partition and the offset from which to search for the header. The exact offset is unknown before the write.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from eventlog import _core
from eventlog._core import DELETE, Record
from eventlog._dead_letters import HEADER_PREFIX, find_topic, position_of
from eventlog._errors import Error
from eventlog._outcomes import ID_HEADER, Outcomes
from eventlog._topic import Topic
from eventlog._write import Write

_WRITE_LETTERS = 100  # also bounds the search for a redriven job
_WRITE_BYTES = 4 << 20


def redrive(outcomes: Outcomes) -> int:
    """Moves the dead letters that exist now, and returns their number."""
    letters = find_topic(outcomes)
    if letters is None:
        return 0
    log, group = outcomes.log, f"{letters.name}.redrive"
    consumer = _core.Consumer.join(log._native, group, [letters.name], False, False)
    try:
        ends, mover, batch = letters._native.ends(), _Mover(outcomes, letters), list[Record]()
        unread = {partition for partition, end in enumerate(ends) if end > 0}
        while unread and (batch := consumer.poll(batch)):
            unread -= {letter.partition for letter in batch if letter.offset + 1 >= ends[letter.partition]}
            for part in _split([letter for letter in batch if letter.offset < ends[letter.partition]]):
                mover.move(part)
        for partition, end in enumerate(ends):
            letters._native.delete_records(partition, end)
    finally:
        consumer.close()
    log._native.delete_group(group)
    return mover.moved


def _split(letters: Sequence[Record]) -> Iterator[list[Record]]:
    part: list[Record] = []
    size = 0
    for letter in letters:
        part.append(letter)
        size += len(letter.value) + len(letter.key) + sum(map(len, letter.headers.values()))
        if len(part) == _WRITE_LETTERS or size >= _WRITE_BYTES:
            yield part
            part, size = [], 0
    if part:
        yield part


class _Mover:
    def __init__(self, outcomes: Outcomes, letters: Topic) -> None:
        self.moved = 0
        self._outcomes = outcomes
        self._letters = letters
        self._ids = _DeadJobIds(outcomes)

    def move(self, letters: Sequence[Record]) -> None:
        topic = self._outcomes.job_topic
        ends = topic._native.ends()
        with Write(self._outcomes.log) as write:
            for letter in letters:
                write.done(letter)
                position = position_of(letter)
                if position is None or position[0] != topic.name or not 0 <= position[1] < len(ends):
                    # It belongs to another topic. Append it again, because the old records are deleted.
                    _append_copy(write, self._letters, letter, letter.partition, letter.headers)
                    continue
                partition = position[1]
                headers = {name: value for name, value in letter.headers.items() if not name.startswith(HEADER_PREFIX)}
                if (id := self._ids.of(letter)) is not None:
                    headers[ID_HEADER] = id.encode()
                    pointer, state = json.dumps([partition, ends[partition]]), {_core.OUTCOME_STATE_HEADER: "redriven"}
                    write.append(self._outcomes.open(), pointer, key=id, headers=state)
                _append_copy(write, topic, letter, partition, headers)
                self.moved += 1


def _append_copy(write: Write, topic: Topic, letter: Record, partition: int, headers: dict[str, bytes]) -> None:
    key = letter.key if letter.has_key else None
    value = DELETE if letter.is_delete and key is not None else letter.value
    write.append(topic, value, key=key, headers=headers, partition=partition)


class _DeadJobIds:
    """Finds the IDs of the jobs that dead letters were copied from."""

    def __init__(self, outcomes: Outcomes) -> None:
        self._outcomes = outcomes
        self._deleted: dict[tuple[int, int], str] | None = None

    def of(self, letter: Record) -> str | None:
        """Returns None if both the job and its outcome are gone."""
        position = position_of(letter)
        if position is None or position[0] != self._outcomes.job_topic.name:
            return None
        _, partition, offset = position
        if original := letter.headers.get(ID_HEADER):
            return original.decode(errors="replace")
        job = next(self._outcomes.job_topic._read(partition, offset, 1), None)
        if job is None or job.offset != offset:
            return self._deleted_jobs().get((partition, offset))
        id = self._outcomes.jobs.id_at(partition, offset)
        # If the topic was recreated, the offset belongs to another job.
        is_same = job.value == letter.value and self._outcomes.jobs.describe(id).state in ("dead", "finished")
        return id if is_same else None

    def _deleted_jobs(self) -> dict[tuple[int, int], str]:
        """Retention may delete a job before its outcome, whose key is then the only copy of the ID."""
        if self._deleted is None:
            self._deleted = {}
            topic = self._outcomes.find()
            for outcome in [] if topic is None else topic._read(0, 0):
                if outcome.headers.get(_core.OUTCOME_STATE_HEADER) != b"dead":
                    continue
                try:
                    job = self._outcomes.jobs.describe(outcome.key)
                except Error as error:
                    if error.reason != "UNKNOWN_JOB":  # a job of another topic
                        raise
                else:
                    self._deleted[job.partition, job.offset] = job.id
        return self._deleted
