"""Generates the Markdown between each `<!-- NAME -->` and `<!-- end -->` of a document."""
import json
from collections import Counter
from statistics import median

from . import registration, waits
from .cells import DEMO_EXCERPT, NoData
from .figures import CHUNK_COPIES, Figures, bounded, middle, seconds, slowest

TARGET_FILES, TARGET_MS = 10_000_000, 2000
SITE_COLUMNS = {
    ("mfsha", "host-lost"): "mfsha: host loss", ("plain", "host-lost"): "plain: crash",
    ("mfsha", "switchover"): "mfsha: switchover", ("plain", "switchover"): "plain: restart",
    ("mfsha", "host-lost-with-service"): "mfsha: service moves",
    ("plain", "host-lost-with-service"): "plain: service moves",
}
TOOLS = {"how-to": "ucarp (how-to)"}
# The operation, the number of active connections and the number of idle ones.
OVERHEAD_LOADS = [
    ("read", 1, 0), ("change", 1, 0), ("read", 32, 0), ("mixed", 32, 0), ("change", 32, 0),
    ("read", 1, 500), ("change", 1, 500), ("mixed", 32, 500),
]
OPERATIONS = {"read": "reads", "change": "changes", "mixed": "mixed"}
PROGRAMS = {
    "extract": "`tar --extract`", "extract_with_race": "the same with mfsmount's race", "read": "`tar --compare`",
    "remove": "`rm -r`", "cat": "`cat`", "cat_beside_writer": "`cat` beside a writer", "stat": "`stat`",
    "stat_beside_writer": "`stat` beside a writer", "list": "`ls -lR`", "list_beside_writer": "`ls -lR` beside a writer",
    "cat_scattered": "`cat` of scattered files",
}
# The prefix of the names of some jobs of a chaos run, and their description.
SITE_JOBS = {
    "unrelated": "an unrelated job", "inbox": "the inbox", "images": "an image or snapshot", "appends": "an append",
    "": "any operation",
}


def table(headers, rows):
    if not rows:
        raise NoData
    return "".join(f"| {' | '.join(map(str, row))} |\n" for row in [headers, ["---"] * len(headers), *rows])


def tables_by_environment(headers, cells, row):
    """Returns a separate table for each machine and MooseFS version, whose times are not comparable."""
    groups = {}
    for cell in cells:
        groups.setdefault(cell.environment, []).append(row(cell))
    if not groups:
        raise NoData
    return "\n".join(f"On {environment}:\n\n{table(headers, rows)}" for environment, rows in groups.items())


def misses_target(cell):
    is_subject = cell.parameters.get("tool") == "mfsha" and cell.parameters["files"] == TARGET_FILES
    return is_subject and median(cell.stalls()) > TARGET_MS


def stall_columns(cell):
    """Returns the median stall, its range, the time of the registration, and the problems."""
    times, registered = cell.stalls(), cell.values("registered_ms")
    copies = [pair for counts in cell.values("written_chunks_by_copies") for pair in counts.items()]
    problems = {
        "timed out": cell.timed_out,
        "errors": sum(sum(errors.values()) for errors in cell.values("errors")),
        "unfinished": sum(cell.values("unfinished")),
        "chunks lack a copy": sum(chunks for count, chunks in copies if int(count) < CHUNK_COPIES),
    }
    notes = [f"**above {TARGET_MS // 1000} s**"] * misses_target(cell) + [f"{n} {what}" for what, n in problems.items() if n]
    return [
        cell.bound() + seconds(median(times)),
        f"{seconds(min(times))} to {cell.bound(max(times))}{seconds(max(times))}",
        seconds(median(registered)) if registered else "-",
        ", ".join(notes),
    ]


def stall_row(cell):
    tool, fault, files, mounts = (cell.parameters[key] for key in ("tool", "fault", "files", "mounts"))
    return [TOOLS.get(tool, tool), fault.replace("-", " "), f"{files:,}", mounts, *stall_columns(cell)]


def stalls(data):
    order = ("fault", "files", "mounts", "chunkservers")
    cells = sorted(data.of_kind("stall"), key=lambda cell: [cell.parameters[key] for key in order])
    headers = ["tool", "fault", "files", "mounts", "median stall", "range", "registered", "problems"]
    return tables_by_environment(headers, cells, stall_row)


