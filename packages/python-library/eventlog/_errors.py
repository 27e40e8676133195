"""The exceptions, and which of them an error of the library becomes."""

import logging
import re
from typing import Literal, TypeAlias, cast, get_args

logger = logging.getLogger("eventlog")

Reason: TypeAlias = Literal[
    "INVALID_OPTION", "INVALID_TOPIC_NAME", "RECORD_TOO_LARGE", "WRONG_LOG",
    "UNKNOWN_TOPIC", "UNKNOWN_PARTITION", "UNKNOWN_GROUP", "TOPIC_EXISTS", "DIRECTORY_NOT_FOUND",
    "BELOW_LOG_START", "BEYOND_HIGH_WATERMARK", "LOG_TRUNCATED",
    "CLOSED", "POISONED", "FORKED", "IN_CALLBACK", "NO_GROUP", "CONFIG_MISMATCH", "LOCKED", "NOT_ON_THIS_FILE_SYSTEM",
    "GROUP_ACTIVE", "NO_KEY_INDEX", "NOT_LEADER", "NOT_HELD", "INCONSISTENT_GROUP_PROTOCOL", "AMBIGUOUS_KEY",
    "DISK_FULL", "BUFFER_FULL", "TIMED_OUT", "CORRUPT_DATA", "DURABLE_DATA_MISSING", "CONFLICT",
    "NEWER_FORMAT", "RESERVED_TOPIC", "READ_ONLY", "NOT_ENOUGH_REPLICAS", "UNKNOWN",
]  # fmt: skip


class Error(Exception):
    """A call on a log has failed.

    Wrong types and values are `TypeError` and `ValueError` instead, and files of another user are `PermissionError`.
    """

    reason: Reason
    offset: int | None
    """A valid offset, or the version that was found."""

    def __init__(self, message: str, reason: Reason = "UNKNOWN", offset: int | None = None) -> None:
        super().__init__(message)
        self.reason = reason
        self.offset = offset


class Conflict(Error):
    """Somebody else has changed the key: read again, decide again."""


class Closed(Error):
    """The log, the consumer or the queue was closed. Loops over it do not raise this: they end."""


class Reject(Exception):
    """Raised by a worker's function: the job can never succeed."""


# What the library's messages call by its name in C++.
_NAMES = {
    "TopicOptions::key_index": "key_index=True",
    "TopicOptions::cleanup_policy": "the config cleanup.policy",
    "Assignor::kUniform": "share=True",
    "OpenMode::kReadOnly": 'mode="read"',
    "Log::Reopen": "Log.reopen",
    "Log::Close": "Log.close",
    "programs read that after eventlog::AddKafkaCodecs()": "this package reads LZ4 only",
    "max_record_bytes": "the limit for a record",
    "the owner's max_write_bytes": "the limit for a write",
    "max_write_bytes": "the limit for a write",
}


def in_python(message: str) -> str:
    """A message of the library, with the names that users of this package have."""
    for theirs, ours in _NAMES.items():
        message = message.replace(theirs, ours)
    return re.sub(r"\b\w+Options(::|: )", "", message)


def from_library(name: str, message: str, offset: int | None) -> Exception:
    """`name` is that of the reason, or of the code where there is none."""
    message = in_python(message)
    if name in ("INVALID_OPTION", "INVALID_TOPIC_NAME", "INVALID_ARGUMENT"):
        return ValueError(message)
    if name == "PERMISSION_DENIED":
        return PermissionError(message)
    if name == "FORKED":
        return forked()
    if name == "CONFIG_MISMATCH":
        message = f"the topic exists with other options, which Log.alter_topic changes: {message}"
    kind = {"CONFLICT": Conflict, "CLOSED": Closed}.get(name, Error)
    return kind(message, cast(Reason, name) if name in get_args(Reason) else "UNKNOWN", offset)


def closed(what: str) -> Closed:
    return Closed(f"the {what} is closed", "CLOSED")


def forked() -> Error:
    return Error("the log was opened by the parent of this process: open it after the fork", "FORKED")
