#define _GNU_SOURCE
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Protects the child from the OOM killer, but less strongly than the guard and the agent. */
#define CHILD_OOM_SCORE_ADJ "-900"
/* The default of NICE_LEVEL in mfsmaster.cfg(5). */
#define SESSION_NICE "-19"

static int pidfd_open_(pid_t pid) {
    return (int)syscall(SYS_pidfd_open, pid, 0u);
}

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
    if (write(fd, SESSION_NICE, sizeof SESSION_NICE - 1) < 0) {
        warn_errno("could not set the autogroup priority of the child process", errno);
    }
    close(fd);
}

/* Executes the command in a new session, so that Ctrl-C on a terminal does not reach it. */
static _Noreturn void run_command(char *const argv[], int status_fd, int go_fd) {
    setsid();
    raise_session_priority();
    lower_oom_protection();
    reset_signals();
    char go;
    /* The kernel attaches this process's PID to the message, translated into the receiver's PID namespace. */
    if (send(status_fd, "h", 1, MSG_NOSIGNAL) != 1 || read(go_fd, &go, 1) != 1) {
        _exit(127);
    }
    execvp(argv[0], argv);
    warn_errno(argv[0], errno);
    _exit(127);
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

/*
 * Runs as PID 1 of the namespace. It is killed when the guard exits, and its exit kills every process in the namespace.
 * It stays root, because a change of credentials clears the parent-death signal. mfsmaster changes its user and
 * therefore cannot use that signal itself.
 */
static _Noreturn void run_init(char *const argv[], int status_fd, int go_fd, int guard_pidfd) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    struct pollfd guard = {.fd = guard_pidfd, .events = POLLIN};
    if (poll(&guard, 1, 0) != 0) {
        _exit(1); /* the guard died before the parent-death signal was set */
    }
    prctl(PR_SET_NAME, "mfsha-init");
    setsid();
    /* Release the guard's stdin and stdout, so that the agent sees these pipes close when the guard exits. */
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0) {
        _exit(1);
    }
    pid_t command = fork();
    if (command < 0) {
        _exit(1);
    }
    if (command == 0) {
        run_command(argv, status_fd, go_fd);
    }
    close(go_fd);
    lower_oom_protection();
    int status;
    pid_t reaped;
    do {
        reaped = waitpid(-1, &status, 0);
    } while (reaped != command && (reaped >= 0 || errno == EINTR));
    if (reaped == command) {
        send(status_fd, &status, sizeof status, MSG_NOSIGNAL);
    }
    reap_helpers();
    _exit(0);
}

/* Returns the sender's PID, translated by the kernel into the guard's PID namespace, or -1 on failure. */
static pid_t receive_pid(int fd) {
    char byte;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct ucred))];
    struct iovec data = {.iov_base = &byte, .iov_len = 1};
    struct msghdr message = {
        .msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    if (poll(&ready, 1, 10000) != 1 || recvmsg(fd, &message, MSG_CMSG_CLOEXEC) != 1) {
        return -1;
    }
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (header == NULL || header->cmsg_type != SCM_CREDENTIALS) {
        return -1;
    }
    struct ucred credentials;
    memcpy(&credentials, CMSG_DATA(header), sizeof credentials);
    return credentials.pid;
}

int child_start(struct child *child, char *const argv[]) {
    int status[2];
    int go[2];
    int on = 1;
    int guard_pidfd = pidfd_open_(getpid());
    if (guard_pidfd < 0 || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, status) < 0
        || setsockopt(status[0], SOL_SOCKET, SO_PASSCRED, &on, sizeof on) < 0 || pipe2(go, O_CLOEXEC) < 0) {
        return errno;
    }
    /* Use clone, not unshare and fork: after unshare(CLONE_NEWPID), a process can no longer create threads. */
    child->init = (pid_t)syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, NULL, NULL, NULL, NULL);
    if (child->init < 0) {
        return errno;
    }
    if (child->init == 0) {
        close(status[0]);
        close(go[1]);
        run_init(argv, status[1], go[0], guard_pidfd);
    }
    close(guard_pidfd);
    close(status[1]);
    close(go[0]);
    child->status_fd = status[0];
    child->pid = receive_pid(child->status_fd);
    /* The command is waiting for a byte on the go pipe, so its PID cannot have been reused yet. */
    child->pidfd = child->pid > 0 ? pidfd_open_(child->pid) : -1;
    int error = child->pidfd < 0 ? ESRCH : 0;
    if (error == 0 && write(go[1], "g", 1) != 1) {
        error = errno;
    }
    close(go[1]);
    if (error != 0) {
        kill(child->init, SIGKILL);
    }
    return error;
}

int child_signal(const struct child *child, int signal) {
    return syscall(SYS_pidfd_send_signal, child->pidfd, signal, NULL, 0u) < 0 ? errno : 0;
}

bool child_status(const struct child *child, int *wait_status) {
    struct pollfd ready = {.fd = child->status_fd, .events = POLLIN};
    return poll(&ready, 1, HELPERS_GRACE_MILLIS) == 1
        && recv(child->status_fd, wait_status, sizeof *wait_status, MSG_DONTWAIT) == sizeof *wait_status;
}

void child_finish(struct child *child) {
    struct pollfd hangup = {.fd = child->status_fd, .events = 0};
    poll(&hangup, 1, HELPERS_GRACE_MILLIS + 100); /* POLLHUP means that init has exited */
    kill(child->init, SIGKILL);
    waitpid(child->init, NULL, 0);
}
