"""Computes the figures that the README quotes as <span data-figure="NAME ARGUMENT...">VALUE</span>."""

from statistics import median

from . import waits
from .results import Cell, NoData, Record, Results

APPLICATIONS = "applications-1ms"
LOSSES = "losses-host-loss-synchronous"
SITE = "site-mfsha"


def seconds(ms: float, is_lower_bound: bool = False) -> str:
    """Formats milliseconds as seconds, with fewer decimal places for longer times."""
    return "> " * is_lower_bound + f"{ms / 1000 + 1e-9:.{2 if ms < 995 else 1 if ms < 99_950 else 0}f}"


def stalls(cell: Cell) -> list[waits.Wait]:
    """Returns the slowest operation of each trial in a cell of the kind `stall`."""
    return [(max(trial["result"]["slowest_ms"].values()), trial["outcome"] == "timed-out") for trial in cell.trials]


def rounds(results: Results, fault: str) -> list[Record]:
    """Returns the rounds in which one kind of fault was injected under the jobs of a chaos run."""
    return [each for each in results.cell(SITE).joined("rounds") if each["fault"] == fault]


def slowest_of_jobs(one_round: Record, prefix: str) -> waits.Wait:
    """Returns the slowest call in a round, of the jobs whose names start with `prefix`."""
    return max((ms for job, ms in one_round["slowest_ms"].items() if job.startswith(prefix)), default=0), False


def application_speeds(cell: Cell, program: str, reference: str = "plain") -> list[float]:
    """Returns for each trial the median of a program's speed with mfsha, in percent of that in another cluster."""
    return [
        median(100 * turn[reference][program] / turn["mfsha"][program] for turn in result["turns_ms"])
        for result in cell.results
    ]


def typical(samples: list[waits.Wait]) -> str:
    if not samples:
        raise NoData
    return f"{seconds(*waits.median_and_worst(samples)[0])} s"


class Figures:
    """Has one method for each NAME of a figure. All arguments are strings."""

    def __init__(self, results: Results) -> None:
        self._results = results

    def slowest_call(self, name: str, fault: str) -> str:
        """The median, over the faults of one kind in a cell of waits, of the slowest call of any kind."""
        return typical(waits.slowest(self._results.cell(name).results, fault, list(waits.CALLS)))

    def application_wait(self, fault: str) -> str:
        """The same for the jobs of a chaos run."""
        selected = rounds(self._results, fault)
        if any(each["hung"] for each in selected):
            raise ValueError("an operation did not end, so the median would hide the worst case")
        return typical([slowest_of_jobs(each, "") for each in selected])

    def stall(self, name: str) -> str:
        """The same for a cell of the kind `stall`."""
        return typical(stalls(self._results.cell(name)))

    def loss_records(self, kind: str) -> str:
        """The number of records of one kind in the test for losses, such as `takeover`."""
        return f"{sum(each['record'] == kind for each in self._results.cell(LOSSES).joined('records')):,}"

    def loss_total(self, key: str) -> str:
        """The sum of a count in the test for losses, or "-" if no record has it."""
        counts = [each[key] for each in self._results.cell(LOSSES).joined("records") if key in each]
        return f"{sum(counts):,}" if counts else "-"

    def application_speed(self, program: str) -> str:
        """The speed of a program with mfsha, in percent of its speed with plain MooseFS in the same turn."""
        return f"{median(application_speeds(self._results.cell(APPLICATIONS), program)):.0f} %"
