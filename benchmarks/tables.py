#!/usr/bin/env python3
"""Puts the figures that `./dev bench --json FILE` wrote into the tables of PAGES: tables.py FILE

The pages decide which benchmarks they show, and how they label the baseline. Benchmarks that FILE lacks are unchanged.
A table row is `| name | figure | baseline |` or `| workload | figure | baseline | ratio | name |`. The second
form may have two more cells before the name, for the median and p99 latency of eventlog and of the baseline.
"""

import json
import pathlib
import re
import sys
from typing import Any

HERE = pathlib.Path(__file__).parent
PAGES = (HERE.parent / "docs/reference/performance.md", HERE / "README.md")

Row = dict[str, Any]  # of the report

# Display units for each unit of the report, as (scale, suffix). A suffix applies from its scale upward.
UNITS: dict[str, list[tuple[float, str]]] = {
    "million records/s": [(1, " M/s")],
    "million events/s": [(1, " M/s")],
    "records/s": [(1, "/s"), (1e6, " M/s")],
    "commands/s": [(1, "/s")],
    "batches": [(1, "")],
    "jobs/s": [(1, "/s"), (1e6, " M/s")],
    "MB/s": [(1, " MB/s")],
    "nanoseconds": [(1, " ns"), (1e3, " µs"), (1e6, " ms")],
    "microseconds": [(1, " µs"), (1e3, " ms")],
    "microseconds of CPU time": [(1, " µs")],
    "milliseconds": [(1, " ms")],
    "seconds": [(1, " s")],
    "bytes": [(1, " bytes"), (1 << 20, " MiB")],
}


def rounded(value: float) -> str:
    return f"{value:,.{2 if value < 10 else 1 if value < 100 else 0}f}"


def with_unit(value: float, unit: str) -> str:
    steps = UNITS.get(unit.split(",")[0])
    if steps is None:
        return f"{value:g}"
    size, name = max([step for step in steps if step[0] <= value], default=steps[0])
    return rounded(value / size) + name


def latency(row: Row, side: str) -> str:
    keys = [side + "p50_us", side + "p99_us"]
    return ", ".join(with_unit(row[key], "microseconds") for key in keys if key in row)


def filled(line: str, rows: dict[str, Row]) -> str:
    cells = [cell.strip() for cell in line.split("|")[1:-1]]
    has_ratio = len(cells) in (5, 7)
    row = rows.get(cells[-1 if has_ratio else 0].strip("`")) if len(cells) in (3, 5, 7) else None
    if row is None:
        return line
    cells[1] = with_unit(row["value"], row["unit"])
    if row["versus"] is not None:
        cells[2] = re.sub(r": [^:]*$", "", cells[2]) + ": " + with_unit(row["versus_value"], row["unit"])
        if has_ratio:
            cells[3] = rounded(row["value"] / row["versus_value"])
    if len(cells) == 7:
        cells[4:6] = latency(row, ""), latency(row, "versus_")
    return "|" + "|".join(f" {cell} " if cell else " " for cell in cells) + "|"


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        rows = {row["name"]: row for row in json.load(file)}
    for page in PAGES:
        lines = page.read_text(encoding="utf-8").split("\n")
        page.write_text("\n".join(filled(line, rows) for line in lines), encoding="utf-8")


if __name__ == "__main__":
    main()
