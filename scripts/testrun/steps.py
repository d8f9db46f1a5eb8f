"""Runs commands one after the other, with their output in a log, and shows their progress."""
import os
import re
import shutil
import subprocess
import time
from fnmatch import filter as filter_names
from pathlib import Path

from .junit import read_reports
from .results import Result, minutes
from .supervise import supervised

LOGS = Path("build/test")
LABS = LOGS / "labs"
CI = bool(os.environ.get("CI"))

# Ends a step that hangs. No step is meant to take more than a quarter of an hour.
STEP_TIMEOUT_SECONDS = 3600
PROGRESS_INTERVAL_SECONDS = 15
CLASS_STARTED = re.compile(r"\] Running \S*?(\w+)$")
CLASS_FINISHED = re.compile(r"\] Tests run: (\d+), Failures: (\d+), Errors: (\d+), .* -- in \S*?(\w+)$")


class Progress:
    """Follows Surefire's output, and describes how far the tests are."""

    def __init__(self):
        self.finished = 0
        self.running = []

    def read(self, line):
        if started := CLASS_STARTED.search(line):
            self.running.append(started[1])
        elif finished := CLASS_FINISHED.search(line):
            self.finished += int(finished[1])
            self.running = [name for name in self.running if name != finished[4]]
            if int(finished[2]) + int(finished[3]):
                print(f"         FAILED: {finished[4]}")

    def __str__(self):
        done = f"{self.finished:,} tests done; " if self.finished else ""
        return done + "running " + ", ".join(self.running) if self.running else done + "working"


class Step:
    """Runs commands whose output goes to one log, and collects their result."""

    def __init__(self, target, name, description):
        self.log = LOGS / f"{name}.log"
        self.result = Result(target, name, str(self.log))
        self.failures = self.result.failures
        self.start = time.monotonic()
        self.log.write_text("")
        print(f"== {name}: {description}")

    def run(self, *command):
        """Runs a command, and returns whether it has succeeded. If not, the end of its output becomes a failure."""
        status = self.follow(self.launch(command))
        if status != 0:
            self.report_command(command, status)
        return status == 0

    def report_command(self, command, status):
        lines = self.log.read_text(errors="replace").splitlines()
        # Maven ends with general advice, so its first errors are the useful ones.
        errors = [line for line in lines if re.match(r"\[ERROR\] \S|\[WARNING\] .*(\.java|Rule violated)", line)]
        self.failures.append("\n".join([f"{' '.join(command)}: {status}", *(errors[:15] or lines[-25:])]))

    def launch(self, command, env=None):
        with self.log.open("a") as output:
            return subprocess.Popen(
                supervised(command), stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                env={**os.environ, **(env or {})}, start_new_session=True,
            )

    def follow(self, process):
        """Waits for a command. Returns 0 if it succeeds, otherwise a description of how it has ended."""
        progress, pending = Progress(), ""
        deadline = time.monotonic() + STEP_TIMEOUT_SECONDS
        with self.log.open(errors="replace") as follower:
            follower.seek(0, os.SEEK_END)
            try:
                while not has_exited(process, PROGRESS_INTERVAL_SECONDS):
                    if time.monotonic() > deadline:
                        return f"stopped after {STEP_TIMEOUT_SECONDS} s; {progress}"
                    *lines, pending = (pending + follower.read()).split("\n")
                    for line in lines:
                        progress.read(line)
                    print(f"  {minutes(time.monotonic() - self.start):>5}  {progress}")
                return process.returncode and f"exit status {process.returncode}"
            finally:
                stop(process)
                self.failures += remove_labs()
                self.result.seconds = round(time.monotonic() - self.start, 1)

    def test(self, *arguments, release=None, classes=(), phase="package"):
        """Runs tests with Maven, and with the MooseFS of a Debian release if one is given.

        If `classes` is not empty, only these run, and each of them must have a result.
        """
        for old in Path().glob("*/target/surefire-reports"):
            shutil.rmtree(old)
        command = ["scripts/moosefs", release] if release else []
        # Unlike `test`, the phase `package` compiles against the same jars as `make build`, so Maven need not compile
        # everything again. One module runs at a time, so that no test competes with two clusters for the CPU.
        command += ["scripts/mvn", "-B", "--fail-at-end", phase, *arguments]
        if classes:
            command += ["-Dsurefire.failIfNoSpecifiedTests=false", "-Dtest=" + ",".join(classes)]
        status = self.follow(self.launch(command))
        read_reports(Path().glob("*/target/surefire-reports/TEST-*.xml"), self.result, release or self.result.name, CI)
        if status == 0:
            seen = {re.split("[#$]", test.name)[0] for test in self.result.tests if test.outcome != "skipped"}
            expected = [pattern.partition("#")[0] for pattern in classes if not pattern.startswith("!")] or ["*"]
            self.failures += [f"no test of {name} has run" for name in expected if not filter_names(seen, name)]
        elif not self.result.count("failed"):
            self.report_command(command, status)
        else:
            self.failures.append(f"Maven: {status}; the tests of modules that depend on a failed one have not run")


def has_exited(process, seconds):
    try:
        process.wait(seconds)
        return True
    except subprocess.TimeoutExpired:
        return False


def stop(process):
    """Ends a command that is still running, and its children."""
    process.terminate()
    process.wait()  # The supervisor limits how long this takes.


def remove_labs():
    """Removes the labs of tests that were interrupted, whose daemons would keep running. Returns the failures."""
    failures = []
    for lab in sorted(LABS.glob("*")):
        print(f"Removing the lab {lab.name}, which a test has left behind")
        if subprocess.run(["bin/lab", "down", "--name", lab.name], timeout=STEP_TIMEOUT_SECONDS).returncode:
            failures.append(f"could not remove {lab}; end its processes, and delete the directory")
    return failures
