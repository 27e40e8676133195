"""Moves an exception from a child process to its worker, with the type, chain and frames that error trackers read."""

import pickle
import traceback
from collections.abc import Iterator
from functools import lru_cache
from types import FunctionType, TracebackType
from typing import NamedTuple

from eventlog._worker.failure import text_of

_MAX_EXCEPTIONS = 100  # in one chain or group


class _Frame(NamedTuple):
    file: str
    line: int
    function: str
    module: str | None


class RemoteError(NamedTuple):
    pickled: bytes | None  # None unless unpickling restores its type and text
    module: str
    name: str
    text: str
    notes: list[str]
    frames: list[_Frame]
    members: list[RemoteError]  # of a group
    cause: RemoteError | None
    context: RemoteError | None

    @staticmethod
    def of(error: BaseException, seen: set[int] | None = None) -> RemoteError:
        seen = set() if seen is None else seen
        seen.add(id(error))

        def related(other: BaseException | None) -> RemoteError | None:
            is_new = other is not None and id(other) not in seen and len(seen) < _MAX_EXCEPTIONS
            return RemoteError.of(other, seen) if other is not None and is_new else None

        group = error.exceptions if isinstance(error, BaseExceptionGroup) else ()
        return RemoteError(
            None if group else _pickle(error),
            type(error).__module__,
            type(error).__qualname__,
            error.message if isinstance(error, BaseExceptionGroup) else text_of(error),
            [str(note) for note in getattr(error, "__notes__", ())],
            [
                _Frame(frame.f_code.co_filename, line or 0, frame.f_code.co_name, frame.f_globals.get("__name__"))
                for frame, line in traceback.walk_tb(error.__traceback__)
            ],
            [member for member in map(related, group) if member is not None],
            related(error.__cause__),
            None if error.__suppress_context__ else related(error.__context__),
        )

    def rebuild(self) -> BaseException:
        error = self._instance()
        if self.notes:
            error.__notes__ = self.notes
        if self.context is not None:
            error.__context__ = self.context.rebuild()
        if self.cause is not None:
            error.__cause__ = self.cause.rebuild()
        entry = None
        for frame in reversed(self.frames):
            entry = _entry_of(frame, entry)
        return error.with_traceback(entry)

    def _instance(self) -> BaseException:
        if self.members:
            return BaseExceptionGroup(self.text, [member.rebuild() for member in self.members])
        try:
            error: BaseException = pickle.loads(self.pickled or b"")
        except Exception:  # for example, only the child has imported its module
            error = _class_named(self.module, self.name)(self.text)
        return error


def _pickle(error: BaseException) -> bytes | None:
    try:
        copy = pickle.loads(pickled := pickle.dumps(error))
    except Exception:
        return None
    return pickled if type(copy) is type(error) and text_of(copy) == text_of(error) else None


@lru_cache
def _class_named(module: str, name: str) -> type[Exception]:
    return type(name.rpartition(".")[2], (Exception,), {"__module__": module, "__qualname__": name})


def _suspended() -> Iterator[None]:
    yield


def _entry_of(frame: _Frame, inner: TracebackType | None) -> TracebackType:
    """Only running code has a frame. That of a generator refers to no caller."""
    code = _suspended.__code__.replace(
        co_filename=frame.file, co_name=frame.function, co_qualname=frame.function, co_firstlineno=frame.line
    )
    generator = FunctionType(code, {"__name__": frame.module})()
    return TracebackType(inner, generator.gi_frame, -1, frame.line)
