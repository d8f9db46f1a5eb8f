/* SPDX-License-Identifier: MIT */
/*
 * Holds mfsmaster's output to a client or a chunkserver until the entries on which it may depend are released.
 *
 * Nothing is copied. A write sends the messages that may be sent, which are called cleared, or fails with EAGAIN.
 * mfsmaster offers the rest again later. When new output is first offered, it is marked with the current end of the
 * changelog, or with an earlier version if it is the reply to a query. Without the marks, a busy master would never
 * send anything, because its end is always ahead of the standbys.
 */
#include "interposer.h"

#include <netinet/in.h>

/* The types of messages (MFSCommunication.h, 3.0.117 to 4.59.2). */
#define MATOCS_MASTER_ACK 104
#define MATOCS_CREATE 110
#define MATOCS_DUPLICATE 130
#define MATOCS_DUPTRUNC 170

/* mfsmaster itself sends a keep-alive after this time, but only if it has no other output for the connection. */
#define KEEP_ALIVE_INTERVAL (1000 * MILLISECOND)

static struct connection connections[MAX_DESCRIPTORS];

/* Returns the connection with this descriptor, or NULL if mfsmaster has not accepted one. */
struct connection *connection_find(int fd) {
    return fd >= 0 && fd < MAX_DESCRIPTORS && connections[fd].role != NO_CONNECTION ? &connections[fd] : NULL;
}

/* Starts to track a connection that mfsmaster has just accepted, and returns whether that is possible. */
bool connection_open_as(int fd, enum role role, int64_t peer) {
    if (fd >= MAX_DESCRIPTORS) {
        return false;
    }
    int64_t now = clock_nanos(CLOCK_BOOTTIME);
    connections[fd] = (struct connection) {.role = role, .fd = fd, .active_at = now, .written_at = now, .peer = peer};
    return true;
}

/* Like connection_open_as, for a TCP connection, whose port determines its role. */
bool connection_open(int fd) {
    struct sockaddr_in local = {0}, peer = {0};
    socklen_t local_length = sizeof local, peer_length = sizeof peer;
    if (getsockname(fd, (struct sockaddr *) &local, &local_length) < 0) {
        return false;
    }
    getpeername(fd, (struct sockaddr *) &peer, &peer_length); /* The peer stays 0 if it has sent a reset. */
    enum role role = CLIENT;
    if (ntohs(local.sin_port) == control->metalogger_port) {
        role = METALOGGER;
    } else if (ntohs(local.sin_port) == control->chunkserver_port) {
        role = CHUNKSERVER;
    }
    return connection_open_as(fd, role, (int64_t) ntohl(peer.sin_addr.s_addr) << 16 | ntohs(peer.sin_port));
}

/* Forgets a connection. Must be called before its descriptor is closed. */
void connection_close(struct connection *connection) {
    main_loop_unpark(connection);
    if (connection->role == CHUNKSERVER) {
        replications_on_close(connection);
    } else if (connection->role == CLIENT) {
        owners_on_close(&connection->client);
    }
    connection->role = NO_CONNECTION;
}

/* Marks the output up to an offset. If no mark is free, the last one is moved. */
static void add_mark(struct connection *connection, int64_t offered, int64_t version, int64_t now) {
    int count = connection->mark_count;
    version = count > 0 ? later(version, connection->marks[count - 1].version) : version;
    if (count == 0 || (count < MAX_MARKS && connection->marks[count - 1].version != version)) {
        connection->marks[connection->mark_count++].since = now;
    }
    connection->marks[connection->mark_count - 1].offset = offered;
    connection->marks[connection->mark_count - 1].version = version;
}

/* Handles a new message that ends at an offset, and returns the version that must be released before it is sent. */
static int64_t scan_message(struct connection *connection, const struct iovec *part, int64_t end) {
    if (connection->role == CHUNKSERVER) {
        replications_scan_command(connection, part);
    }
    if (connection->role != CLIENT) {
        return connection->role == AGENT ? 0 : status->end;
    }
    const uint32_t removed = locks_scan_output(&connection->client, part);
    if (removed != 0) {
        agent_report((struct event) {SESSION_REMOVED, connection->peer, removed, 0});
    }
    const bool had_session = connection->client.has_session;
    const int64_t version = client_scan_output(&connection->client, part);
    if (connection->client.has_session && !had_session) {
        const uint64_t session = connection->client.session;
        const uint64_t slot = session / PEER_SLOTS << PEER_BITS | (uint64_t) connection->peer;
        STORE(registrations->peers[session % PEER_SLOTS], slot);
        loans_on_session(connection, end);
    }
    return version;
}

