"""Reads the XML reports that Surefire and JUnit's console launcher write."""
import sys
from fnmatch import fnmatchcase
from pathlib import Path
from xml.etree import ElementTree

from .results import Test

ALLOWED_SKIPS = Path(".ci/allowed-skips")


def read_reports(reports, result, release, is_strict):
    """Adds the tests of some report files to a result.

    `release` selects the lines of .ci/allowed-skips. If `is_strict`, any other skipped test is a failure.
    """
    for report in sorted(reports):
        try:
            cases = ElementTree.parse(report).iterfind("testcase")
        except ElementTree.ParseError as error:
            result.failures.append(f"{report} is incomplete, so its JVM has probably been killed: {error}")
            continue
        for case in cases:
            name = f"{case.get('classname').rpartition('.')[2]}#{case.get('name')}"
            seconds = float(case.get("time", "0").replace(",", ""))
            failure = next((child for child in case if child.tag in ("failure", "error")), None)
            skipped = case.find("skipped")
            if failure is not None:
                result.tests.append(Test(name, "failed", seconds))
                result.failures.append(f"{name}\n{excerpt(failure)}")
            elif skipped is not None:
                reason = excerpt(skipped).splitlines()[0]
                result.tests.append(Test(name, "skipped", seconds, reason))
                if not any(fnmatchcase(name, pattern) for pattern in allowed_skips(release)):
                    print(f"         SKIPPED: {name}: {reason}")
                    if is_strict:
                        result.failures.append(f"{name} was skipped; make it run, or list it in {ALLOWED_SKIPS}")
            else:
                result.tests.append(Test(name, "passed", seconds))


def excerpt(element):
    """Returns the message of a failure or skip, with the stack frames in the project's own code."""
    lines = ((element.text or "").strip() or element.get("message") or "no reason given").strip().splitlines()
    kept = [line for line in lines if line.strip() and (not line.startswith("\t") or "at org.mfsha." in line)]
    return "\n".join(kept[:12])


def allowed_skips(release):
    for number, line in enumerate(ALLOWED_SKIPS.read_text().splitlines(), 1):
        if line and not line.startswith("#"):
            fields = line.split(maxsplit=2)
            if len(fields) < 3:
                sys.exit(f"{ALLOWED_SKIPS}:{number}: expected a release, a test and a reason")
            if fnmatchcase(release, fields[0]):
                yield fields[1]
