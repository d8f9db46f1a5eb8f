/*
 * Runs the interposer in this process, with control.c as its agent and with loopback sockets. The fixture imitates
 * mfsmaster's main loop and its writes. It replaces only the clock, and can limit how many bytes a socket accepts.
 */
#ifndef MFSHA_INTERPOSER_FIXTURE_H
#define MFSHA_INTERPOSER_FIXTURE_H

#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include <stdint.h>
#include <time.h>

#define SECOND INT64_C(1000000000)
static int64_t test_time = SECOND;

static int read_test_clock(clockid_t clock __attribute__((unused)), struct timespec *time) {
    *time = (struct timespec) {test_time / SECOND, test_time % SECOND};
    return 0;
}

#define clock_gettime read_test_clock
#include "../replication/control.c"
#include "../interposer/interposer.h"
#include "check.h"

#include <netinet/tcp.h>
#include <sys/time.h>

#define TIMEOUT_MILLIS 60000
#define MAX_PEERS 4
#define MAX_TEST_DESCRIPTORS 1024
#define MAX_MESSAGES 2048
#define STREAM_BYTES (1 << 21)
#define UNLIMITED (SIZE_MAX / 2)
#define CLAIMED_ADDRESS 0xc0a80709 /* of the agent's connections */

/* A connection: mfsmaster's output, and the socket at the other end. */
static struct peer {
    int fd, remote;
    short revents;             /* as of the last turn */
    int error;                 /* of a write, other than EAGAIN */
    size_t space;              /* the number of bytes that the socket still accepts */
    size_t unread;             /* the number of bytes that are on their way to the other end */
    size_t written;            /* the offset up to which mfsmaster's writes have succeeded */
    size_t ends[MAX_MESSAGES]; /* the offsets at which the messages end */
    int message_count;
} peers[MAX_PEERS];

static uint8_t outputs[MAX_PEERS][STREAM_BYTES];
static int peer_count;

static ssize_t limited_writev(int fd, const struct iovec *parts, int count) {
    struct peer *peer = peers;
    while (peer < peers + peer_count && peer->fd != fd) {
        peer++;
    }
    if (peer == peers + peer_count) {
        return system_writev(fd, parts, count); /* libFuzzer writes its own files. */
    }
    if (peer->space == 0) {
        errno = EAGAIN;
        return -1;
    }
    struct iovec limited[2 + MAX_PARTS];
    size_t space = peer->space;
    for (int i = 0; i < count; space -= limited[i++].iov_len) {
        limited[i] = (struct iovec) {parts[i].iov_base, parts[i].iov_len < space ? parts[i].iov_len : space};
    }
    ssize_t length = system_writev(fd, limited, count);
    peer->space -= length > 0 ? (size_t) length : 0;
    peer->unread += length > 0 ? (size_t) length : 0;
    return length;
}

#include "../interposer/admission.c"
#include "../interposer/agent.c"
#include "../interposer/changelog.c"
#include "../interposer/chunkserver.c"
#include "../interposer/client.c"
#include "../interposer/conversions.c"
#include "../interposer/dependencies.c"
#include "../interposer/early_opens.c"
#include "../interposer/entry.c"
#include "../interposer/loans.c"
#include "../interposer/locks.c"
#include "../interposer/main_loop.c"
#include "../interposer/owners.c"
#include "../interposer/records.c"
#include "../interposer/replications.c"
#define system_writev limited_writev
#define send(fd, bytes, length, flags) limited_writev(fd, &(struct iovec) {bytes, length}, 1)
#include "../interposer/connection.c"
#include "../interposer/hooks.c"
#undef system_writev
#undef send

static struct link agent;
static int listeners[CHUNKSERVER + 1]; /* by role; that of AGENT is unused */
static int signal_pipe[2];             /* if a test creates it, it replaces the first listener in the main loop */
static int standby_sockets[2];
static uint64_t standby_keys[2][2];
static FILE *entries;
static int64_t next_version;

static int port_of(int fd) {
    struct sockaddr_in address = {0};
    socklen_t length = sizeof address;
    CHECK(getsockname(fd, (struct sockaddr *) &address, &length) == 0);
    return ntohs(address.sin_port);
}

