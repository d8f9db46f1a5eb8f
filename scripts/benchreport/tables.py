"""Generates the Markdown between each `<!-- NAME -->` and `<!-- end -->` of the benchmark page."""

from collections.abc import Callable, Sequence
from statistics import median

from . import waits
from .figures import APPLICATIONS, Figures, application_speeds, rounds, seconds, slowest_of_jobs, stalls
from .results import Cell, NoData, Record, Results

NOT_MEASURED = "Not measured.\n"
CHUNK_COPIES = 2
LOADS = {"read": "queries", "mixed": "mixed", "change": "changes"}
PROGRAMS = {"extract": "`tar --extract`", "read": "`tar --compare`", "remove": "`rm -r`"}
SITE_FAULTS = {"switchover": "switchover", "host-lost": "loss of the leader's host"}
# The prefix of the names of some jobs of a chaos run, and their column.
SITE_JOBS = {"": "any call", "unrelated": "empty files", "images": "images and snapshots", "appends": "appends"}


def table(headers: Sequence[str], rows: Sequence[Sequence[object]]) -> str:
    if not rows:
        raise NoData
    return "".join(f"| {' | '.join(map(str, row))} |\n" for row in [headers, ["---"] * len(headers), *rows])


def median_and_worst(samples: list[waits.Wait]) -> str:
    if not samples:
        return "-"
    middle, worst = waits.median_and_worst(samples)
    return f"{seconds(*middle)} ({seconds(*worst)})"


def wait_row(cell: Cell, fault: str) -> list[str]:
    columns = [list(waits.CALLS), *([call] for call in waits.CALLS)]
    times = [median_and_worst(waits.slowest(cell.results, fault, calls)) for calls in columns]
    errors = [bool(result["errors"]) for result in cell.results if result["fault"] == fault]
    return [waits.FAULTS[fault], cell.parameters["tool"], *times, f"{sum(errors)} of {len(errors)}"]


def wait_tables(results: Results) -> str:
    """Returns a table for each site. These cells take hours, so the check passes without them."""
    sites: dict[tuple[str, int], list[Cell]] = {}
    for cell in sorted(results.of_kind("waits"), key=lambda cell: waits.TOOLS.index(cell.parameters["tool"])):
        sites.setdefault((cell.parameters["layout"], cell.parameters["files"]), []).append(cell)
    headers = ["fault", "tool", "any call", *waits.CALLS.values(), "faults with errors"]
    parts = []
    for (layout, files), cells in sorted(sites.items()):
        rows = [
            wait_row(cell, fault)
            for fault in waits.FAULTS
            for cell in cells
            if any(result["fault"] == fault for result in cell.results)
        ]
        parts.append(f"{waits.LAYOUTS[layout]} and {f'{files:,}' if files else 'few'} files:\n\n{table(headers, rows)}")
    return "\n".join(parts) or NOT_MEASURED


def site(results: Results) -> str:
    """Returns the waits of the jobs of a chaos run. A round in which an operation did not end has no times."""
    rows = []
    for fault, label in SITE_FAULTS.items():
        selected = rounds(results, fault)
        ended = [each for each in selected if not each["hung"]]
        times = [median_and_worst([slowest_of_jobs(each, job) for each in ended]) for job in SITE_JOBS]
        harmed = sum(any(each[key] for key in ("hung", "lost", "damaged_chunks", "errors")) for each in selected)
        rows.append([label, *times, f"{harmed} of {len(selected)}"])
    return table(["fault", *SITE_JOBS.values(), "faults with a loss, error or hang"], rows)


def has_harm(result: Record) -> bool:
    copies = result.get("written_chunks_by_copies", {})
    return bool(result["errors"]) or any(int(count) < CHUNK_COPIES for count in copies)


def stall_row(cell: Cell) -> list[str]:
    registered = [(result["registered_ms"], False) for result in cell.results if "registered_ms" in result]
    harmed = sum(trial["outcome"] == "timed-out" or has_harm(trial["result"]) for trial in cell.trials)
    times = [median_and_worst(stalls(cell)), median_and_worst(registered)]
    return [cell.parameters["tool"], *times, f"{harmed} of {len(cell.trials)}"]


def many_files(results: Results) -> str:
    headers = ["tool", "any call", "all chunks registered", "faults with an error, hang or missing copy"]
    return table(headers, [stall_row(cell) for cell in results.of_kind("stall")])


def pauses(results: Results, clusters: Sequence[str] = ("mfsha",)) -> str:
    """Counts the reactions to short pauses. This cell takes over an hour, so the check passes without it."""
    counts = {"leaders_replaced": "leaders replaced", "chunkservers_dropped": "chunkservers dropped"}
    rows = [
        [
            cluster,
            round(sum(result["load_ms"] for result in cell.results) / 60_000),
            len(cell.joined("pauses")),
            *(sum(pause[cluster][key] for pause in cell.joined("pauses")) for key in counts),
        ]
        for cell in results.of_kind("pauses")
        for cluster in clusters
    ]
    return table(["cluster", "minutes of load", "pauses", *counts.values()], rows) if rows else NOT_MEASURED


