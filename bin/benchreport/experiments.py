"""Generates the tables for `make losses`, `demo-runs`, `apps`, `sizes`, `containers-bench` and `bench --compare-with`."""
import json
import re
from statistics import linear_regression, median

from .formatting import compact, duration, estimate, inodes, rounded, table
from .labels import NOT_MEASURED
from .results import error_count

EXTRAPOLATED_FILES = 100_000_000

# Maps the keys of a step in summary.json to column headers.
STEP_COLUMNS = {
    "runs": "runs",
    "takeover_ms": "takeover",
    "metadata_stall_ms": "metadata stall",
    "data_stall_ms": "data stall",
    "worst_operation_ms": "slowest operation",
    "slowest_cold_operation_ms": "slowest cold operation",
    "registered_ms": "time until all chunks are registered",
    "missing_age_ms": "age of lost operations",
    "acknowledged": "acknowledged",
    "missing": "lost",
    "missing_without_excuse": "lost in violation of a guarantee",
    "errors": "errors",
}


def steps_table(summaries):
    """Returns a table with one row per step of each summary.json. Columns without any value are omitted."""
    steps = [step for summary in summaries for step in summary["steps"].items()]
    if not steps:
        return NOT_MEASURED

    for _, values in steps:
        if "io_errors" in values:
            values["errors"] = error_count(values)

    def format_value(value):
        if not isinstance(value, dict):
            return f"{value:,}"
        return " / ".join(compact(value[name]) for name in ("median", "p95", "worst") if name in value)

    keys = [key for key in STEP_COLUMNS if any(key in values for _, values in steps)]
    rows = [
        [step, *(format_value(values[key]) if key in values else "-" for key in keys)]
        for step, values in steps
    ]
    violations = "".join(f"- {violation}\n" for summary in summaries for violation in summary.get("broken", []))
    return table(["step", *(STEP_COLUMNS[key] for key in keys)], rows) + (violations and "\n" + violations)


def appends_table(files):
    """Returns a table with one row for each appends-*.jsonl file and kind of event."""
    rows = []
    for file in files:
        settings, *records = (json.loads(line) for line in file.read_text().splitlines())
        for kind in dict.fromkeys(record.get("kind", record["record"]) for record in records):
            group = [record for record in records if record.get("kind", record["record"]) == kind]

            def total(*names):
                return f"{sum(record.get(name, 0) for record in group for name in names):,}"

            rows.append([
                settings["moosefs"],
                "on" if settings["synchronous"] else "off",
                kind,
                len(group),
                total("lines_acknowledged"),
                total("lines_lost"),
                total("lines_torn", "lines_duplicated", "lines_corrupt"),
                total("holes"),
                sum(sum(record.get("errors_by_errno", {}).values()) for record in group),
                duration([record["worst_operation_ms"] for record in group if "worst_operation_ms" in record]),
            ])
    headers = ["MooseFS", "SYNCHRONOUS", "event", "count", "lines acknowledged", "lost", "damaged", "holes", "errors"]
    return table(headers + ["slowest append"], rows) or NOT_MEASURED


def comparison_table(raw):
    """Returns a table that compares two builds in steady state.

    The ratio of a run is the median of the ratios between its corresponding turns.
    """
    if not raw:
        return NOT_MEASURED
    rows = []
    for synchronous in (False, True):
        runs = [run for run in raw["runs"] if run["synchronous"] == synchronous]
        for loads in zip(*(zip(run["baseline"], run["current"]) for run in runs)):
            threads = loads[0][0]["threads"]
            if threads:
                metric = f"operations per second, {threads} thread{'s' if threads > 1 else ''}"
                pairs = [[load["operations_per_second"] for load in pair] for pair in loads]
            else:
                metric = "CPU use of the three idle agents, in units of 0.1 %"
                pairs = [[[agent_cpu(load)] for load in pair] for pair in loads]
            ratios = [median(new / max(old, 1) for old, new in zip(*pair)) for pair in pairs]
            builds = [rounded(median(median(pair[build]) for pair in pairs)) for build in (0, 1)]
            ratio = estimate(ratios, lambda value: rounded(value, 2))
            rows.append(["on" if synchronous else "off", metric, len(runs), *builds, ratio])
    builds = [f"commit {raw['about']['baseline commit']}", f"build {raw['about']['mfsha build']}"]
    return table(["SYNCHRONOUS", "metric", "runs", *builds, "ratio"], rows)


def containers_table(raw):
    """Returns a table of the median times on each platform, with their ratios to those on hosts."""
    if not raw:
        return NOT_MEASURED
    figures = {"takeover_ms": "takeover", "metadata_stall_ms": "metadata stall", "data_stall_ms": "data stall"}
    series = {}
    for trial in raw["trials"]:
        series.setdefault(trial["fault"], {}).setdefault(trial["platform"], []).append(trial)
    rows = []
    for fault, platforms in series.items():
        for platform, trials in platforms.items():
            row = [fault, platform, len(trials)]
            for figure in figures:
                times = [trial[figure] for trial in trials]
                ratio = median(times) / median(trial[figure] for trial in platforms["hosts"])
                row += [estimate(times, rounded), rounded(ratio, 2)]
            rows.append(row)
    headers = [header for name in figures.values() for header in (f"{name}, ms", "ratio")]
    return table(["fault", "platform", "runs", *headers], rows)


def sizes_table(raw):
    """Returns a table of each measurement by number of files, with a least-squares line through all runs extrapolated."""
    sizes = sorted({run["files"] for run in raw["runs"]})
    groups = [[run["measured"] for run in raw["runs"] if run["files"] == size] for size in sizes]
    rows = [["runs", *map(len, groups), "-"]]
    for name in groups[0][0]:
        extrapolated = "-"
        if len(sizes) > 1:
            slope, intercept = linear_regression(*zip(*((run["files"], run["measured"][name]) for run in raw["runs"])))
            extrapolated = compact(max(0, intercept + slope * EXTRAPOLATED_FILES))
        rows.append([name, *(estimate([run[name] for run in group], compact) for group in groups), extrapolated])
    return table(["files", *map(inodes, sizes), f"{inodes(EXTRAPOLATED_FILES)} (extrapolated)"], rows)


def agent_cpu(load):
    """Returns the combined CPU use of all agents, in units of 0.1 % of one CPU."""
    return sum(usage for process, usage in load["cpu_milli"].items() if process.endswith(" agent"))


def applications_table(summary):
    if not summary:
        return NOT_MEASURED
    rows = []
    for app in summary["applications"]:
        work, verification = f"{app['work']:,} {app['unit']}", f"{app['verification']}: {app['detail']}"
        rows.append([app["application"], work, len(app["errors"]), verification])
    mode = "on" if summary["synchronous"] else "off"
    settings = (
        f"The table shows one run with {len(summary['takeovers'])} takeovers, MooseFS {summary['moosefs']}"
        f" and `SYNCHRONOUS = {mode}`.\n\n"
    )
    return settings + table(["application", "work done", "errors", "verification"], rows)


def demo_excerpt(transcript):
    """Returns the first step and the final table from the output of `make demo`, as a code block."""
    parts = re.search(r"^(Creating a cluster.*?)^== return.*^(step .*^agent on [^\n]*\n)", transcript, re.M | re.S)
    if not parts:
        raise SystemExit("bench-report: readme-demo.txt is not the output of a complete `make demo`")
    return f"```\n{parts[1]}...\n{parts[2]}```\n"