def protection(data):
    trials = data.cell("protection-5m").values("measured")
    names = {
        "unprotected_ms": "no second copy after a switchover (`on`; the longer of two)",
        "strict_switchover_stall_ms": "stall in a switchover (`strict`)",
        "strict_restart_excess_ms": "stall beyond the downtime of the standby's agent (`strict`)",
    }
    times = {name: [trial[key] for trial in trials] for key, name in names.items()}
    rows = [[name, seconds(median(ms)), f"{seconds(min(ms))} to {seconds(max(ms))}"] for name, ms in times.items()]
    lost, losses = (sum(trial[key] for trial in trials) for key in ("lost_operations", "losses"))
    return (table(["five million files, seconds", "median", "range"], rows)
            + f"\n{losses} losses of the new leader, 3 s after a switchover, lost {lost} acknowledged operations.\n")


def wait_row(results, fault, tool):
    columns = [waits.median_and_worst(results, calls) for calls in [list(waits.CALLS), *([call] for call in waits.CALLS)]]
    times = [f"{bounded(*typical)} ({bounded(*worst)})" for typical, worst in columns]
    return [waits.FAULTS[fault], tool, *times, f"{sum(bool(result['errors']) for result in results)} of {len(results)}"]


def wait_tables(data):
    """Returns a table for each site. Tools share a table only if they were measured in the same environment."""
    sites = {}
    for cell in sorted(data.of_kind("waits"), key=lambda cell: waits.TOOLS.index(cell.parameters["tool"])):
        sites.setdefault((cell.environment, cell.parameters["layout"], cell.parameters["files"]), []).append(cell)
    headers = ["fault", "tool", "any call", *waits.CALLS.values(), "faults with errors"]
    parts = []
    for (environment, layout, files), cells in sorted(sites.items()):
        rows = [
            wait_row(results, fault, cell.parameters["tool"])
            for fault in waits.FAULTS for cell in cells if (results := data.waits(cell.name, fault))
        ]
        parts.append(f"{waits.LAYOUTS[layout]} and {f'{files:,}' if files else 'few'} files, on {environment}:\n\n{table(headers, rows)}")
    return "\n".join(parts) or "Not measured.\n"


def releases(data, name):
    """Returns the labels of a cell's clusters with agents, by their names in the raw data."""
    commit = data.baseline(name)
    return {"mfsha": "mfsha", **({"baseline": f"commit {commit[:8]}"} if commit else {})}


def recovery_tail(trials):
    """Returns the median time from the return of the last mount until the end of the recovery."""
    return seconds(middle(trial["direct_ms"] - trial["all_back_ms"] for trial in trials))


def large(data):
    rows = []
    for cell in sorted(data.of_kind("large"), key=lambda cell: cell.parameters["mounts"]):
        for system, label in {**releases(data, cell.name), "plain": "plain MooseFS"}.items():
            trials, has_agents = cell.values(system), system != "plain"
            cpu = [trial["agent_cpu_milli"] / 10 for trial in trials if "agent_cpu_milli" in trial]
            failures = f"{sum(bool(trial['incidents']) for trial in trials)} of {len(trials)}"
            rows.append([
                f"{cell.parameters['mounts']:,}", label,
                seconds(median(max(trial["slowest_ms"].values()) for trial in trials)),
                seconds(median(trial["all_back_ms"] for trial in trials)),
                *((recovery_tail(trials), failures) if has_agents else ("-", "-")),
                f"{median(cpu):.1f} %" if cpu else "-",
            ])
    headers = [
        "mounts", "cluster", "real mount's wait", "all mounts back", "rest of the recovery", "proxy failed",
        "CPU of the leader's agent",
    ]
    return table(headers, rows)


def stale_reads(samples):
    return [f"{sum(sample[key] for sample in samples):,}" for key in ("reads", "corrected", "lasting")]


def late_mounts(data):
    cell, labels = data.cell("late-mounts"), releases(data, "late-mounts")
    rows = [
        [label, "no fault", *stale_reads([control[system] for control in cell.values("control")]), "-"]
        for system, label in {"plain": "plain MooseFS", **labels}.items()
    ]
    for system, label in labels.items():
        mounts = [mount for cuts in cell.values("cuts") for mount in cuts[system]]
        for cut in sorted({mount["cut_seconds"] for mount in mounts}):
            same = [mount for mount in mounts if mount["cut_seconds"] == cut]
            waits = [mount["wait_ms"] for mount in same]
            rows.append([label, f"{cut} s", *stale_reads(same), f"{seconds(median(waits))} ({seconds(max(waits))})"])
    return table(["cluster", "cut", "reads", "stale for a moment", "still stale after 2 s", "wait, seconds"], rows)


