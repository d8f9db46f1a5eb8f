"""Runs jobs side by side. Many tests mostly wait for MooseFS's timers, so another job starts while a CPU is idle."""
import os
import shutil
import signal
import subprocess
import time
from collections import deque
from dataclasses import dataclass, field
from pathlib import Path

from .junit import read_reports
from .results import Result, minutes
from .supervise import supervised

JOBS = Path("build/test/jobs")
# Each test has its own timeout. This one only ends a JVM that hangs.
JOB_TIMEOUT_SECONDS = 7200
POLL_SECONDS = 0.5

# Waiting tests can become busy at the same moment, so their number needs a limit too.
MAX_JOBS_PER_CPU = 3
# The load is averaged over this time, and a new job needs this time to show its load.
LOAD_SECONDS = 6
# One busy cluster uses most of a CPU.
IDLE_CPUS_FOR_A_JOB = 0.8


@dataclass
class Job:
    """A command whose result is stored as a whole, usually the long tests of one class.

    The command gets a new directory, for which `{output}` stands in its arguments and its environment. It writes
    JUnit's reports there, and its `TimeProfile`. Any file named sanitizer.* there is a failure.
    """

    suite: str
    name: str
    command: list[str]
    directory: str = "."
    env: dict[str, str] = field(default_factory=dict)
    release: str = "stable"
    has_reports: bool = True


class RunningJob:
    def __init__(self, job):
        self.job = job
        self.output = (JOBS / job.name.replace(" ", "-")).resolve()
        shutil.rmtree(self.output, ignore_errors=True)
        self.output.mkdir(parents=True)
        self.log = self.output / "output.log"
        self.start = time.monotonic()
        self.is_stopped = False
        env = {name: self.expand(value) for name, value in job.env.items()}
        with self.log.open("w") as log:
            # Its own session keeps the terminal's signals away.
            self.process = subprocess.Popen(
                supervised(map(self.expand, job.command)),
                cwd=job.directory, env={**os.environ, **env}, start_new_session=True,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )

    def expand(self, text):
        return text.replace("{output}", str(self.output))

    def stop(self):
        self.is_stopped = True
        if self.process.returncode is None:
            os.kill(self.process.pid, signal.SIGTERM)

    def poll(self):
        """Returns the result, or None if the job is still running."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        seconds = time.monotonic() - self.start
        if pid == 0:
            if seconds > JOB_TIMEOUT_SECONDS:
                self.stop()
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        result = Result(
            self.job.suite, self.job.name, os.path.relpath(self.log), round(seconds, 1),
            round(usage.ru_utime + usage.ru_stime, 1), self.startup_seconds(),
        )
        read_reports(self.output.glob("TEST-*.xml"), result, self.job.release, is_strict=True)
        result.failures += [file.read_text(errors="replace")[:3000] for file in self.output.glob("sanitizer.*")]
        if self.is_stopped:
            result.failures.append(f"stopped after {JOB_TIMEOUT_SECONDS} s")
        elif self.process.returncode != 0 and not result.count("failed"):
            last_lines = self.log.read_text(errors="replace").splitlines()[-15:]
            result.failures.append("\n".join([f"exit status {self.process.returncode}", *last_lines]))
        elif self.job.has_reports and not result.tests:
            result.failures.append("no test has run")
        return result

    def startup_seconds(self):
        profile = self.output / "profile.tsv"
        if not profile.exists():
            return None
        rows = [line.split("\t") for line in profile.read_text().splitlines()]
        return round(sum(int(millis) for millis, phase, *_ in rows if phase == "start-up") / 1000, 1)


class Load:
    """Measures the idle time of the CPUs that this process may use (proc_stat(5))."""

    def __init__(self):
        self.cpus = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        self.samples = deque()

    def idle_cpus(self):
        """Returns the average number of idle CPUs since the calls of LOAD_SECONDS ago, or 0 before that."""
        rows = [line.split() for line in Path("/proc/stat").read_text().splitlines()]
        idle = sum(int(row[4]) for row in rows if row[0] in self.cpus) / os.sysconf("SC_CLK_TCK")
        now = time.monotonic()
        self.samples.append((now, idle))
        while len(self.samples) > 1 and now - self.samples[1][0] >= LOAD_SECONDS:
            self.samples.popleft()
        then, idle_then = self.samples[0]
        return (idle - idle_then) / (now - then) if now - then >= LOAD_SECONDS else 0


def may_start(running, cpus, idle_cpus, seconds_since_start):
    """Returns whether a further job may start beside `running` others."""
    has_room = seconds_since_start >= LOAD_SECONDS and idle_cpus >= IDLE_CPUS_FOR_A_JOB
    return running < cpus or (running < MAX_JOBS_PER_CPU * cpus and has_room)


def run(jobs, store):
    """Runs the jobs that have no result in the store, in their order. An exception stops the running ones."""
    done = {result.name for result in store.read()}
    waiting = deque(job for job in jobs if job.name not in done)
    print(f"== {len(waiting)} of {len(jobs)} jobs remain for {store.revision}")
    running, load = [], Load()
    start = last_start = time.monotonic()
    try:
        while waiting or running:
            idle_cpus = load.idle_cpus()
            while waiting and may_start(len(running), len(load.cpus), idle_cpus, time.monotonic() - last_start):
                running.append(RunningJob(waiting.popleft()))
                last_start = time.monotonic()
            time.sleep(POLL_SECONDS)
            for job in list(running):
                if result := job.poll():
                    running.remove(job)
                    store.add(result)
                    print(
                        f"{minutes(time.monotonic() - start):>7}  {'FAILED' if result.failures else 'ok':<6}",
                        f"{minutes(result.seconds):>5}  {result.name}",
                        f" ({len(running)} running, {len(waiting)} waiting)",
                    )
    finally:
        for job in running:
            job.stop()
        for job in running:
            job.process.wait()  # The supervisor limits how long this takes.
