/* SPDX-License-Identifier: MIT */
/*
 * libmfsha-interposer: controls what mfsmaster sends, from inside its process (LD_PRELOAD). See
 * docs/internals/interposer.md.
 *
 * hooks.c         the functions of the C library that are replaced
 * changelog.c     receives each entry that mfsmaster writes, and entry.c parses it
 * agent.c         communicates with the agent, receives the acknowledgements, and computes what may be released
 * connection.c    holds the output of one connection
 * client.c        pairs the replies to a client with their requests
 * dependencies.c  determines the entries for which the reply to a query waits
 * early_opens.c   determines whether an open for reading waits for its own entry
 * replications.c  reports which replications have ended
 * records.c       records the replies to changes of names, for the next leader
 * owners.c        determines the possible owners of each chunk lock, for the next leader
 * locks.c         lists the holders of chunk locks, and passes the agent's unlocks
 * conversions.c   makes mfsmaster log the conversions of flocks
 * chunkserver.c   defers single messages to a chunkserver, and refuses one whose address would move
 * admission.c     holds the registration of a chunkserver until the agent admits it
 * loans.c         lends the sockets of clients to the recovery proxy, and takes them back
 * main_loop.c     waits for mfsmaster's descriptors and for the acknowledgements
 * system_log.c    sends mfsmaster's messages to the system log without file names, unless that is blocked
 *
 * The library runs only on mfsmaster's single thread, and all its memory is static. It makes system calls directly,
 * because dlsym would bind it to the version of the build host's C library.
 */
#ifndef MFSHA_INTERPOSER_H
#define MFSHA_INTERPOSER_H

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "descriptors.h"
#include "shared.h"

#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/* Marks a function that replaces one of the C library. */
#define EXPORTED __attribute__((visibility("default")))

/* mfsmaster limits its descriptors to this number (MFSMAXFILES in mfsmaster/Makefile.am, 3.0.117 to 4.59.2). */
#define MAX_DESCRIPTORS 16384

/* A message of MooseFS starts with its type and the length of its payload, each as a big-endian 32-bit number. */
#define HEADER_BYTES 8

/* The types of the messages of clients. That of a reply is one higher (MFSCommunication.h, 3.0.117 to 4.59.2). */
enum {
    ANTOAN_NOP = 0,
    CLTOMA_TRASH_RECOVER = 382,
    CLTOMA_TRASH_REMOVE = 384,
    CLTOMA_PATH_LOOKUP = 390,
    CLTOMA_FUSE_REGISTER = 400,
    MATOCL_FUSE_REGISTER = 401,
    CLTOMA_FUSE_ACCESS = 404,
    CLTOMA_FUSE_LOOKUP = 406,
    CLTOMA_FUSE_GETATTR = 408,
    CLTOMA_FUSE_READLINK = 412,
    CLTOMA_FUSE_SYMLINK = 414,
    CLTOMA_FUSE_MKNOD = 416,
    CLTOMA_FUSE_MKDIR = 418,
    CLTOMA_FUSE_UNLINK = 420,
    CLTOMA_FUSE_RMDIR = 422,
    CLTOMA_FUSE_RENAME = 424,
    CLTOMA_FUSE_LINK = 426,
    CLTOMA_FUSE_READDIR = 428,
    CLTOMA_FUSE_OPEN = 430,
    CLTOMA_FUSE_READ_CHUNK = 432,
    CLTOMA_FUSE_WRITE_CHUNK = 434,
    MATOCL_FUSE_WRITE_CHUNK = 435,
    CLTOMA_FUSE_APPEND_SLICE = 438,
    CLTOMA_FUSE_UNDEL = 458,
    CLTOMA_FUSE_PURGE = 460,
    CLTOMA_FUSE_TRUNCATE = 464,
    CLTOMA_FUSE_SNAPSHOT = 468,
    CLTOMA_FUSE_GETXATTR = 478,
    CLTOMA_FUSE_CREATE = 482,
    CLTOMA_FUSE_GETFACL = 488,
    CLTOMA_FUSE_FLOCK = 492,
    CLTOMA_FUSE_POSIX_LOCK = 494,
    CLTOMA_SESSION_COMMAND = 526,
    MATOCL_FUSE_TIME_SYNC = 705,
};

