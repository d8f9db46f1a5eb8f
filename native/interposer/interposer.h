/* SPDX-License-Identifier: MIT */
/*
 * libmfsha-interposer: controls what mfsmaster sends, from inside its process (LD_PRELOAD). See
 * docs/design/interposer.md.
 *
 * hooks.c        the functions of the C library that are replaced
 * changelog.c    learns the version of each entry that mfsmaster writes
 * agent.c        communicates with the agent, receives the acknowledgements, and computes what may be released
 * connection.c   holds the output of one connection
 * chunkserver.c  defers single messages to a chunkserver until the agent releases them
 * main_loop.c    waits for mfsmaster's descriptors and for the acknowledgements
 *
 * The library runs only on mfsmaster's single thread, and all its memory is static. It makes system calls directly,
 * because dlsym would bind it to the version of the build host's C library.
 */
#ifndef MFSHA_INTERPOSER_H
#define MFSHA_INTERPOSER_H

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "shared.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/* mfsmaster limits its descriptors to this number (MFSMAXFILES in mfsmaster/Makefile.am, 3.0.117 to 4.59.2). */
#define MAX_DESCRIPTORS 16384

/* A message of MooseFS starts with its type and the length of its payload, each as a big-endian 32-bit number. */
#define HEADER_BYTES 8

#define MAX_MARKS 4
#define DELETION_BYTES 20
#define MAX_OWN_BYTES DELETION_BYTES

/* Above the default of CHUNKS_HARD_DEL_LIMIT, which is 25. Further deletions block their connection for a moment. */
#define MAX_DELETIONS 32

#define MILLISECOND INT64_C(1000000)

/* For values that the agent only observes, and that need no ordering. */
#define REPORT(field, value) __atomic_store_n(&(field), (value), __ATOMIC_RELAXED)

/* The output to a metalogger or a placeholder chunkserver is never held. */
enum role { NO_CONNECTION, METALOGGER, CLIENT, AGENT, CHUNKSERVER, PLACEHOLDER };

/* The output of a connection before an offset may be sent as soon as a version is released. */
struct mark {
    int64_t offset;
    int64_t version;
    int64_t since;
};

/* The event for which the next message of a connection waits, other than space in the socket. */
enum wait { NO_WAIT, FOR_RELEASE, FOR_AGENT };

/* A deferred command to delete a chunk copy. */
struct deletion {
    int64_t serial;
    uint8_t message[DELETION_BYTES];
};

/* Used by chunkserver.c. */
struct chunkserver {
    int64_t stopped_turn; /* control->turn_end when the reply to a list of chunks was deferred; 0 if none is */
    int deletion_count;
    int input_length;
    size_t skipped; /* the bytes of the current input message that remain to be skipped */
    uint8_t input[DELETION_BYTES];
    struct deletion deletions[MAX_DELETIONS];
};

/* A connection that mfsmaster has accepted. Offsets count the bytes of mfsmaster's output since then. */
struct connection {
    enum role role;
    int fd;
    enum wait wait;      /* as of the last write; FOR_RELEASE means that it has stopped at the first mark */
    bool in_message;     /* whether only a part of a message has been sent */
    bool registered;     /* whether the peer has received a reply to its registration */
    bool may_keep_alive; /* whether the peer accepts a keep-alive in place of the first held message */

    /* Used by main_loop.c. */
    bool parked;
    int position;
    int64_t round;
    int64_t active_at;

    /* The unsent rest of a message that the library sends itself. */
    size_t own_length;
    uint8_t own[MAX_OWN_BYTES];

    int64_t written_at;
    int64_t sent;    /* the offset up to which mfsmaster's writes have succeeded */
    int64_t cleared; /* the offset up to which they may succeed */
    int mark_count;
    struct mark marks[MAX_MARKS];

    int64_t peer; /* the IPv4 address, followed by 16 bits for the port */
    struct chunkserver chunkserver;
};

/* The conditions for sending, at one moment. */
struct clearance {
    int64_t now;
    bool has_lease;
    int64_t version; /* output that depends only on entries before this version may be sent, given the lease */
};

/* agent.c. Until the agent's pages have arrived, these point to zeroed substitutes, which release nothing. */
extern const struct control *control;
extern struct status *status;

/* The number of descriptors that agent_list_descriptors may add. */
#define AGENT_DESCRIPTORS (1 + MAX_STANDBYS)

bool agent_connect(void);
void agent_disconnect(void);
nfds_t agent_list_descriptors(struct pollfd *set);
void agent_receive(const struct pollfd *set, nfds_t count);
struct clearance agent_clearance(void);
bool agent_report(struct event event);
void agent_flush_events(void);

/* changelog.c */
FILE *changelog_open(const char *name);
bool changelog_is_stream(const FILE *stream, int *fd);

/* connection.c */
struct connection *connection_find(int fd);
bool connection_open(int fd);
void connection_close(struct connection *connection);
ssize_t connection_write(struct connection *connection, const struct iovec *parts, int count);
bool connection_can_resume(const struct connection *connection, const struct clearance *clearance);
void connection_send_own(struct connection *connection, const struct clearance *clearance);

/* chunkserver.c */
bool chunkserver_may_send(const struct connection *connection, const struct iovec *part, int64_t now);
bool chunkserver_defer(struct connection *connection, const struct iovec *part);
bool chunkserver_has_deferred(const struct connection *connection);
size_t chunkserver_take_released(struct connection *connection, uint8_t buffer[MAX_OWN_BYTES]);
void chunkserver_scan_input(struct connection *connection, const uint8_t *bytes, size_t length);

/* main_loop.c */
int main_loop_poll(struct pollfd *set, nfds_t count, int timeout_millis);
void main_loop_catch_up(void);
void main_loop_unpark(struct connection *connection);

static inline int system_close(int fd) {
    return (int) syscall(SYS_close, (long) fd);
}

static inline ssize_t system_writev(int fd, const struct iovec *parts, int count) {
    return syscall(SYS_writev, (long) fd, parts, (long) count);
}

/* Uses ppoll, because arm64 has no system call poll. */
static inline int system_poll(struct pollfd *set, nfds_t count, int timeout_millis) {
    struct timespec timeout = {timeout_millis / 1000, timeout_millis % 1000 * MILLISECOND};
    return (int) syscall(SYS_ppoll, set, count, timeout_millis < 0 ? NULL : &timeout, NULL, 0L);
}

/* Decodes a big-endian number of up to eight bytes. */
static inline uint64_t decode(const void *bytes, int length) {
    uint64_t value = 0;
    for (int i = 0; i < length; i++) {
        value = value << 8 | ((const uint8_t *) bytes)[i];
    }
    return value;
}

/*
 * Returns the type of the message in a part of a write, or -1 unless the part is exactly one message. mfsmaster passes
 * one message in each part (matoclserv.c, matoclserv_write; matocsserv.c, matocsserv_write; 3.0.117 to 4.59.2).
 */
static inline int64_t message_type(const struct iovec *part) {
    const uint8_t *bytes = part->iov_base;
    bool whole = part->iov_len >= HEADER_BYTES && decode(bytes + 4, 4) == part->iov_len - HEADER_BYTES;
    return whole ? (int64_t) decode(bytes, 4) : -1;
}

#endif
