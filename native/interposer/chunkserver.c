/* SPDX-License-Identifier: MIT */
/*
 * Defers two kinds of messages to a chunkserver. They are taken out of mfsmaster's output, so that the commands for
 * which clients wait can pass them.
 *
 * - A command to delete a chunk copy waits until the agent has recorded it. Its result is reported too.
 * - While the agent paces the registration, the reply to a list of chunks waits for the next turn. The chunkserver
 *   sends its next list only after that reply (masterconn.c, masterconn_master_ack).
 *
 * It also keeps every chunkserver from registering with a virtual IP. Clients would send its data to the chunkserver on
 * whichever host has that address, while its own copies would still get the current version from mfsmaster.
 *
 * The layouts of all messages are those of MFSCommunication.h, 3.0.117 to 4.59.2.
 */
#include "interposer.h"

#define MATOCS_DELETE 120 /* chunk:64 version:32 */
#define CSTOMA_DELETE 121 /* chunk:64 status:8 */
#define DELETION_RESULT_BYTES 17

/* With AUTH_CODE, the chunkserver repeats that message with a digest between the step and the version. */
#define DIGEST_BYTES 16

/*
 * After three refusals, a chunkserver of MooseFS 3 tries an older form of that message, which starts with the same
 * fields (masterconn.c, new_register_mode; 3.0.117).
 */
#define OLD_REGISTER_BEGIN 50
#define OLD_REGISTER_BEGIN_BYTES (HEADER_BYTES + 13)

/*
 * Only this status and STATUS_OK prove that a deletion has ended. After any other, such as a timeout, an earlier
 * command for the same copy may still be running.
 */
#define STATUS_NO_CHUNK 13

/* The first byte of a chunk ID only selects an erasure-coded part. */
#define CHUNK_OFFSET (HEADER_BYTES + 1)
#define CHUNK_BYTES 7

/* The offset of the original's ID in the commands that duplicate a chunk. */
#define ORIGINAL_OFFSET (CHUNK_OFFSET + 12)

/* MATOCS_MASTER_ACK has this form only as the reply to a list of chunks. */
static const uint8_t LIST_REPLY[] = {0, 0, 0, 104, 0, 0, 0, 1, STATUS_OK};

/* The number of deletions that have been reported to the agent. */
static int64_t deletion_count;

static bool is_deletion(const struct iovec *part) {
    return message_type(part) == MATOCS_DELETE && part->iov_len == DELETION_BYTES;
}

static bool is_list_reply(const struct iovec *part) {
    return part->iov_len == sizeof LIST_REPLY && memcmp(part->iov_base, LIST_REPLY, sizeof LIST_REPLY) == 0;
}

static bool has_chunk_at(const struct iovec *part, size_t offset, const struct deletion *deletion) {
    return part->iov_len >= offset + CHUNK_BYTES
        && memcmp((const uint8_t *) part->iov_base + offset, deletion->message + CHUNK_OFFSET, CHUNK_BYTES) == 0;
}

/* Returns whether a message may be sent as it is. It must not overtake a deferred deletion of the same chunk. */
bool chunkserver_may_send(const struct connection *connection, const struct iovec *part, int64_t now) {
    const struct chunkserver *server = &connection->chunkserver;
    if (is_list_reply(part)) {
        int64_t turn_end = LOAD(control->turn_end);
        return turn_end == 0 || now < turn_end || server->stopped_turn != 0;
    }
    for (int i = 0; i < server->deletion_count; i++) {
        if (has_chunk_at(part, CHUNK_OFFSET, &server->deletions[i])
            || has_chunk_at(part, ORIGINAL_OFFSET, &server->deletions[i])) {
            return false;
        }
    }
    return !is_deletion(part);
}

static bool defer_list_reply(struct connection *connection) {
    int64_t turn_end = LOAD(control->turn_end);
    if (turn_end == 0 || !agent_report((struct event) {REGISTRATION_STOPPED, connection->peer, turn_end, 0})) {
        return false;
    }
    connection->chunkserver.stopped_turn = turn_end;
    return true;
}

/* Tries to defer a message that may not be sent. If that fails, the connection must wait for the agent. */
bool chunkserver_defer(struct connection *connection, const struct iovec *part) {
    struct chunkserver *server = &connection->chunkserver;
    if (is_list_reply(part)) {
        return defer_list_reply(connection);
    }
    if (!is_deletion(part) || server->deletion_count == MAX_DELETIONS) {
        return false;
    }
    int64_t chunk = (int64_t) decode((const uint8_t *) part->iov_base + HEADER_BYTES, 8);
    if (!agent_report((struct event) {DELETION_DEFERRED, connection->peer, chunk, deletion_count + 1})) {
        return false;
    }
    struct deletion *deletion = &server->deletions[server->deletion_count++];
    deletion->serial = ++deletion_count;
    memcpy(deletion->message, part->iov_base, DELETION_BYTES);
    return true;
}

bool chunkserver_has_deferred(const struct connection *connection) {
    const struct chunkserver *server = &connection->chunkserver;
    return connection->role == CHUNKSERVER && (server->deletion_count > 0 || server->stopped_turn != 0);
}