/* Replaces the type of a message in mfsmaster's output that the client must not get. */
#define DISCARDED UINT32_MAX

#define STATUS_OK 0
#define STATUS_LOCKED 11
#define STATUS_REPLY_BYTES 5 /* id:32 status:8 */
#define ATTRIBUTE_BYTES 36

/* mfsmaster passes at most this many messages to one write (matomlserv.c, matomlserv_write). */
#define MAX_PARTS 100

#define MAX_MARKS 4
#define DELETION_BYTES 20
#define MAX_OWN_BYTES sizeof(struct reply_record)

/* Above the default of CHUNKS_HARD_DEL_LIMIT, which is 25. Further deletions block their connection for a moment. */
#define MAX_DELETIONS 32

#define MILLISECOND INT64_C(1000000)

/*
 * A held reply may grant the lock on a chunk for 120 s (LOCKTIMEOUT in chunks.c), and the write that follows can take
 * 81 s (writedata.c). After this time, the mount gets a refusal instead, because mfsmaster could otherwise copy the
 * chunk in the middle of that write. A connection without a session is closed, because mfsmaster gives up its commands
 * to a chunkserver after 120 s.
 */
#define MAX_HOLD (35000 * MILLISECOND)

#define LENGTH_OF(array) (sizeof(array) / sizeof *(array))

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

/* The first message of a chunkserver: step:8 version:32 ip:32 port:16, and further fields. */
#define CSTOMA_REGISTER 100
#define REGISTER_BEGIN 60
#define REGISTER_BEGIN_BYTES (HEADER_BYTES + 55)
#define PORT_OFFSET (HEADER_BYTES + 9)

#define ADMITTED (-1)

enum admission { PASSES, WAITS, REFUSED };

/* The start of a chunkserver's registration with a password, up to its port. No more is stored of any message. */
#define MAX_REGISTRATION_BYTES (HEADER_BYTES + 27)

/* Used by chunkserver.c. */
struct chunkserver {
    int64_t stopped_turn; /* control->turn_end when the reply to a list of chunks was deferred; 0 if none is */
    int64_t ticket;       /* used by admission.c: 0 before the first message, and ADMITTED after the wait */
    int deletion_count;
    int input_length;
    size_t skipped; /* the bytes of the current input message that remain to be skipped */
    bool refused;   /* whether mfsmaster may read no more from this connection */
    uint8_t input[MAX_REGISTRATION_BYTES];
    struct deletion deletions[MAX_DELETIONS];
};

/* The start of a registration, up to the client's version. No more is stored of any request. */
#define MAX_REQUEST_BYTES (HEADER_BYTES + 73)

/* The number of unanswered requests of one client that are followed. A mount has ten threads for the kernel. */
#define MAX_THREADS 64

#define UNKNOWN_FLAGS 0xff

struct request {
    int64_t since;  /* the end of the changelog when mfsmaster read it */
    uint32_t inode; /* the first field after the message ID; for an append, its source */
    uint16_t type;  /* 0 if there is no request */
    uint8_t flags;
};

/* The payload starts with the message ID. */
struct reply {
    uint32_t type;
    const uint8_t *payload;
    size_t length;
};

/* A thread of a mount. All its requests have the same message ID (mastercomm.c, fs_get_my_threc). */
struct thread {
    uint32_t id;
    enum { NO_CONVERSION, CONVERSION_DUE, CONVERSION_REPEATED } conversion;
    uint64_t owner;         /* of a request for a flock */
    int64_t recorded;       /* the entry of its last reply, if that was recorded; otherwise 0 */
    struct request request; /* the request whose reply mfsmaster has not offered yet */
};

/* The number of one client's unanswered requests for chunk locks whose positions are listed. */
#define MAX_WRITES 32

/* Such a request. Used by owners.c. */
struct write {
    struct write *next;
    struct write **link; /* the pointer to this element in its list; NULL if there is no request */
    const struct client *client;
    uint32_t id, inode, index;
};

/* A record has room for this many sessions beside their count and the time. */
#define MAX_OWNERS (MAX_RECORDED_REPLY / 4 - 2)

/* The sessions of which one owns a chunk lock. */
struct owners {
    uint32_t count;
    uint32_t sessions[MAX_OWNERS];
};

