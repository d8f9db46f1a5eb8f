"""Tests the runner of the long tests with shell commands as jobs. TestRunnerTest runs this module."""
import contextlib
import io
import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from . import results, scheduler
from .results import SourcesChanged, Store, current_revision
from .scheduler import Job, may_start

CASE = '<testcase classname="a.ATest" name="{}" time="1.5">{}</testcase>'


def job(name, script="true", content=""):
    """Returns a job that counts its runs, reports one test with this XML content, and then runs a script."""
    report = f"<testsuite>{CASE.format(name, content)}</testsuite>"
    script = f"echo {name} >>build/runs; echo '{report}' >{{output}}/TEST-a.xml; {script}"
    return Job("suite", name, ["sh", "-c", script])


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch.object(scheduler, "POLL_SECONDS", 0.01))
        Path("build").mkdir()
        Path(".ci").mkdir()
        Path(".ci/allowed-skips").write_text("stable ATest#allowed for a reason\n")
        Path(".gitignore").write_text("build/\n")
        subprocess.run(["git", "init", "--quiet"], check=True)
        self.commit()

    def commit(self):
        identity = ["-c", "user.name=a", "-c", "user.email=a@b"]
        subprocess.run(["git", "add", "."], check=True)
        subprocess.run(["git", *identity, "commit", "--quiet", "--no-gpg-sign", "--allow-empty", "-m", "a"], check=True)

    def run_jobs(self, *jobs):
        """Returns the verdict for these jobs."""
        store = Store(current_revision())
        scheduler.run(jobs, store)
        return results.verdict(store.read(), {"suite": [each.name for each in jobs]})

    def runs(self):
        return sorted(Path("build/runs").read_text().split())

    def test_continues_with_the_jobs_that_have_no_result(self):
        self.run_jobs(job("first"))
        stored = Store(current_revision()).read()
        self.assertEqual(results.verdict(stored, {"suite": ["first", "second"]}), "INCOMPLETE")

        self.assertEqual(self.run_jobs(job("first"), job("second")), "PASSED")
        self.assertEqual(self.runs(), ["first", "second"])

    def test_does_not_retry_a_failed_job(self):
        self.assertEqual(self.run_jobs(job("first", "exit 1"), job("second")), "FAILED")
        self.assertEqual(self.run_jobs(job("first"), job("second")), "FAILED")
        self.assertEqual(self.runs(), ["first", "second"])

    def test_repeats_only_the_jobs_whose_results_were_discarded(self):
        self.run_jobs(job("first", "exit 1"), job("second"))
        Store(current_revision()).discard({"first"})

        self.assertEqual(self.run_jobs(job("first"), job("second")), "PASSED")
        self.assertEqual(self.runs(), ["first", "first", "second"])

    def test_uses_no_result_of_another_commit_or_of_other_changes(self):
        new_file = Path("new")
        changes = (lambda: None, new_file.touch, lambda: new_file.write_text("a"), self.commit, new_file.unlink)
        for change in changes:
            change()
            self.run_jobs(job("first"))
        self.assertEqual(len(self.runs()), len(changes))

    def test_stores_no_result_if_the_sources_change_during_a_job(self):
        store = Store(current_revision())
        with self.assertRaises(SourcesChanged):
            scheduler.run([job("first", "touch new")], store)
        self.assertEqual(store.read(), [])

    def test_stores_no_result_if_a_change_is_undone_during_a_job(self):
        with self.assertRaises(SourcesChanged):
            self.run_jobs(job("first", "echo other >>.gitignore; git checkout --quiet .gitignore"))

    def test_repeats_a_job_whose_result_was_written_only_in_part(self):
        self.run_jobs(job("first"))
        file = Store(current_revision()).file
        file.write_text(file.read_text()[:-5])

        self.assertEqual(self.run_jobs(job("first")), "PASSED")
        self.assertEqual(self.runs(), ["first", "first"])

    def test_each_sign_of_a_failure_fails_the_run(self):
        for failing in (
            job("assertion", content="<failure>wrong</failure>"),
            job("skip", content="<skipped/>"),
            job("signal", "kill -KILL $$"),
            job("sanitizer", "echo overflow >{output}/sanitizer.1"),
            job("no-report", "rm {output}/TEST-a.xml"),
            job("broken-report", "echo '<testsuite' >{output}/TEST-a.xml"),
        ):
            with self.subTest(failing.name):
                self.assertEqual(self.run_jobs(failing), "FAILED")
                Store(current_revision()).discard({failing.name})

    def test_stops_a_job_that_hangs(self):
        with mock.patch.object(scheduler, "JOB_TIMEOUT_SECONDS", 0.5):
            self.assertEqual(self.run_jobs(job("first", "sleep 600")), "FAILED")

    def test_lets_a_stopped_job_clean_up(self):
        with mock.patch.object(scheduler, "JOB_TIMEOUT_SECONDS", 2):
            self.run_jobs(job("first", "trap 'touch build/cleaned' TERM; sleep 600 & wait"))
        self.assertTrue(Path("build/cleaned").exists())

    def test_kills_the_daemons_that_a_job_leaves(self):
        self.assertEqual(self.run_jobs(job("first", "setsid sleep 600 & echo $! >build/pid")), "PASSED")
        self.assertFalse(Path("/proc", Path("build/pid").read_text().strip()).exists())

    def test_interruption_stops_the_running_job_and_stores_no_result(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        with self.assertRaises(KeyboardInterrupt):
            # The signal must not arrive before the scheduler has recorded the job.
            self.run_jobs(job("first", f"echo $$ >build/pid; sleep 1; kill -INT {os.getpid()}; sleep 600"))
        self.assertFalse(Path("/proc", Path("build/pid").read_text().strip()).exists())
        self.assertEqual(Store(current_revision()).read(), [])

    def test_report_names_failed_skipped_and_missing_tests(self):
        self.run_jobs(job("wrong", content="<failure>1 is not 2</failure>"), job("allowed", content="<skipped/>"))
        expected = {"make test": ["unit"], "suite": ["wrong", "allowed"]}

        report = results.report("abc", Store(current_revision()).read(), expected)

        self.assertIn("FAILED: ATest#wrong\n    1 is not 2", report)
        self.assertIn("Skipped:\n  ATest#allowed", report)
        self.assertRegex(report, "make test +INCOMPLETE +0 of 1")
        self.assertRegex(report, "suite +FAILED +2 of 2 .* 0 passed, 1 failed, 1 skipped")

    def test_starts_more_jobs_than_cpus_only_while_a_cpu_is_idle(self):
        self.assertTrue(may_start(running=1, cpus=2, idle_cpus=0, seconds_since_start=0))
        self.assertTrue(may_start(running=2, cpus=2, idle_cpus=1, seconds_since_start=60))
        self.assertFalse(may_start(running=2, cpus=2, idle_cpus=0.2, seconds_since_start=60))
        self.assertFalse(may_start(running=2, cpus=2, idle_cpus=1, seconds_since_start=1))
        self.assertFalse(may_start(running=6, cpus=2, idle_cpus=2, seconds_since_start=60))
