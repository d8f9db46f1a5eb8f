"""Evaluates the cells that compare paced with unpaced chunk registration."""
from statistics import mean, median

# A job's operations are counted per step, starting six steps before the fault.
STEP_MS, BASELINE_STEPS = 500, 6
# The takeover itself is measured by the stall.
TAKEOVER_MS = 3000


def relative_speeds(result, job):
    """Returns a job's speed in each step, in percent of its mean speed before the fault."""
    counts = result[f"{job}_per_half_second"]
    return [100 * count / mean(counts[:BASELINE_STEPS]) for count in counts]


def speed(result, job):
    """Returns a job's relative speed from the end of the takeover until the last copy was registered."""
    first, last = (BASELINE_STEPS + ms // STEP_MS for ms in (TAKEOVER_MS, result["registered_ms"]))
    return mean(relative_speeds(result, job)[first:max(first + 1, last)])


def median_speed(cell, variant, job="metadata"):
    return median(speed(result, job) for result in cell.values(variant))


def slowdown(cell):
    """Returns the median ratio of the times until all copies were registered, with and without pacing."""
    return median(result["paced"]["registered_ms"] / result["unpaced"]["registered_ms"] for result in cell.results)
