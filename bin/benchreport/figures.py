"""Computes the figures that README.md and other documents quote in their text.

A document quotes one as <span data-figure="NAME ARGUMENT...">VALUE</span>, where NAME is a method of Figures.
"""
import re
from pathlib import Path
from statistics import median

from .formatting import compact, rounded, seconds
from .labels import NO_REPLICA
from .recovery import group_trials
from .results import Results

SYSTEMD_SECURITY = Path(__file__).resolve().parents[2] / "docs/reference/systemd-security.txt"
QUOTATION = re.compile(r'(<span data-figure="([^"]+)">)[^<]*(</span>)')


class Figures:
    """Looks up figures in the raw data, which maps the name of each published JSON file to its contents."""

    def __init__(self, raw):
        self.raw = raw

    def update(self, path, text):
        """Returns the text of a document with the current value in each quotation. Exits if the data lacks one."""

        def replace(quotation):
            name, *arguments = quotation[2].split()
            try:
                return quotation[1] + getattr(self, name)(*arguments) + quotation[3]
            except (AttributeError, LookupError, TypeError, ValueError) as error:
                raise SystemExit(f'bench-report: {path}: could not compute the figure "{quotation[2]}": {error!r}')

        return QUOTATION.sub(replace, text)

    def _series(self, tool, case, size, data_set="recovery"):
        """`size` is FILES[/CHUNKSERVERS[/MOUNTS]], as for `make bench`."""
        given = tuple(map(int, size.split("/")))
        key = (given + (4, 2)[len(given) - 1:], case, tool)
        return {(s.size, s.case, s.tool): s for s in group_trials({data_set: self.raw[data_set]})}[key]

    def stall(self, *series):
        """The median of the slowest operation in the recovery benchmark: TOOL CASE SIZE [FILE]."""
        return f"{seconds(median(self._series(*series).slowest))} s"

    def trials(self, *series):
        return str(len(self._series(*series).trials))

    def registration_rate(self, *series):
        return f"{rounded(self._series(*series).million_copies_per_second(), 1)} million"

    def reply_time(self, *series):
        return f"{compact(median(self._series(*series).values('median_master_reply_us')) / 1000)} ms"

    def throughput(self, replica, threads, baseline=NO_REPLICA):
        """The median throughput in percent of the baseline's, in the overhead measurement."""
        relative = Results(self.raw["results"]).relative_throughput(replica, int(threads), baseline)
        return f"{rounded(median(relative))} %"

    def chaos_stall(self, fault):
        """The median metadata stall for a fault of `make chaos`, with the number of rounds that injected it."""
        step = self.raw["chaos"]["steps"][fault]
        return f"{seconds(step['metadata_stall_ms']['median'])} s ({step['runs']})"

    def idle_cpu(self, host):
        """The median CPU use of an idle agent in the overhead measurement."""
        loads = Results(self.raw["results"]).loads("mfsha", 0).values()
        return f"{compact(median(load['cpu_milli'][f'{host} agent'] for load in loads) / 10)} %"

    def idle_memory(self, host):
        loads = Results(self.raw["results"]).loads("mfsha", 0).values()
        return f"{rounded(median(load['resident_kib'][f'{host} agent'] for load in loads) / 1024)} MiB"

    def exposure(self):
        """The overall result in the committed output of `systemd-analyze security`."""
        return re.search(r"Overall exposure level for \S+ ([0-9.]+)", SYSTEMD_SECURITY.read_text())[1]

    def count(self, file, *keys):
        """The integer at a path of keys in a JSON file."""
        value = self.raw[file]
        for key in keys:
            value = value[key]
        return f"{value:,d}"