def losses(results: Results) -> str:
    figures = Figures(results)
    counts = {
        "acknowledged": "confirmed operations",
        "missing": "lost",
        "lines_lost": "appended lines lost",
        "repeated": "false errors",
    }
    row = [figures.loss_records("takeover"), *map(figures.loss_total, counts), figures.loss_records("failure")]
    return table(["faults", *counts.values(), "clusters that did not recover"], [row])


def applications(results: Results) -> str:
    cell = results.cell(APPLICATIONS)
    rows = []
    for program, command in PROGRAMS.items():
        speeds = application_speeds(cell, program)
        times = (median(turn[system][program] for turn in cell.joined("turns_ms")) for system in ("plain", "mfsha"))
        spread = f"{min(speeds):.0f} to {max(speeds):.0f} %"
        rows.append([command, *map(seconds, times), Figures(results).application_speed(program), spread])
    return table(["program", "plain, seconds", "mfsha, seconds", "speed with mfsha", "range of the trials"], rows)


def rates(cell: Cell, operation: str, cluster: str) -> list[list[int]]:
    """Returns the operations per second of each turn in each trial."""
    return [load[cluster]["operations_per_second"] for load in cell.joined("loads") if load["operation"] == operation]


def relative_throughput(cell: Cell, operation: str, reference: str) -> str:
    """Compares mfsha's throughput with that of another cluster in the same turn."""
    trials = zip(rates(cell, operation, "mfsha"), rates(cell, operation, reference), strict=True)
    ratios = (median(100 * own / other for own, other in zip(*turns, strict=True)) for turns in trials)
    return f"{median(ratios):.0f} %"


def throughput(results: Results) -> str:
    cell = results.cell("overhead")
    rows = []
    for operation, label in LOADS.items():
        plain = median(median(turns) for turns in rates(cell, operation, "plain"))
        rows.append([label, f"{round(plain, -2):,.0f}", relative_throughput(cell, operation, "plain")])
    return table(["load", "plain, requests per second", "with mfsha"], rows)


def idle_agents(results: Results) -> str:
    rows = []
    for role in ("leader", "standby", "witness"):
        samples = [result["idle"][role] for result in results.cell("overhead").results]
        kib, milli = (median(sample[key] for sample in samples) for key in ("resident_kib", "cpu_milli"))
        rows.append([role, f"{kib / 1024:.0f} MiB", f"{milli / 10:.1f} %"])
    return table(["idle agent", "resident memory", "share of one CPU"], rows)


def trial_counts(cell: Cell) -> list[object]:
    return [cell.name, f"{len(cell.trials)}" + f" of {cell.planned}" * (len(cell.trials) < cell.planned), cell.failed]


def origin(cell: Cell) -> list[str]:
    return [", ".join(commit[:8] for commit in cell.commits), "; ".join(cell.platforms)]


def provenance(results: Results) -> str:
    headers = ["cell", "trials", "failed"]
    parts = []
    if measured := [cell for cell in results.cells if not cell.is_carried_over]:
        parts.append("Measured on commit {}, on {}:\n".format(*origin(measured[0])))
        parts.append(table(headers, [trial_counts(cell) for cell in measured]))
    if carried_over := [cell for cell in results.cells if cell.is_carried_over]:
        parts.append("**These cells were measured on different, earlier commits:**\n")
        rows = [[*trial_counts(cell), *origin(cell)] for cell in carried_over]
        parts.append(table([*headers, "commit", "machine"], rows))
    if not parts:
        raise NoData
    return "\n".join(parts)


def baseline(results: Results) -> str:
    """Compares with the cluster that ran the agents of an earlier commit. No page shows this."""
    rows = [
        [command, f"{median(application_speeds(cell, program, 'baseline')):.0f} %"]
        for cell in results.of_kind("applications")
        for program, command in PROGRAMS.items()
    ] + [
        [label, relative_throughput(cell, operation, "baseline")]
        for cell in results.of_kind("overhead")
        for operation, label in LOADS.items()
    ]
    parts = [table(["load", "speed relative to the baseline"], rows)] if rows else []
    if results.of_kind("pauses"):
        parts.append(pauses(results, ["mfsha", "baseline"]))
    return "\n".join(parts)


SECTIONS: dict[str, Callable[[Results], str]] = {
    "waits": wait_tables,
    "site": site,
    "many files": many_files,
    "pauses": pauses,
    "losses": losses,
    "applications": applications,
    "throughput": throughput,
    "idle agents": idle_agents,
    "cells": provenance,
}
