/*
 * Runs random operations of two mounts, mfsmaster and a proxy, each as kind:8 argument:8. It checks that:
 * - no byte is lost, repeated or reordered in either direction, and that a keep-alive splits no message;
 * - the interposer writes nothing without the lease;
 * - a loan starts after the registration, before the first request, and between two replies;
 * - each mount is either lent or reported, as long as the proxy wants loans;
 * - only the proxy's death breaks a connection, all other sockets return, and no descriptor is leaked.
 */
#include "interposer_fixture.h"

#include "../replication/borrower.c"

#include <signal.h>
#include <sys/resource.h>

#define MAX_OPERATIONS 256
#define MAX_SESSIONS (2 * MAX_OPERATIONS + 8)
#define MOUNT_VERSION 0x43b04
#define REGISTRATION_BYTES MAX_REQUEST_BYTES
#define REQUEST_BYTES 16
#define REPLY_BYTES 20
#define KEEP_ALIVE_BYTES 12

/* The mount at the other end of a peer. Each connection has a new session. */
static struct mount {
    uint32_t session;
    size_t sent, delivered; /* the bytes of its requests that it has sent, and that mfsmaster has read */
    size_t verified;        /* the bytes of mfsmaster's output that it has received as whole messages */
    size_t partial;
    uint8_t message[REPLY_BYTES];
    bool may_break;
} mounts[2];

/* The proxy's view of a session. It outlives the connection, so that stale offers occur. */
static struct borrowed {
    enum { UNSEEN, RELAYED, OFFERED, FINISHED } state;
    int client, master;
    int64_t id, to_master, to_client;
    uint8_t first_header[HEADER_BYTES];
} borrowed[MAX_SESSIONS];

static uint32_t last_session;
static int proxy = -1;
static int64_t started_at;

/* The requests are of a type that the interposer does not follow. */
static uint8_t request_byte(uint32_t session, size_t offset) {
    uint8_t request[REQUEST_BYTES];
    encode(request, UINT64_C(700) << 32 | (REQUEST_BYTES - HEADER_BYTES), HEADER_BYTES);
    encode(request + HEADER_BYTES, ((uint64_t) session << 32 | offset / REQUEST_BYTES) * 0x9e3779b97f4a7c15, 8);
    return request[offset % REQUEST_BYTES];
}

static void check_requests(uint32_t session, size_t offset, const uint8_t *bytes, ssize_t length) {
    for (ssize_t i = 0; i < length; i++) {
        CHECK(bytes[i] == request_byte(session, offset + (size_t) i));
    }
}

/* Lets mfsmaster read a message whose payload is 0, except for the fields of a registration as far as they fit. */
static void deliver_registration(struct peer *peer, uint8_t code, uint64_t fields, size_t length) {
    uint8_t bytes[2 * REGISTRATION_BYTES] = {[REGISTER_CODE_OFFSET] = code};
    encode(bytes, (uint64_t) CLTOMA_FUSE_REGISTER << 32 | (length - HEADER_BYTES), HEADER_BYTES);
    encode(bytes + REGISTER_CODE_OFFSET + 1, fields, 8);
    CHECK(send(peer->remote, bytes, length, 0) == (ssize_t) length);
    await_input(peer->fd);
    CHECK(read(peer->fd, bytes, sizeof bytes) == (ssize_t) length);
}

/* Connects a mount. mfsmaster offers the reply to its registration, of which the socket accepts the given bytes. */
static void connect_mount(int i, int remote, size_t space) {
    CHECK(++last_session < MAX_SESSIONS);
    mounts[i] = (struct mount) {.session = last_session};
    peers[i] = accept_from(remote, CLIENT);
    peers[i].space = space;
    peer_count = peer_count > i ? peer_count : i + 1;
    deliver_registration(&peers[i], RECONNECT, (uint64_t) last_session << 32 | MOUNT_VERSION, REGISTRATION_BYTES);
    enqueue(&peers[i], "registered", last_session, 0, 0);
    write_output(&peers[i]);
}

