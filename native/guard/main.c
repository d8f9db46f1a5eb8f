#define _GNU_SOURCE
#include "../interposer/local_address.h"
#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MAX_LINE_BYTES 128
#define RETRY_MILLIS 100

struct guard {
    struct address address;
    struct child child;
    struct deadline_thread deadline_thread;
    int timer_fd;
    int signal_fd;
    bool serving;         /* the virtual IP should be on this host */
    bool has_served;      /* this guard has tried to add the virtual IP; if not, another guard may be using it */
    bool suspended;       /* mfsmaster is stopped until a "resume" command */
    bool killed;          /* mfsmaster has been sent SIGKILL */
    bool address_missing; /* serving, but the node address or virtual IP is missing; mfsmaster is stopped */
    bool removal_pending; /* the virtual IP should be absent, but could not be removed yet */
    bool external;        /* an external failover manager adds and removes the virtual IP */
    int64_t lease;        /* lease expiry in CLOCK_BOOTTIME nanoseconds; 0 if no lease is armed */
    char line[MAX_LINE_BYTES];
    size_t line_length;
    bool line_too_long;
};

int64_t boot_nanos(void) {
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t) now.tv_sec * 1000000000 + now.tv_nsec;
}

/* Drops the text if the write would block: stderr is shared with mfsmaster and may fill up if the agent stalls. */
static void write_or_drop(int fd, const char *text, size_t length) {
    struct pollfd writable = {.fd = fd, .events = POLLOUT};
    if (poll(&writable, 1, 0) != 1) {
        return;
    }
    ssize_t written;
    do {
        written = write(fd, text, length);
    } while (written < 0 && errno == EINTR);
}

void warn_errno(const char *message, int error) {
    char line[256];
    int length = snprintf(line, sizeof line, "mfsha-guard: %s: %s\n", message, strerrordesc_np(error));
    write_or_drop(STDERR_FILENO, line, length < (int) sizeof line ? (size_t) length : sizeof line - 1);
}

/* Sends one line to the agent in a single write. If the agent is not reading, the line is dropped. */
__attribute__((format(printf, 1, 2))) static void send_event(const char *format, ...) {
    char line[256];
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(line, sizeof line - 1, format, arguments);
    va_end(arguments);
    size_t end = length < (int) sizeof line - 1 ? (size_t) length : sizeof line - 2;
    line[end] = '\n';
    write_or_drop(STDOUT_FILENO, line, end + 1);
}

