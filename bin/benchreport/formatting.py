"""Formats numbers and Markdown tables."""
from statistics import median


def rounded(number, digits=0):
    """Formats a number with thousands separators. Halves are rounded up."""
    return f"{number + 1e-9:,.{digits}f}"


def seconds(ms):
    """Formats milliseconds as seconds, with fewer decimal places for longer times."""
    return rounded(ms / 1000, 2 if ms < 1000 else 1 if ms < 100_000 else 0)


def compact(number):
    """Formats a number without separators, and with one decimal place if it is below 10."""
    return rounded(number, 1 if number < 10 else 0).replace(",", "")


def median_and_worst(ms, ended=True):
    """Formats a list of milliseconds as seconds. If `ended` is false, the worst value is marked as a lower bound."""
    if not ms:
        return "-"
    worst = ("" if ended else "> ") + seconds(max(ms))
    return worst if len(ms) == 1 else f"{seconds(median(ms))} / {worst}"


def percentage(values):
    """Formats one percentage per run as the median, the range and the number of runs."""
    runs = "1 run" if len(values) == 1 else f"{min(values):.1f} to {max(values):.1f}, {len(values)} runs"
    return f"{median(values):.1f} % ({runs})"


def inodes(count):
    for unit, name in ((1_000_000, "million"), (1000, "thousand")):
        if count % unit == 0:
            return f"{count // unit} {name}"
    return f"{count:,}"


def table(headers, rows):
    """Returns a Markdown table, or an empty string if there are no rows."""
    lines = [headers, ["---"] * len(headers), *rows]
    text = "".join("| " + " | ".join(str(cell).replace("|", "\\|") for cell in line) + " |\n" for line in lines)
    return text if len(lines) > 2 else ""
