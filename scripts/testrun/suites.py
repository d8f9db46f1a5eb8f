"""Defines the suites of the long tests, and divides them into jobs."""
import os
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from .scheduler import Job

ARM64 = ["CC=aarch64-linux-gnu-gcc", "OUT=../build/arm64", "EMULATOR=qemu-aarch64 -L /usr/aarch64-linux-gnu"]
# On an arm64 machine, the regular tests cover that platform.
EMULATES_ARM64 = os.uname().machine == "x86_64"
# The commit of the previous release in CHANGELOG.md.
PREVIOUS_RELEASE = "200831fe"

# The tests of each run, as JUnit's tag expressions, by the Debian release whose MooseFS they use.
TAGS = {"stable": "long & !only-moosefs3", "bookworm": "long & (moosefs | only-moosefs3)"}
# Maven writes the class path of each module's tests to this file.
CLASS_PATH = "target/test-class-path"
COMPILE = f"scripts/mvn -B -Pconsole -DskipTests package dependency:build-classpath -Dmdep.outputFile={CLASS_PATH}"
# Maven would keep its copy of a deleted resource.
DELETE_RESOURCES = "find */target -path '*/target/test-classes/*' -type f ! -name '*.class' -delete"
# The shell commands that all suites need. The build follows the choice of the revision, so that both agree.
PREPARATION = ("make build", *(f"scripts/moosefs {release}" for release in TAGS), DELETE_RESOURCES, COMPILE)
DISCOVERY_TIMEOUT_SECONDS = 300


@dataclass
class Suite:
    """The long tests in the package org.mfsha.lab.NAME, without the name's hyphens.

    Its preparation consists of shell commands that install and build what it needs.
    """

    name: str
    promise: str
    preparation: tuple[str, ...] = ()


# Suites with slow classes come first, so that no CPU is idle for long at the end.
SUITES = [
    Suite("intact-files", "the chunkservers keep the data that applications have written"),
    Suite(
        "safe-setup", "installing, adopting, upgrading and removing mfsha work as the guides describe",
        (
            "scripts/setup --ssh",
            "scripts/setup --ansible",
            "scripts/setup --browser",
            "scripts/setup --packages",
            # The tests that need Debian testing are skipped if it is unavailable.
            "scripts/moosefs testing || true",
            f"scripts/previous-release {PREVIOUS_RELEASE}",
            "make deb COMPRESSION=none",
            "make client-deb",
            # Without a JDK that runs with the C library of older systems, only OtherSystemsLabTest fails.
            "packaging/build rpm tar || [ $? = 3 ]",
        ),
    ),
    Suite("short-pause", "applications notice a takeover only as a short pause", ("scripts/setup --qemu",)),
    Suite(
        "no-lost-change", "the new leader has every confirmed change of the metadata",
        ("scripts/check-host --disks",),
    ),
    Suite(
        "one-master", "there are never two masters, and only a suitable node takes over",
        ("scripts/check-host --disks",),
    ),
    Suite(
        "safe-operations", "the status shows each fault, and commands and settings do no harm",
        ("scripts/setup --browser",),
    ),
    Suite(
        "any-network", "a takeover works with firewalls, routers, IPv6 and several networks",
        ("scripts/setup --routing", "scripts/setup --profiles"),
    ),
    # This suite has the long tests of all other packages.
    Suite(
        "components", "each module works by itself, and the simulations and the lab detect defects",
        (
            "scripts/check-host --disks",
            "scripts/build-mfsmasters",
            "make sanitize",
            *(["scripts/setup --cross", "make -s -C native all " + " ".join(ARM64[:2])] if EMULATES_ARM64 else []),
        ),
    ),
]


def suite_of(test_class):
    names = (suite.name for suite in SUITES if test_class.startswith(f"org.mfsha.lab.{suite.name.replace('-', '')}."))
    return next(names, "components")


