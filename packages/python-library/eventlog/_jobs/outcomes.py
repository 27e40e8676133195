"""The outcomes of a queue's jobs: a compacted topic with one record for each finished job, keyed by the job's ID.

The library writes the outcomes of dead and cancelled jobs, and this package writes those of done jobs.
The topic does not exist until the application needs an outcome.
"""

import math
from collections.abc import Callable
from typing import NamedTuple

from eventlog import _core
from eventlog._base.errors import Error, logger
from eventlog._base.per_process import PerProcess
from eventlog._jobs.codec import encode_result
from eventlog._jobs.signature import Signature
from eventlog._topics.retention import is_same_retention, settings_of
from eventlog._topics.topic import Topic, alter_topic, log_of, native_of, open_topic

# A header of a job, in Unix milliseconds. Only a job with this header stores its result.
ENQUEUED_HEADER = "__job.enqueued"

# Headers of the outcome "done".
TYPES_HEADER = "types"  # see codec.py
UNSTORED_HEADER = "unstored"  # why the result is missing


class Result(NamedTuple):
    """The encoded return value of a task."""

    value: str
    headers: dict[str, str]


NO_RESULT = Result("null", {})


def to_result(value: object, signature: Signature | None, task: dict[str, str]) -> Result:
    """A result that cannot be stored does not fail its job, because a retry would repeat the task's side effects.

    task: the headers that name it. The result needs them for its annotation, and may outlive its job.
    """
    try:
        text, types = encode_result(value, signature)
    except (TypeError, ValueError, RecursionError) as error:
        return _unstored(error)
    return Result(text, {} if types is None else {TYPES_HEADER: types} | task)


def _unstored(error: Exception) -> Result:
    return Result("null", {UNSTORED_HEADER: str(error)})


class Outcomes:
    def __init__(self, topic: Topic, group: str) -> None:
        self.log = log_of(topic)
        self.job_topic = topic
        self.group = group
        self._jobs = PerProcess(lambda: _core.Jobs(native_of(topic), group))
        self._topic: Topic | None = None

    @property
    def dead(self) -> _core.DeadJobs:
        return _core.DeadJobs(self.log.native, self.group, self.job_topic.name)

    @property
    def jobs(self) -> _core.Jobs:
        return self._jobs.get()

    def record_at(self, partition: int, offset: int) -> _core.Record | None:
        """Returns None if there is no such job any more."""
        try:
            return self.jobs.record_at(partition, offset)
        except Error as error:
            if error.reason not in ("UNKNOWN_JOB", "UNKNOWN_PARTITION"):
                raise
            return None

    def find_dead(self, id: str) -> _core.DeadJob | None:
        try:
            return self.dead.find(id)
        except Error as error:
            if error.reason != "UNKNOWN_JOB":
                raise
            return None

    def find(self) -> Topic | None:
        """Returns the topic if it exists."""
        name = _core.outcome_topic_of(self.group)
        if self._topic is None and name in self.log.native.topics():
            self._topic = open_topic(self.log, name)
        return self._topic

    def open(self) -> Topic:
        """Returns the topic, and creates it if necessary, with the durability and retention of the jobs."""
        if (topic := self._topic or self.find()) is not None:
            return topic
        name, jobs = _core.outcome_topic_of(self.group), settings_of(self.log, self.job_topic.name)
        durability = {"durability": "process"} if jobs.has_process_durability else {}
        try:
            topic = open_topic(self.log, name, retention=jobs.retention, configs=_cleanup(jobs.retention) | durability)
        except Error as error:
            if error.reason != "CONFIG_MISMATCH":
                raise
            topic = open_topic(self.log, name)  # another process has just created it
        self._topic = topic
        return topic

    def keep(self, seconds: float) -> None:
        """Changes the retention of the topic, if it exists."""
        topic = self.find()
        if topic is not None and not is_same_retention(settings_of(self.log, topic.name).retention, seconds):
            alter_topic(self.log, topic.name, retention=seconds, configs=_cleanup(seconds))

    def append_for(self, id: str, tries: int, result: Result) -> tuple[_core.Topic, _core.Draft]:
        """Returns the record that the write that accepts the job must append."""
        headers = {_core.OUTCOME_STATE_HEADER: "done", _core.OUTCOME_TRIES_HEADER: str(tries), **result.headers}
        return native_of(self.open()), _core.Draft(result.value, id, headers, None, None, None)

    def accept(self, held: Callable[[], _core.Hold], result: Result) -> None:
        """Accepts the job and stores its result, atomically. A hold in a traceback would keep it from being retried."""
        id = self.jobs.id_of(held())
        try:
            _core.write(self.log.native, [self.append_for(id, held().tries(), result)], [], [], [held()])
        except Error as error:
            if error.reason == "DISK_FULL":  # an acknowledgement alone needs no space
                held().accept()
                logger.error("job %s is done, but its outcome cannot be stored: %s", id, error)
            elif error.reason == "RECORD_TOO_LARGE" and UNSTORED_HEADER not in result.headers:
                self.accept(held, _unstored(error))
            else:
                raise
        else:
            if (reason := result.headers.get(UNSTORED_HEADER)) is not None:
                logger.error("job %s is done, but its result cannot be stored: %s", id, reason)


def _cleanup(retention: float) -> dict[str, str]:
    return {"cleanup.policy": "compact" if retention == math.inf else "compact,delete"}
