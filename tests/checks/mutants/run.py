#!/usr/bin/env python3
"""Mutation testing: each row of the tables in this folder removes one safeguard from a copy of the
tree, and the test that the row names must then fail. Run it with ./dev mutants.

  run.py [texts]     all rows, or those that contain one of the texts: src/journal, "(R4)"
  run.py --resume    skips the rows that an earlier run has caught, unless the row or its file has changed

Rows are separated by an empty line. Each has a description of the safeguard, the file, the text to
remove ("- "), its replacement ("+ "), and the ctest name of the test that must fail. The text must
occur exactly once in the file, ignoring differences in whitespace and line breaks.

Prints one line per row. Fails if a test fails without its mutant, a text does not occur exactly
once, a mutant does not build, or a mutant survives. A test that hangs counts as failed: it may take
five times as long as without the mutant, and at least 20 s. JOBS limits the number of parallel
compilers. The copy is in build-mutants/.
"""
import hashlib
import os
import re
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
TREE = ROOT / "build-mutants"
BUILD = TREE / "build"
LOG = BUILD / "mutants.log"
CAUGHT = BUILD / "caught.txt"  # one Mutant.digest per line


class Mutant:
    def __init__(self, row: str) -> None:
        self.protection, self.path, *changes, self.test = row.splitlines()
        self.text = " ".join(line[1:] for line in changes if line[0] == "-")
        self.replacement = "\n".join(line[1:] for line in changes if line[0] == "+")
        folder, self.case = self.test.split(": ", 1)
        self.program = folder + "_tests"

    def digest(self) -> str:
        parts = [self.text, self.replacement, self.test, (TREE / self.path).read_text()]
        return hashlib.sha256("\0".join(parts).encode()).hexdigest()

    def __str__(self) -> str:
        return f"{self.path}: {self.protection} [{self.test}]"


def run(*command: str | Path) -> bool:
    """Returns whether the command succeeds. Its output goes to LOG."""
    with LOG.open("w") as log:
        return subprocess.run(command, check=False, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                              cwd=TREE).returncode == 0


def build(*programs: str) -> bool:
    jobs = os.environ.get("JOBS", str(os.cpu_count()))
    return run("cmake", "--build", BUILD, "--parallel", jobs, "--target", *programs)


def passes(mutant: Mutant, seconds: float) -> bool:
    name = mutant.case.replace(",", "\\,")  # Catch2 treats a comma as "or"
    return run("timeout", "-k", "1", f"{seconds:.0f}", BUILD / "tests" / mutant.program,
               "-w", "NoTests", name)


def copy_tree() -> None:
    """Copies only changed files, so that the others are not rebuilt."""
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            cwd=ROOT, check=True, capture_output=True, text=True).stdout
    files = {name for name in listed.split("\0") if (ROOT / name).is_file()}
    for name in files:
        copy, contents = TREE / name, (ROOT / name).read_bytes()
        if not copy.is_file() or copy.read_bytes() != contents:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(contents)
            copy.chmod((ROOT / name).stat().st_mode)
    copies = [path for path in TREE.rglob("*") if path.is_file() and BUILD not in path.parents]
    for copy in copies:
        if str(copy.relative_to(TREE)) not in files:
            copy.unlink()


def judge(mutant: Mutant, seconds: float) -> str:
    """Applies the mutant, and returns "caught" or the reason why it was not."""
    file = TREE / mutant.path
    source = file.read_text()
    pattern = r"\s+".join(re.escape(word) for word in mutant.text.split())
    mutated, places = re.subn(pattern, lambda _: mutant.replacement, source)
    if places != 1:
        return f"FOUND {places} TIMES"
    file.write_text(mutated)
    try:
        if not build(mutant.program):
            return "DOES NOT BUILD"
        return "SURVIVED" if passes(mutant, seconds) else "caught"
    finally:
        file.write_text(source)


def main(arguments: list[str]) -> int:
    texts = [argument for argument in arguments if argument != "--resume"]
    rows = [row for table in sorted((ROOT / "tests/checks/mutants").glob("*.txt"))
            for row in table.read_text().strip().split("\n\n")]
    mutants = [mutant for mutant in map(Mutant, rows)
               if not texts or any(text in str(mutant) for text in texts)]
    if not mutants:
        sys.exit("no row contains " + " or ".join(texts))
    BUILD.mkdir(parents=True, exist_ok=True)
    copy_tree()
    if "--resume" in arguments and CAUGHT.exists():
        caught = set(CAUGHT.read_text().split())
        remaining = [mutant for mutant in mutants if mutant.digest() not in caught]
        print(f"{len(mutants) - len(remaining)} of {len(mutants)} were caught by earlier runs", flush=True)
        mutants = remaining
    if not mutants:
        return 0
    programs = sorted({mutant.program for mutant in mutants})
    if not run("cmake", "--preset", "release") or not build(*programs):
        sys.exit(LOG.read_text())
    limits = {}
    for test, mutant in {mutant.test: mutant for mutant in mutants}.items():
        began = time.monotonic()
        if not passes(mutant, seconds=600):
            sys.exit(f"{LOG.read_text()}\nfails without its mutant: {mutant}")
        limits[test] = max(20, 5 * (time.monotonic() - began))

    failures = 0
    for mutant in mutants:
        began = time.monotonic()
        verdict = judge(mutant, limits[mutant.test])
        if verdict == "caught":
            with CAUGHT.open("a") as record:
                print(mutant.digest(), file=record)
        else:
            failures += 1
            print(LOG.read_text(), file=sys.stderr)
        print(f"{verdict:8} {time.monotonic() - began:3.0f} s  {mutant}", flush=True)
    print(f"{len(mutants)} protections removed one at a time, {failures} not caught")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
