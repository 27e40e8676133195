"""Measures the space that a log uses, without holes and without space that is only preallocated."""

import errno
import os
from collections.abc import Iterator
from pathlib import Path

READ_BYTES = 1 << 20


def data_ranges(descriptor: int) -> Iterator[tuple[int, int]]:
    end = 0
    while True:
        try:
            begin = os.lseek(descriptor, end, os.SEEK_DATA)
        except OSError as error:
            if error.errno == errno.ENXIO:  # no data after `end`
                return
            raise
        end = os.lseek(descriptor, begin, os.SEEK_HOLE)
        yield begin, end


def used_bytes_of_file(path: Path) -> int:
    with path.open("rb") as file:
        descriptor = file.fileno()
        # Preallocated pages count as data while they are cached, and only clean pages can be evicted.
        os.fsync(descriptor)
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        # List all ranges before reading any, because readahead caches preallocated pages again.
        ranges = list(data_ranges(descriptor))
        for begin, end in ranges:
            for position in range(begin, end, READ_BYTES):
                os.pread(descriptor, min(READ_BYTES, end - position), position)
    return sum(end - begin for begin, end in ranges)


def used_bytes(directory: Path) -> int:
    """Leaves the data in the page cache, so that a replay does not measure the device."""
    return sum(used_bytes_of_file(path) for path in directory.rglob("*") if path.is_file())
