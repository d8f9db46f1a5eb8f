/* SPDX-License-Identifier: MIT */
/*
 * The functions of the C library that the interposer replaces. Each behaves like the original, unless this is the main
 * thread of a process that has connected to an agent.
 */
#undef _FORTIFY_SOURCE /* With this macro, the headers would define some of these functions. */
#include "interposer.h"
#include "local_address.h"

#include <netinet/in.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/time.h>

/* The second name under which glibc exports fopen. */
extern FILE *_IO_fopen(const char *name, const char *mode);

static __thread bool active __attribute__((tls_model("initial-exec")));

/* mfsmaster forks to save its metadata (metadata.c), and for its background writer (bgsaver.c). */
static void deactivate(void) {
    if (active) {
        active = false;
        agent_disconnect();
    }
}

/* The child may save a checkpoint. A standby that starts from it lacks the earlier entries. */
static void prepare_fork(void) {
    if (active) {
        changelog_flush(INT64_MAX);
        early_opens_reset();
    }
}

/* Runs before mfsmaster gives up root's privileges, which it needs to reach the agent's socket. */
__attribute__((constructor)) static void activate(void) {
    active = pthread_atfork(prepare_fork, NULL, deactivate) == 0 && agent_connect();
}

static struct connection *connection_of(int fd) {
    return active ? connection_find(fd) : NULL;
}

/*
 * A standby whose gate has failed must exit because it lacks the virtual IP, even if net.ipv4.ip_nonlocal_bind is set.
 * It would otherwise write entries of its own into the replica.
 */
EXPORTED int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
    const struct sockaddr_in *name = address.__sockaddr_in__;
    if (active && length >= sizeof *name && name->sin_family == AF_INET
        && check_local_address(name->sin_addr) == EADDRNOTAVAIL) {
        errno = EADDRNOTAVAIL;
        return -1;
    }
    return (int) syscall(SYS_bind, (long) fd, name, (long) length);
}

/* mfsmaster listens for metaloggers, chunkservers and clients, in this order (init.h, 3.0.117 to 4.59.2). */
static int missing_listeners = 3;

/* When mfsmaster has started to serve, on CLOCK_BOOTTIME; 0 before that. */
static int64_t started_at;

/* mfsmaster's clock lags by so much, for so long after its start; see gettimeofday. */
#define CLOCK_LAG (100 * MILLISECOND)
#define CLOCK_LAG_PERIOD (6000 * MILLISECOND)

EXPORTED int listen(int fd, int backlog) {
    if (active && missing_listeners > 0 && --missing_listeners == 0) {
        agent_set_client_listener(fd);
    }
    return (int) syscall(SYS_listen, (long) fd, (long) backlog);
}

/* The first call after the last listen determines mfsmaster's start time (main.c, initialize_late; 4.59.2). */
EXPORTED time_t time(time_t *result) {
    time_t seconds = clock_nanos(CLOCK_REALTIME) / (1000 * MILLISECOND);
    if (active && missing_listeners == 0) {
        missing_listeners--;
        started_at = clock_nanos(CLOCK_BOOTTIME);
        main_loop_catch_up(); /* Receives the agent's pages, because the main loop has not run yet. */
        seconds -= LOAD(control->backdated_seconds);
    }
    if (result != NULL) {
        *result = seconds;
    }
    return seconds;
}

/*
 * Chunkservers connect, and report the end of their registration, on a whole second. mfsmaster adds up their space and
 * evaluates these reports on the same second, just too early, so clients would wait for another one (matocsserv.c,
 * matocsserv_calculate_space and matocsserv_chunks_delays; 4.59.2). Its timers therefore fire a little later at first.
 * The clock never precedes the start: in an earlier second, the chunks that were unlocked last would count as locked.
 */
EXPORTED int gettimeofday(struct timeval *result, void *zone __attribute__((unused))) {
    const int64_t age = active && started_at != 0 ? clock_nanos(CLOCK_BOOTTIME) - started_at : CLOCK_LAG_PERIOD;
    const int64_t lag = age >= CLOCK_LAG_PERIOD ? 0 : age < CLOCK_LAG ? age : CLOCK_LAG;
    int64_t micros = (clock_nanos(CLOCK_REALTIME) - lag) / 1000;
    *result = (struct timeval) {micros / 1000000, micros % 1000000};
    return 0;
}

/* mfsmaster never passes an address, but calls getpeername (sockets.c, streamaccept; matoclserv.c). */
EXPORTED int accept(int listener, __SOCKADDR_ARG address, socklen_t *length) {
    if (!active) {
        return (int) syscall(SYS_accept4, (long) listener, address, length, 0L);
    }
    if (listener >= 0 && listener == agent_awaited_listener()) {
        return agent_accept();
    }
    int fd = (int) syscall(SYS_accept4, (long) listener, address, length, 0L);
    if (fd >= 0 && !connection_open(fd)) {
        system_close(fd); /* Its output could not be held. */
        errno = ECONNABORTED;
        return -1;
    }
    return fd;
}

