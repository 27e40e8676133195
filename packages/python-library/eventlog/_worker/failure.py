"""How a try ends."""


from eventlog._base.errors import Reject, TimeLimitExceeded
from eventlog._jobs.outcomes import Result

_MAX_TRACEBACK_BYTES = 16 << 10  # the limit of a dead letter's details


class Failure:
    def __init__(self, reason: str, error: BaseException | None = None, *, is_final: bool = False) -> None:
        self.reason = reason
        self.error = error
        self.is_final = is_final
        self.is_time_limit = isinstance(error, TimeLimitExceeded)

    @staticmethod
    def of(error: BaseException) -> Failure:
        while isinstance(error, BaseExceptionGroup) and (rejects := error.subgroup(Reject)) is not None:
            error = rejects.exceptions[0]  # from a TaskGroup
        if isinstance(error, Reject):
            return Failure(text_of(error), error.__cause__, is_final=True)
        return Failure(f"{type(error).__name__}: {text_of(error)}", error)

    def traceback(self) -> str:
        """Returns the end of the traceback, which has the innermost frames."""
        import traceback

        if self.error is None:
            return ""
        text = "".join(traceback.format_exception(self.error)).rstrip()
        return text.encode(errors="backslashreplace")[-_MAX_TRACEBACK_BYTES:].decode(errors="ignore")

    def release(self) -> None:
        """Frees the task's variables. The exception's frames refer to this object, which would be a cycle."""
        self.error = None


type Ending = Failure | Result | None
"""None: the job is done, and stores no result."""


def text_of(error: BaseException) -> str:
    try:
        return str(error)
    except Exception:
        return "<the exception cannot be printed>"
