"""The retention of a queue's topic."""

import math
from typing import NamedTuple

from eventlog._base.errors import Error
from eventlog._topics.log_state import LogState
from eventlog._topics.topic import Topic, alter_topic, open_topic

_DEFAULT_KEEP_SECONDS = 7 * 24 * 3600.0


class TopicSettings(NamedTuple):
    retention: float  # in seconds; infinite if unlimited
    retained_groups: list[str]
    has_key_index: bool
    has_process_durability: bool


def settings_of(log: LogState, topic: str) -> TopicSettings:
    return TopicSettings(*log.native.topic_settings(topic))


def open_own_topic(log: LogState, topic: str, group: str) -> Topic:
    """Opens the topic of a default group. A new one keeps finished jobs for a week, and waits for all groups."""
    try:
        settings_of(log, topic)
    except Error as error:
        if error.reason != "UNKNOWN_TOPIC":
            raise
        try:
            return open_topic(log, topic, retention=_DEFAULT_KEEP_SECONDS, configs={"retain.for.groups": f"*,{group}"})
        except Error as mismatch:
            if mismatch.reason != "CONFIG_MISMATCH":  # another process has just created it
                raise
    return open_topic(log, topic)


def keep_jobs(log: LogState, topic: str, group: str, seconds: float) -> None:
    """Makes retention delete jobs that are older than `seconds`, but only after the group has finished them."""
    stored = settings_of(log, topic)
    if not is_same_retention(stored.retention, seconds) or group not in stored.retained_groups:
        groups = ",".join(sorted({*stored.retained_groups, group}))
        alter_topic(log, topic, retention=seconds, configs={"retain.for.groups": groups})


def is_same_retention(stored: float, wanted: float) -> bool:
    return math.isclose(stored, wanted, rel_tol=0, abs_tol=0.0006)  # it is stored in whole milliseconds
