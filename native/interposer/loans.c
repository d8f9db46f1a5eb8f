/* SPDX-License-Identifier: MIT */
/*
 * Lends the sockets of clients to the agent's recovery proxy, and takes them back.
 *
 * mfsmaster accepts and registers every client itself. A socket is lent after the reply that accepts its session, and
 * before the next request is read. mfsmaster then has one end of a socket pair under the same descriptor, and the proxy
 * relays between the other end and the client. The rest of the library treats the connection like any other.
 *
 * The proxy offers a socket back with the numbers of bytes that it has relayed. If they equal the library's own, no
 * byte is in transit. mfsmaster has one thread, so it cannot use the descriptor between that test and the exchange.
 */
#include "interposer.h"

#include <sys/ioctl.h>

/* The longest pause of a connection's output after a declined offer. A busy one could otherwise never be returned. */
#define RETURN_PAUSE (100 * MILLISECOND)

/* Bounds the work of one iteration of the main loop. */
#define MAX_OFFERS 256

#define REMEMBERED_APPENDS 4096

static int loan_channel = -1;
static int64_t last_loan_serial;

/* An answer for which the channel had no room, if its kind is not 0. No further offer is read meanwhile. */
static struct loan_message unsent_answer;

/* Whether a loan has failed in this iteration of the main loop, for example because the channel was full. */
static bool is_congested;

/* The appends that were last reported, by hash. Each has a session in its upper half, and an inode in the lower one. */
static uint64_t reported_appends[REMEMBERED_APPENDS];

/* Replaces the channel to the proxy. -1 only closes it. */
void loans_set_channel(int fd) {
    if (loan_channel >= 0) {
        system_close(loan_channel);
    }
    loan_channel = fd;
    unsent_answer.kind = 0;
}

static bool send_to_proxy(const struct loan_message *message, const int *fds, size_t count) {
    return send_with_descriptors(loan_channel, message, sizeof *message, fds, count) == 0;
}

/*
 * Sends a message that any client can cause in large numbers. These may fill only half of the channel, so that no
 * report about another client is lost. Fails with EAGAIN beyond that.
 */
static bool send_if_room(const struct loan_message *message, const int *fds, size_t count) {
    int queued, capacity;
    if (syscall(SYS_ioctl, (long) loan_channel, (long) TIOCOUTQ, &queued) == 0
        && getsockopt(loan_channel, SOL_SOCKET, SO_SNDBUF, &capacity, &(socklen_t) {sizeof capacity}) == 0
        && queued > capacity / 2) {
        errno = EAGAIN;
        return false;
    }
    return send_to_proxy(message, fds, count);
}

/*
 * Handles the reply that accepts a client's session, when mfsmaster first offers it. It ends at the given offset.
 *
 * A mount sends no request before that reply. The proxy would miss one, so such a client waits until the lending ends.
 */
void loans_on_session(struct connection *connection, int64_t reply_end) {
    if (LOAD(control->lending) != NOT_LENDING) {
        const bool is_lendable = client_awaits_registration(&connection->client);
        connection->loan = (struct loan) {.state = DUE, .reply_end = is_lendable ? reply_end : INT64_MAX};
    }
}

/* Reports to the proxy that mfsmaster has reserved an offset for an append. Repetitions are usually left out. */
void loans_report_append(uint32_t session, uint32_t inode) {
    const uint64_t append = (uint64_t) session << 32 | inode;
    uint64_t *reported = &reported_appends[(inode + (uint64_t) session * 257) % REMEMBERED_APPENDS];
    if (LOAD(control->reports_appends) != 0 && *reported != append) {
        *reported = append;
        const struct loan_message report = {.kind = LOAN_APPENDED, .session = session, .inode = inode};
        if (!send_to_proxy(&report, NULL, 0)) {
            STORE(status->lost_reports, status->lost_reports + 1); /* The report cannot wait. */
        }
    }
}

/* Gives a connection's descriptor another socket. This cannot fail, because both descriptors are open. */
static void replace_socket(struct connection *connection, int socket) {
    main_loop_unpark(connection);
    syscall(SYS_dup3, (long) socket, (long) connection->fd, 0L);
}