/* Used by client.c. */
struct client {
    enum { UNREGISTERED, REGISTERING, REGISTERED, OPAQUE } phase;
    bool has_session; /* whether mfsmaster has accepted the registration that the next four fields describe */
    uint32_t session;
    uint32_t version;
    uint8_t register_code;
    uint8_t session_flags; /* 0 after a reconnection, whose reply has none */

    /* The client is libmfsio, which can repeat its own last change, so that a record would give a false success. */
    bool lacks_kernel;

    /* The request that is being read. */
    uint8_t flags;
    uint8_t input[MAX_REQUEST_BYTES];
    uint64_t received;

    int due_conversions; /* the number of threads with CONVERSION_DUE */
    struct thread threads[MAX_THREADS];

    /* Used by owners.c. While the client has unlisted requests, any_write stands for them at every position. */
    struct write writes[MAX_WRITES], any_write;
    uint64_t unlisted_writes;

    /* Used by locks.c. The session is that of the only unanswered request for a removal; otherwise 0. */
    uint64_t unanswered_removals;
    uint32_t removed_session;
};

/* Used by records.c. */
struct metalogger {
    size_t received;
    bool differs;
    bool wants_records; /* whether it is a standby of mfsha */
    uint64_t next_record;
};

#define MAX_FIELDS 16
#define NO_NUMBER UINT64_MAX

/* A parsed changelog entry. */
struct entry {
    int64_t version;
    const char *text; /* from the timestamp to the result */
    size_t length;
    uint64_t seconds;
    char operation[24];
    size_t field_count;          /* at least 2 */
    uint64_t fields[MAX_FIELDS]; /* the arguments, and then the result; NO_NUMBER for a name or a missing result */
};

/* Used by loans.c. */
struct loan {
    enum { DIRECT, DUE, LENT } state; /* no input is read while the loan is DUE */
    int64_t reply_end;                /* the offset up to which the output is sent before the socket is lent */
    int64_t id;                       /* never reused; its remainder by MAX_DESCRIPTORS is the descriptor */
    int64_t to_master, to_client;     /* the bytes that were read and written since the state has changed */
    int64_t paused_until;             /* mfsmaster's output is held until this time */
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

    struct loan loan;

    /* The unsent rest of a message that the library sends itself. */
    size_t own_length;
    uint8_t own[MAX_OWN_BYTES];

    int64_t written_at;
    int64_t sent;    /* the offset up to which mfsmaster's writes have succeeded */
    int64_t cleared; /* the offset up to which they may succeed */
    int64_t expired; /* the offset up to which the output has been held for MAX_HOLD */
    int mark_count;
    struct mark marks[MAX_MARKS];

