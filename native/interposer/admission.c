/* SPDX-License-Identifier: MIT */
/*
 * Keeps mfsmaster from reading a chunkserver's registration until the agent admits it. The chunkserver's host may have
 * lost power, and with it writes to copies that still have the current version.
 *
 * The registration stays in the socket, so mfsmaster knows nothing about that chunkserver. After 10 s, both sides close
 * the connection, and the chunkserver tries again (matocsserv.c, masterconn.c; 3.0.117 to 4.59.2).
 */
#include "interposer.h"

/* The number of registrations that have been reported to the agent. */
static int64_t ticket_count;

/* Returns whether a connection has a registration that the agent has not admitted yet. */
bool admission_is_pending(struct connection *connection) {
    struct chunkserver *server = &connection->chunkserver;
    if (connection->role != CHUNKSERVER || server->ticket <= 0) {
        return false;
    }
    if (LOAD(control->admitted[server->ticket % ADMISSION_SLOTS]) == server->ticket) {
        server->ticket = ADMITTED;
    }
    return server->ticket != ADMITTED;
}

/*
 * Decides about the first message of a connection, without consuming it. A chunkserver sends that message with one
 * write, so a part of it is refused. So is the older registration to which MooseFS 3 falls back after three timeouts,
 * because it has no labels. The chunkserver then returns to the current one (masterconn.c, new_register_mode; 3.0.117).
 */
static enum admission screen(struct connection *connection) {
    uint8_t start[PORT_OFFSET + 2];
    const ssize_t length = recv(connection->fd, start, sizeof start, MSG_PEEK | MSG_DONTWAIT);
    if (length <= 0) {
        return length < 0 && errno == EAGAIN ? WAITS : REFUSED;
    }
    const bool is_other = length >= HEADER_BYTES && decode(start, 4) != CSTOMA_REGISTER;
    if (!is_other && (length < (ssize_t) sizeof start || start[HEADER_BYTES] != REGISTER_BEGIN)) {
        return REFUSED;
    }
    if (is_other || decode(start + PORT_OFFSET, 2) == 0) { /* Only the agent's placeholders have port 0. */
        connection->chunkserver.ticket = ADMITTED;
        return PASSES;
    }
    int64_t announced = (int64_t) decode(start + PORT_OFFSET - 4, 6);
    announced |= announced >> 16 == 0 ? (int64_t) chunkserver_source(connection) << 16 : 0;
    if (!agent_report((struct event) {REGISTRATION_HELD, connection->peer, announced, ticket_count + 1})) {
        return REFUSED;
    }
    connection->chunkserver.ticket = ++ticket_count;
    return WAITS;
}

/* Returns whether mfsmaster may read from a connection. */
enum admission admission_of(struct connection *connection) {
    if (connection->role == CHUNKSERVER && connection->chunkserver.ticket == 0) {
        if (LOAD(control->holds_registrations) != 0) {
            return screen(connection);
        }
        connection->chunkserver.ticket = ADMITTED;
    }
    return admission_is_pending(connection) ? WAITS : PASSES;
}

/*
 * Returns whether a write is a keep-alive that must be discarded. A chunkserver of MooseFS 3 would take it for the
 * reply of an old master, and register without its labels (masterconn.c, masterconn_gotpacket; 3.0.117).
 */
bool admission_discards(const struct connection *connection, const struct iovec *parts, int count) {
    return connection->role == CHUNKSERVER && connection->chunkserver.ticket > 0 && connection->mark_count == 0
        && count == 1 && message_type(parts) == ANTOAN_NOP;
}
