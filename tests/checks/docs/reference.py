#!/usr/bin/env python3
"""Generates the pages in docs/reference from tests and headers. `./dev docs` runs it.

  reference.py           writes the pages
  reference.py --check   writes nothing, and fails if a page is out of date
"""
import re
import sys
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def tests_by_tag() -> dict[str, list[str]]:
    """Links to the tests that have a tag such as "promise:power-cut" or "rule:R7"."""
    tag = r"\[((?:promise|rule):[\w-]+)\]"
    test_case = r'TEST_CASE\(\s*"([^"]*)",([^)]*)\)'
    tests = defaultdict(list)
    for path in sorted([*ROOT.glob("examples/**/*.*"), *ROOT.glob("tests/**/*.*")]):
        if path.suffix not in (".cc", ".py", ".sh"):
            continue
        text = path.read_text()
        link = f"[{path.name}](../../{path.relative_to(ROOT)})"
        for name in re.findall(tag, re.sub(test_case, "", text)):  # a tag in a comment covers the whole file
            tests[name].append(link)
        for case, tags in re.findall(test_case, text):
            for name in re.findall(tag, tags):
                tests[name].append(f'{link}: "{case}"')
    return tests


def promises() -> str:
    page = """# Tests for each guarantee

This generated page lists the tests of each [guarantee](guarantees.md#promises). A link without a test name
refers to the whole file.
"""
    tests = tests_by_tag()
    text = (ROOT / "docs/reference/guarantees.md").read_text()
    point = r'^### (.+)|^- <a id="([\w-]+)"></a>\*\*((?s:.+?))[.,:]?\*\*'
    for heading, name, promise in re.findall(point, text, re.MULTILINE):
        if heading:
            page += f"\n## {heading}\n\n| guarantee | verified by |\n|---|---|\n"
        else:
            title = " ".join(promise.split())
            page += rows(f"[{title}](guarantees.md#{name})", tests["promise:" + name])
    page += "\n## Rules of the format\n\nThe rules are defined in [format.md](../format.md#recovery).\n"
    page += "\n| rule | verified by |\n|---|---|\n"
    for name in re.findall(r'^- <a id="(R\d+)">', (ROOT / "docs/format.md").read_text(), re.MULTILINE):
        page += rows(f"[{name}](../format.md#{name})", tests["rule:" + name])
    return page


def options() -> str:
    """A table for each struct of the public headers whose name ends in Options or Tuning."""
    page = """# Options

This page lists every options struct, generated from the headers. Omitted fields keep their defaults, as in
`Log::Open({.directory = "shop", .tuning = {.cache_bytes = 64 << 20}})`. A call validates all its options, and its error
(`kInvalidOption`) lists every invalid one. `eventlog serve` has a flag for each field of `KafkaServerOptions`, and
`eventlog mirror` for each field of `KafkaClientOptions`.

A topic's settings, its configs, can be set in these ways:

- As fields: `log.CreateTopic("orders", {.segment_bytes = 1 << 20})`. `AlterTopic` changes a topic; a change to `disk`
  durability also makes the existing records durable.
- As text: `SetConfig(&options, "segment.bytes", "1048576")`, or `configs` in C++ and Python.
- With the CLI: `eventlog topic create shop orders --config segment.bytes=1048576`. Its `--help` lists all names.
- With Kafka admin clients, such as `kafka-topics.sh` and `kafka-configs.sh`.

In text, sizes are in bytes and durations in milliseconds, without a unit suffix. The value -1 means unlimited.
"""
    # Match a struct's comment, name and body, and a field's comment, type, name, initializer and trailing comment.
    struct = r"((?:^//.*\n)+)struct (\w+(?:Options|Tuning)) {\n((?:  .*\n)+)"
    field = r"((?:^  //.*\n)*)^  (\w.*?) (\w+) = (.+?);(?: +// (.+))?$"
    # What a comment may end with: "Default 1 s; 1 ms to 1 h.", "Default false."
    default_and_limits = r" Default ([^:;.]+)(?:; ([^.]+))?\.$"
    enums = enumerators()
    for path in sorted(ROOT.glob("include/**/*.h")):
        for about, name, body in re.findall(struct, path.read_text(), re.MULTILINE):
            page += f"\n## {name}\n\n{prose(about)} Declared in [{path.name}](../../{path.relative_to(ROOT)}).\n"
            page += "\n| option | default | values | description |\n|---|---|---|---|\n"
            for comment, kind, option, initializer, trailing in re.findall(field, body, re.MULTILINE):
                what = prose(comment) if comment else f"{trailing[0].upper()}{trailing[1:]}."
                stated = re.search(default_and_limits, what)
                default, limits = stated.groups() if stated else (default_of(kind, initializer), None)
                values = limits or enums.get(kind, "")
                page += f"| `{option}` | {default} | {values} | {re.sub(default_and_limits, '', what)} |\n"
    return page