void set_timer(int timer_fd, int64_t nanos) {
    struct itimerspec when = {.it_value = {.tv_sec = nanos / 1000000000, .tv_nsec = nanos % 1000000000}};
    timerfd_settime(timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

int enter_realtime(void) {
    struct sched_param parameters = {.sched_priority = 1};
    return sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &parameters) < 0 ? errno : 0;
}

static void arm_lease(struct guard *guard, int64_t lease) {
    guard->lease = lease;
    set_timer(guard->timer_fd, lease);
    deadline_thread_arm(&guard->deadline_thread, lease);
}

static void release_address(struct guard *guard) {
    guard->serving = false;
    guard->address_missing = false;
    if (guard->external || !guard->has_served) {
        return;
    }
    int error = address_remove(&guard->address);
    guard->removal_pending = error != 0;
    if (error != 0) {
        warn_errno("could not remove the virtual IP, will retry", error);
    }
}

/* Stops mfsmaster first, so that it cannot reply to clients however long the removal of the virtual IP takes. */
static void suspend(struct guard *guard) {
    child_signal(&guard->child, SIGSTOP);
    guard->suspended = true;
    arm_lease(guard, 0);
    release_address(guard);
}

static void enforce_lease(struct guard *guard) {
    bool stopped = deadline_thread_fired(&guard->deadline_thread) && !guard->suspended;
    if (guard->lease == 0 && !stopped) {
        return;
    }
    int64_t late = guard->lease == 0 ? 0 : boot_nanos() - guard->lease;
    if (late >= 0 || stopped) {
        suspend(guard);
        send_event("suspended lease %" PRId64, late);
    }
}

static bool acquire_address(struct guard *guard, int64_t lease) {
    arm_lease(guard, lease);
    /* A command may have been delayed beyond its lease. The agent replies to the suspension with its newest lease. */
    enforce_lease(guard);
    if (guard->lease == 0) {
        return false;
    }
    guard->has_served = true;
    int error = check_local_address(guard->address.node_ip);
    if (error == 0) {
        struct in_addr virtual_ip = guard->address.virtual_ips[0].ip;
        error = guard->external ? check_local_address(virtual_ip) : address_add(&guard->address);
    }
    if (error != 0 && error != EEXIST) {
        arm_lease(guard, 0);
        send_event("error serve-failed cannot add the address: %s", strerrordesc_np(error));
        return false;
    }
    guard->serving = true;
    guard->removal_pending = false;
    return true;
}

/*
 * Stops mfsmaster until both addresses are present; the lease stays armed. Replication and elections use the node
 * address, so changes that mfsmaster acknowledged without it would be lost in a takeover.
 */
static void stop_for_missing_address(struct guard *guard) {
    if (!guard->serving || guard->address_missing) {
        return;
    }
    child_signal(&guard->child, SIGSTOP);
    guard->address_missing = true;
    send_event("address-missing");
    if (!guard->external) {
        /* Outgoing connections use the subnet's primary address, which must become the node address again. */
        address_remove(&guard->address);
    }
}

static void restore_address(struct guard *guard) {
    if (!guard->serving) {
        return;
    }
    int error = check_local_address(guard->address.node_ip);
    if (error == 0) {
        error = guard->external ? EEXIST : address_add(&guard->address);
    }
    if (error != 0 && error != EEXIST) {
        stop_for_missing_address(guard);
        return;
    }
    bool restored = guard->address_missing || error == 0;
    if (guard->address_missing) {
        enforce_lease(guard); /* the lease may have expired while the virtual IP was being added */
        if (guard->suspended) {
            return;
        }
        guard->address_missing = false;
        child_signal(&guard->child, SIGCONT);
    }
    if (restored) {
        send_event("address-restored");
    }
}

static void serve(struct guard *guard, int64_t lease) {
    if (guard->suspended) {
        send_event("error serve-failed mfsmaster is suspended; send resume or kill");
    } else {
        int64_t previous = guard->lease;
        if (acquire_address(guard, lease < previous ? previous : lease)) {
            send_event("serving");
        } else if (previous != 0) {
            arm_lease(guard, previous); /* already serving: the previous lease must still be enforced */
        }
    }
}

static void extend(struct guard *guard, int64_t lease) {
    if (guard->suspended) {
        return; /* sent before the agent learned of that; only "resume" continues mfsmaster */
    }
    if (guard->lease == 0) {
        send_event("error no lease to extend");
    } else if (lease > guard->lease) {
        arm_lease(guard, lease);
    }
}

/* Moves the lease expiry earlier. This is the only lease update that gets a reply, because other nodes rely on it. */
static void shorten(struct guard *guard, int64_t lease) {
    if (!guard->suspended && guard->lease == 0) {
        send_event("error no lease to shorten");
        return;
    }
    if (!guard->suspended && lease < guard->lease) {
        arm_lease(guard, lease);
        enforce_lease(guard); /* the new expiry may already have passed */
    }
    send_event("shortened %" PRId64, lease);
}

/*
 * The agent sends "resume" when it regains the lease, and also if it holds a lease when it reads "suspended lease". An
 * earlier "resume" may therefore have continued mfsmaster already.
 */
static void resume(struct guard *guard, int64_t lease) {
    if (!guard->suspended) {
        extend(guard, lease);
    } else if (acquire_address(guard, lease)) {
        guard->suspended = false;
        enforce_lease(guard); /* the lease may have expired while the virtual IP was being added */
        if (guard->suspended) {
            return;
        }
        child_signal(&guard->child, SIGCONT);
        send_event("serving");
    }
}

static void kill_child(struct guard *guard) {
    child_signal(&guard->child, SIGKILL);
    /* mfsmaster's idle changelog writer would log an error. The group's ID is valid until the child is reaped. */
    kill(-guard->child.pid, SIGKILL);
    guard->killed = true;
    arm_lease(guard, 0);
    release_address(guard);
}

static void execute_without_argument(struct guard *guard, const char *command) {
    if (strcmp(command, "suspend") == 0) {
        suspend(guard);
        send_event("suspended command");
    } else if (strcmp(command, "reload") == 0) {
        child_signal(&guard->child, SIGHUP);
    } else if (strcmp(command, "open-gate") == 0) {
        child_open_gate(&guard->child);
    } else if (strcmp(command, "kill") == 0) {
        kill_child(guard);
        send_event("killed");
    } else if (strcmp(command, "pid") == 0) {
        send_event("pid %d", (int) guard->child.pid);
    } else {
        send_event("error unknown command");
    }
}

static void execute(struct guard *guard, char *line) {
    enforce_lease(guard); /* an expired lease takes effect before any queued command */
    char *space = strchr(line, ' ');
    if (space == NULL) {
        execute_without_argument(guard, line);
        return;
    }
    *space = '\0';
    void (*handler)(struct guard *, int64_t) = strcmp(line, "serve") == 0 ? serve
        : strcmp(line, "lease") == 0                                      ? extend
        : strcmp(line, "shorten") == 0                                    ? shorten
        : strcmp(line, "resume") == 0                                     ? resume
                                                                          : NULL;
    int64_t nanos;
    if (handler == NULL) {
        send_event("error unknown command");
    } else if (!parse_number(space + 1, &nanos) || nanos == 0) {
        send_event("error invalid time argument");
    } else if (!guard->killed) { /* a command that follows the kill must not bring the virtual IP back */
        handler(guard, nanos);
    }
}

static void consume_byte(struct guard *guard, char byte) {
    if (byte != '\n') {
        if (guard->line_length < MAX_LINE_BYTES - 1 && byte != '\0') {
            guard->line[guard->line_length++] = byte;
        } else {
            guard->line_too_long = true;
        }
        return;
    }
    guard->line[guard->line_length] = '\0';
    if (guard->line_too_long) {
        send_event("error command line is too long or contains a NUL byte");
    } else {
        execute(guard, guard->line);
    }
    guard->line_length = 0;
    guard->line_too_long = false;
}

/* Reads and executes commands. Returns false at the end of the input, which means that the agent has exited. */
static bool read_commands(struct guard *guard) {
    char buffer[4096];
    ssize_t length = read(STDIN_FILENO, buffer, sizeof buffer);
    if (length < 0) {
        return errno == EINTR || errno == EAGAIN;
    }
    for (ssize_t i = 0; i < length; i++) {
        consume_byte(guard, buffer[i]);
    }
    return length > 0;
}

static void report_exit(struct guard *guard) {
    release_address(guard);
    int status = child_status(&guard->child);
    if (WIFSIGNALED(status)) {
        send_event("exited signal %d", WTERMSIG(status));
    } else {
        send_event("exited code %d", WEXITSTATUS(status));
    }
    child_finish(&guard->child);
    if (guard->removal_pending) {
        release_address(guard);
    }
}

/* The order of the checks matters: first mfsmaster's exit, then the lease, and commands last. */
static void guard_loop(struct guard *guard) {
    struct pollfd ready[] = {
        {.fd = guard->child.pidfd, .events = POLLIN},
        {.fd = guard->timer_fd, .events = POLLIN},
        {.fd = guard->signal_fd, .events = POLLIN},
        {.fd = guard->address.notify_fd, .events = POLLIN},
        {.fd = STDIN_FILENO, .events = POLLIN},
        {.fd = guard->deadline_thread.wake_fd, .events = POLLIN},
        {.fd = guard->child.lifeline_fd, .events = 0},
    };
    for (;;) {
        poll(ready, sizeof ready / sizeof *ready, guard->address_missing || guard->removal_pending ? RETRY_MILLIS : -1);
        if (ready[0].revents != 0) {
            report_exit(guard);
            return;
        }
        enforce_lease(guard);
        if (guard->removal_pending) {
            release_address(guard);
        }
        if (ready[2].revents != 0) {
            kill_child(guard);
            ready[2].fd = -1; /* handle only the first signal; mfsmaster's exit ends the loop */
        }
        if (ready[6].revents != 0) {
            kill_child(guard); /* it is exiting, or it has closed the lifeline and could outlive the guard */
            ready[6].fd = -1;
        }
        enum address_change change = ready[3].revents != 0 ? address_read_changes(&guard->address) : ADDRESS_UNCHANGED;
        if (change == ADDRESS_NODE_IP_REMOVED) {
            stop_for_missing_address(guard); /* do not restore yet: the removal may still be in progress */
        } else if (change == ADDRESS_CHANGED || guard->address_missing) {
            restore_address(guard);
        }
        if (ready[4].revents != 0 && !read_commands(guard)) {
            kill_child(guard);
            ready[4].fd = -1;
        }
    }
}

static void protect_self(void) {
    if (mlockall(MCL_CURRENT | MCL_FUTURE) < 0) {
        warn_errno("continuing without locked memory", errno);
    }
    int error = enter_realtime();
    if (error != 0) {
        warn_errno("continuing without real-time scheduling", error);
    }
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0 || write(fd, "-1000", 5) != 5) {
        warn_errno("continuing without protection from the OOM killer", errno);
    }
    if (fd >= 0) {
        close(fd);
    }
}