/* Marks the messages that are offered for the first time, and returns the offset at which the last message ends. */
static int64_t mark_new_output(
    struct connection *connection, const struct iovec *parts, int count, const struct clearance *clearance) {
    const int last = connection->mark_count - 1;
    const int64_t marked = last < 0 ? connection->cleared : connection->marks[last].offset;
    int64_t offset = connection->sent;
    for (int i = 0; i < count; i++) {
        if ((offset += (int64_t) parts[i].iov_len) > marked) {
            int64_t version = scan_message(connection, &parts[i], offset);
            add_mark(connection, offset, version <= clearance->version ? 0 : version, clearance->now);
        }
    }
    return offset;
}

static bool is_first_mark_released(const struct connection *connection, const struct clearance *clearance) {
    return connection->mark_count > 0 && clearance->has_lease && connection->marks[0].version <= clearance->version;
}

static bool has_expired_mark(const struct connection *connection, int64_t now) {
    return connection->mark_count > 0 && now - connection->marks[0].since >= MAX_HOLD;
}

/* Returns whether a connection must be closed. A mount would then repeat the requests that have been executed. */
static bool is_overdue(const struct connection *connection, int64_t now) {
    return has_expired_mark(connection, now) && !(connection->role == CLIENT && connection->client.has_session);
}

/* Returns whether a write that has stopped at the first mark would now have another result. */
bool connection_can_resume(const struct connection *connection, const struct clearance *clearance) {
    return is_first_mark_released(connection, clearance) || is_overdue(connection, clearance->now);
}

static void remove_first_mark(struct connection *connection) {
    connection->mark_count--;
    memmove(connection->marks, connection->marks + 1, (size_t) connection->mark_count * sizeof *connection->marks);
}

static void clear_marks(struct connection *connection, const struct clearance *clearance) {
    while (is_first_mark_released(connection, clearance)) {
        connection->cleared = connection->marks[0].offset;
        if (has_expired_mark(connection, clearance->now)) {
            connection->expired = connection->cleared;
        }
        REPORT(status->waited, status->waited + clearance->now - connection->marks[0].since);
        REPORT(status->waits, status->waits + 1);
        remove_first_mark(connection);
    }
}

/*
 * Clears the commands to create a chunk that are next in line, without waiting for a standby. A chunk that belongs to
 * no file is harmless. But if the standby knows of a chunk that no chunkserver was asked to create, the client that
 * writes to it hangs after a takeover; and if the chunk was to be a duplicate, its file loses the original's data.
 */
static void clear_chunk_creations(struct connection *connection, const struct iovec *parts, int count) {
    int64_t offset = connection->sent;
    for (int i = 0; i < count && offset <= connection->cleared; offset += (int64_t) parts[i++].iov_len) {
        int64_t type = offset == connection->cleared ? message_type(&parts[i]) : -1;
        if (type == MATOCS_CREATE || type == MATOCS_DUPLICATE || type == MATOCS_DUPTRUNC) {
            connection->cleared += (int64_t) parts[i].iov_len;
        }
    }
    while (connection->mark_count > 0 && connection->marks[0].offset <= connection->cleared) {
        remove_first_mark(connection);
    }
}

/* Sends the rest of the library's own message. Returns whether none is left; otherwise errno is set. */
static bool flush_own(struct connection *connection) {
    while (connection->own_length > 0) {
        ssize_t sent = send(connection->fd, connection->own, connection->own_length, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent < 0) {
            return false;
        }
        connection->loan.to_client += sent;
        connection->own_length -= (size_t) sent;
        memmove(connection->own, connection->own + sent, connection->own_length);
    }
    return true;
}

static bool is_keep_alive_due(const struct connection *connection, int64_t now) {
    return connection->wait != NO_WAIT && connection->may_keep_alive
        && now - connection->written_at >= KEEP_ALIVE_INTERVAL;
}

/*
 * Sends the library's own messages that are due. A keep-alive (ANTOAN_NOP) prevents a peer whose replies are held from
 * reconnecting and repeating its requests. None is sent without the lease, so that the peer looks for the next leader.
 */
void connection_send_own(struct connection *connection, const struct clearance *clearance) {
    if (!clearance->has_lease || !flush_own(connection) || connection->in_message) {
        return;
    }
    while (chunkserver_has_deferred(connection)
        && (connection->own_length = chunkserver_take_released(connection, connection->own)) > 0) {
        connection->written_at = clearance->now;
        if (!flush_own(connection)) {
            return;
        }
    }
    if (is_keep_alive_due(connection, clearance->now)) {
        uint8_t payload_bytes = connection->role == CHUNKSERVER ? 0 : 4; /* A client expects a message ID of 0. */
        memset(connection->own, 0, sizeof connection->own);
        connection->own[HEADER_BYTES - 1] = payload_bytes;
        connection->own_length = HEADER_BYTES + payload_bytes;
        connection->written_at = clearance->now;
        flush_own(connection);
    }
}

