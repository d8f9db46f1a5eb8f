#define _GNU_SOURCE
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Protects the child from the OOM killer, but less strongly than the guard and the agent. */
#define CHILD_OOM_SCORE_ADJ "-900"
/* The default of NICE_LEVEL in mfsmaster.cfg(5). */
#define SESSION_NICE "-19"
#define AUTOGROUP_ATTEMPTS 5
#define AUTOGROUP_RETRY_MICROS 110000
#define START_TIMEOUT_MILLIS 10000

/* Resets the guard's ignored and blocked signals, which the command would otherwise inherit across exec. */
static void reset_signals(void) {
    sigset_t none;
    sigemptyset(&none);
    signal(SIGPIPE, SIG_DFL);
    signal(SIGTSTP, SIG_DFL);
    signal(SIGTTIN, SIG_DFL);
    signal(SIGTTOU, SIG_DFL);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static void lower_oom_protection(void) {
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0 || write(fd, CHILD_OOM_SCORE_ADJ, sizeof CHILD_OOM_SCORE_ADJ - 1) < 0) {
        warn_errno("could not set oom_score_adj of the child process", errno);
    }
    if (fd >= 0) {
        close(fd);
    }
}

/*
 * Gives mfsmaster's session the nice value that mfsmaster sets for itself (-19). With autogrouping, the kernel divides
 * CPU time between sessions first, so a process's nice value applies only within its session ("The autogroup feature",
 * sched(7)). The file does not exist on kernels without this feature.
 */
static void raise_session_priority(void) {
    int fd = open("/proc/self/autogroup", O_WRONLY | O_CLOEXEC);
    if (fd < 0) {
        if (errno != ENOENT) {
            warn_errno("could not set the autogroup priority of the child process", errno);
        }
        return;
    }
    /* Without CAP_SYS_ADMIN, the kernel accepts one write per 100 ms on the whole host (kernel/sched/autogroup.c). */
    for (int attempt = 1; write(fd, SESSION_NICE, sizeof SESSION_NICE - 1) < 0; attempt++) {
        if (errno != EAGAIN || attempt == AUTOGROUP_ATTEMPTS) {
            warn_errno("could not set the autogroup priority of the child process", errno);
            break;
        }
        usleep(AUTOGROUP_RETRY_MICROS);
    }
    close(fd);
}

/*
 * Makes the kernel kill this process group when the last writer of the pipe closes it, which happens however the guard
 * exits (fcntl(2), F_SETOWN and F_SETSIG). Unlike a parent-death signal, this survives mfsmaster's change of user and
 * covers the processes that it forks. Returns 0 or an errno.
 *
 * The kernel checks the permission to send the signal against the real and the effective user at the time of F_SETOWN
 * (fs/fcntl.c, sigio_perm). Root in a user namespace gets no exemption there, so the real user is temporarily set to
 * the user that the command will change to.
 */
static int die_with_guard(int lifeline_fd, uid_t user) {
    uid_t real = getuid();
    bool armed = setresuid(user, (uid_t) -1, (uid_t) -1) == 0 && fcntl(lifeline_fd, F_SETOWN, -getpid()) == 0
        && setresuid(real, (uid_t) -1, (uid_t) -1) == 0 && fcntl(lifeline_fd, F_SETSIG, SIGKILL) == 0
        && fcntl(lifeline_fd, F_SETFL, O_ASYNC) == 0 && fcntl(lifeline_fd, F_SETFD, 0) == 0;
    return armed ? 0 : errno;
}

/* Replaces the guard's stdin and stdout, so that the agent sees these pipes close when the guard exits. */
static int set_up_descriptors(int gate_directory_fd) {
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    bool done = null >= 0 && dup2(null, STDIN_FILENO) >= 0 && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0
        && (gate_directory_fd < 0 || dup2(gate_directory_fd, GATE_DIRECTORY_FD) >= 0);
    return done ? 0 : errno;
}

/*
 * Executes the command in a new session, so that Ctrl-C on a terminal does not reach it. If the guard has died in the
 * meantime, the exec closes the last writer of the lifeline, and the command is killed before it starts.
 */
