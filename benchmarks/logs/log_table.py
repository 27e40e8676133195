"""Formats the figures as a Markdown table."""

from statistics import median

from log_rows import Row

Samples = dict[str, list[float]]  # by system, one figure per repetition


def format_figure(figure: float) -> str:
    if figure >= 1e6:
        return f"{figure / 1e6:.2f} M"
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def format_cell(row: Row, samples: Samples, system: str) -> str:
    if system not in samples:
        return ""
    figure = median(samples[system])
    if system == "eventlog" or "eventlog" not in samples:
        return format_figure(figure)
    eventlog = median(samples["eventlog"])
    advantage = figure / eventlog if row.lower_is_better else eventlog / figure
    return f"{format_figure(figure)} ({format_figure(advantage)})"


def format_range(figures: list[float]) -> str:
    return f"{format_figure(min(figures))} to {format_figure(max(figures))}" if figures else ""


def format_table(results: dict[Row, Samples], systems: list[str]) -> str:
    columns = [system for system in systems if any(system in samples for samples in results.values())]
    header = ["Median (eventlog's advantage)", *columns, "eventlog's range"]
    lines = [header, ["---"] * len(header)]
    for row, samples in results.items():
        cells = [format_cell(row, samples, system) for system in columns]
        lines.append([row.name, *cells, format_range(samples.get("eventlog", []))])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