def dead_host(data):
    def started(cell, name):
        return f"{sum(cell.values(name))} of {3 * len(cell.values(name))}"

    def time(cell, name):
        return f"{seconds(median(cell.values(name)))} ({seconds(max(cell.values(name)))})"

    plain, mfsha = data.cell("dead-host-plain"), data.cell("dead-host-mfsha")
    rows = [
        ["services that start after the reboot", *(started(cell, "started_after_reboot") for cell in (plain, mfsha))],
        ["seconds from a known leader until they may start", "-", time(mfsha, "online_ms")],
        ["services that start elsewhere after the eviction", *(started(cell, "started_after_eviction") for cell in (plain, mfsha))],
        ["seconds until the locks are released", *(time(cell, "command_ms") for cell in (plain, mfsha))],
        ["seconds until all three services run", *(time(cell, "services_ms") for cell in (plain, mfsha))],
        ["seconds until the busy file is read and written", *(time(cell, "write_ms") for cell in (plain, mfsha))],
    ]
    return table(["", "plain MooseFS", "mfsha"], rows)


def wrong_reads(data):
    """Adds up the runs of `make wrong-reads`, which are stored as wrong-reads/COMMIT/takeovers-SEED.jsonl."""
    groups = {}
    for file in sorted((data.docs / "reference/benchmarks/wrong-reads").glob("*/*.jsonl")):
        settings, *records = (json.loads(line) for line in file.read_text().splitlines())
        system = "plain MooseFS" if settings["plain"] else f"mfsha, commit {file.parent.name}"
        groups.setdefault((system, settings["moosefs"]), []).extend(r for r in records if r["record"] == "takeover")
    if not groups:
        raise NoData
    rows = []
    for (system, version), takeovers in sorted(groups.items()):
        kinds = Counter(each["kind"] for each in takeovers)
        wrong = sum(each["wrong_reads"] + each["wrong_databases"] + each["wrong_stored_files"] > 0 for each in takeovers)
        totals = (f"{sum(each[name] for each in takeovers):,}" for name in ("lasting_shared_reads", "errors", "comparisons"))
        counts = ", ".join(str(kinds[kind]) for kind in ("SWITCHOVER", "CRASH", "CUT"))
        rows.append([system, version, counts, f"{wrong} of {len(takeovers)}", *totals])
    headers = [
        "cluster", "MooseFS", "switchovers, crashes, cuts", "with wrong data", "lasting stale reads of a shared file",
        "errors", "comparisons",
    ]
    return table(headers, rows)


def limits(data):
    rows = []
    for cell in data.of_kind("limit"):
        sizes = (f"{cell.parameters[name]:,}" for name in ("mounts", "chunkservers", "open_files", "locks"))
        wait = middle(max(each.values()) for each in cell.values("slowest_ms"))
        rows.append([*sizes, seconds(wait), *(seconds(middle(cell.values(name))) for name in ("all_back_ms", "direct_ms"))])
        rows[-1].append(recovery_tail(cell.results))
    headers = [
        "mounts", "chunkservers", "open files", "locked chunks", "real mount's wait", "all mounts back",
        "end of the recovery", "of that, after the last mount's return",
    ]
    return table(headers, rows)


def pacing(data):
    rows = []
    for cell in sorted(data.of_kind("registration"), key=lambda c: (c.parameters["activity"] == "idle", c.parameters["chunkservers"])):
        results, idle = cell.values("paced"), cell.parameters["activity"] == "idle"
        clients = ["-"] * 4 if idle else [
            *(f"{registration.median_speed(cell, 'paced', job):.0f} %" for job in ("metadata", "small_files")),
            seconds(median(max(result["slowest_ms"].values()) for result in results)),
            sum(sum(result["errors"].values()) for result in results),
        ]
        registered = seconds(median(result["registered_ms"] for result in results))
        rows.append([cell.parameters["chunkservers"], "idle" if idle else "busy", *clients, registered])
    return table(["chunkservers", "clients", "metadata job", "small files", "stall", "errors", "registered"], rows)