/* Closes a connection like mfsmaster (sockets.c, tcpclose). The next one usually gets the same descriptor. */
static void replace_mount(int i, size_t space) {
    const int remote = socket(AF_INET, SOCK_STREAM, 0), old_remote = peers[i].remote;
    shutdown(peers[i].fd, SHUT_WR);
    CHECK(close(peers[i].fd) == 0);
    connect_mount(i, remote, space);
    CHECK(close(old_remote) == 0);
}

static void on_broken(int i) {
    CHECK(mounts[i].may_break);
    replace_mount(i, UNLIMITED);
}

static void mount_sends(int i, size_t length) {
    uint8_t bytes[256];
    for (size_t at = 0; at < length; at++) {
        bytes[at] = request_byte(mounts[i].session, mounts[i].sent++);
    }
    CHECK(send(peers[i].remote, bytes, length, 0) == (ssize_t) length || mounts[i].may_break);
}

static void mount_receives(int i) {
    static const uint8_t KEEP_ALIVE[KEEP_ALIVE_BYTES] = {[HEADER_BYTES - 1] = 4};
    struct mount *mount = &mounts[i];
    uint8_t bytes[4096];
    const ssize_t length = recv(peers[i].remote, bytes, sizeof bytes, MSG_DONTWAIT);
    CHECK(length > 0 || (length < 0 && errno == EAGAIN) || mount->may_break);
    for (ssize_t at = 0; at < length; at++) {
        mount->message[mount->partial++] = bytes[at];
        if (mount->partial == KEEP_ALIVE_BYTES && memcmp(mount->message, KEEP_ALIVE, KEEP_ALIVE_BYTES) == 0) {
            CHECK(mount->verified > 0);
            mount->partial = 0;
        } else if (mount->partial == REPLY_BYTES) {
            CHECK(memcmp(mount->message, outputs[i] + mount->verified, REPLY_BYTES) == 0);
            CHECK((mount->verified += REPLY_BYTES) <= peers[i].written);
            mount->partial = 0;
        }
    }
}

/* Like mfsmaster during a long operation, this does not poll first. */
static void master_reads(int i, size_t capacity) {
    uint8_t bytes[256];
    const ssize_t length = read(peers[i].fd, bytes, capacity);
    if (length > 0) {
        check_requests(mounts[i].session, mounts[i].delivered, bytes, length);
        CHECK(control->lending == NOT_LENDING || borrowed[mounts[i].session].state != UNSEEN
            || !connection_find(peers[i].fd)->client.has_session);
        mounts[i].delivered += (size_t) length;
    } else if (length == 0 || errno != EAGAIN) {
        on_broken(i);
    }
}

static void master_replies(int i) {
    enqueue(&peers[i], "reply", ~(uint64_t) mounts[i].session, ~(uint32_t) peers[i].message_count, 0);
    write_output(&peers[i]);
}

/* Leaves room for 0 or 1 further descriptors, and returns the previous limit. */
static struct rlimit limit_descriptors(int room) {
    struct rlimit limit;
    const int lowest_free = dup(channel);
    CHECK(close(lowest_free) == 0 && getrlimit(RLIMIT_NOFILE, &limit) == 0);
    CHECK(setrlimit(RLIMIT_NOFILE, &(struct rlimit) {(rlim_t) (lowest_free + room), limit.rlim_max}) == 0);
    return limit;
}

static void turn_without_descriptors(void) {
    const struct rlimit limit = limit_descriptors(0);
    turn();
    CHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0);
}

static void close_failed_connections(void) {
    for (int i = 0; i < peer_count; i++) {
        if ((peers[i].revents & (POLLERR | POLLHUP)) != 0 || peers[i].error != 0) {
            on_broken(i);
        }
    }
}

static bool is_open(const struct borrowed *loan) {
    return loan->state == RELAYED || loan->state == OFFERED;
}

static void finish(struct borrowed *loan) {
    CHECK(close(loan->client) == 0 && close(loan->master) == 0);
    loan->state = FINISHED;
}

