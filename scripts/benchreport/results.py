"""Reads and validates the file in which `make bench` records one trial per line.

All trials must have the same commit, machine and MooseFS version. The only exception are those marked `carried_over`,
which `make bench` deletes when it has measured all their cells again. Until then, they are published.
"""

import json
from pathlib import Path
from typing import Any

from . import waits

Record = dict[str, Any]

NUMBER = (int, float)
TURNS = {"operations_per_second": [int]}
LOAD = {"operation": {"read", "change", "mixed"}, "plain": TURNS, "mfsha": TURNS}
SITE_ROUND = {"fault": str, "hung": bool, "lost": int, "damaged_chunks": int, "errors": dict, "slowest_ms": dict}
PROGRAMS = {"extract": int, "read": int, "remove": int}
# A shape is a type, a set of allowed values, [shape of each element], or {required key or str for all keys: shape}.
RESULTS: dict[str, object] = {
    "applications": {"turns_ms": [{"plain": PROGRAMS, "mfsha": PROGRAMS}]},
    "losses": {"records": [{"record": {"takeover", "recheck", "failure"}}]},
    "overhead": {"loads": [LOAD], "idle": {str: {"cpu_milli": int, "resident_kib": int}}},
    "pauses": {"load_ms": int, "pauses": [{"mfsha": {"leaders_replaced": int, "chunkservers_dropped": int}}]},
    "site": {"rounds": [SITE_ROUND]},
    "stall": {"slowest_ms": {str: NUMBER}, "errors": dict},
    "waits": {
        "fault": set(waits.FAULTS),
        "slowest_ms": dict.fromkeys(waits.CALLS, int),
        "unfinished": list,
        "errors": dict,
    },
}
PARAMETERS: dict[str, object] = {
    "stall": {"tool": str},
    "waits": {"tool": set(waits.TOOLS), "layout": set(waits.LAYOUTS), "files": int},
}
RECORD = {
    "cell": str,
    "kind": set(RESULTS),
    "planned": int,
    "commit": str,
    "machine": {"processors": str, "memory_gib": int},
    "versions": {"moosefs": str},
    "outcome": {"ok", "timed-out", "failed"},
}


class BadInput(Exception):
    """Reports an error in the raw data or in a document, with its location and the remedy."""


class NoData(Exception):
    """Reports that a figure or table has not been measured."""


class Cell:
    """Holds the published trials of one cell. `trials` is empty if all trials have failed."""

    def __init__(self, records: list[Record]) -> None:
        carried_over = [record for record in records if record.get("carried_over")]
        records = carried_over or records
        self.is_carried_over = bool(carried_over)
        self.name: str = records[0]["cell"]
        self.kind: str = records[0]["kind"]
        self.planned: int = records[0]["planned"]
        self.parameters: Record = records[0].get("parameters", {})
        self.commits: list[str] = list(dict.fromkeys(record["commit"] for record in records))
        self.platforms = list(dict.fromkeys(map(platform, records)))
        self.trials = [record for record in records if record["outcome"] != "failed"]
        self.failed = len(records) - len(self.trials)
        self.results: list[Record] = [trial["result"] for trial in self.trials]

    def joined(self, key: str) -> list[Record]:
        """Returns the elements of a list that each trial has."""
        return [element for result in self.results for element in result[key]]


class Results:
    """Holds all cells of a file. Raises BadInput for the first invalid record."""

    def __init__(self, file: Path) -> None:
        records: dict[str, list[Record]] = {}
        series = None
        for number, line in enumerate(file.read_bytes().splitlines(), 1):
            try:
                record = json.loads(line)
                validate(record)
                if not record.get("carried_over"):
                    origin = f"commit {record['commit']} on {platform(record)}"
                    series = series or origin
                    if origin != series:
                        raise ValueError(f"the results mix {series} with {origin}")
            except ValueError as error:
                remedy = "correct the line, or delete it and run `make bench`"
                raise BadInput(f"{file}:{number}: {error}; {remedy}") from error
            records.setdefault(record["cell"], []).append(record)
        self.cells = [Cell(each) for each in records.values()]

    def cell(self, name: str) -> Cell:
        """Returns a cell that has results, or raises NoData."""
        for cell in self.cells:
            if cell.name == name and cell.trials:
                return cell
        raise NoData

    def of_kind(self, kind: str) -> list[Cell]:
        """Returns the cells of one kind that have results."""
        return [cell for cell in self.cells if cell.kind == kind and cell.trials]


def platform(record: Record) -> str:
    """Describes the machine and the MooseFS version, as the class Origin does."""
    machine = record["machine"]
    return f"{machine['processors']}, {machine['memory_gib']} GiB, MooseFS {record['versions']['moosefs']}"


def validate(record: Record) -> None:
    """Raises ValueError unless a record has all values that its kind needs."""
    require(record, RECORD, "record")
    if record["outcome"] != "failed":
        require(record.get("result"), RESULTS[record["kind"]], "result")
        require(record.get("parameters"), PARAMETERS.get(record["kind"], dict), "parameters")


def require(value: Any, shape: Any, name: str) -> None:
    """Raises ValueError unless a value has a shape."""
    if isinstance(shape, dict | list) and (not isinstance(value, type(shape)) or not value):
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
