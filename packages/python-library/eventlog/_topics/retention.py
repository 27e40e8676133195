"""The retention of a queue's topic."""

import math
from typing import NamedTuple

from eventlog._topics.log_state import LogState
from eventlog._topics.topic import alter_topic


class TopicSettings(NamedTuple):
    retention: float  # in seconds; infinite if unlimited
    retained_groups: list[str]
    has_key_index: bool
    has_process_durability: bool


def settings_of(log: LogState, topic: str) -> TopicSettings:
    return TopicSettings(*log.native.topic_settings(topic))


def keep_jobs(log: LogState, topic: str, group: str, seconds: float) -> None:
    """Makes retention delete jobs that are older than `seconds`, but only after the group has finished them."""
    stored = settings_of(log, topic)
    if not is_same_retention(stored.retention, seconds) or group not in stored.retained_groups:
        groups = ",".join(sorted({*stored.retained_groups, group}))
        alter_topic(log, topic, retention=seconds, configs={"retain.for.groups": groups})


def is_same_retention(stored: float, wanted: float) -> bool:
    return math.isclose(stored, wanted, rel_tol=0, abs_tol=0.0006)  # it is stored in whole milliseconds
