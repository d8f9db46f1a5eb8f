"""Formats numbers and Markdown tables."""
from math import comb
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


def confidence_interval(values):
    """Returns the narrowest pair of order statistics that contains the true median with a probability of at least 90 %.

    The number of values below the true median is binomially distributed, whatever their distribution (the sign test).
    Five values are necessary; for fewer, the result is their range, which has a lower probability.
    """
    ordered, omitted = sorted(values), 0
    while 2 * sum(comb(len(ordered), below) for below in range(omitted + 2)) <= 0.1 * 2 ** len(ordered):
        omitted += 1
    return ordered[omitted], ordered[-1 - omitted]


def estimate(values, show, unit=""):
    """Formats one value per run as the median and its confidence interval. `show` formats a number."""
    if len(values) < 2:
        return show(values[0]) + unit if values else "-"
    low, high = map(show, confidence_interval(values))
    return f"{show(median(values))}{unit} ({'range ' if len(values) < 5 else ''}{low} to {high})"


def duration(ms, ended=True):
    """Formats one time per run as an estimate in seconds. Adds the worst time if the interval does not show it.

    If `ended` is false, the worst time is only a lower bound.
    """
    is_shown = not ms or ended and max(ms) == confidence_interval(ms)[1]
    return estimate(ms, seconds) + ("" if is_shown else f", worst {'' if ended else '> '}{seconds(max(ms))}")


def percentage(values):
    """Formats one percentage per run as an estimate, with the number of runs."""
    return estimate(values, lambda value: rounded(value, 1), " %") + f", {len(values)} run{'s' * (len(values) > 1)}"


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
