#!/usr/bin/env python3
"""Plots the output of `./dev bench --json FILE`: plot.py FILE > bars.svg

Each benchmark that has a target ("bar") is drawn relative to it, on a logarithmic axis: right of the line, the target
is met. The thin line is the range of the repetitions.
"""

import json
import math
import sys
from typing import Any
from xml.sax.saxutils import escape

ROW_PX = 18
LABEL_PX = 330
WIDTH_PX = 900
TOP_PX = 48
FARTHEST = 32  # the axis limit, as a factor; larger values are drawn at the edge

Row = dict[str, Any]  # one benchmark of the report
Spread = tuple[float, float, float]  # a result, and its minimum and maximum over the repetitions
Bar = tuple[str, bool, Spread]  # a label, whether the result is good, and the factor to draw


def figures(row: Row) -> Spread:
    """Returns the result that is compared with the target, and its range."""
    figure = row["value"] if row["ratio"] is None else row["ratio"]
    low = figure if row["low"] is None else row["low"]
    high = figure if row["high"] is None else row["high"]
    return figure, low, high


def against_bar(row: Row) -> Spread | None:
    """Returns the factor by which the result beats its target, with its range, or None if that is undefined."""
    figure, low, high = figures(row)
    bar = row["bar"]
    if bar is None or min(figure, low, high, bar) <= 0:
        return None
    at_least = (figure >= bar) == row["met"]
    if at_least:
        return figure / bar, low / bar, high / bar
    return bar / figure, bar / high, bar / low


def x_of(times: float) -> float:
    share = math.log(min(max(times, 1 / FARTHEST), FARTHEST)) / math.log(FARTHEST)
    middle = (LABEL_PX + WIDTH_PX - 20) / 2
    return middle + share * (WIDTH_PX - 20 - LABEL_PX) / 2


def text(x: float, y: float, words: str, anchor: str = "start", colour: str = "#333") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}" fill="{colour}">{escape(words)}</text>'


def line(x1: float, y1: float, x2: float, y2: float, colour: str) -> str:
    return (f'<line x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}" '
            f'stroke="{colour}"/>')


def draw(title: str, rows: list[Bar]) -> str:
    height = TOP_PX + ROW_PX * len(rows) + 10
    parts = [
        (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH_PX}" height="{height}" '
         f'font-family="sans-serif" font-size="11">'),
        f'<rect width="{WIDTH_PX}" height="{height}" fill="white"/>',
        text(LABEL_PX, 16, title),
    ]
    for times in (1 / 16, 1 / 4, 1, 4, 16):
        label = f"{times:g}×" if times >= 1 else f"1/{1 / times:g}"
        parts.append(text(x_of(times), 34, label, "middle", "#777"))
        parts.append(line(x_of(times), 40, x_of(times), height - 6, "#333" if times == 1 else "#ddd"))
    for number, (name, met, (times, low, high)) in enumerate(rows):
        y = TOP_PX + ROW_PX * number + ROW_PX / 2
        left, right = sorted((x_of(1), x_of(times)))
        parts.append(text(LABEL_PX - 8, y + 4, name, "end"))
        parts.append(f'<rect x="{left:.1f}" y="{y - 5:.1f}" width="{max(right - left, 1):.1f}" height="10" '
                     f'fill="{"#5a9e6f" if met else "#c9705d"}"/>')
        parts.append(line(x_of(low), y, x_of(high), y, "#222"))
    parts.append("</svg>")
    return "\n".join(parts)


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        rows = json.load(file)
    drawn = [(row["name"], row["met"], spread) for row in rows if (spread := against_bar(row)) is not None]
    print(draw("Each benchmark relative to its target (right of 1× meets it)", drawn))


if __name__ == "__main__":
    main()
