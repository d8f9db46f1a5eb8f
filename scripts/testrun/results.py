"""Stores the results of tests in one file for each revision, and writes the report."""
import hashlib
import json
import os
import subprocess
import sys
from collections import Counter
from dataclasses import asdict, dataclass, field
from pathlib import Path

DIRECTORY = Path("build/test/results")
SLOWEST_SHOWN = 15
GIT_TIMEOUT_SECONDS = 60


@dataclass
class Test:
    name: str
    outcome: str  # passed, failed or skipped
    seconds: float
    reason: str = ""


@dataclass
class Result:
    """The result of one step or job. It has passed if it has no failures."""

    group: str  # a suite, or the make target of a step
    name: str
    log: str
    seconds: float = 0
    cpu_seconds: float | None = None
    startup_seconds: float | None = None
    failures: list[str] = field(default_factory=list)
    tests: list[Test] = field(default_factory=list)

    def count(self, outcome):
        return sum(test.outcome == outcome for test in self.tests)


def git(*arguments):
    return subprocess.run(["git", *arguments], capture_output=True, check=True, timeout=GIT_TIMEOUT_SECONDS).stdout


def current_revision():
    """Returns the commit, followed by a digest of any uncommitted changes. Returns None outside a git checkout."""
    try:
        commit = git("rev-parse", "HEAD").decode()[:12]
    except (FileNotFoundError, subprocess.CalledProcessError):
        return None
    changes = git("diff", "HEAD", "--binary", "--no-ext-diff")
    for name in filter(None, git("ls-files", "--others", "--exclude-standard", "-z").split(b"\0")):
        file = Path(os.fsdecode(name))
        changes += name + b"\0" + (file.read_bytes() if file.is_file() else b"")
    return f"{commit}-modified-{hashlib.sha256(changes).hexdigest()[:8]}" if changes else commit


def modification_times():
    """Returns the modification time of each source file. These times reveal even a change that has been undone."""
    names = git("ls-files", "--cached", "--others", "--exclude-standard", "-z").split(b"\0")
    return {name: os.lstat(name).st_mtime_ns for name in names if os.path.lexists(name)}


class SourcesChanged(Exception):
    pass


class Store:
    """The results of the revision that is checked out. Each is one line of JSON, so an interruption loses none."""

    def __init__(self, revision):
        self.revision = revision
        self.file = DIRECTORY / f"{revision}.jsonl"
        self.times = modification_times() if revision else {}

    def add(self, result):
        """Raises SourcesChanged, and stores nothing, if the result may belong to another revision."""
        if current_revision() != self.revision or modification_times() != self.times:
            raise SourcesChanged(f"the checkout has changed since the start of the tests of {self.revision}")
        DIRECTORY.mkdir(parents=True, exist_ok=True)
        with self.file.open("a+b") as output:
            output.seek(0)
            output.truncate(output.read().rfind(b"\n") + 1)
            output.write(self.line(result))

    def line(self, result):
        return json.dumps({"revision": self.revision, **asdict(result)}).encode() + b"\n"

    def read(self):
        # Only a crash of the machine leaves a line without its end. That job runs again.
        lines = self.file.read_text(errors="replace").split("\n")[:-1] if self.file.exists() else []
        return [self.parse(line, number) for number, line in enumerate(lines, 1)]

    def parse(self, line, number):
        try:
            fields = json.loads(line)
            if (revision := fields.pop("revision")) != self.revision:
                raise ValueError(f"it belongs to {revision}")
            return Result(**{**fields, "tests": [Test(**test) for test in fields["tests"]]})
        except (ValueError, KeyError, TypeError, AttributeError) as error:
            sys.exit(f"{self.file}:{number}: unusable result ({error}); delete this line")

    def discard(self, names):
        """Deletes the results of the steps and jobs with these names, or all results if `names` is None."""
        kept = [] if names is None else [self.line(result) for result in self.read() if result.name not in names]
        if self.file.exists():
            self.file.with_suffix(".new").write_bytes(b"".join(kept))
            self.file.with_suffix(".new").replace(self.file)


def minutes(seconds):
    return "" if seconds is None else f"{int(seconds) // 60}:{int(seconds) % 60:02d}"


def describe_counts(results):
    counts = Counter(test.outcome for result in results for test in result.tests)
    return f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped"


def describe_failure(failure):
    return "FAILED: " + "\n    ".join(line[:300] for line in failure.splitlines())


def verdict(results, expected):
    """Returns FAILED, INCOMPLETE or PASSED. A failure counts even if a later run has passed.

    `expected` has the names of the steps or jobs of each group.
    """
    results = [result for result in results if result.group in expected]
    if any(result.failures for result in results):
        return "FAILED"
    done = {(result.group, result.name) for result in results}
    is_complete = all((group, name) in done for group, names in expected.items() for name in names)
    return "PASSED" if is_complete else "INCOMPLETE"


def report(revision, results, expected):
    """Returns the failed, skipped and slowest tests, and a line for each group in `expected`."""
    results = [result for result in results if result.group in expected]
    lines = [f"Tests of {revision}"]
    for result in results:
        if result.failures:
            lines += ["", f"{result.group}, {result.name}: see {result.log}", *map(describe_failure, result.failures)]
    skipped = [
        f"  {test.name} in {result.name}: {test.reason}"[:200]
        for result in results for test in result.tests if test.outcome == "skipped"
    ]
    lines += ["", "Skipped:", *skipped] if skipped else []
    if jobs := [result for result in results if result.cpu_seconds is not None]:
        lines += ["", f"{'Slowest classes':<64} {'time':>7} {'start-up':>8} {'CPU':>7}"]
        for job in sorted(jobs, key=lambda job: -job.seconds)[:SLOWEST_SHOWN]:
            times = f"{minutes(job.seconds):>7} {minutes(job.startup_seconds):>8} {minutes(job.cpu_seconds):>7}"
            lines.append(f"  {job.name:<62} {times}")
        lines += ["", "Slowest tests"]
        tests = [test for job in jobs for test in job.tests]
        for test in sorted(tests, key=lambda test: -test.seconds)[:SLOWEST_SHOWN]:
            lines.append(f"  {minutes(test.seconds):>5}  {test.name[:110]}")
    lines += ["", f"{'':<16} {'':<10} {'done':>9} {'sum of times':>12}"]
    for group, names in expected.items():
        own = [result for result in results if result.group == group]
        done = f"{len({result.name for result in own} & set(names))} of {len(names)}"
        lines.append(
            f"{group:<16} {verdict(own, {group: names}):<10} {done:>9}"
            f" {minutes(sum(result.seconds for result in own)):>12}  {describe_counts(own)}"
        )
    return "\n".join(lines) + "\n"