def baseline_header(data, name):
    """Returns a list with the header of the column for a cell's baseline, or an empty list if it has none."""
    commit = data.baseline(name)
    return [f"relative to commit {commit[:8]}"] if commit else []


def overhead_row(data, operation, connections, idle):
    loads = data.loads(operation, connections, idle)
    rate = middle(median(load["plain"]["operations_per_second"]) for load in loads)
    micros = (
        median(1000 * load[cluster]["cpu_ms"][process] / load[cluster]["operations"] for load in loads)
        for cluster, process in (("plain", "mfsmaster"), ("mfsha", "mfsmaster"), ("mfsha", "agent"))
    )
    references = ["plain", "baseline"] if data.baseline("overhead") else ["plain"]
    ratios = (Figures(data).throughput(operation, connections, idle, reference) for reference in references)
    counts = f"{connections} and {idle} idle" if idle else connections
    return [OPERATIONS[operation], counts, f"{round(rate, -2):,.0f}", *ratios, *(f"{each:.1f}" for each in micros)]


def overhead(data):
    headers = [
        "load", "connections", "plain, per second", "with mfsha", *baseline_header(data, "overhead"),
        "plain mfsmaster, µs", "mfsha's mfsmaster, µs", "leader's agent, µs",
    ]
    return table(headers, [overhead_row(data, *load) for load in OVERHEAD_LOADS if data.loads(*load)])


def delayed_overhead(data):
    rows = []
    for name, load in {"a reader": ("read", 1), "a writer": ("change", 1), "a reader beside a writer": ("mixed", 2)}.items():
        rate = middle(median(each["plain"]["operations_per_second"]) for each in data.loads(*load, 0, "overhead-1ms"))
        rows.append([name, f"{1000 / rate:.1f}", Figures(data).delayed_throughput(*load)])
    return table(["client", "plain, ms per request", "speed with mfsha"], rows)


def applications(data, cell="applications"):
    turns = [turn for trial in data.cell(cell).values("turns_ms") for turn in trial]
    baseline = baseline_header(data, cell)
    rows = []
    for program, command in PROGRAMS.items():
        if program not in turns[0]["mfsha"]:
            continue
        speeds = data.application_speeds(program, cell=cell)
        times = (seconds(median(turn[system][program] for turn in turns)) for system in ("plain", "mfsha"))
        rows.append([command, *times, f"{median(speeds):.0f} %", f"{min(speeds):.0f} to {max(speeds):.0f} %"])
        if baseline:
            rows[-1].append(f"{median(data.application_speeds(program, 'baseline', cell)):.0f} %")
    return table(["program", "plain, seconds", "mfsha, seconds", "speed with mfsha", "range of the trials", *baseline], rows)


def retry_error_column(crashes):
    """Returns the values of one system and fault by the names of their rows."""
    jobs = [errors for crash in crashes for errors in crash["job_errors"]]
    errors = [f"job: `{error}`" for job in jobs for error in job]
    errors += [f"lock: `{error}`" for crash in crashes for error in crash["lock_errors"]]
    return {
        "crashes": len(crashes),
        "jobs with a false error": f"{sum(map(bool, jobs))} of {len(jobs)}",
        "lock without a holder": sum(crash["no_holder"] for crash in crashes),
        "lock with two holders": sum(crash["two_holders"] for crash in crashes),
        **Counter(errors),
    }


def retry_errors(data):
    with_ucarp = data.cells.get("retry-errors-ucarp")
    systems = ["mfsha", *(["ucarp"] if with_ucarp and with_ucarp.trials else []), "plain"]
    columns = {
        f"{system}: {name}": retry_error_column([crash for crash in data.crashes(system) if crash["fault"] == fault])
        for system in systems for fault, name in {"process-kill": "mfsmaster killed", "host-loss": "host loss"}.items()
    }
    names = dict.fromkeys([*retry_error_column([]), *sorted(set().union(*columns.values()))])
    return table(["count", *columns], [[name, *(column.get(name, 0) for column in columns.values())] for name in names])


def median_size(trials, name):
    values = [trial[name] for trial in trials if name in trial]
    return f"{median(values):,.1f}" if values else "-"