/* Moves the next deferred message that the agent has released into a buffer. Returns its length; 0 if there is none. */
size_t chunkserver_take_released(struct connection *connection, uint8_t buffer[MAX_OWN_BYTES]) {
    struct chunkserver *server = &connection->chunkserver;
    if (server->stopped_turn != 0 && server->stopped_turn != LOAD(control->turn_end)) {
        server->stopped_turn = 0;
        memcpy(buffer, LIST_REPLY, sizeof LIST_REPLY);
        return sizeof LIST_REPLY;
    }
    if (server->deletion_count == 0 || server->deletions[0].serial > LOAD(control->recorded_deletions)) {
        return 0;
    }
    memcpy(buffer, server->deletions[0].message, DELETION_BYTES);
    server->deletion_count--;
    memmove(server->deletions, server->deletions + 1, (size_t) server->deletion_count * sizeof *server->deletions);
    return DELETION_BYTES;
}

/* If the report is lost, the agent keeps the deletion for some minutes longer, which is harmless. */
static void report_result(const struct connection *connection, const uint8_t message[DELETION_RESULT_BYTES]) {
    uint8_t result = message[DELETION_RESULT_BYTES - 1];
    if (result == STATUS_OK || result == STATUS_NO_CHUNK) {
        int64_t chunk = (int64_t) decode(message + HEADER_BYTES, 8);
        agent_report((struct event) {DELETION_FINISHED, connection->peer, chunk, 0});
    }
}

/*
 * Returns whether a registration is that of one of the agent's placeholders, which have port 0
 * (PlaceholderChunkserver.java). Their output is not held, because a long hold would close the connection. mfsmaster
 * sends them only keep-alives.
 */
static bool is_placeholder(const struct connection *connection, const uint8_t *registration) {
    return connection->sent == 0 && connection->mark_count == 0 && registration[HEADER_BYTES] == REGISTER_BEGIN
        && decode(registration + PORT_OFFSET, 2) == 0;
}

/*
 * Returns the address from which mfsmaster is to see the connection. Linux can choose the virtual IP as the source for
 * a chunkserver on this host. mfsmaster uses the source only if the chunkserver listens on all addresses
 * (matocsserv.c, matocsserv_register), so it can also be reached at the host's own address.
 */
uint32_t chunkserver_source(const struct connection *connection) {
    const int64_t source = connection->peer >> 16, own = LOAD(control->own_address);
    return (uint32_t) (own != 0 && source == LOAD(control->moving_addresses[0]) ? own : source);
}

/* A chunkserver announces the address on which it listens, which is 0 for all (masterconn_sendregister). */
static bool has_moving_address(const struct connection *connection, const uint8_t *announced) {
    const int64_t address = decode(announced, 4) != 0 ? (int64_t) decode(announced, 4) : chunkserver_source(connection);
    for (int i = 0; i < MAX_MOVING_ADDRESSES && address != 0; i++) {
        if (address == LOAD(control->moving_addresses[i])) {
            return true;
        }
    }
    return false;
}

/* Handles the start of a registration, which ends with the address and the port. */
static void scan_registration(struct connection *connection, const uint8_t *registration, size_t length) {
    if (length == PORT_OFFSET + 2 && is_placeholder(connection, registration)) {
        connection->role = PLACEHOLDER;
    } else if ((registration[HEADER_BYTES] == REGISTER_BEGIN || registration[HEADER_BYTES] == OLD_REGISTER_BEGIN)
        && has_moving_address(connection, registration + length - 6)) {
        connection->chunkserver.refused = true;
        /* If the report is lost, the chunkserver's next attempt causes another one. */
        agent_report((struct event) {REGISTRATION_REFUSED, connection->peer, 0, 0});
    }
}

/* Returns how many bytes at the start of an input message are needed, given its header. */
static size_t needed_bytes(const uint8_t *header) {
    uint64_t type = decode(header, 4), bytes = HEADER_BYTES + decode(header + 4, 4);
    if (type == CSTOMA_DELETE && bytes == DELETION_RESULT_BYTES) {
        return DELETION_RESULT_BYTES;
    }
    if (replications_is_result(header)) {
        return REPLICATION_RESULT_BYTES;
    }
    if (type == CSTOMA_REGISTER && bytes == REGISTER_BEGIN_BYTES + DIGEST_BYTES) {
        return MAX_REGISTRATION_BYTES;
    }
    const bool may_begin = bytes == REGISTER_BEGIN_BYTES || bytes == OLD_REGISTER_BEGIN_BYTES;
    return type == CSTOMA_REGISTER && may_begin ? PORT_OFFSET + 2 : HEADER_BYTES;
}

/* Follows the messages in the bytes that mfsmaster has read from a chunkserver, which is not trusted. */
void chunkserver_scan_input(struct connection *connection, const uint8_t *bytes, size_t length) {
    struct chunkserver *server = &connection->chunkserver;
    for (const uint8_t *end = bytes + length; bytes < end;) {
        if (server->skipped > 0) {
            size_t step = server->skipped < (size_t) (end - bytes) ? server->skipped : (size_t) (end - bytes);
            server->skipped -= step;
            bytes += step;
            continue;
        }
        server->input[server->input_length++] = *bytes++;
        size_t stored = (size_t) server->input_length;
        if (stored < HEADER_BYTES || stored < needed_bytes(server->input)) {
            continue;
        }
        if (stored == DELETION_RESULT_BYTES) {
            report_result(connection, server->input);
        } else if (replications_is_result(server->input)) {
            replications_on_result(connection, server->input);
        } else if (stored > HEADER_BYTES) {
            scan_registration(connection, server->input, stored);
        }
        server->skipped = HEADER_BYTES + decode(server->input + 4, 4) - stored;
        server->input_length = 0;
    }
}
