"""Computes the figures that documents quote as <span data-figure="NAME ARGUMENT...">VALUE</span>."""
import json
import re
from functools import reduce
from operator import getitem
from statistics import median

from . import registration, waits
from .cells import BadInput, NoData, environment

HEADLINE = "mfsha-host-loss-10m"
NOT_COMPARABLE = "not measured on the same machine and MooseFS version"
CHUNK_COPIES = 2


def seconds(ms):
    """Formats milliseconds as seconds, with fewer decimal places for longer times."""
    return f"{ms / 1000 + 1e-9:.{2 if ms < 995 else 1 if ms < 99_950 else 0}f}"


def median_stall(cell):
    """Formats the median of a cell's stalls."""
    return f"{cell.bound()}{seconds(median(cell.stalls()))} s"


def bounded(ms, is_lower_bound):
    """Formats milliseconds as seconds, and marks a lower bound."""
    return "> " * is_lower_bound + seconds(ms)


def middle(values):
    """Returns the median. Raises NoData if there are no values."""
    values = list(values)
    if not values:
        raise NoData
    return median(values)


def slowest(fault, prefix):
    """Returns the slowest operation after one fault, in milliseconds, of the jobs whose names start with `prefix`."""
    return max((ms for job, ms in fault["slowest_ms"].items() if job.startswith(prefix)), default=0)


class Data:
    """Gives access to all raw data. Its methods raise NoData for anything that has not been measured."""

    def __init__(self, docs, cells):
        self.docs, self.cells = docs, cells

    def cell(self, name):
        if name not in self.cells or not self.cells[name].trials:
            raise NoData
        return self.cells[name]

    def of_kind(self, kind):
        return [cell for cell in self.cells.values() if cell.kind == kind and cell.trials]

    def comparable(self, name):
        """Returns a cell as measured in the environment of the comparison, or None if it never ran there.

        That is the headline's environment that has the most results of the other tools, and the newest of several.
        Measuring only mfsha on another machine therefore leaves the comparison as it was.
        """
        cell, cells = self.cell(name), self.of_kind("stall")
        reference = min(cells, key=lambda each: each.name != HEADLINE)
        candidates = dict.fromkeys(environment(record) for record in reversed(reference.records))
        rivals = [each for each in cells if each.parameters["tool"] != "mfsha"]
        best = max(candidates, key=lambda each: sum(other.environment == each for other in rivals))
        return cell.measured_in(best)

    def loads(self, operation, connections, idle, cell="overhead"):
        """Returns one load of the overhead cell from each trial. Old trials had no idle connections."""
        loads = (load for trial in self.cell(cell).values("loads") for load in trial)
        wanted = (operation, connections, idle)
        return [load for load in loads if (load["operation"], load["connections"], load.get("idle_connections", 0)) == wanted]

    def baseline(self, name):
        """Returns the earlier commit that all trials of a cell were compared with, or None."""
        commits = {result.get("baseline_commit", result.get("baseline")) for result in self.cell(name).results}
        return commits.pop() if len(commits) == 1 else None

    def rounds(self, system, fault):
        """Returns all rounds of the site's jobs in which one kind of fault was injected into one system."""
        cells = [cell for cell in self.of_kind("site") if cell.parameters["system"] == system]
        rounds = [each for cell in cells for trial in cell.values("rounds") for each in trial if each["fault"] == fault]
        if not rounds:
            raise NoData
        return rounds

    def waits(self, name, fault):
        """Returns the results of one fault in a cell of waits."""
        return [result for result in self.cell(name).results if result["fault"] == fault]

    def crashes(self, system):
        """Returns all crashes of one system under busy jobs."""
        return [crash for result in self.cell(f"retry-errors-{system}").results for crash in result["crashes"]]

    def application_speeds(self, program, reference="plain", cell="applications"):
        """Returns for each trial the median of a program's speed with mfsha, in percent of that in another cluster."""
        trials = self.cell(cell).values("turns_ms")
        return [median(100 * turn[reference][program] / turn["mfsha"][program] for turn in turns) for turns in trials]

    def text(self, name):
        if not (self.docs / name).exists():
            raise NoData
        return (self.docs / name).read_text()

    def summary(self, name):
        """Returns the JSON object in another experiment's file."""
        try:
            return json.loads(self.text(f"reference/benchmarks/{name}"))
        except json.JSONDecodeError as error:
            location = f"{self.docs / 'reference/benchmarks' / name}:{error.lineno}"
            raise BadInput(f"{location}: {error.msg}; restore the file from git") from error