def enumerators() -> dict[str, str]:
    """The values of each enum of the public headers, by its name."""
    enums = {}
    for path in ROOT.glob("include/**/*.h"):
        for name, body in re.findall(r"^enum class (\w+) {\n((?:  .*\n)+)", path.read_text(), re.MULTILINE):
            values = ", ".join(re.findall(r"^  (k\w+)", body, re.MULTILINE))
            enums[name] = enums[f"std::optional<{name}>"] = values
    return enums


def default_of(kind: str, initializer: str) -> str:
    if kind.endswith(("Options", "Tuning")):
        return f"[{kind}](#{kind.lower()})"
    if initializer in ("{}", "nullptr"):
        return "not set" if kind.startswith("std::optional") else "none"
    return re.sub(r'.*::|[{}"]', "", initializer)


def prose(comment: str) -> str:
    """Converts a comment to one table cell, with a line break before each paragraph and list item."""
    text = ""
    for line in re.findall("// ?(.*)", comment):
        text += "<br>" if re.match(r"$|  \S", line) else " "
        text += re.sub("  +", ": ", line.strip())
    return text.replace("<br><br>", "<br>").strip()


def layouts() -> str:
    """The file comments of src/format/*.h that contain a diagram. Diagrams are indented, so they render as code."""
    page = """# Layouts

This page shows the byte layout of each file, generated from the headers in [src/format](../../src/format).
[format.md](../format.md) lists the files, describes the common header, and explains how files are written and
recovered.

Each line of a diagram is a field: its offset, type and name. Numbers are little-endian; u32 is an unsigned 32-bit
integer, and i64 a signed 64-bit one. A uuid has 16 bytes.
"""
    for path in sorted(ROOT.glob("src/format/*.h")):
        comment = re.sub("^// ?", "", path.read_text().split("#pragma once")[0], flags=re.MULTILINE)
        if "\n    " in comment:
            page += f"\n## {path.stem.replace('_', ' ').capitalize()}\n\n{comment}"
    return page


def modes() -> str:
    """The table that the campaign in tests/system/modes checks."""
    page = """# Supported modes

This generated page shows which features work in each mode of a log. A [campaign](../testing.md#campaigns) checks
every cell while it kills and suspends processes.

| Mode | Log |
|---|---|
| memory | Opened with `memory` |
| disk | Opened by one process, with a `directory` |
| owner, guest | The first and any further process of a [shared log](shared-logs.md) |
| read-only | Opened with [`OpenMode::kReadOnly`](shared-logs.md#read-only-access) |
| leader, follower | A [replica](../guides/replication.md) |
| restored | [Restored](../guides/backup.md) from a backup that lacks the newest records |

## Features

- **yes**: the feature works.
- **read**: reading works, and changes are rejected.
- **standby**: the component can be started, and runs once the replica is the leader.
- **no**: the feature is rejected.

"""
    names = ["memory", "disk", "owner", "guest", "read-only", "leader", "follower", "restored"]
    page += f"| Feature | {' | '.join(names)} |\n|---{'|---' * len(names)}|\n"
    exceptions = ""
    text = (ROOT / "tests/system/modes/supported_modes.txt").read_text()
    for feature, lines in re.findall(r"^(\w.*)\n((?:  .*\n)*)", text, re.MULTILINE):
        supports = dict.fromkeys(names, "yes")
        for line in lines.splitlines():
            mode, support, error, note = [field.strip() for field in (line + "|").split("|")][:4]
            supports[mode] = support
            if note or (mode, error) not in (("read-only", "READ_ONLY"), ("follower", "NOT_LEADER")):
                exceptions += f"| {feature} | {mode} | {error and f'`{error}`'} | {note} |\n"
        page += f"| {feature} | {' | '.join(supports.values())} |\n"
    return page + """
## Errors and notes

A read-only log rejects with `READ_ONLY`, and a follower with `NOT_LEADER`, except as listed here. An error is an
[`ErrorReason`](errors.md), a status code, or the error that a Kafka client receives.

| Feature | Mode | Error | Note |
|---|---|---|---|
""" + exceptions


def rows(first: str, others: list[str]) -> str:
    return "".join(f"| {first if i == 0 else ''} | {other} |\n" for i, other in enumerate(others))


PAGES = {"layouts.md": layouts(), "modes.md": modes(), "options.md": options(), "promises.md": promises()}
for name, text in PAGES.items():
    page = ROOT / "docs/reference" / name
    if "--check" not in sys.argv:
        page.write_text(text)
    elif page.read_text() != text:
        sys.exit(f"docs/reference/{name} is out of date: run ./dev docs, and commit the page")
