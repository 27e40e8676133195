"""Compares eventlog with other embedded logs, and prints a Markdown table. Started by run.sh."""

import argparse
import os
import sys
import tempfile
import time
from pathlib import Path

from log_drivers import SYSTEMS, Driver, MeasurementError
from log_rows import WORKLOADS, Row, Run, Workload
from log_table import Samples, format_table

QUICK_SCALE = 0.1


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("build", type=Path, metavar="BUILD_DIRECTORY")
    parser.add_argument("texts", nargs="*", default=[], metavar="TEXT", help="only the rows that contain a TEXT")
    parser.add_argument("--quick", action="store_true", help="one repetition with a tenth of the records and time")
    parser.add_argument("--repetitions", type=int, default=3, metavar="N", help="of each measurement (default: 3)")
    parser.add_argument("--skip", action="append", default=[], choices=SYSTEMS[1:], help="omit this peer")
    return parser.parse_intermixed_args()


def select_rows(texts: list[str]) -> list[Row]:
    rows = [row for workload in WORKLOADS for row in workload.rows]
    for text in texts:
        if not any(text in row.name for row in rows):
            sys.exit("\n  ".join([f"no row contains {text!r}. The rows are:", *(row.name for row in rows)]))
    return [row for row in rows if not texts or any(text in row.name for text in texts)]


def measure(workload: Workload, system: str, build: Path, scale: float) -> list[float]:
    try:
        # Not in the system's temporary directory, which may be in memory, where fsync costs nothing.
        with tempfile.TemporaryDirectory(prefix="data.", dir=build / "logs") as scratch:
            directory = Path(scratch, "log")  # a driver may create a sibling for its warm-up
            directory.mkdir()
            return workload.measure(Run(Driver(system, build), directory, scale))
    finally:
        os.sync()  # or the next system would pay for this one's writeback


def main() -> int:
    arguments = parse_arguments()
    repetitions, scale = (1, QUICK_SCALE) if arguments.quick else (arguments.repetitions, 1.0)
    results: dict[Row, Samples] = {row: {} for row in select_rows(arguments.texts)}
    workloads = [workload for workload in WORKLOADS if any(row in results for row in workload.rows)]
    failures = 0
    start = time.monotonic()
    for repetition in range(repetitions):
        for workload in workloads:
            systems = [system for system in workload.systems if system not in arguments.skip]
            # The order alternates, so that no system always runs first.
            for system in reversed(systems) if repetition % 2 else systems:
                try:
                    figures = measure(workload, system, arguments.build, scale)
                except (MeasurementError, OSError) as error:
                    print(f"{workload.rows[0].name}: {system}: {error}", file=sys.stderr)
                    failures += 1
                    continue
                for row, figure in zip(workload.rows, figures, strict=True):
                    if row in results:
                        results[row].setdefault(system, []).append(figure)
    print(format_table(results, SYSTEMS))
    outcome = f"FAILED measurements: {failures}" if failures else "All checks passed"
    print(f"\n{outcome} ({time.monotonic() - start:.0f} s, load average {os.getloadavg()[0]:.1f}).")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
