"""Jobs whose task this worker lacks. During a deployment, another worker may have it.

Such a job is given back, which uses no try. The outcome topic stores when a worker first did that, so that the job
becomes a dead letter after the queue's `unknown_task_timeout`, however often the workers restart. It also stores
whether the task is still missing: a worker that has it says so, and the time starts again.

The worker logs one warning per job. The job is redelivered after a second, and then at growing intervals of up to a
minute.
"""

import math
from functools import cached_property, partial

from eventlog._base.errors import logger
from eventlog._base.time import to_millis
from eventlog._core import Log, Record
from eventlog._jobs.job import MODULE_HEADER, acknowledge, claim_of
from eventlog._jobs.queue_state import QueueState
from eventlog._worker.attempt import Attempt
from eventlog._worker.failure import Failure

MAX_DELAY_SECONDS = 60.0
_FIRST_DELAY_SECONDS = 1.0
_MISSING, _PRESENT = b"missing", b"present"


class TaskAnnouncer:
    """Tells the workers that lack one of this worker's tasks that its jobs can still run."""

    def __init__(self, queue: QueueState, only_own_tasks: bool) -> None:
        self._queue = queue
        self._only_own_tasks = only_own_tasks
        self._next_millis = -math.inf

    @cached_property
    def _log(self) -> Log:
        return self._queue.log.native

    def announce_if_due(self) -> None:
        if (now := self._log.now_millis()) < self._next_millis:
            return
        queue = self._queue
        self._next_millis = now + 1000 * min(max(queue.retries.unknown_task_timeout / 4, 0.1), MAX_DELAY_SECONDS)
        if (outcomes := queue.outcomes.find()) is None:
            return
        for task in queue.tasks(self._only_own_tasks):
            last = outcomes.latest(key := _key_of(task.name))
            if last is not None and last.value == _MISSING and task.accepts(last.headers.get(MODULE_HEADER)):
                outcomes.append(_PRESENT, key=key)


def defer_unknown_task(attempt: Attempt) -> None:
    queue, job = attempt.queue, attempt.job
    timeout = queue.retries.unknown_task_timeout
    waited, missing = _seconds_unknown(attempt), _seconds_missing(attempt)
    if (left := timeout - min(waited, missing)) <= 0:
        reason = f"no worker has had the task {attempt.task_name!r} for {timeout:g} s{_hint(attempt)}"
        attempt.settle(Failure(reason, is_final=True))
        return
    # The delay doubles, because each wait is as long as all earlier ones.
    delay = min(max(waited, _FIRST_DELAY_SECONDS), MAX_DELAY_SECONDS, left)
    acknowledge(job, partial(claim_of(job).give_back, delay))


def _seconds_unknown(attempt: Attempt) -> float:
    queue, job = attempt.queue, attempt.job
    # The offset makes a redriven job start again.
    key, outcomes = f"{claim_of(job).stored_id(job)}.unknown.{job.offset}", queue.outcomes.open()
    if (first := outcomes.latest(key)) is not None:
        return _age_of(first, queue)
    outcomes.append("", key=key)
    logger.warning("%s waits for another worker, because this one lacks its task%s", attempt.name, _hint(attempt))
    return 0


def _seconds_missing(attempt: Attempt) -> float:
    key, outcomes = _key_of(attempt.task_name or ""), attempt.queue.outcomes.open()
    if (last := outcomes.latest(key)) is not None and last.value == _MISSING:
        return _age_of(last, attempt.queue)
    outcomes.append(_MISSING, key=key, headers=None if attempt.module is None else {MODULE_HEADER: attempt.module})
    return 0


def _hint(attempt: Attempt) -> str:
    if (other := attempt.namesake) is None:
        return ""
    wanted = (attempt.module or b"").decode(errors="replace")
    return f": the job needs the one of {wanted}, not of {other.module}. If it has moved, pass name={other.name!r}"


def _key_of(task: str) -> str:
    return f"task.{task}"


def _age_of(record: Record, queue: QueueState) -> float:
    return max(queue.log.native.now_millis() - to_millis(record.timestamp), 0) / 1000