/*
 * A mount waits only one second for the reply to its registration (mastercomm.c, fs_reconnect). If it has already
 * closed the connection, the proxy must not conclude that the mount is back.
 */
static bool is_abandoned(const struct connection *connection) {
    const ssize_t length = recv(connection->fd, &(char) {0}, 1, MSG_PEEK | MSG_DONTWAIT);
    return length == 0 || (length < 0 && errno == ECONNRESET);
}

static void lend(struct connection *connection) {
    if (is_abandoned(connection)) {
        connection->loan.state = DIRECT;
        return;
    }
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0) {
        is_congested = true;
        return;
    }
    const struct client *client = &connection->client;
    const struct loan_message message = {.kind = LOAN_LENT,
        .id = ++last_loan_serial * MAX_DESCRIPTORS + connection->fd,
        .session = client->session,
        .peer = connection->peer,
        .register_code = client->register_code,
        .client_version = client->version,
        .session_flags = client->session_flags};
    if (send_if_room(&message, (int[]) {connection->fd, pair[1]}, 2)) {
        replace_socket(connection, pair[0]);
        connection->loan = (struct loan) {.state = LENT, .id = message.id};
    } else {
        is_congested = true;
    }
    system_close(pair[0]);
    system_close(pair[1]);
}

/* Lends a connection whose loan is DUE, if that is possible now. Otherwise it waits for the next iteration. */
void loans_lend(struct connection *connection) {
    const int64_t lending = LOAD(control->lending);
    const bool is_between_messages =
        connection->sent >= connection->loan.reply_end && !connection->in_message && connection->own_length == 0;
    if (lending == NOT_LENDING) {
        connection->loan.state = DIRECT;
    } else if (lending == LENDING && is_between_messages && loan_channel >= 0 && !is_congested) {
        lend(connection);
    }
}

/* Returns whether the offer is accepted. The socket is -1 if mfsmaster had no free descriptor for it. */
static bool take_back(const struct loan_message *offer, int socket, int64_t now) {
    struct connection *connection = connection_find((int) (offer->id % MAX_DESCRIPTORS));
    if (socket < 0 || connection == NULL || connection->loan.state != LENT || connection->loan.id != offer->id) {
        return false;
    }
    if (connection->loan.to_master != offer->to_master || connection->loan.to_client != offer->to_client) {
        connection->loan.paused_until = now + RETURN_PAUSE;
        return false;
    }
    shutdown(connection->fd, SHUT_RDWR); /* The proxy sees this even if a forked child keeps the socket pair open. */
    replace_socket(connection, socket);
    connection->loan = (struct loan) {.state = DIRECT};
    return true;
}

/* Returns whether no answer is left. */
static bool flush_answer(void) {
    if (unsent_answer.kind != 0 && (send_if_room(&unsent_answer, NULL, 0) || errno == EPIPE)) {
        unsent_answer.kind = 0;
    }
    return unsent_answer.kind == 0;
}

/* Returns the descriptor that the main loop must also wait for. Called once in each iteration. */
struct pollfd loans_descriptor(void) {
    is_congested = false;
    return (struct pollfd) {loan_channel, unsent_answer.kind != 0 ? POLLOUT : POLLIN, 0};
}

/* Handles the proxy's offers, when poll has reported an event for loans_descriptor. */
void loans_receive(int64_t now) {
    for (int i = 0; i < MAX_OFFERS && flush_answer(); i++) {
        struct loan_message offer;
        struct descriptors attached;
        const ssize_t length = receive_with_descriptors(loan_channel, &offer, sizeof offer, &attached, 0);
        if (length == sizeof offer && !take_back(&offer, attached.count == 1 ? attached.fds[0] : -1, now)) {
            unsent_answer = (struct loan_message) {.kind = LOAN_DECLINED, .id = offer.id};
        }
        close_descriptors(&attached);
        if (length == 0) {
            loans_set_channel(-1);
        }
        if (length <= 0) {
            return;
        }
    }
}