def resources(data):
    """Returns the resource usage of idle agents, followed by the sizes if they have been measured."""
    figures = Figures(data)
    rows = [[role, figures.idle_memory(role), figures.idle_cpu(role)] for role in ("leader", "standby", "witness")]
    text = table(["idle agent", "resident memory", "share of one CPU"], rows)
    sizes = sorted(data.of_kind("sizes"), key=lambda cell: cell.parameters["files"])
    if sizes:
        columns = [cell.values("measured") for cell in sizes]
        names = dict.fromkeys(name for column in columns for trial in column for name in trial)
        rows = [[name, *(median_size(column, name) for column in columns)] for name in names]
        text += "\n" + table(["median", *(f"{cell.parameters['files']:,} files" for cell in sizes)], rows)
    return text


def losses(data):
    figures = Figures(data)
    counts = {
        "acknowledged": "acknowledged", "missing": "lost", "missing_without_excuse": "lost in violation of a guarantee",
        "lines_lost": "appended lines lost", "repeated": "retry errors",
    }
    rows = [
        [cell.name, figures.faults(cell.name), *(figures.total(cell.name, key) for key in counts), figures.failures(cell.name)]
        for cell in data.of_kind("losses")
    ]
    return table(["cell", "faults", *counts.values(), "aborted runs"], rows)


def site(data):
    """Returns the share of faults with each kind of harm, and the delays. Like the sizes, these cells are optional."""
    cells = data.of_kind("site")
    if not cells:
        return "Not measured.\n"
    # Only the columns with the same faults are compared with each other.
    if any(a.environment != b.environment and a.parameters.get("faults") == b.parameters.get("faults") for a in cells for b in cells):
        raise ValueError("the compared site cells come from different machines or MooseFS versions")
    faults = {column: [] for column in SITE_COLUMNS}
    for cell in cells:
        for rounds in cell.values("rounds"):
            for fault in rounds:
                faults[cell.parameters["system"], fault["fault"]].append(fault)
    faults = {column: each for column, each in faults.items() if each}
    errnos = sorted({"EEXIST", "EIO", "ENOENT"}.union(*(fault["errors"] for each in faults.values() for fault in each)))
    harms = {
        "an operation does not end": lambda fault: fault["hung"],
        "acknowledged data is lost": lambda fault: fault["lost"],
        "a chunk is damaged": lambda fault: fault["damaged_chunks"],
        **{f"error `{errno}`": lambda fault, errno=errno: errno in fault["errors"] for errno in errnos},
        **{
            f"{SITE_JOBS[job]} waits for over {limit} s":
                lambda fault, job=job, limit=limit: slowest(fault, job) > 1000 * limit
            for job in ("unrelated", "") for limit in (5, 30)
        },
    }
    rows = [
        [name, *(f"{sum(bool(harm(fault)) for fault in each)} of {len(each)}" for each in faults.values())]
        for name, harm in harms.items()
    ]
    for job, name in SITE_JOBS.items():
        times = [[slowest(fault, job) for fault in each if not fault["hung"]] for each in faults.values()]
        waits = (f"{seconds(median(ms))} ({seconds(max(ms))})" if ms else "-" for ms in times)
        rows.append([f"wait of {name}, seconds", *waits])
    return table(["effect", *(SITE_COLUMNS[column] for column in faults)], rows)


def provenance_row(cell):
    commits = ", ".join(commit[:8] for commit in cell.commits)
    trials = f"{len(cell.trials)}{f' of {cell.planned}' * (len(cell.trials) < cell.planned)}"
    return [cell.name, commits, trials, cell.failed]


def provenance(data):
    return tables_by_environment(["cell", "commit", "trials", "failed"], data.cells.values(), provenance_row)


def demo_output(data):
    """Returns the first step and the final table of the demo's output, as a code block."""
    parts = DEMO_EXCERPT.search(data.cell("demo").results[-1]["transcript"])
    return f"```\n{parts[1]}...\n{parts[2]}```\n"


SECTIONS = {
    "stalls": stalls, "overhead": overhead, "resources": resources, "losses": losses, "cells": provenance,
    "pacing": pacing, "protection": protection, "waits": wait_tables, "demo output": demo_output, "site": site,
    "applications": applications, "large": large, "limits": limits, "delayed overhead": delayed_overhead,
    "delayed applications": lambda data: applications(data, "applications-1ms"), "retry errors": retry_errors,
    "late mounts": late_mounts, "dead host": dead_host, "wrong reads": wrong_reads,
    "reading": lambda data: applications(data, "reading-1ms"),
    "reading with a distant standby": lambda data: applications(data, "reading-standby-10ms"),
}