static int bound_socket(int type) {
    const int shared = type == SOCK_DGRAM;
    struct sockaddr_in address = make_sockaddr(INADDR_LOOPBACK, 0);
    int fd = socket(AF_INET, type, 0);
    CHECK(bind(fd, (struct sockaddr *) &address, sizeof address) == 0);
    CHECK(setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &shared, sizeof shared) == 0);
    return fd;
}

static void connect_to(int fd, int port) {
    struct sockaddr_in address = make_sockaddr(INADDR_LOOPBACK, port);
    CHECK(connect(fd, (struct sockaddr *) &address, sizeof address) == 0);
}

/* The kernel may deliver a packet on the loopback interface after the call that has sent it. */
static void await_input(int fd) {
    CHECK(system_poll(&(struct pollfd) {fd, POLLIN, 0}, 1, TIMEOUT_MILLIS) == 1);
}

/* Writes the pending output of a connection, like matoclserv_write. */
static void write_output(struct peer *peer) {
    for (;;) {
        struct iovec parts[MAX_PARTS];
        int count = 0;
        size_t offset = peer->written;
        for (int i = 0; i < peer->message_count && count < MAX_PARTS; i++) {
            if (peer->ends[i] > offset) {
                parts[count++] = (struct iovec) {outputs[peer - peers] + offset, peer->ends[i] - offset};
                offset = peer->ends[i];
            }
        }
        ssize_t length = count == 0 ? -1 : writev(peer->fd, parts, count);
        const bool is_expected = errno == EAGAIN || errno == ETIMEDOUT || errno == EPIPE || errno == ECONNRESET;
        CHECK(count == 0 || length > 0 || (length < 0 && is_expected));
        peer->error = count > 0 && length < 0 && errno != EAGAIN ? errno : 0;
        if (length < 0 || (peer->written += (size_t) length) < offset) {
            return;
        }
    }
}

static size_t output_end(const struct peer *peer) {
    return peer->message_count == 0 ? 0 : peer->ends[peer->message_count - 1];
}

/* Runs one turn of mfsmaster's main loop, and returns the result of its poll. Reading is left to the caller. */
static int turn_within(int timeout_millis) {
    struct pollfd set[2 + MAX_PEERS] = {{listeners[CLIENT], POLLIN, 0}, {listeners[CHUNKSERVER], POLLIN, 0}};
    set[0].fd = signal_pipe[0] > 0 ? signal_pipe[0] : set[0].fd;
    for (int i = 0; i < peer_count; i++) {
        bool has_output = peers[i].written < output_end(&peers[i]);
        set[2 + i] = (struct pollfd) {peers[i].fd, has_output ? POLLIN | POLLOUT : POLLIN, POLLNVAL};
    }
    int ready = poll(set, 2 + (nfds_t) peer_count, timeout_millis);
    int with_events = (set[0].revents != 0) + (set[1].revents != 0);
    for (int i = 0; i < peer_count; i++) {
        peers[i].revents = set[2 + i].revents;
        with_events += peers[i].revents != 0;
        if ((peers[i].revents & POLLOUT) != 0) {
            write_output(&peers[i]);
        }
    }
    CHECK(ready == with_events);
    return ready;
}

static int turn(void) {
    return turn_within(0);
}

/* Runs turns until the interposer has read all messages of the agent. */
static void deliver_agent_messages(void) {
    do {
        turn();
    } while (system_poll(&(struct pollfd) {channel, POLLIN, 0}, 1, 0) > 0);
}

static void set_condition(int64_t awaited, int64_t limit) {
    struct progress progress;
    control_lock(&agent, &progress);
    control_unlock(&agent, awaited, limit);
}

/* Subscribes to a standby, with a new key and new ports. */
static void send_subscription(int standby) {
    int local = bound_socket(SOCK_DGRAM);
    close(standby_sockets[standby]);
    standby_sockets[standby] = bound_socket(SOCK_DGRAM);
    standby_keys[standby][standby]++;
    connect_to(standby_sockets[standby], port_of(local));
    int result = control_subscribe(&agent, standby, INADDR_LOOPBACK, port_of(local), INADDR_LOOPBACK,
        port_of(standby_sockets[standby]), standby_keys[standby]);
    CHECK(result == 0 && close(local) == 0);
}