static int block_signals(void) {
    sigset_t fatal;
    sigemptyset(&fatal);
    sigaddset(&fatal, SIGTERM);
    sigaddset(&fatal, SIGINT);
    sigaddset(&fatal, SIGHUP);
    sigaddset(&fatal, SIGQUIT);
    sigset_t blocked = fatal;
    sigaddset(&blocked, SIGCHLD); /* child_finish waits for SIGCHLD with sigtimedwait */
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGTSTP, SIG_IGN);
    signal(SIGTTIN, SIG_IGN);
    signal(SIGTTOU, SIG_IGN);
    return signalfd(-1, &fatal, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* Keeps a full pipe from blocking the guard. The flags of a terminal are left unchanged. */
static void set_stdout_nonblocking(void) {
    struct stat status;
    if (fstat(STDOUT_FILENO, &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode))) {
        fcntl(STDOUT_FILENO, F_SETFL, fcntl(STDOUT_FILENO, F_GETFL) | O_NONBLOCK);
    }
}

static int fail(const char *message, int error) {
    warn_errno(message, error);
    return EXIT_FAILURE;
}

int main(int argc, char *argv[]) {
    static struct guard guard;
    static struct options options;
    if (!options_parse(&options, &guard.address, argc, argv)) {
        static const char usage[] = "usage: mfsha-guard [--external-address | --inherit-address] [--node-address IP]"
                                    " [--user UID] [--gate DIR] (--interface NAME --address IP/PREFIX)..."
                                    " -- COMMAND...\n";
        write_or_drop(STDERR_FILENO, usage, sizeof usage - 1);
        return 2;
    }
    guard.external = options.external;
    set_stdout_nonblocking();
    guard.signal_fd = block_signals();
    guard.timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (guard.signal_fd < 0 || guard.timer_fd < 0) {
        return fail("could not create the signalfd or timerfd", errno);
    }
    protect_self();
    int error = address_open(&guard.address);
    if (error != 0) {
        return fail("could not open an rtnetlink socket", error);
    }
    error = address_promote_secondaries(&guard.address);
    if (error != 0) {
        warn_errno("could not enable promote_secondaries on the interface", error);
    }
    error = options.external || options.inherit ? 0 : address_remove(&guard.address);
    if (error != 0) {
        return fail("could not remove a stale virtual IP", error);
    }
    error = child_start(&guard.child, &options);
    if (error != 0) {
        return fail("could not start the command", error);
    }
    error = deadline_thread_start(&guard.deadline_thread, &guard.child);
    if (error != 0) {
        return fail("could not start the deadline thread", error); /* the command dies with the guard */
    }
    send_event("started %d", (int) guard.child.pid);
    guard_loop(&guard);
    return EXIT_SUCCESS;
}
