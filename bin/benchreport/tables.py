"""Generates the tables for results.json. Each is yielded as (name of its marker in docs/benchmarks.md, Markdown)."""
from statistics import mean, median

from .formatting import compact, duration, estimate, inodes, percentage, rounded, table
from .labels import CASES, NO_REPLICA, NOT_DETECTED, NOT_MEASURED, outcome_label, setting_label, target_label
from .results import WORKLOADS, error_count, medians
from .targets import shortcomings, targets


def result_tables(results):
    rows = [(description, measured, target_label(met)) for description, measured, met in targets(results)]
    yield "goals", table(["target", "measured", "result"], rows) + run_counts(results)
    yield "not won", "".join(f"- {sentence}\n" for sentence in shortcomings(results))
    yield "about", table(["setting", "value"], [(setting_label(key), value) for key, value in results.about.items()])
    yield from fault_tables(results)
    yield from throughput_tables(results)
    yield "synchronous cpu", synchronous_cpu_table(results)
    yield from resource_tables(results)
    yield from individual_run_tables(results)


def run_counts(results):
    """Returns a sentence that states how many runs the values are based on."""
    takeovers = sorted({len(series.runs) for series in results.series.values() if not series.undetected}) or [0]
    return (
        f"\nRuns per value: {' or '.join(map(str, takeovers))} for stalls, phases and their ratios"
        f"{' (the median of two runs is their mean)' if 2 in takeovers else ''};"
        f" {len({cost['run'] for cost in results.costs})} for throughput, replication lag and CPU use.\n"
    )


def fault_tables(results):
    """Yields the stall ratios, stalls, takeover phases and losses of the trials under full load."""
    all_series = results.series.values()

    rows = []
    for series in all_series:
        mfsha = results.series.get((series.size, series.case, "mfsha"))
        if mfsha and series is not mfsha and not mfsha.undetected:
            ratios = [estimate(series.stall_ratios(load, mfsha), compact) for load in WORKLOADS]
            rows.append(series.labels + [NOT_DETECTED if series.undetected else ratio for ratio in ratios])
    yield "ratios", table(["case", "inodes", "tool", "metadata stall ratio", "data stall ratio"], rows)

    rows = []
    for series in all_series:
        slowest = [] if series.undetected else [run["worst_operation_ms"] for run in series.runs]
        stalls = [series.format_stall(workload) for workload in WORKLOADS]
        times = [duration(slowest), duration(series.listening)]
        rows.append([*series.labels, len(series.runs), *stalls, *times])
    headers = ["case", "inodes", "tool", "runs", "metadata stall", "data stall", "slowest operation", "takeover"]
    yield "stalls", table(headers, rows)

    rows = [
        [*series.labels, ", ".join(f"{name} {compact(ms)}" for name, ms in series.phases.items())]
        for series in all_series
        if series.phases
    ]
    yield "phases", table(["case", "inodes", "tool", "phases"], rows)

    rows = []
    for series in all_series:
        counts = [series.acknowledged, series.missing, series.errors, series.sum("hanging")]
        if not series.undetected:
            rows.append(series.labels + [f"{count:,}" for count in counts])
    yield "losses of tools", table(["case", "inodes", "tool", "acknowledged", "lost", "errors", "hung"], rows)


def throughput_tables(results):
    """Yields the throughput and the replication lag in the absence of faults."""
    throughput, lags = [], []
    for threads in (1, 4, 16):
        for replica in (NO_REPLICA, "mfsmetalogger", "mfsha"):
            loads = results.loads(replica, threads)
            rates = {run: median(load["operations_per_second"]) for run, load in loads.items()}
            relative = results.relative_throughput(replica, threads)
            if relative:
                # m1 is the leader throughout, because no takeover happens during this measurement.
                micros = [load["cpu_milli"].get("m1 mfsmaster", 0) * 1000 / rates[run] for run, load in loads.items()]
                values = [rounded(median(rates.values())), percentage(relative), estimate(micros, rounded)]
                throughput.append([threads, replica, *values])
        if results.lags(threads, "writes"):
            typical = [estimate(results.lags(threads, name), compact) for name in ("median_ms", "p99_ms")]
            writes = f"{sum(results.lags(threads, 'writes')):,}"
            lags.append([threads, *typical, compact(max(results.lags(threads, "worst_ms"))), writes])
    headers = ["threads", "replica", "operations/s", "relative to no replica", "mfsmaster CPU µs per operation"]
    yield "speed", table(headers, throughput)
    yield "lag", table(["threads", "median ms", "p99 ms", "worst ms", "changelog writes"], lags)

    rows = []
    modes = (("mfsha-synchronous", "mfsha-asynchronous"), ("postgresql-synchronous", "postgresql"))
    for threads in (1, 4, 16, 64):
        for synchronous, asynchronous in modes:
            relative = results.relative_throughput(synchronous, threads, asynchronous)
            if relative:
                loads = [results.loads(replica, threads).values() for replica in (asynchronous, synchronous)]
                rates = [rounded(median(median(load["operations_per_second"]) for load in runs)) for runs in loads]
                rows.append([threads, synchronous.removesuffix("-synchronous"), *rates, percentage(relative)])
    yield "synchronous", table(["threads", "system", "asynchronous", "synchronous", "relative to asynchronous"], rows)


