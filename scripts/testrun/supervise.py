"""Runs the command in its arguments, and then kills all processes that it has left. SIGTERM ends both,
and so does the death of the parent.

Daemons become children of this process, so its resource usage includes their CPU time. The kernel omits only the
processes that die with their PID namespace (zap_pid_ns_processes), such as those of a machine that is powered off.

Exit status: that of the command, or 128 plus the number of the signal that has ended it.
"""
import ctypes
import os
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36  # prctl(2)
CLEANUP_SECONDS = 10
KILL_TIMEOUT_SECONDS = 30


def supervised(command):
    """Wraps a command, so that this program runs it. Start the result in a new session."""
    return [sys.executable, __file__, *command]


def children():
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(FileNotFoundError, ProcessLookupError):  # The process has just exited.
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                yield int(stat.parent.name)


def kill_descendants():
    """The children of a killed child become children of this process, so this takes several rounds."""
    deadline = time.monotonic() + KILL_TIMEOUT_SECONDS
    while remaining := list(children()):
        if time.monotonic() > deadline:
            sys.exit(f"could not kill the processes {remaining}")
        for pid in remaining:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, os.WNOHANG)
        time.sleep(0.05)  # A blocking wait would have no bound.


def stop(number, _):
    """Gives the command time to clean up. This process leads the command's process group."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    os.killpg(os.getpid(), signal.SIGTERM)
    deadline = time.monotonic() + CLEANUP_SECONDS
    with suppress(ChildProcessError):  # No process of that group remains.
        while time.monotonic() < deadline:
            os.waitpid(0, os.WNOHANG)
            time.sleep(0.05)
    sys.exit(128 + number)


def main(*command):
    for option, value in ((PR_SET_CHILD_SUBREAPER, 1), (PR_SET_PDEATHSIG, signal.SIGTERM)):
        if ctypes.CDLL(None, use_errno=True).prctl(option, value, 0, 0, 0) != 0:
            sys.exit(f"prctl: {os.strerror(ctypes.get_errno())}")
    signal.signal(signal.SIGTERM, stop)
    try:
        # Python ignores these signals, and a program would inherit that.
        child = os.posix_spawnp(command[0], command, os.environ, setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
        while (ended := os.wait())[0] != child:
            pass
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        kill_descendants()
    status = os.waitstatus_to_exitcode(ended[1])
    sys.exit(128 - status if status < 0 else status)


if __name__ == "__main__":
    main(*sys.argv[1:])