class Figures:
    """Has one method for each NAME of a figure. All arguments are strings."""

    def __init__(self, data):
        self._data = data

    def stall(self, name):
        """The median of a cell's stalls."""
        return median_stall(self._data.cell(name))

    def compared_stall(self, name):
        """The same, for a text that compares it with the headline."""
        cell = self._data.comparable(name)
        return median_stall(cell) if cell else NOT_COMPARABLE

    def compared_source(self, name):
        """The commits and the environment of the trials that `compared_stall` uses."""
        cell = self._data.comparable(name)
        return f"commit {', '.join(each[:8] for each in cell.commits)} on {cell.environment}" if cell else NOT_COMPARABLE

    def job_speed(self, name, variant):
        """The speed of the sequential metadata job during registration."""
        return f"{registration.median_speed(self._data.cell(name), variant):.0f} %"

    def pacing_slowdown(self):
        """The range of the factors by which pacing prolongs the registration, over all cells with busy clients."""
        busy = [cell for cell in self._data.of_kind("registration") if cell.parameters["activity"] != "idle"]
        if not busy:
            raise NoData
        factors = [registration.slowdown(cell) for cell in busy]
        return f"{min(factors):.1f} to {max(factors):.1f}"

    def trials(self, name):
        return str(len(self._data.cell(name).trials))

    def environment(self, name):
        return self._data.cell(name).environment

    def registered(self, name):
        """The median time from the fault until all chunk copies were registered."""
        return f"{seconds(middle(self._data.cell(name).values('registered_ms')))} s"

    def large_site_wait(self, name):
        """The slowest operation of the real mount beside the emulated ones."""
        trials = self._data.cell(name).values("mfsha")
        return f"{seconds(middle(max(trial['slowest_ms'].values()) for trial in trials))} s"

    def registration_rate(self, name):
        """Chunk copies per second without pacing, from the fault until the last copy was registered."""
        cell = self._data.cell(name)
        ms = median(result["registered_ms"] for result in cell.values("unpaced"))
        return f"{CHUNK_COPIES * cell.parameters['files'] / ms / 1000:.1f} million"

    def _loss_records(self, name):
        return [record for result in self._data.cell(name).results for record in result["records"]]

    def faults(self, name):
        """The number of faults in a cell of losses."""
        return f"{sum(record['record'] == 'takeover' for record in self._loss_records(name)):,}"

    def failures(self, name):
        """The number of times that the cluster of a cell of losses did not recover."""
        return str(sum(record["record"] == "failure" for record in self._loss_records(name)))

    def total(self, name, key):
        """The sum of a count in a cell of losses, or "-" if no record has it."""
        counts = [record[key] for record in self._loss_records(name) if key in record]
        return f"{sum(counts):,}" if counts else "-"

    def retry_error_rate(self, system):
        """The share of busy jobs that got a false error in a crash, with the counts behind it."""
        crashes = self._data.crashes(system)
        failed = [bool(errors) for crash in crashes for errors in crash["job_errors"]]
        return f"{100 * sum(failed) / len(failed):.0f} % ({sum(failed)} of {len(failed)} jobs in {len(crashes)} crashes)"

    def broken_locks(self, system, harm):
        """The number of crashes after which a mkdir lock had `no_holder` or `two_holders`, and that of all crashes."""
        crashes = self._data.crashes(system)
        return f"{sum(crash[harm] for crash in crashes)} of {len(crashes)}"

    def round_trip(self, name, *keys):
        """The measured round trip from the leader. The keys are the cluster, if the cell has several, and the host."""
        trials = self._data.cell(name).values("round_trip_us")
        return f"{middle(reduce(getitem, keys, trial) for trial in trials) / 1000:.1f} ms"

    def throughput(self, operation, connections, idle="0", reference="plain", cell="overhead"):
        """mfsha's throughput in percent of that of the cluster `plain` or `baseline` in the same turn."""
        trials = (
            zip(load["mfsha"]["operations_per_second"], load[reference]["operations_per_second"])
            for load in self._data.loads(operation, int(connections), int(idle), cell)
        )
        return f"{middle(middle(100 * mfsha / other for mfsha, other in turns) for turns in trials):.0f} %"

    def delayed_throughput(self, operation, connections):
        """The same with a round trip of about 1 ms."""
        return self.throughput(operation, connections, cell="overhead-1ms")

    def _idle(self, measurement, role):
        return middle(idle[role][measurement] for idle in self._data.cell("overhead").values("idle"))

    def idle_cpu(self, role):
        return f"{self._idle('cpu_milli', role) / 10:.1f} %"

    def idle_memory(self, role):
        return f"{self._idle('resident_kib', role) / 1024:.0f} MiB"

    def append_stall(self):
        """The median of the slowest appends, over the host losses in which no other operation was slower."""
        records = self._loss_records("losses-host-loss-synchronous")
        appends = (each for each in records if each.get("worst_operation", "").startswith("APPEND"))
        return f"{seconds(middle(each['worst_operation_ms'] for each in appends))} s"

    def wait(self, system, fault, job=""):
        """The median, over the faults of one kind, of the slowest operation of the jobs whose names start with `job`."""
        rounds = self._data.rounds(system, fault)
        if any(each["hung"] for each in rounds):
            raise ValueError("an operation did not end, so the median would hide the worst case")
        return f"{seconds(median(slowest(each, job) for each in rounds))} s"

    def slowest_call(self, name, fault, *calls):
        """The median, over the faults of one kind in a cell of waits, of the slowest call of these or of all kinds."""
        results = self._data.waits(name, fault)
        if not results:
            raise NoData
        return f"{bounded(*waits.median_and_worst(results, list(calls or waits.CALLS))[0])} s"

    def application_speed(self, program, cell="applications"):
        """The speed of a program with mfsha, in percent of its speed with plain MooseFS in the same turn."""
        return f"{median(self._data.application_speeds(program, cell=cell)):.0f} %"

    def count(self, file, *keys):
        """The integer, or the length of the list, at a path of keys in FILE.json."""
        value = self._data.summary(f"{file}.json")
        for key in keys:
            value = value[key]
        return f"{len(value) if isinstance(value, list) else value:,d}"

    def exposure(self):
        """The overall result in the committed output of `systemd-analyze security`."""
        return re.search(r"Overall exposure level for \S+ ([0-9.]+)", self._data.text("reference/systemd-security.txt"))[1]