/* Handles one message of the interposer, and returns it. Its kind is 0 if there is none. */
static struct loan_message proxy_receives(void) {
    struct loan_message message = {0};
    int fds[MAX_ATTACHED] = {-1, -1};
    CHECK(proxy < 0 || borrower_receive(proxy, &message, fds) >= 0);
    if (message.kind == LOAN_LENT) {
        CHECK(message.session > 0 && message.session <= last_session && borrowed[message.session].state == UNSEEN);
        borrowed[message.session] = (struct borrowed) {RELAYED, .client = fds[0], .master = fds[1], .id = message.id};
    }
    for (uint32_t session = 1; session <= last_session && message.kind == LOAN_DECLINED; session++) {
        if (is_open(&borrowed[session]) && borrowed[session].id == message.id) {
            CHECK(borrowed[session].state == OFFERED);
            borrowed[session].state = RELAYED;
        }
    }
    return message;
}

static void pass_on(int fd, const uint8_t *bytes, ssize_t length) {
    CHECK(send(fd, bytes, (size_t) length, 0) == length || errno == EPIPE || errno == ECONNRESET);
}

static void relay_requests(struct borrowed *loan, size_t capacity) {
    uint8_t bytes[256];
    const ssize_t length = loan->state == RELAYED ? recv(loan->client, bytes, capacity, MSG_DONTWAIT) : 0;
    if (length > 0) {
        check_requests((uint32_t) (loan - borrowed), (size_t) loan->to_master, bytes, length);
        pass_on(loan->master, bytes, length);
        loan->to_master += length;
    }
}

static void relay_replies(struct borrowed *loan, size_t capacity) {
    uint8_t bytes[256];
    if (!is_open(loan)) {
        return;
    }
    const ssize_t length = recv(loan->master, bytes, capacity, MSG_DONTWAIT);
    if (length > 0) {
        for (ssize_t i = 0; i < length && loan->to_client + i < HEADER_BYTES; i++) {
            loan->first_header[loan->to_client + i] = bytes[i];
        }
        pass_on(loan->client, bytes, length);
        loan->to_client += length;
        const uint64_t header = decode(loan->first_header, HEADER_BYTES);
        CHECK(loan->to_client < HEADER_BYTES || header == 4 || header == (UINT64_C(403) << 32 | 12));
    } else if (length == 0 || errno != EAGAIN) {
        finish(loan);
    }
}

static void offer_back(struct borrowed *loan) {
    if (loan->state == RELAYED) {
        CHECK(borrower_offer(proxy, loan->client, loan->id, loan->to_master, loan->to_client) == 1);
        loan->state = OFFERED;
    }
}

static void fill_channel(void) {
    while (send_to_proxy(&(struct loan_message) {.kind = LOAN_APPENDED}, NULL, 0)) {
    }
}

static void kill_proxy(void) {
    for (int i = 0; i < peer_count; i++) {
        mounts[i].may_break |= connection_find(peers[i].fd)->loan.state == LENT;
    }
    for (uint32_t session = 1; session <= last_session; session++) {
        if (is_open(&borrowed[session])) {
            finish(&borrowed[session]);
        }
    }
    close_if_open(&proxy);
}

static void pass_time(int64_t nanos) {
    if (test_time + nanos - started_at < MAX_HOLD / 2) {
        test_time += nanos;
    }
}

static void keep_lending(enum lending lending) {
    control_lend(&agent, control->lending == NOT_LENDING ? NOT_LENDING : lending, 0);
}

/* The operations after which little else can happen are rare. */
static void inject_fault(int i, uint8_t argument) {
    if (argument < 4) {
        kill_proxy();
    } else if (argument < 6) {
        control_lend(&agent, NOT_LENDING, 0);
    } else if (argument < 64) {
        turn_without_descriptors();
    } else if (argument < 96) {
        fill_channel();
    } else if (argument < 160) {
        keep_lending(argument < 112 ? HOLDING : LENDING);
    } else {
        replace_mount(i, argument % 2 == 0 ? UNLIMITED : argument % 32);
    }
}

enum operation {
    SEND,
    READ,
    REPLY,
    LIMIT_SPACE,
    HOLD,
    SET_LEASE,
    PASS_TIME,
    RECEIVE,
    RELAY_REQUESTS,
    RELAY_REPLIES,
    OFFER,
    FAULT,
    TURN,
    OPERATIONS = TURN + 2
};