static void subscribe_standby(int standby) {
    send_subscription(standby);
    deliver_agent_messages();
}

static inline void send_signed_ack(int standby, int64_t version, const uint64_t key[2]) {
    struct ack ack = {htobe64((uint64_t) version), htobe64(siphash24(key, (uint64_t) version))};
    CHECK(send(standby_sockets[standby], &ack, sizeof ack, 0) == sizeof ack);
    await_input(standbys[standby].socket);
}

/* Writes an entry, and returns the version that a standby must acknowledge for it. */
static inline int64_t log_entry(void) {
    CHECK(fprintf(entries, "%ld: 1|NOP()\n", next_version++) > 0 && fflush(entries) == 0);
    return next_version;
}

/*
 * libFuzzer looks for a hanging input with a periodic SIGALRM (FuzzerUtilPosix.cpp, SetTimer). That signal would make
 * the fixture's connect or poll fail with EINTR. If each input restarts the timer, only a hanging one gets the signal.
 * The other test programs use the same timer for alarm(), which has no interval and must keep running (setitimer(2)).
 */
static void restart_fuzzer_timer(void) {
    struct itimerval timer;
    CHECK(getitimer(ITIMER_REAL, &timer) == 0);
    if (timerisset(&timer.it_interval)) {
        timer.it_value = timer.it_interval;
        CHECK(setitimer(ITIMER_REAL, &timer, NULL) == 0);
    }
}

/* Starts an interposer that has connected to the agent, but has not received the pages. Its first entry is 100. */
static void start_unattached(void) {
    char directory[] = "/tmp/mfsha-interposer-XXXXXX", path[64];
    restart_fuzzer_timer();
    for (int role = METALOGGER; role <= CHUNKSERVER; role++) {
        listeners[role] = bound_socket(SOCK_STREAM);
        CHECK(listen(listeners[role], MAX_PEERS) == 0);
    }
    CHECK(mkdtemp(directory) != NULL);
    agent_set_client_listener(listeners[CLIENT]);
    int result =
        control_open(&agent, directory, "socket", port_of(listeners[METALOGGER]), port_of(listeners[CHUNKSERVER]));
    snprintf(path, sizeof path, "%s/socket", directory);
    CHECK(result == 0 && setenv(CHANNEL_VARIABLE, path, 1) == 0);
    active = agent_connect();
    CHECK(active && unlink(path) == 0 && rmdir(directory) == 0);
    entries = changelog_open("/dev/null");
    next_version = 100;
    standby_sockets[0] = standby_sockets[1] = -1;
}

/* Grants an endless lease, subscribes to two standbys, and awaits the first one. */
static void attach(void) {
    CHECK(control_attach(&agent, getpid()) == 1);
    control_set_lease(&agent, INT64_MAX);
    set_condition(1, 0);
    subscribe_standby(0);
    subscribe_standby(1);
}

