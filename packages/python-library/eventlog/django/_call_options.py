"""What `Task.using` has set for one call, and when the call was enqueued. A header of the job stores them."""

import json
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from typing import Any, NamedTuple, Self

from eventlog.django._framework import InvalidTask, Task

_HEADER = "django"


class CallOptions(NamedTuple):
    enqueued_at: datetime
    queue_name: str  # differs from the job's queue if the priority has selected that
    priority: int
    run_after: datetime | None

    @classmethod
    def from_headers(cls, headers: Mapping[str, bytes]) -> Self | None:
        """Returns None for a scheduled job, and for one that an earlier release has enqueued."""
        if (text := headers.get(_HEADER)) is None:
            return None
        enqueued_at, queue_name, priority, run_after = json.loads(text)
        return cls(
            datetime.fromisoformat(enqueued_at), queue_name, priority, run_after and datetime.fromisoformat(run_after)
        )

    def to_headers(self) -> dict[str, str]:
        return {_HEADER: json.dumps(self, default=datetime.isoformat)}

    def apply_to(self, task: Task[..., Any]) -> Task[..., Any]:
        if (self.queue_name, self.priority, self.run_after) != (task.queue_name, task.priority, task.run_after):
            with suppress(InvalidTask):  # the settings have changed since
                return task.using(queue_name=self.queue_name, priority=self.priority, run_after=self.run_after)
        return task