def java(module, *options):
    """Returns the command for JUnit's console launcher, with the options and properties that Surefire has."""
    poms = [ElementTree.parse(pom) for pom in (f"{module}/pom.xml", "pom.xml")]
    arguments = next(filter(None, (pom.findtext("{*}properties/{*}mfsha.test.argLine") for pom in poms))).split()
    for setting in poms[1].find(".//{*}systemPropertyVariables"):
        arguments.append(f"-D{setting.tag.rpartition('}')[2]}={setting.text}".replace("${mfsha.root}", os.getcwd()))
    directories = [str(Path(module, "target", name).resolve()) for name in ("test-classes", "classes")]
    class_path = ":".join([*directories, Path(module, CLASS_PATH).read_text().strip()])
    return [
        f"{os.environ['JAVA_HOME']}/bin/java", "-enableassertions", *arguments, *options,
        "-cp", class_path, "org.junit.platform.console.ConsoleLauncher",
    ]


def discover(module, tags):
    """Returns the names of a module's classes that have tests with these tags."""
    command = [
        *java(module), "discover", "--scan-classpath", f"{module}/target/test-classes", "--include-classname", ".*",
        "--include-tag", tags, "--details=flat", "--disable-banner",
    ]
    listing = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=DISCOVERY_TIMEOUT_SECONDS)
    return sorted(set(re.findall(r"\[engine:junit-jupiter\]/\[class:([\w.$]+)\]", listing.stdout)))


def junit_job(name, test_class, release, *, tags=None, options=(), env=None):
    module = test_class.split(".")[2]
    command = [
        str(Path("scripts/moosefs").resolve()), release,
        *java(module, "-Dmfsha.test.profile={output}/profile.tsv", *options),
        "execute", "--select-class", test_class, *(["--include-tag", tags] if tags else []),
        "--reports-dir", "{output}", "--details=flat", "--disable-banner", "--disable-ansi-colors",
    ]
    return Job(suite_of(test_class), name, command, module, env or {}, release)


def home_with_hook_client(directory, emulator):
    """Returns the environment for a copy of the built installation that has the hook client of this directory."""
    home = Path(directory, "home").resolve()
    shutil.rmtree(home, ignore_errors=True)
    shutil.copytree("build/mfsha", home, symlinks=True, copy_function=os.link)
    client = home / "mfsha-hook-client"
    client.unlink()
    client.write_text(f'#!/bin/sh\nexec {emulator} "{home.parent}/mfsha-hook-client" "$@"\n')
    client.chmod(0o755)
    return {"MFSHA_HOME": str(home)}


def native_jobs():
    """Tests the C programs as built for arm64, and with sanitizers. `make demo-arm64` also uses an arm64 kernel."""
    hook_client = "org.mfsha.node.control.HookClientIT"
    if EMULATES_ARM64:
        command = ["make", "-s", "-C", "native", *ARM64, "test"]
        yield Job("components", "native tests on arm64", command, has_reports=False)
        env = home_with_hook_client("build/arm64", "qemu-aarch64")
        yield junit_job("HookClientIT on arm64", hook_client, "stable", env=env)
    for sanitizer in ("address", "thread"):
        directory = f"build/sanitized/{sanitizer}"
        # The tests discard the guard's standard error, and expect many of its runs to fail.
        env = {f"{tool}_OPTIONS": "log_path={output}/sanitizer" for tool in ("ASAN", "TSAN", "UBSAN")}
        env |= home_with_hook_client(directory, "")
        for test_class in ("org.mfsha.linux.guard.GuardIT", "org.mfsha.linux.guard.GuardAddressIT", hook_client):
            name = f"{test_class.rpartition('.')[2]} with the {sanitizer} sanitizer"
            yield junit_job(name, test_class, "stable", options=[f"-Dmfsha.guard={directory}/mfsha-guard"], env=env)


def jobs(options):
    """Returns the jobs of all suites. `options` are for the JVM of each test."""
    found = list(native_jobs())
    for module in sorted(pom.parent.name for pom in Path().glob("*/pom.xml")):
        for release, tags in TAGS.items():
            for test_class in discover(module, tags):
                name = test_class.rpartition(".")[2] + ("" if release == "stable" else " with MooseFS 3")
                found.append(junit_job(name, test_class, release, tags=tags, options=options))
    if len({job.name for job in found}) < len(found):
        sys.exit("test: two classes with long tests have the same name; rename one of them")
    return [job for suite in SUITES for job in found if job.suite == suite.name]
