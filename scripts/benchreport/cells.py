"""Reads and validates the benchmark's cells, and selects the series that each cell publishes."""
import json
import re
from statistics import median

from . import waits

NUMBER = (int, float)
# A shape is a type, a set of allowed values, [shape of each element], or {required key or str for all keys: shape}.
RECORD = {
    "cell": str,
    "kind": {
        "stall", "demo", "overhead", "sizes", "losses", "registration", "converged", "protection", "retry-errors",
        "site", "waits", "applications", "large", "limit", "delayed-overhead", "reading", "late", "dead-host",
    },
    "series": int, "trial": int, "planned": int,
    "commit": str, "product": str, "machine": {"processors": str}, "versions": dict, "parameters": dict,
    "outcome": {"ok", "timed-out", "failed"},
}
TURNS = {"operations_per_second": [int], "operations": int, "cpu_ms": {str: int}}
LOAD = {"operation": {"read", "change", "mixed"}, "connections": int, "plain": TURNS, "mfsha": TURNS}
STALL = {"slowest_ms": {str: NUMBER}, "errors": dict, "unfinished": int}
SITE_ROUND = {"fault": str, "hung": bool, "lost": int, "damaged_chunks": int, "errors": dict, "slowest_ms": dict}
PROGRAMS = {"extract": int, "read": int, "remove": int}
READERS = {program + suffix: int for program in ("cat", "stat", "list") for suffix in ("", "_beside_writer")}
CRASH = {"fault": {"process-kill", "host-loss"}, "job_errors": [list], "lock_errors": list, "no_holder": bool, "two_holders": bool}
LARGE = {"all_back_ms": int, "slowest_ms": {str: int}, "incidents": list}
READS = {"reads": int, "corrected": int, "lasting": int}
RESULTS = {
    "late": {"control": {str: READS}, "cuts": {str: [{**READS, "cut_seconds": int, "wait_ms": int}]}},
    "dead-host": {
        "online_ms": int, "started_after_reboot": int,
        "command_ms": int, "started_after_eviction": int, "services_ms": int, "write_ms": int,
    },
    "large": {"plain": LARGE, "mfsha": LARGE},
    "limit": LARGE,
    "delayed-overhead": {"loads": [LOAD]},
    "stall": STALL,
    "converged": STALL,
    "registration": {"paced": {"registered_ms": int}, "unpaced": {"registered_ms": int}},
    "demo": {"transcript": str},
    "overhead": {"loads": [LOAD], "idle": {str: {"cpu_milli": int, "resident_kib": int}}},
    "sizes": {"measured": {str: NUMBER}},
    "protection": {"measured": {str: NUMBER}},
    "retry-errors": {"crashes": [CRASH]},
    "site": {"rounds": [SITE_ROUND]},
    "waits": {"fault": set(waits.FAULTS), "slowest_ms": dict.fromkeys(waits.CALLS, int), "unfinished": list, "errors": dict},
    "applications": {"entries": int, "turns_ms": [{"plain": PROGRAMS, "mfsha": PROGRAMS}]},
    "reading": {"entries": int, "turns_ms": [{"plain": READERS, "mfsha": READERS}]},
    "losses": {"records": [{"record": {"takeover", "recheck", "failure"}}]},
}
PARAMETERS = {
    "stall": {"tool": str, "fault": str, "files": int, "chunkservers": int, "mounts": int},
    "sizes": {"files": int}, "retry-errors": {"jobs": int}, "large": {"mounts": int},
    "site": {"system": {"mfsha", "plain"}}, "waits": {"tool": set(waits.TOOLS), "layout": set(waits.LAYOUTS), "files": int},
}
DEMO_EXCERPT = re.compile(r"^(Creating a cluster.*?)^== return.*^(step .*^agent on [^\n]*\n)", re.M | re.S)


class BadInput(Exception):
    """Reports an error in the raw data or in a document, with its location and the remedy."""


class NoData(Exception):
    """Reports that a figure or table has not been measured."""


