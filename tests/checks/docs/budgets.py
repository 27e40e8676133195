#!/usr/bin/env python3
"""Fails if the manual exceeds a word budget, or if its index omits a page. Words are counted as by `wc -w`."""

import re
import sys
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"
INDEX = DOCS / "README.md"

# The sections of the index. They allow 72,000 words in total; generated pages have no limit.
PARTS = {"Start": 5_100, "Guides": 18_500, "Reference": 35_400, "Internals": 13_000}

# The pages that a reader needs to ship each purpose, in either language.
COMMON = ["../README", "install"]
APPLICATION = [*COMMON, "concepts", "guides/production", "guides/backup"]
PURPOSES = {"Kafka tests": (3_000, [*COMMON, "guides/kafka-tests", "guides/pytest"])}
for tutorial in ("tutorial-cpp", "tutorial-python"):
    PURPOSES[f"Event sourcing after {tutorial}"] = (7_500, [*APPLICATION, tutorial, "guides/event-sourcing"])
    PURPOSES[f"Outbox and jobs after {tutorial}"] = (8_500, [*APPLICATION, tutorial, "guides/outbox", "guides/jobs"])


def pages_by_part() -> dict[str, list[Path]]:
    parts = {}
    for section in INDEX.read_text("utf-8").split("\n## ")[1:]:
        parts[section.partition("\n")[0]] = [(DOCS / link).resolve() for link in re.findall(r"\]\((.+?)\)", section)]
    parts["Start"].append(INDEX)
    return parts


def fits(name: str, pages: list[Path], budget: int) -> bool:
    words = sum(len(page.read_text("utf-8").split()) for page in pages)
    print(f"{name}: {words} of {budget} words" + " (too many)" * (words > budget))
    return words <= budget


def main() -> int:
    parts = pages_by_part()
    generated = [page for page in parts.pop("Generated reference") if "generated" in page.read_text("utf-8")[:500]]
    results = [fits("README.md", [DOCS.parent / "README.md"], 750)]
    results += [fits(name, pages, PARTS[name]) for name, pages in parts.items()]
    results += [fits(name, [DOCS / f"{page}.md" for page in pages], most) for name, (most, pages) in PURPOSES.items()]
    omitted = set(DOCS.rglob("*.md")).difference(generated, *parts.values())
    for page in sorted(omitted):
        print(f"{page} is in no part of the index, and is not generated")
    return 0 if all(results) and not omitted else 1


sys.exit(main())