static void dispatch(enum operation operation, int i, uint8_t argument) {
    const size_t length = argument < 128 ? 1u + argument % 24 : 256;
    struct borrowed *loan = &borrowed[mounts[i].session];
    if (operation == SEND) {
        mount_sends(i, 1u + argument % 40);
    } else if (operation == READ) {
        master_reads(i, length);
    } else if (operation == REPLY) {
        master_replies(i);
    } else if (operation == LIMIT_SPACE) {
        peers[i].space = argument < 128 ? argument % 32 : UNLIMITED;
    } else if (operation == HOLD) {
        set_condition(0, log_entry() - argument % 2);
    } else if (operation == SET_LEASE) {
        control_set_lease(&agent, argument < 48 ? 0 : INT64_MAX);
    } else if (operation == PASS_TIME) {
        pass_time(argument < 128 ? argument * MILLISECOND : SECOND);
    } else if (operation == RECEIVE) {
        while (proxy_receives().kind != 0 && argument >= 128) {
        }
    } else if (operation == RELAY_REQUESTS) {
        relay_requests(loan, length);
    } else if (operation == RELAY_REPLIES) {
        relay_replies(loan, length);
    } else if (operation == OFFER) {
        offer_back(argument < 128 ? &borrowed[1 + argument % last_session] : loan);
    } else if (operation == FAULT) {
        inject_fault(i, argument);
    } else {
        turn();
    }
}

static void perform(enum operation operation, int i, uint8_t argument) {
    peers[0].unread = peers[1].unread = 0;
    dispatch(operation, i, argument);
    close_failed_connections();
    CHECK(control->lease > test_time || peers[0].unread + peers[1].unread == 0);
    mount_receives(i);
}

static bool is_settled(int i) {
    return mounts[i].delivered == mounts[i].sent && mounts[i].verified == output_end(&peers[i])
        && mounts[i].partial == 0 && connection_find(peers[i].fd)->loan.state == DIRECT
        && !is_open(&borrowed[mounts[i].session]);
}

/* Ends all faults, and runs until a mount is served directly and all its bytes have arrived. */
static void settle(int i) {
    static const enum operation ROUND[] = {RECEIVE, RELAY_REQUESTS, READ, RELAY_REPLIES, OFFER, TURN};
    control_set_lease(&agent, INT64_MAX);
    set_condition(0, INT64_MAX);
    keep_lending(proxy < 0 ? NOT_LENDING : LENDING);
    peers[i].space = UNLIMITED;
    for (int round = 0; !is_settled(i); round++) {
        CHECK(round < 2000);
        system_poll(NULL, 0, round < 100 ? 0 : 1); /* The loopback interface may deliver a packet late. */
        for (size_t step = 0; step < LENGTH_OF(ROUND); step++) {
            perform(ROUND[step], i, 255);
        }
    }
}

/* Also proves that mfsmaster has the right socket afterwards. */
static void settle_and_exchange(int i) {
    settle(i);
    mount_sends(i, REQUEST_BYTES);
    master_replies(i);
    settle(i);
}

static int count_descriptors(void) {
    int count = 0;
    for (int fd = 0; fd < 64; fd++) {
        count += fd != parking && fcntl(fd, F_GETFD) >= 0;
    }
    return count;
}

/* Starts an interposer that releases all replies, and whose channel to the proxy has room for a few messages only. */
static void start_lending(void) {
    signal(SIGPIPE, SIG_IGN);
    memset(borrowed, 0, sizeof borrowed);
    last_session = 0;
    started_at = test_time;
    start_unattached();
    attach();
    set_condition(0, log_entry());
    proxy = control_open_loans(&agent);
    control_lend(&agent, LENDING, 0);
    deliver_agent_messages();
    CHECK(setsockopt(loan_channel, SOL_SOCKET, SO_SNDBUF, &(int) {0}, sizeof(int)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    const int descriptors = count_descriptors();
    start_lending();
    connect_mount(0, socket(AF_INET, SOCK_STREAM, 0), UNLIMITED);
    connect_mount(1, socket(AF_INET, SOCK_STREAM, 0), 0);
    for (size_t i = 0; i < length / 2 && i < MAX_OPERATIONS; i++) {
        perform(input[2 * i] / 2 % OPERATIONS, input[2 * i] % 2, input[2 * i + 1]);
    }
    settle_and_exchange(0);
    settle_and_exchange(1);
    kill_proxy();
    reset();
    CHECK(count_descriptors() == descriptors);
    return 0;
}