/* Connects a new TCP socket, and lets mfsmaster accept it. */
static struct peer accept_from(int remote, enum role role) {
    const int on = 1, listener = listeners[role];
    const struct linger reset = {1, 0}; /* so that the fuzzer does not use up the ports */
    connect_to(remote, port_of(listener));
    int fd = accept(listener, (struct sockaddr *) NULL, NULL);
    CHECK(fcntl(fd, F_SETFL, O_NONBLOCK) == 0 && setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    CHECK(setsockopt(remote, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    CHECK(setsockopt(remote, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0);
    return (struct peer) {.fd = fd, .remote = remote, .space = UNLIMITED};
}

static struct peer accept_agent(void) {
    const int remote = control_connect_as(&agent, CLAIMED_ADDRESS);
    CHECK(remote >= 0 && turn() > 0 && agent_awaited_listener() == listeners[CLIENT]);
    const int fd = accept(listeners[CLIENT], (struct sockaddr *) NULL, NULL);
    return (struct peer) {.fd = fd, .remote = remote, .space = UNLIMITED};
}

static inline struct peer *accept_peer(enum role role) {
    CHECK(peer_count < MAX_PEERS);
    peers[peer_count] = role == AGENT ? accept_agent() : accept_from(socket(AF_INET, SOCK_STREAM, 0), role);
    return &peers[peer_count++];
}

/* Receives everything that has been sent to a peer, and returns its length. */
static inline size_t receive_all(struct peer *peer, uint8_t *bytes) {
    size_t length = peer->unread;
    CHECK(length == 0 || recv(peer->remote, bytes, length, MSG_WAITALL) == (ssize_t) length);
    peer->unread = 0;
    return length;
}

/* The kinds of messages. The payload starts with a chunk ID, a version, and the original's ID, as far as they fit. */
static const struct kind {
    const char *name;
    uint32_t type, payload;
} KINDS[] = {{"nop", 0, 0}, {"client_nop", 0, 4}, {"list_reply", 104, 1}, {"master_ack", 104, 17}, {"create", 110, 12},
    {"delete", 120, 12}, {"deleted", 121, 9}, {"duplicate", 130, 24}, {"set_version", 140, 16}, {"duptrunc", 170, 28},
    {"registered", 401, 12}, {"reply", 403, 12}, {"large", 403, 200003}, {"grant", 435, 40}, {"locked", 435, 5},
    {"replicate", 150, 18}, {"replicated", 151, 13}, {"join", 158, 69}, {"joined", 159, 13}};

static void encode(uint8_t *bytes, uint64_t value, int length) {
    for (int i = 0; i < length; i++) {
        bytes[i] = (uint8_t) (value >> 8 * (length - 1 - i));
    }
}

/* Encodes a message, and returns its length. It may overwrite 28 bytes even if it is shorter. */
static size_t encode_message(uint8_t *bytes, const char *name, uint64_t chunk, uint32_t version, uint64_t original) {
    const struct kind *kind = KINDS;
    while (strcmp(kind->name, name) != 0) {
        CHECK(++kind < KINDS + sizeof KINDS / sizeof *KINDS);
    }
    memset(bytes + HEADER_BYTES, (int) (chunk & 0xff), kind->payload);
    encode(bytes, (uint64_t) kind->type << 32 | kind->payload, HEADER_BYTES);
    encode(bytes + HEADER_BYTES, chunk, 8);
    encode(bytes + HEADER_BYTES + 8, version, 4);
    encode(bytes + HEADER_BYTES + 12, original, 8);
    return HEADER_BYTES + kind->payload;
}

/* Appends a message to mfsmaster's output, without writing it. */
static inline void enqueue(struct peer *peer, const char *name, uint64_t chunk, uint32_t version, uint64_t original) {
    size_t end = output_end(peer);
    CHECK(peer->message_count < MAX_MESSAGES && end < STREAM_BYTES / 2);
    end += encode_message(outputs[peer - peers] + end, name, chunk, version, original);
    peer->ends[peer->message_count++] = end;
}

/* Returns the interposer and the fixture to their initial state. There must be two peers. */
static inline void reset(void) {
    for (int i = 0; i < 2; i++) {
        CHECK(close(peers[i].remote) == 0 && close(peers[i].fd) == 0 && close(standby_sockets[i]) == 0);
    }
    for (struct connection *closed = connections; closed < connections + MAX_TEST_DESCRIPTORS; closed++) {
        if (closed->role == NO_CONNECTION && closed->parked) {
            main_loop_unpark(closed);
            CHECK(close(closed->fd) == 0);
        }
    }
    for (int role = METALOGGER; role <= CHUNKSERVER; role++) {
        CHECK(close(listeners[role]) == 0);
    }
    CHECK(fclose(entries) == 0 && munmap((void *) control, sizeof *control) == 0);
    CHECK(munmap(status, sizeof(struct status_page)) == 0);
    deactivate();
    control_close(&agent);
    CHECK(close(changelog.fd) == 0);
    changelog.state = NO_FILE;
    changelog.scanner = (struct scanner) {0};
    released = deletion_count = peer_count = 0;
    event_count = 0;
    replication_count = 0;
}

#endif
