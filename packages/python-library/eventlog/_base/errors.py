"""Exception types, and their mapping from the C++ library's errors."""

import logging
import re
from typing import Literal, cast, get_args

from eventlog._base.public import public

logger = logging.getLogger("eventlog")

Reason = Literal[
    "INVALID_OPTION", "INVALID_TOPIC_NAME", "RECORD_TOO_LARGE", "WRONG_LOG",
    "UNKNOWN_TOPIC", "UNKNOWN_PARTITION", "UNKNOWN_GROUP", "UNKNOWN_JOB", "TOPIC_EXISTS", "DIRECTORY_NOT_FOUND",
    "BELOW_LOG_START", "BEYOND_HIGH_WATERMARK", "LOG_TRUNCATED",
    "CLOSED", "POISONED", "FORKED", "IN_CALLBACK", "NO_GROUP", "CONFIG_MISMATCH", "LOCKED", "NOT_ON_THIS_FILE_SYSTEM",
    "GROUP_ACTIVE", "NO_KEY_INDEX", "NOT_LEADER", "NOT_HELD", "INCONSISTENT_GROUP_PROTOCOL", "AMBIGUOUS_KEY",
    "DISK_FULL", "BUFFER_FULL", "TIMED_OUT", "CORRUPT_DATA", "DURABLE_DATA_MISSING", "CONFLICT",
    "NEWER_FORMAT", "RESERVED_TOPIC", "READ_ONLY", "NOT_ENOUGH_REPLICAS", "UNFINISHED_BATCH", "UNKNOWN",
]  # fmt: skip


@public
class Error(Exception):
    """A call on a log has failed.

    Invalid arguments raise `TypeError` or `ValueError` instead, and another user's files raise `PermissionError`.
    """

    reason: Reason
    offset: int | None
    """A valid offset to use instead, or the actual version of the key or stream."""

    def __init__(self, message: str, reason: Reason = "UNKNOWN", offset: int | None = None) -> None:
        super().__init__(message)
        self.reason = reason
        self.offset = offset


@public
class Conflict(Error):
    """Another writer has changed the key or the stream: read it again and retry."""


@public
class Closed(Error):
    """The log, the consumer or the queue was closed. Loops end instead of raising this."""


@public
class Reject(Exception):
    """Raised by a worker's function: the job can never succeed."""


@public
class TimeLimitExceeded(BaseException):
    """Raised in a task that has reached its `time_limit`. `except Exception` does not catch it.

    If the task returns anyway, the job is done. A task on the event loop is cancelled instead. In a child process,
    SIGALRM also interrupts a blocking call. When the task has ended, or after five seconds, the child is replaced and
    its subprocesses are killed.

    On a thread, it is raised when the task next executes Python code, which does not end a blocking call. If the task
    still runs after five seconds, the worker finishes its other jobs, and `Log.run` raises an `Error` that names the
    job. `Log.working` logs the job instead, and continues with a new thread.
    """

    def __init__(self, message: str = "the task has reached its time limit") -> None:
        super().__init__(message)


@public
class NoResult(Exception):
    """Raised by `JobRef.result`: the job is dead or cancelled, or its result was not stored."""


# Replacements for the C++ names in the library's messages.
_NAMES = {
    "TopicOptions::key_index": "key_index=True",
    "TopicOptions::cleanup_policy": "the config cleanup.policy",
    "Assignor::kUniform": "share=True",
    "OpenMode::kReadOnly": 'mode="read"',
    "the option 'force'": "force=True",
    "Log::Reopen": "Log.reopen",
    "Log::Close": "Log.close",
    "Command::Read, Command::Append or Aggregates::Load(command, stream)": "tx.read, tx.append or tx.load",
    ", and that it calls Commit": "",
    "call eventlog::AddKafkaCodecs() first": "this package reads LZ4 only",
    "max_record_bytes": "the limit for a record",
    "the owner's max_write_bytes": "the limit for a write",
    "max_write_bytes": "the limit for a write",
}


def in_python(message: str) -> str:
    """Returns a library message with C++ names replaced by their Python equivalents."""
    for theirs, ours in _NAMES.items():
        message = message.replace(theirs, ours)
    return re.sub(r"\b\w+Options(::|: )", "", message)


def from_library(name: str, message: str, offset: int | None) -> Exception:
    """Returns the exception for a library error. `name` is its reason, or its status code if it has no reason."""
    message = in_python(message)
    if name in ("INVALID_OPTION", "INVALID_TOPIC_NAME", "INVALID_ARGUMENT"):
        return ValueError(message)
    if name == "PERMISSION_DENIED":
        return PermissionError(message)
    if name == "FORKED":
        return forked()
    if name == "CONFIG_MISMATCH" and "event store" not in message:
        message = f"the topic exists with different options; use Log.alter_topic to change them: {message}"
    kind = {"CONFLICT": Conflict, "CLOSED": Closed}.get(name, Error)
    return kind(message, cast(Reason, name) if name in get_args(Reason) else "UNKNOWN", offset)


def closed(what: str) -> Closed:
    return Closed(f"the {what} is closed", "CLOSED")


def forked() -> Error:
    return Error("this object belongs to the parent of this process: create it after the fork", "FORKED")
