"""Evaluates mfsha's performance targets against results.json."""
from statistics import median

from .formatting import compact, estimate, inodes, percentage, seconds
from .results import WORKLOADS, medians


def targets(results):
    """Yields (description, measured value, met) for each target. `met` is None if the target was not measured."""

    def target(description, inputs, evaluate):
        return (description, *evaluate()) if all(inputs) else (description, "not measured", None)

    for size, factor in ((10_000, 8), (2_000_000, 15)):
        pair = [results.series.get((size, "host-loss", tool)) for tool in ("how-to", "mfsha")]

        def stall_ratio():
            ratios = pair[0].stall_ratios("metadata", pair[1])
            how_to, mfsha = (seconds(median(series.stalls("metadata"))) for series in pair)
            return f"{estimate(ratios, compact, ' times')}: {mfsha} s instead of {how_to} s", median(ratios) >= factor

        description = (
            f"metadata stall after a host loss with {inodes(size)} inodes:"
            f" at least {factor} times shorter than with the how-to"
        )
        yield target(description, pair, stall_ratio)

    # The cases are pooled, because this phase does not depend on what happened before the gate was opened.
    gate_ms = {10_000: [], 10_000_000: []}
    for run in results.faults:
        if run["tool"] == "mfsha" and run["inodes"] in gate_ms and run.get("phases_micros"):
            gate_ms[run["inodes"]].append(run["phases_micros"]["open-gate-to-listening"] / 1000)

    def gate_ratio():
        small, huge = map(median, gate_ms.values())
        return f"{compact(huge / small)} times ({compact(huge)} ms, {compact(small)} ms)", huge / small <= 2

    description = (
        "time from opening the gate until mfsmaster listens, with 10 million inodes:"
        " at most twice as long as with 10 thousand"
    )
    yield target(description, gate_ms.values(), gate_ratio)

    hung = [series for series in results.series.values() if (series.tool, series.case) == ("mfsha", "master-hung")]
    trials, replaced = sum(len(series.runs) for series in hung), sum(len(series.listening) for series in hung)
    description = "a hung mfsmaster is detected and replaced"
    yield target(description, [hung], lambda: (f"{replaced} of {trials} trials", replaced == trials))

    for threads, label in ((1, "one thread"), (4, "four threads"), (16, "sixteen threads")):
        relative = results.relative_throughput("mfsha", threads)
        description = f"metadata throughput with mfsha, {label}: at least 97 % of that without mfsha"
        yield target(description, [relative], lambda: (percentage(relative), median(relative) >= 97))

    for threads, label, minimum in ((1, "one thread", 70), (16, "sixteen threads", 90)):
        relative = results.relative_throughput("mfsha-synchronous", threads, "mfsha-asynchronous")
        description = (
            f"metadata throughput with synchronous replication, {label}:"
            f" at least {minimum} % of that with asynchronous replication"
        )
        yield target(description, [relative], lambda: (percentage(relative), median(relative) >= minimum))

    def lag():
        p99, p50 = (median(results.lags(4, name)) for name in ("p99_ms", "median_ms"))
        return f"99 % within {compact(p99)} ms, median {compact(p50)} ms", p99 <= 5

    description = "replication lag under full load: 99 % of changelog writes within 5 ms"
    yield target(description, [results.lags(4, "p99_ms")], lag)

    idle = medians(load["cpu_milli"] for load in results.loads("mfsha", 0).values())
    agents = [per_mille / 10 for name, per_mille in idle.items() if name.endswith(" agent")]
    description = "CPU use of an idle agent: at most 2 % of one CPU"
    yield target(description, [agents], lambda: (f"up to {compact(max(agents))} %", max(agents) <= 2))


def shortcomings(results):
    """Yields a sentence for each missed target, failure of mfsha, and result in which another tool did better."""
    for description, measured, met in targets(results):
        if not met:
            yield f"Not measured: {description}." if met is None else f"Missed: {description}. Measured: {measured}."
    for series in results.series.values():
        case = f"Case *{series.labels[0]}*, {series.labels[1]} inodes"
        if series.tool.startswith("mfsha"):
            unrecovered = sum(run["outcome"] != "RECOVERED" for run in series.runs)
            for count, message in (
                (series.errors, "applications received {} errors."),
                (series.sum("hanging"), "{} operations hung."),
                (unrecovered, "applications did not resume before the timeout in {} runs."),
            ):
                if count:
                    yield f"{case}, {series.tool}: " + message.format(count)
        mfsha = results.series.get((series.size, series.case, "mfsha"))
        if mfsha and series is not mfsha and not series.undetected:
            for workload in WORKLOADS:
                mfsha_ms, other_ms = median(mfsha.stalls(workload)), median(series.stalls(workload))
                if mfsha_ms >= other_ms:
                    yield (
                        f"{case}: the {workload} stall is {seconds(mfsha_ms)} s with mfsha"
                        f" and {seconds(other_ms)} s with {series.tool}."
                    )
            if mfsha.missing * series.acknowledged > series.missing * mfsha.acknowledged:
                yield (
                    f"{case}: mfsha lost {mfsha.missing} of {mfsha.acknowledged:,} acknowledged operations,"
                    f" {series.tool} lost {series.missing} of {series.acknowledged:,}."
                )
    incomplete = sum(run["outcome"] == "BROKEN" for run in results.faults)
    if incomplete:
        yield f'{incomplete} trials could not be completed and are listed only under "Individual runs".'