/* Returns the number of parts at the start that are cleared. */
static int count_cleared(const struct connection *connection, const struct iovec *parts, int count) {
    int cleared = 0;
    for (int64_t offset = connection->sent; cleared < count; cleared++) {
        if ((offset += (int64_t) parts[cleared].iov_len) > connection->cleared) {
            break;
        }
    }
    return cleared;
}

/* Returns whether a message is the reply to a client's registration, or accepts that of a chunkserver. */
static bool is_registration_reply(const struct connection *connection, const struct iovec *part) {
    if (connection->role != CHUNKSERVER) {
        return message_type(part) == MATOCL_FUSE_REGISTER;
    }
    return message_type(part) == MATOCS_MASTER_ACK && part->iov_len > HEADER_BYTES
        && ((const uint8_t *) part->iov_base)[HEADER_BYTES] == 0;
}

/* Accounts for bytes of mfsmaster's output that were sent, and returns how many parts they complete. */
static int advance(struct connection *connection, const struct iovec *parts, int count, ssize_t left) {
    connection->sent += left;
    connection->loan.to_client += left;
    int done = 0;
    for (; done < count && (size_t) left >= parts[done].iov_len; left -= (ssize_t) parts[done++].iov_len) {
        connection->registered = connection->registered || is_registration_reply(connection, &parts[done]);
        connection->in_message = false;
    }
    connection->in_message |= left > 0;
    return done;
}

/* Sends parts, and returns how many were sent completely, or -1 with errno set if not a single byte was sent. */
static int send_parts(struct connection *connection, const struct iovec *parts, int count, int64_t now) {
    ssize_t length = flush_own(connection) ? system_writev(connection->fd, parts, count) : -1;
    if (length < 0) {
        return -1;
    }
    connection->written_at = now;
    return advance(connection, parts, count, length);
}

/*
 * Sends the new reply records and then the parts, with one system call. Must be called between two messages. Sets errno
 * if no byte of the parts was sent.
 */
static void send_after_records(struct connection *connection, const struct iovec *parts, int count) {
    struct metalogger *standby = &connection->metalogger;
    struct iovec all[2 + MAX_PARTS];
    count = count < MAX_PARTS ? count : MAX_PARTS;
    records_list_unsent(standby, all);
    memcpy(all + 2, parts, (size_t) count * sizeof *parts);
    const ssize_t length = flush_own(connection) ? system_writev(connection->fd, all, 2 + count) : -1;
    if (length < 0) {
        return;
    }
    const size_t unsent = all[0].iov_len + all[1].iov_len, size = sizeof(struct reply_record);
    const size_t sent = (size_t) length < unsent ? (size_t) length : unsent;
    standby->next_record += sent / size;
    if (sent % size != 0) {
        /* The ring may overwrite this record before the socket has space for its rest. */
        const uint8_t *record = (const uint8_t *) &ring->records[standby->next_record++ % RING_RECORDS];
        connection->own_length = size - sent % size;
        memcpy(connection->own, record + sent % size, connection->own_length);
    }
    advance(connection, parts, count, length - (ssize_t) sent);
    errno = EAGAIN;
}

/*
 * Like writev, for a metalogger. A standby gets the new reply records first, so that it has the record of each entry
 * that it acknowledges. mfsmaster writes to its clients before it writes to its metaloggers (init.h; main.c).
 */
ssize_t connection_write_entries(struct connection *connection, const struct iovec *parts, int count) {
    const int64_t start = connection->sent;
    changelog_flush(INT64_MAX);
    int unchanged = count;
    if (connection->metalogger.wants_records && count > 0) {
        unchanged = connection->in_message ? 1 : 0;
    }
    if ((unchanged == 0 || send_parts(connection, parts, unchanged, 0) == unchanged) && unchanged < count) {
        send_after_records(connection, parts + unchanged, count - unchanged);
    }
    return connection->sent > start || count == 0 ? connection->sent - start : -1;
}

/* Returns whether a message that starts at an offset grants a chunk lock which may expire during the write. */
static bool is_expired_grant(const struct connection *connection, const struct iovec *part, int64_t offset) {
    return offset < connection->expired && message_type(part) == MATOCL_FUSE_WRITE_CHUNK
        && part->iov_len > HEADER_BYTES + STATUS_REPLY_BYTES;
}

/*
 * Replies in place of a grant that the chunk is locked, whereupon the mount asks again (writedata.c, write_worker;
 * 3.0.117 to 4.59.2). Returns false, with errno set, if an earlier message of the library is still unsent.
 */
