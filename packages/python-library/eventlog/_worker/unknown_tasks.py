"""Jobs whose task this worker lacks. During a deployment, another worker may have it.

Such a job is given back, which uses no try. The outcome topic stores when a worker first did that, so that the job
becomes a dead letter after the queue's `unknown_task_timeout`, however often the workers restart.
"""

from functools import partial

from eventlog._base.errors import logger
from eventlog._base.time import to_millis
from eventlog._jobs.job import acknowledge, claim_of
from eventlog._worker.attempt import Attempt
from eventlog._worker.failure import Failure

MAX_DELAY_SECONDS = 60.0
_FIRST_DELAY_SECONDS = 1.0


def defer_unknown_task(attempt: Attempt) -> None:
    queue, job = attempt.queue, attempt.job
    timeout = queue.retries.unknown_task_timeout
    if (waited := _seconds_unknown(attempt)) >= timeout:
        attempt.settle(Failure(f"no worker has had the task {attempt.task_name!r} for {timeout:g} s", is_final=True))
        return
    # The delay doubles, because each wait is as long as all earlier ones.
    delay = min(max(waited, _FIRST_DELAY_SECONDS), MAX_DELAY_SECONDS, timeout - waited)
    acknowledge(job, partial(claim_of(job).give_back, delay))


def _seconds_unknown(attempt: Attempt) -> float:
    queue, job = attempt.queue, attempt.job
    # The offset makes a redriven job start again.
    key, outcomes = f"{claim_of(job).stored_id(job)}.unknown.{job.offset}", queue.outcomes.open()
    if (first := outcomes.latest(key)) is not None:
        return max(queue.log.native.now_millis() - to_millis(first.timestamp), 0) / 1000
    outcomes.append("", key=key)
    logger.warning("%s waits for another worker, because this one lacks its task", attempt.name)
    return 0