class Cell:
    """Holds the published trials of one cell. `trials` is empty if all trials have failed."""

    def __init__(self, records):
        self.records = records
        self.trials = published(records)
        newest = (self.trials or records)[-1]
        self.name, self.kind, self.parameters = newest["cell"], newest["kind"], newest["parameters"]
        self.planned, self.environment = newest["planned"], environment(newest)
        self.results = [trial["result"] for trial in self.trials]
        self.commits = list(dict.fromkeys(trial["commit"] for trial in self.trials))
        self.timed_out = sum(trial["outcome"] == "timed-out" for trial in self.trials)
        self.failed = sum(each["outcome"] == "failed" and each["series"] >= newest["series"] for each in records)

    def measured_in(self, wanted):
        """Returns the cell with only the trials of one `environment`, or None if there are none."""
        records = [each for each in self.records if environment(each) == wanted]
        return Cell(records) if published(records) else None

    def stalls(self):
        """Returns the slowest operation of each trial, in milliseconds."""
        return [max(result["slowest_ms"].values()) for result in self.results]

    def bound(self, limit=None):
        """Returns "> " if the stall `limit` (default: the median) may be too low because a trial timed out."""
        limit = median(self.stalls()) if limit is None else limit
        ordered = sorted(self.stalls())
        limit = min(ms for ms in ordered if ms >= limit)
        cut_short = (ms for ms, trial in zip(self.stalls(), self.trials) if trial["outcome"] == "timed-out")
        return "> " * any(ms <= limit for ms in cut_short)

    def values(self, key):
        """Returns a measurement of all trials that have it."""
        return [result[key] for result in self.results if key in result]


def environment(record):
    """Describes the machine and the MooseFS version. Cells are comparable only if this text is equal."""
    machine = record["machine"]
    memory = f", {machine['memory_gib']} GiB" if machine.get("memory_gib") else ""
    return f"{machine['processors']}{memory}, MooseFS {record['versions'].get('moosefs', 'unknown')}"


def published(records):
    """Returns the results of the newest complete series, or else those of the newest series that has any."""
    chosen, is_complete = [], False
    for number in sorted({record["series"] for record in records}):
        results = [record for record in records if record["series"] == number and record["outcome"] != "failed"]
        if not results:
            continue
        planned = results[-1]["planned"]
        if not is_complete:
            chosen, is_complete = results, len(results) >= planned
            continue
        for product in dict.fromkeys(result["product"] for result in results):
            same = [result for result in results if result["product"] == product or result["kind"] == "losses"]
            if len(same) >= planned:
                chosen = same
    return chosen


def require(value, shape, name):
    """Raises ValueError unless a value has a shape."""
    if isinstance(shape, (dict, list)) and (not isinstance(value, type(shape)) or not value):
        raise ValueError(f"{name} is empty or has the wrong type")
    if isinstance(shape, dict):
        for key, inner in (dict.fromkeys(value, shape[str]) if str in shape else shape).items():
            if key not in value:
                raise ValueError(f"{name}.{key} is missing")
            require(value[key], inner, f"{name}.{key}")
    elif isinstance(shape, list):
        for index, element in enumerate(value):
            require(element, shape[0], f"{name}[{index}]")
    elif not (value in list(shape) if isinstance(shape, set) else isinstance(value, shape)):
        raise ValueError(f"{name} has the invalid value {json.dumps(value)}")


def validate(record, stem, cells):
    """Raises ValueError unless a record fits its file, and the earlier records of its cell."""
    require(record, RECORD, "record")
    kind, earlier = record["kind"], cells.get(record["cell"], [])
    if stem != ("waits" if kind == "waits" else record["cell"]) or earlier and kind != earlier[0]["kind"]:
        raise ValueError(f"the record belongs to another cell ({record['cell']}, kind {kind})")
    if record["outcome"] == "failed":
        return
    require(record.get("result"), RESULTS[kind], "result")
    require(record["parameters"], PARAMETERS.get(kind, dict), "parameters")
    if kind == "demo" and not DEMO_EXCERPT.search(record["result"]["transcript"]):
        raise ValueError("the transcript is not the output of a complete demo")
    for other in earlier:
        if other["series"] == record["series"] and other["outcome"] != "failed" and environment(other) != environment(record):
            raise ValueError(f"series {record['series']} mixes {environment(other)} with {environment(record)}")


def read_cells(directory):
    """Returns all cells by name. Raises BadInput for the first invalid record."""
    cells = {}
    for file in sorted(directory.glob("*.jsonl")):
        for number, line in enumerate(file.read_bytes().splitlines(), 1):
            try:
                record = json.loads(line)
                validate(record, file.stem, cells)
            except ValueError as error:
                raise BadInput(f"{file}:{number}: {error}; correct the line, or delete it and run `make bench`") from error
            cells.setdefault(record["cell"], []).append(record)
    return {name: Cell(records) for name, records in cells.items()}