    int64_t peer; /* the IPv4 address, followed by 16 bits for the port */
    union {
        struct client client; /* first, because an initializer clears only the first member, and this is the largest */
        struct chunkserver chunkserver;
        struct metalogger metalogger;
    };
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
extern struct ring *ring;
extern struct registrations *registrations;

/* The number of descriptors that agent_list_descriptors may add. */
#define AGENT_DESCRIPTORS (1 + MAX_STANDBYS)

bool agent_connect(void);
void agent_disconnect(void);
nfds_t agent_list_descriptors(struct pollfd *set);
void agent_receive(const struct pollfd *set, nfds_t count);
struct clearance agent_clearance(void);
bool agent_report(struct event event);
void agent_flush_events(void);
void agent_set_client_listener(int fd);
int agent_awaited_listener(void);
int agent_accept(void);

/* changelog.c */
FILE *changelog_open(const char *name);
bool changelog_request_sync(const FILE *stream);
void changelog_flush(int64_t version);

/* entry.c */
bool entry_parse(const char *line, size_t length, struct entry *entry);

/* client.c */
bool client_awaits_registration(const struct client *client);
bool client_awaits_change(const struct client *client);
size_t client_limit_read(const struct client *client, size_t capacity);
void client_scan_input(struct client *client, const uint8_t *bytes, size_t length);
int64_t client_scan_output(struct client *client, const struct iovec *part);

/* dependencies.c */
void dependencies_add_entry(const struct entry *entry);
void dependencies_add_barrier(void);
bool dependencies_is_query(uint32_t type);
uint64_t dependencies_flags_distance(uint32_t type);
int64_t dependencies_of_reply(const struct request *request, struct reply reply);

/* early_opens.c */
int64_t early_opens_add_entry(const struct entry *entry);
void early_opens_reset(void);

/* records.c */
bool records_is_change(uint32_t type);
void records_add_entry(const struct entry *entry);
int64_t records_add_reply(uint32_t session, const struct request *request, struct reply reply);
void records_add_receipt(uint32_t session, int64_t version);
void records_add_owners(const struct entry *entry, const struct owners *owners);
void records_expect_unmount(uint32_t session);
void records_scan_input(struct metalogger *metalogger, const uint8_t *bytes, size_t length);
void records_list_unsent(struct metalogger *metalogger, struct iovec parts[2]);

/* owners.c */
void owners_on_request(struct client *client, uint64_t length);
void owners_on_reply(struct client *client, uint32_t id);
void owners_on_close(struct client *client);
void owners_add_entry(const struct entry *entry);

/* locks.c */
void locks_add_entry(const struct entry *entry);
void locks_on_removal_request(struct client *client, uint64_t length);
uint32_t locks_scan_output(struct client *client, const struct iovec *part);
void locks_admit_unlocks(uint8_t *bytes, size_t length);

/* conversions.c */
void conversions_add_entry(const struct entry *entry);
bool conversions_is_candidate(const struct client *client, uint32_t type, uint64_t length);
uint64_t conversions_owner(const struct client *client);
bool conversions_on_reply(struct client *client, struct thread *thread, struct reply reply);
bool conversions_is_own_reply(struct reply reply);
bool conversions_has_input(const struct client *client);
size_t conversions_read(struct client *client, uint8_t *buffer, size_t capacity);

/* connection.c */
struct connection *connection_find(int fd);
bool connection_open(int fd);
bool connection_open_as(int fd, enum role role, int64_t peer);
void connection_close(struct connection *connection);
ssize_t connection_write(struct connection *connection, const struct iovec *parts, int count);
ssize_t connection_write_entries(struct connection *connection, const struct iovec *parts, int count);
bool connection_can_resume(const struct connection *connection, const struct clearance *clearance);
void connection_send_own(struct connection *connection, const struct clearance *clearance);

/* chunkserver.c */
bool chunkserver_may_send(const struct connection *connection, const struct iovec *part, int64_t now);
bool chunkserver_defer(struct connection *connection, const struct iovec *part);
bool chunkserver_has_deferred(const struct connection *connection);
size_t chunkserver_take_released(struct connection *connection, uint8_t buffer[MAX_OWN_BYTES]);
uint32_t chunkserver_source(const struct connection *connection);
void chunkserver_scan_input(struct connection *connection, const uint8_t *bytes, size_t length);

/* replications.c */
#define REPLICATION_RESULT_BYTES (HEADER_BYTES + 13)
void replications_scan_command(const struct connection *connection, const struct iovec *part);
bool replications_is_result(const uint8_t header[HEADER_BYTES]);
void replications_on_result(const struct connection *connection, const uint8_t message[REPLICATION_RESULT_BYTES]);
void replications_on_close(const struct connection *connection);

/* admission.c */
enum admission admission_of(struct connection *connection);
bool admission_is_pending(struct connection *connection);
bool admission_discards(const struct connection *connection, const struct iovec *parts, int count);

/* loans.c */
void loans_set_channel(int fd);
void loans_on_session(struct connection *connection, int64_t reply_end);
void loans_report_append(uint32_t session, uint32_t inode);
void loans_lend(struct connection *connection);
struct pollfd loans_descriptor(void);
void loans_receive(int64_t now);

/* main_loop.c */
int main_loop_poll(struct pollfd *set, nfds_t count, int timeout_millis);
void main_loop_catch_up(void);
void main_loop_unpark(struct connection *connection);
bool main_loop_linger(struct connection *connection);
bool main_loop_postpones_signal(int fd, uint8_t signal_code);

static inline int64_t later(int64_t version, int64_t other) {
    return version > other ? version : other;
}

static inline uint64_t entry_result(const struct entry *entry) {
    return entry->fields[entry->field_count - 1];
}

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