static _Noreturn void run_command(
    const struct options *options, int lifeline_fd, int gate_directory_fd, int result_fd) {
    int error = setsid() < 0 ? errno : die_with_guard(lifeline_fd, options->user);
    if (error == 0) {
        error = set_up_descriptors(gate_directory_fd);
    }
    raise_session_priority();
    lower_oom_protection();
    reset_signals();
    if (write(result_fd, &error, sizeof error) == sizeof error && error == 0) {
        execvp(options->command[0], options->command);
        warn_errno(options->command[0], errno);
    }
    _exit(127);
}

/* Opens the gate's pipe for writing, which requires a reader. The agent must find none until mfsmaster opens it. */
static int open_gate_pipe(int gate_directory_fd) {
    int reader = openat(gate_directory_fd, GATE_PIPE, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (reader < 0) {
        return -1;
    }
    int writer = openat(gate_directory_fd, GATE_PIPE, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    close(reader);
    return writer;
}

int child_start(struct child *child, const struct options *options) {
    int gate_directory_fd = -1;
    child->gate_fd = -1;
    if (options->gate != NULL
        && ((gate_directory_fd = open(options->gate, O_PATH | O_DIRECTORY | O_CLOEXEC)) < 0
            || (child->gate_fd = open_gate_pipe(gate_directory_fd)) < 0)) {
        return errno;
    }
    int lifeline[2];
    int result[2];
    /* As a subreaper, the guard inherits the processes that mfsmaster has forked, and can wait for them. */
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || pipe2(lifeline, O_CLOEXEC) < 0 || pipe2(result, O_CLOEXEC) < 0
        || (child->pid = fork()) < 0) {
        return errno;
    }
    if (child->pid == 0) {
        run_command(options, lifeline[0], gate_directory_fd, result[1]);
    }
    close(lifeline[0]);
    close(result[1]);
    if (gate_directory_fd >= 0) {
        close(gate_directory_fd);
    }
    child->lifeline_fd = lifeline[1];
    child->pidfd = (int) syscall(SYS_pidfd_open, child->pid, 0u);
    int error = child->pidfd < 0 ? errno : 0;
    struct pollfd ready = {.fd = result[0], .events = POLLIN};
    if (error == 0 && (poll(&ready, 1, START_TIMEOUT_MILLIS) != 1 || read(result[0], &error, sizeof error) <= 0)) {
        error = ETIMEDOUT;
    }
    close(result[0]);
    if (error != 0) {
        kill(child->pid, SIGKILL);
    }
    return error;
}

int child_signal(const struct child *child, int signal) {
    return syscall(SYS_pidfd_send_signal, child->pidfd, signal, NULL, 0u) < 0 ? errno : 0;
}

void child_open_gate(struct child *child) {
    if (child->gate_fd >= 0) {
        close(child->gate_fd);
        child->gate_fd = -1;
    }
}

int child_status(const struct child *child) {
    int status = SIGKILL;
    waitpid(child->pid, &status, 0);
    return status;
}

/* Reaps the remaining subprocesses of the exited command until none is left or the grace period expires. */
static void reap_helpers(void) {
    sigset_t child_signal;
    sigemptyset(&child_signal);
    sigaddset(&child_signal, SIGCHLD);
    int64_t deadline = boot_nanos() + HELPERS_GRACE_MILLIS * INT64_C(1000000);
    for (;;) {
        pid_t reaped = waitpid(-1, NULL, WNOHANG);
        if (reaped < 0 && errno == ECHILD) {
            return;
        }
        int64_t remaining = deadline - boot_nanos();
        if (remaining <= 0) {
            return;
        }
        if (reaped == 0) {
            struct timespec wait = {.tv_sec = remaining / 1000000000, .tv_nsec = remaining % 1000000000};
            sigtimedwait(&child_signal, NULL, &wait);
        }
    }
}

void child_finish(struct child *child) {
    reap_helpers();
    close(child->lifeline_fd); /* kills the processes that remain */
    reap_helpers();
}