static bool refuse_grant(struct connection *connection, const struct iovec *part) {
    if (!flush_own(connection)) {
        return false;
    }
    connection->own_length = HEADER_BYTES + STATUS_REPLY_BYTES;
    memcpy(connection->own, part->iov_base, connection->own_length);
    memcpy(connection->own + 4, &(uint32_t) {htobe32(STATUS_REPLY_BYTES)}, sizeof(uint32_t));
    connection->own[connection->own_length - 1] = STATUS_LOCKED;
    flush_own(connection);
    return true;
}

static bool may_send(const struct connection *connection, const struct iovec *part, int64_t offset, int64_t now) {
    return connection->role == CHUNKSERVER
        ? chunkserver_may_send(connection, part, now)
        : message_type(part) != DISCARDED && !is_expired_grant(connection, part, offset);
}

/* Returns the number of parts at the start that are sent unchanged. */
static int count_passing(const struct connection *connection, const struct iovec *parts, int count, int64_t now) {
    int passing = 0;
    for (int64_t offset = connection->sent; passing < count; offset += (int64_t) parts[passing++].iov_len) {
        if ((passing > 0 || !connection->in_message) && !may_send(connection, &parts[passing], offset, now)) {
            break;
        }
    }
    return passing;
}

/* Like send_parts, but a command that is deferred and a reply that is discarded or replaced count as sent. */
static int send_messages(struct connection *connection, const struct iovec *parts, int count, int64_t now) {
    int done = 0;
    while (done < count) {
        const int passing = count_passing(connection, parts + done, count - done, now);
        if (passing > 0) {
            int sent = send_parts(connection, parts + done, passing, now);
            if (sent < passing) {
                return sent < 0 && done == 0 ? -1 : done + (sent < 0 ? 0 : sent);
            }
            done += sent;
        } else if (is_expired_grant(connection, &parts[done], connection->sent)
            && !refuse_grant(connection, &parts[done])) {
            return done == 0 ? -1 : done;
        } else if (connection->role != CHUNKSERVER || chunkserver_defer(connection, &parts[done])) {
            connection->sent += (int64_t) parts[done++].iov_len;
        } else {
            connection->wait = FOR_AGENT;
            break;
        }
    }
    return done;
}

/*
 * Returns whether a keep-alive may precede a message. A mount does not expect one while it registers (mastercomm.c,
 * fs_connect), and MooseFS 3's mfscli never does. A chunkserver of MooseFS 3 would take it for a sign of an old master,
 * and register without its labels (masterconn.c, masterconn_gotpacket).
 */
static bool accepts_keep_alive(const struct connection *connection, const struct iovec *next) {
    int64_t type = message_type(next);
    return connection->registered && type >= 0 && type != MATOCL_FUSE_REGISTER;
}

/*
 * Like writev, but sends only the messages that may be sent now, and fails with EAGAIN if there are none. Fails with
 * ETIMEDOUT if one is overdue, whereupon mfsmaster closes the connection.
 */
ssize_t connection_write(struct connection *connection, const struct iovec *parts, int count) {
    const int64_t start = connection->sent;
    if (connection->wait != NO_WAIT) {
        main_loop_catch_up();
    }
    const struct clearance clearance = agent_clearance();
    if (is_overdue(connection, clearance.now)) {
        errno = ETIMEDOUT;
        return -1;
    }
    /* A client that reads slowly could otherwise give new output the age of an old mark, and so feign a long hold. */
    clear_marks(connection, &clearance);
    const int64_t offered = mark_new_output(connection, parts, count, &clearance);
    clear_marks(connection, &clearance);
    if (connection->role == CHUNKSERVER && clearance.has_lease) {
        clear_chunk_creations(connection, parts, count);
    }

    connection->wait = NO_WAIT;
    int cleared = count_cleared(connection, parts, count);
    int done = 0;
    if (cleared > 0 && !clearance.has_lease) {
        connection->wait = FOR_AGENT; /* The output was cleared earlier, but could not be sent then. */
    } else if (cleared > 0 && clearance.now < connection->loan.paused_until) {
        connection->wait = FOR_AGENT; /* The proxy is about to offer the socket again. */
    } else if (cleared > 0) {
        changelog_flush(connection->role == CLIENT ? clearance.version : INT64_MAX);
        done = send_messages(connection, parts, cleared, clearance.now);
    }
    if (done < 0) {
        return -1;
    }
    if (done == cleared && done < count) {
        connection->wait = FOR_RELEASE;
        if (status->held_since == 0) {
            REPORT(status->held_since, connection->marks[0].since);
        }
    }
    if (connection->wait != NO_WAIT) {
        connection->may_keep_alive = accepts_keep_alive(connection, &parts[done]);
        connection_send_own(connection, &clearance);
    }
    if (connection->sent == start && offered > start) {
        errno = EAGAIN;
        return -1;
    }
    return connection->sent - start;
}
