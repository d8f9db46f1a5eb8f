"""Generates the tables of the recovery benchmark from its data sets (recovery*.json)."""
from collections import Counter
from statistics import median

from .formatting import compact, duration, inodes, rounded, seconds, table
from .labels import CASES, NOT_MEASURED, TOOL_COLORS, setting_label, target_label
from .results import medians

CHUNK_COPIES = 2
# The baseline cluster: files, chunkservers, mounts.
SMALL_CLUSTER = (20_000, 4, 2)
TARGET_MS = {"host-loss": 2000, "handover": 1500}
TARGET_RATIO = 1.5
# With fewer files, the chunkservers' reconnection takes longer than the registration itself.
MIN_FILES_FOR_RATE = 5_000_000
EXTRAPOLATED_MILLION_COPIES = 340

LABEL_HEADERS = ["data set", "files", "chunkservers", "mounts", "case", "tool", "trials"]


class RecoverySeries:
    """Holds the trials of one tool, fault and cluster size in one data set."""

    def __init__(self, data_set, size, case, tool, trials):
        self.data_set, self.size, self.case, self.tool, self.trials = data_set, size, case, tool, trials
        self.labels = [data_set, inodes(size[0]), *size[1:], CASES[case], tool, len(trials)]
        self.slowest = [max(trial["slowest_ms"].values()) for trial in trials]
        self.recovered = all(trial["outcome"] == "RECOVERED" for trial in trials)
        self.errors = sum((Counter(trial["errors"]) for trial in trials), Counter())
        copies = sum((Counter(trial.get("written_chunks_by_copies", {})) for trial in trials), Counter())
        self.written = sum(copies.values())
        self.incomplete = sum(chunks for count, chunks in copies.items() if int(count) < CHUNK_COPIES)

    def values(self, name):
        return [trial[name] for trial in self.trials if name in trial]

    def registration_ms(self):
        """Returns, for each trial, the time from when the master listened until the last copy was registered."""
        return [trial["registered_ms"] - trial["listening_ms"] for trial in self.trials if "listening_ms" in trial]

    def million_copies_per_second(self):
        return CHUNK_COPIES * self.size[0] / median(self.registration_ms()) / 1000


def group_trials(data_sets):
    """Returns all series, sorted by cluster size, case, tool and data set."""
    groups = {}
    for data_set, raw in data_sets.items():
        for trial in raw["faults"]:
            if trial["outcome"] != "BROKEN":
                size = trial["inodes"], trial["chunkservers"], trial["mounts"]
                groups.setdefault((data_set, size, trial["case"], trial["tool"]), []).append(trial)
    cases, tools = list(CASES), list(TOOL_COLORS)
    order = sorted(groups, key=lambda key: (key[1], cases.index(key[2]), tools.index(key[3]), key[0]))
    return [RecoverySeries(*key, groups[key]) for key in order]


def recovery_tables(data_sets):
    """Yields each table as (name of its marker in docs/benchmarks.md, Markdown)."""
    all_series = group_trials(data_sets)
    incomplete = sum(trial["outcome"] == "BROKEN" for raw in data_sets.values() for trial in raw["faults"])
    note = f"\nTrials that could not be completed and are not included: {incomplete}.\n" if incomplete else ""
    yield "recovery", (latency_table(all_series) or NOT_MEASURED) + note
    yield "recovery details", details_table(all_series)
    yield "registration", registration_table(all_series)
    keys = dict.fromkeys(key for raw in data_sets.values() for key in raw["about"])
    rows = [[setting_label(key), *(raw["about"].get(key, "") for raw in data_sets.values())] for key in keys]
    yield "recovery settings", table(["data set", *data_sets], rows)


def latency_table(all_series):
    baselines = {
        (series.data_set, series.case, series.tool): median(series.slowest)
        for series in all_series
        if series.size == SMALL_CLUSTER
    }
    rows = []
    for series in all_series:
        baseline = baselines.get((series.data_set, series.case, series.tool))
        ratio = median(series.slowest) / baseline if baseline else None
        rows.append([
            *series.labels,
            duration(series.slowest, series.recovered),
            *(seconds(ms) for ms in medians(series.values("slowest_ms")).values()),
            rounded(ratio, 2) if ratio else "-",
            evaluate_target(series, ratio),
        ])
    headers = ["slowest operation", "metadata", "read", "overwrite", "create", "relative to 20 thousand files"]
    return table(LABEL_HEADERS + headers + ["target"], rows)


def evaluate_target(series, ratio):
    """Returns the text of the target column. `ratio` is None if the data set has no baseline cluster."""
    if series.tool != "mfsha" or series.case not in TARGET_MS:
        return ""
    met = series.recovered and not series.incomplete and median(series.slowest) <= TARGET_MS[series.case]
    return target_label(None if met and ratio is None else met and ratio <= TARGET_RATIO)


def details_table(all_series):
    times = ("slowest_before_fault_ms", "listening_ms", "registered_ms", "recovered_ms")
    rows = [
        [
            *series.labels,
            *(duration(series.values(name)) for name in times),
            f"{sum(series.values('operations')):,}",
            ", ".join(f"{count} {name}" for name, count in series.errors.items()) or 0,
            sum(series.values("unfinished")),
            f"{series.incomplete:,} of {series.written:,}",
        ]
        for series in all_series
    ]
    headers = ["slowest before the fault", "listening", "registered", "recovered", "operations", "errors", "unfinished"]
    return table(LABEL_HEADERS + headers + ["written chunks that lack a copy"], rows)


def registration_table(all_series):
    rows = []
    for series in all_series:
        durations = series.registration_ms() if series.case == "host-loss" else []
        if durations and series.size[0] >= MIN_FILES_FOR_RATE:
            replies = series.values("median_master_reply_us")
            rate = series.million_copies_per_second()
            rows.append([
                *series.labels,
                duration(durations),
                compact(median(replies) / 1000) if replies else "-",
                rounded(rate, 2),
                rounded(EXTRAPOLATED_MILLION_COPIES / rate),
            ])
    headers = ["registration", "master's reply time, ms", "million copies per second"]
    return table(LABEL_HEADERS + headers + [f"seconds for {EXTRAPOLATED_MILLION_COPIES} million copies"], rows)
