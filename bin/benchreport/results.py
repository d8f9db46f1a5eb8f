"""Aggregates results.json, which holds the trials under full load and the overhead measurements."""
from statistics import median

from .formatting import duration, inodes
from .labels import CASES, NO_REPLICA, NOT_DETECTED, TOOL_COLORS

# The two applications of a trial under full load.
WORKLOADS = ("metadata", "data")


def error_count(record):
    """Counts all errors that applications saw, including EEXIST and ENOENT from requests that mfsmount retried."""
    return record.get("errors", record["io_errors"] + record.get("repeated", 0))


def medians(records):
    """Returns the median for each key, over the records that contain the key."""
    records = list(records)
    names = dict.fromkeys(name for record in records for name in record)
    return {name: median(record[name] for record in records if name in record) for name in names}


class Series:
    """Holds all runs of one tool for one case and metadata size."""

    def __init__(self, size, case, tool, runs):
        self.size, self.case, self.tool, self.runs = size, case, tool, runs
        self.labels = [CASES[case], inodes(size), tool]
        self.undetected = all(run["outcome"] == "NOT_NOTICED" for run in runs)
        self.undetected_label = f"{NOT_DETECTED} in {max(run['limit_ms'] for run in runs) // 1000} s"
        # Losses can be counted only if the file system was available after the fault.
        verified = [run for run in runs if "missing" in run]
        self.acknowledged = sum(run["acknowledged"] for run in verified)
        self.missing = sum(run["missing"] for run in verified)
        self.errors = sum(map(error_count, runs))
        self.listening = [run["listening_ms"] for run in runs if "listening_ms" in run]
        self.phases = {name: micros / 1000 for name, micros in medians(run["phases_micros"] for run in runs).items()}

    def stalls(self, workload):
        """Returns the stall of a workload in each run, in milliseconds."""
        return [run[workload + "_stall"]["millis"] for run in self.runs]

    def stall_ratios(self, workload, other):
        """Returns the ratio of this tool's stall to the other's for each run that has measured both."""
        others = dict(zip((run["run"] for run in other.runs), other.stalls(workload)))
        stalls = zip((run["run"] for run in self.runs), self.stalls(workload))
        return [ms / max(1, others[run]) for run, ms in stalls if run in others]

    def format_stall(self, workload):
        ended = all(run[workload + "_stall"]["ended"] for run in self.runs)
        return self.undetected_label if self.undetected else duration(self.stalls(workload), ended)

    def sum(self, name):
        return sum(run[name] for run in self.runs)


class Results:
    """Holds the contents of results.json. `series` maps (size, case, tool) to a Series, in the order of the report."""

    def __init__(self, raw):
        self.about, self.faults, self.costs = raw["about"], raw["faults"], raw["costs"]
        groups = {}
        for run in self.faults:
            if run["outcome"] != "BROKEN":
                groups.setdefault((run["inodes"], run["case"], run["tool"]), []).append(run)
        sizes = sorted({key[0] for key in groups})
        order = [(size, case, tool) for size in sizes for case in CASES for tool in TOOL_COLORS]
        self.series = {key: Series(*key, groups[key]) for key in order if key in groups}

    def loads(self, replica, threads):
        """Returns the overhead measurements for a kind of replica and a number of client threads, keyed by run."""
        costs = [cost for cost in self.costs if cost["replica"] == replica]
        return {cost["run"]: load for cost in costs for load in cost["loads"] if load["threads"] == threads}

    def relative_throughput(self, replica, threads, baseline=NO_REPLICA):
        """Returns, for each run, the median throughput in percent of the baseline's in the corresponding turn."""
        baselines = self.loads(baseline, threads)
        pairs = [(load, baselines[run]) for run, load in self.loads(replica, threads).items() if run in baselines]
        rates = [(load["operations_per_second"], base["operations_per_second"]) for load, base in pairs]
        return [median(100 * rate / base_rate for rate, base_rate in zip(*turns)) for turns in rates]

    def lags(self, threads, name):
        """Returns one statistic of mfsha's replication lag for each run."""
        return [load["lag"][name] for load in self.loads("mfsha", threads).values() if "lag" in load]
