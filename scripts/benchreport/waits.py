"""Computes the waits of each kind of call in each fault, from the cells of the kind `waits`."""

from statistics import median
from typing import Any

Result = dict[str, Any]
# A time in milliseconds, and whether it is only a lower bound, because a call had not returned when its trial ended.
Wait = tuple[float, bool]

FAULTS = {
    "switchover": "switchover",
    "master-crash": "crash of mfsmaster",
    "agent-crash": "crash of the agent",
    "hang": "hang of mfsmaster",
    "leader-loss": "loss of the leader's host",
    "standby-loss": "loss of a standby's host",
}
CALLS = {
    "names": "names",
    "reads": "reads",
    "overwrites": "overwrites",
    "appends": "appends",
    "mixed_writes": "mixed writes",
    "locks": "locks",
    "truncations": "truncations",
    "snapshots": "snapshots",
    "df": "`df`",
}
LAYOUTS = {"dedicated": "Dedicated masters", "trio": "Three hosts with all roles"}
TOOLS = ["mfsha", "keepalived"]


def slowest(results: list[Result], fault: str, calls: list[str]) -> list[Wait]:
    """Returns the slowest of these calls in each fault of one kind."""
    return [
        (max(result["slowest_ms"][call] for call in calls), any(call in result["unfinished"] for call in calls))
        for result in results
        if result["fault"] == fault
    ]


def median_and_worst(samples: list[Wait]) -> list[Wait]:
    """Returns the median and the maximum. Each is a lower bound if an unfinished call could have raised it."""
    waits = sorted(samples)
    lower_half = waits[: len(waits) // 2 + 1]
    return [
        (median(ms for ms, _ in waits), any(unfinished for _, unfinished in lower_half)),
        (waits[-1][0], any(unfinished for _, unfinished in waits)),
    ]