/*
 * The agent can join a session only from that session's address (matoclserv.c, REGISTER_RECONNECT). For a chunkserver,
 * see chunkserver_source.
 */
EXPORTED int getpeername(int fd, __SOCKADDR_ARG address, socklen_t *length) {
    const struct connection *connection = connection_of(fd);
    if (connection == NULL || (connection->role != AGENT && connection->role != CHUNKSERVER)) {
        return (int) syscall(SYS_getpeername, (long) fd, address, length);
    }
    const uint32_t ip =
        connection->role == AGENT ? (uint32_t) (connection->peer >> 16) : chunkserver_source(connection);
    const struct sockaddr_in peer = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t) connection->peer), .sin_addr = {htonl(ip)}};
    memcpy(address.__sockaddr__, &peer, *length < sizeof peer ? *length : sizeof peer);
    *length = sizeof peer;
    return 0;
}

EXPORTED int close(int fd) {
    struct connection *connection = connection_of(fd);
    if (connection == NULL) {
        return system_close(fd);
    }
    const bool is_mount = connection->role == CLIENT && connection->client.has_session;
    connection_close(connection);
    return is_mount && connection->loan.state != LENT && main_loop_linger(connection) ? 0 : system_close(fd);
}

EXPORTED ssize_t writev(int fd, const struct iovec *parts, int count) {
    struct connection *connection = connection_of(fd);
    if (connection == NULL || connection->role == PLACEHOLDER) {
        return system_writev(fd, parts, count);
    }
    if (admission_discards(connection, parts, count)) {
        return (ssize_t) parts->iov_len;
    }
    return (connection->role == METALOGGER ? connection_write_entries : connection_write)(connection, parts, count);
}

EXPORTED ssize_t read(int fd, void *buffer, size_t capacity) {
    struct connection *connection = connection_of(fd);
    if (connection != NULL && connection->loan.state == DUE) {
        errno = EAGAIN; /* During a long operation, mfsmaster reads without polling (matoclserv_keep_alive). */
        return -1;
    }
    if (connection != NULL && connection->role == CLIENT) {
        const size_t inserted = conversions_read(&connection->client, buffer, capacity);
        if (inserted > 0) {
            return (ssize_t) inserted;
        }
        capacity = client_limit_read(&connection->client, capacity);
    }
    const enum admission admission = connection == NULL ? PASSES : admission_of(connection);
    if (admission != PASSES) {
        errno = EAGAIN;
        return admission == WAITS ? -1 : 0;
    }
    ssize_t length = syscall(SYS_read, (long) fd, buffer, capacity);
    if (active && length == 1 && main_loop_postpones_signal(fd, *(const uint8_t *) buffer)) {
        errno = EAGAIN;
        return -1;
    }
    if (connection == NULL || length <= 0) {
        return length;
    }
    connection->loan.to_master += length;
    if (connection->role == CHUNKSERVER) {
        chunkserver_scan_input(connection, buffer, (size_t) length);
        if (connection->chunkserver.refused) {
            return 0; /* mfsmaster closes the connection, without having seen the whole registration. */
        }
    } else if (connection->role == CLIENT) {
        client_scan_input(&connection->client, buffer, (size_t) length);
    } else if (connection->role == METALOGGER) {
        records_scan_input(&connection->metalogger, buffer, (size_t) length);
    } else if (connection->role == AGENT) {
        locks_admit_unlocks(buffer, (size_t) length);
    }
    return length;
}

/* Outside its main loop, mfsmaster waits only for single descriptors (sockets.c, 3.0.117 to 4.59.2). */
EXPORTED int poll(struct pollfd *set, nfds_t count, int timeout_millis) {
    if (active) {
        changelog_flush(INT64_MAX);
    }
    if (active && count > 1 && count <= MAX_DESCRIPTORS) {
        return main_loop_poll(set, count, timeout_millis);
    }
    return system_poll(set, count, timeout_millis);
}

/* The name of poll in a program that was built with _FORTIFY_SOURCE, as Debian's packages are. */
EXPORTED int __poll_chk(struct pollfd *set, nfds_t count, int timeout_millis, size_t set_bytes) {
    if (count > set_bytes / sizeof *set) {
        abort();
    }
    return poll(set, count, timeout_millis);
}

EXPORTED FILE *fopen(const char *name, const char *mode) {
    if (active && mode[0] == 'a' && strcmp(name, "changelog.0.mfs") == 0) {
        return changelog_open(name);
    }
    return _IO_fopen(name, mode);
}

EXPORTED FILE *fopen64(const char *name, const char *mode) {
    return fopen(name, mode);
}

/*
 * With CHANGELOG_SAVE_MODE = 2, mfsmaster syncs the descriptor of its changelog after each entry, and ignores the
 * result (changelog.c, changelog_mr). The entry is still buffered then, so the library syncs the file instead.
 */
EXPORTED int fileno(FILE *stream) {
    return changelog_request_sync(stream) ? -1 : fileno_unlocked(stream);
}