def synchronous_cpu_table(results, threads=16):
    """Returns how the time per operation on the leader's CPU is divided, in each mode of replication."""

    def micros(load):
        total = 1e6 / mean(load["operations_per_second"])  # cpu_milli is a mean over the same turns
        master, agent, standby = (total * load["cpu_milli"].get(process, 0) / 1000 for process in processes)
        return [master, agent, total - master - agent, total, standby]

    processes = ("m1 mfsmaster", "m1 agent", "m2 agent")
    names = ("mfsmaster", "leader's agent", "clients, chunkservers and idle time", "total", "standby's agent (other CPU)")
    off, on = (results.loads(replica, threads) for replica in ("mfsha-asynchronous", "mfsha-synchronous"))
    runs = [(micros(off[run]), micros(on[run])) for run in on if run in off]
    rows = []
    for index, name in enumerate(names):
        columns = zip(*((before[index], after[index], after[index] - before[index]) for before, after in runs))
        rows.append([name, len(runs), *(estimate(values, rounded) for values in columns)])
    headers = ["µs per operation", "runs", "asynchronous", "synchronous", "difference"]
    return table(headers, rows) if runs else NOT_MEASURED


def resource_tables(results):
    """Yields the CPU and memory use of each process."""
    loads = {threads: results.loads("mfsha", threads).values() for threads in (0, 1, 4)}
    cpu = [[load["cpu_milli"] for load in runs] for runs in loads.values()]
    memory = medians(load["resident_kib"] for load in loads[1])
    rows = []
    for process in dict.fromkeys(process for runs in cpu for usage in runs for process in usage):
        row = [process, rounded(memory[process] / 1024) if process in memory else "-"]
        percents = [[usage[process] / 10 for usage in runs if process in usage] for runs in cpu]
        rows.append(row + [estimate(values, compact) for values in percents])
    headers = ["host and process", "memory, MiB", "CPU %, idle", "CPU %, 1 thread", "CPU %, 4 threads"]
    yield "use", table(headers, rows)

    rows = []
    for series in results.series.values():
        if series.case == "host-loss":
            resident = medians(run["resident_kib"] for run in series.runs)
            processes = ", ".join(f"{process} {rounded(kib / 1024)}" for process, kib in resident.items())
            rows.append([*series.labels[1:], processes])
    yield "memory", table(["inodes", "tool", "resident memory"], rows)


def individual_run_tables(results):
    """Yields one row for each trial and for each overhead measurement, in the order of measurement."""
    rows = []
    for run in results.faults:
        stalls = [] if run["outcome"] == "BROKEN" else [run["metadata_stall"], run["data_stall"]]
        row = [run["run"], CASES[run["case"]], inodes(run["inodes"]), run["tool"], outcome_label(run["outcome"])]
        row += [("" if stall["ended"] else "> ") + compact(stall["millis"]) for stall in stalls] or ["", ""]
        row += [compact(run["listening_ms"]) if "listening_ms" in run else ""]
        row += [run.get("acknowledged", ""), run.get("missing", ""), error_count(run) if "io_errors" in run else ""]
        rows.append(row)
    headers = ["run", "case", "inodes", "tool", "outcome", "metadata stall", "data stall", "takeover"]
    yield "every run", table(headers + ["acknowledged", "lost", "errors"], rows)

    rows = []
    for cost in results.costs:
        for load in cost["loads"]:
            if load["threads"]:
                statistics = ("median_ms", "p99_ms", "worst_ms")
                lag = [compact(load["lag"][name]) if "lag" in load else "" for name in statistics]
                rate = rounded(median(load["operations_per_second"]))
                rows.append([cost["run"], cost["replica"], load["threads"], rate, *lag])
    yield "every load", table(["run", "replica", "threads", "operations/s", "median lag", "p99 lag", "worst lag"], rows)
