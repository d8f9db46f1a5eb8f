/* SPDX-License-Identifier: MIT */
/*
 * Follows the requests of a client, and pairs each reply with its request. dependencies.c, records.c, owners.c,
 * locks.c and conversions.c need that.
 *
 * A client is not trusted. Only the first bytes of a request and one byte of flags are read, and no length or number
 * in them is used as a size. If a client does anything that a mount does not do, its connection becomes opaque: all its
 * replies then wait for the whole changelog, and none is recorded.
 *
 * The layouts of all messages are those of MFSCommunication.h, 3.0.117 to 4.59.2.
 */
#include "interposer.h"

/* CLTOMA_FUSE_REGISTER has a constant of 64 bytes, a code, the session unless it is new, and then the version. */
#define REGISTER_CODE_OFFSET (HEADER_BYTES + 64)
enum { NEW_SESSION = 2, RECONNECT = 3, NEW_META_SESSION = 5, CLOSE_SESSION = 6 };

#define STATUS_UNKNOWN_SESSION 35

/* The shortest reply that accepts a new session. It starts with version:32 session:32 metadata:64 flags:8. */
#define NEW_SESSION_REPLY_BYTES 27
#define SESSION_FLAGS_OFFSET 16

/* CLTOMA_FUSE_TRUNCATE starts with id:32 inode:32 flags:8. With this flag, it reserves the offset of an append. */
#define TRUNCATE_FLAGS_OFFSET (HEADER_BYTES + 8)
#define TRUNCATE_FLAG_RESERVE 8

/* MooseFS doubles the last number of a version (VERSION2INT). */
#define VERSION(major, middle, minor) ((major) << 16 | (middle) << 8 | (minor) * 2)

/* mfsmaster also accepts two shorter forms, which have other layouts (matoclserv.c, matoclserv_fuse_readdir). */
#define MIN_READDIR_BYTES (HEADER_BYTES + 29)

/* Returns whether a client gets attributes of ATTRIBUTE_BYTES (matoclserv.c, matoclserv_fuse_register). */
static bool is_known_client(uint64_t version) {
    return (version >= VERSION(3, 0, 93) && version < VERSION(4, 0, 0))
        || (version >= VERSION(4, 0, 2) && version < VERSION(5, 0, 0));
}

/* Returns the state of the thread with this message ID, or NULL. */
static struct thread *find_thread(struct client *client, uint32_t id) {
    for (uint32_t i = 0; i < MAX_THREADS && id != 0; i++) {
        struct thread *thread = &client->threads[(id + i) % MAX_THREADS];
        if (thread->id == id || thread->id == 0) {
            return thread->id == id ? thread : NULL;
        }
    }
    return NULL;
}

/* Returns new state for a thread, in place of one that awaits no reply. Returns NULL if all of them await one. */
static struct thread *add_thread(struct client *client, uint32_t id) {
    for (uint32_t i = 0; i < MAX_THREADS; i++) {
        struct thread *thread = &client->threads[(id + i) % MAX_THREADS];
        if (thread->request.type == 0) {
            *thread = (struct thread) {.id = id};
            return thread;
        }
    }
    return NULL;
}

/* The reply to a registration has no message ID, so a second request before that reply could claim any session. */
static void on_registration(struct client *client, uint64_t length) {
    const uint8_t *fields = client->input + REGISTER_CODE_OFFSET;
    client->register_code = length >= MAX_REQUEST_BYTES ? fields[0] : 0;
    client->session = (uint32_t) decode(fields + 1, 4);
    client->version = (uint32_t) decode(fields + (client->register_code == RECONNECT ? 5 : 1), 4);
    client->phase = client->phase == UNREGISTERED ? REGISTERING : OPAQUE;
}

/* Returns whether the last bytes that mfsmaster has read were those of a registration. */
bool client_awaits_registration(const struct client *client) {
    return client->received == 0 && decode(client->input, 4) == CLTOMA_FUSE_REGISTER;
}

/* Returns whether mfsmaster has read a request to change a name, but has not offered the reply yet. */
bool client_awaits_change(const struct client *client) {
    for (int i = 0; i < MAX_THREADS && client->phase == REGISTERED; i++) {
        if (records_is_change(client->threads[i].request.type)) {
            return true;
        }
    }
    return false;
}

static void count_refusal(uint64_t *slots, uint32_t session) {
    uint64_t *slot = &slots[session % REFUSAL_SLOTS];
    STORE(*slot, (uint64_t) session << 32 | (uint32_t) (*slot + 1));
}

static void on_registration_reply(struct client *client, struct reply reply) {
    const uint8_t code = client->register_code;
    client->phase = UNREGISTERED;
    if (code == RECONNECT && reply.length > 0 && reply.payload[reply.length - 1] == STATUS_OK) {
        client->has_session = true;
    } else if (code == RECONNECT) {
        count_refusal(registrations->refusals, client->session);
    } else if ((code == NEW_SESSION || code == NEW_META_SESSION) && reply.length >= NEW_SESSION_REPLY_BYTES) {
        client->session = (uint32_t) decode(reply.payload + 4, 4);
        client->session_flags = reply.payload[SESSION_FLAGS_OFFSET];
        client->has_session = true;
    }
    if (client->has_session) {
        client->phase = is_known_client(client->version) ? REGISTERED : OPAQUE;
    }
}

/*
 * Returns whether a reply reports to a fenced client that its session is unknown. It would then get a new one, in
 * which its programs lack their locks. Without the reply, it keeps asking (mastercomm.c, fs_receive_thread).
 */
static bool is_fenced(const struct client *client, struct reply reply) {
    if (client->register_code != RECONNECT || reply.length == 0
        || reply.payload[reply.length - 1] != STATUS_UNKNOWN_SESSION) {
        return false;
    }
    const int64_t sequence = LOAD(control->fence_sequence);
    bool is_listed = client->session <= LOAD(control->fenced_up_to);
    for (int i = 0; i < MAX_FENCED_SESSIONS && !is_listed; i++) {
        is_listed = LOAD(control->fenced_sessions[i]) == client->session;
    }
    return is_listed || sequence == 0 || sequence % 2 != 0 || LOAD(control->fence_sequence) != sequence;
}

/* An append starts with id:32 [flags:8] target:32 source:32. It has the flags if its length is odd. */
static size_t inode_offset(uint32_t type, uint64_t length) {
    return HEADER_BYTES + (type == CLTOMA_FUSE_APPEND_SLICE ? 8 + length % 2 : 4);
}

/*
 * A thread of a mount sends its next request only after the reply (mastercomm.c, fs_sendandreceive). The recovery proxy
 * repeats a waiting READ_CHUNK, however (SnapshotReads.java). The further replies then wait for all entries.
 */
static void on_followed_request(struct client *client, uint32_t type, uint64_t length) {
    const uint32_t id = (uint32_t) decode(client->input + HEADER_BYTES, 4);
    const uint32_t inode = (uint32_t) decode(client->input + inode_offset(type, length), 4);
    const size_t min_length = type == CLTOMA_FUSE_READDIR ? MIN_READDIR_BYTES : inode_offset(type, length) + 4;
    struct thread *thread = find_thread(client, id);
    bool overlaps = thread != NULL && thread->request.type != 0
        && (type != CLTOMA_FUSE_READ_CHUNK || thread->request.type != type || thread->request.inode != inode);
    if (client->phase != REGISTERED || length < min_length || id == 0 || overlaps) {
        client->phase = OPAQUE;
    } else if (thread != NULL || (thread = add_thread(client, id)) != NULL) {
        thread->request = (struct request) {status->end, inode, (uint16_t) type, client->flags};
        thread->owner = type == CLTOMA_FUSE_FLOCK ? conversions_owner(client) : 0;
    }
}

static bool reserves_append(const struct client *client, uint32_t type, uint64_t length) {
    return type == CLTOMA_FUSE_TRUNCATE && length > TRUNCATE_FLAGS_OFFSET
        && (client->input[TRUNCATE_FLAGS_OFFSET] & TRUNCATE_FLAG_RESERVE) != 0;
}

/* Returns whether a registration is the last request of a mount, which closes its own session. */
static bool closes_session(const struct client *client, uint64_t length) {
    const uint8_t *fields = client->input + REGISTER_CODE_OFFSET;
    return client->phase == REGISTERED && length >= REGISTER_CODE_OFFSET + 5 && fields[0] == CLOSE_SESSION
        && decode(fields + 1, 4) == client->session;
}

/* Handles a request whose last byte has arrived. The length includes the header. */
static void on_request(struct client *client, uint32_t type, uint64_t length) {
    if (type == CLTOMA_FUSE_REGISTER) {
        if (closes_session(client, length)) {
            records_expect_unmount(client->session);
        }
        on_registration(client, length);
    } else if (type == CLTOMA_PATH_LOOKUP) {
        client->lacks_kernel = true;
    } else if (dependencies_is_query(type) || records_is_change(type) || reserves_append(client, type, length)
        || conversions_is_candidate(client, type, length)) {
        on_followed_request(client, type, length);
    }
}

/* Returns the length of the current request, or that of a header while the header is incomplete. */
static uint64_t request_length(const struct client *client) {
    return HEADER_BYTES + (client->received < HEADER_BYTES ? 0 : decode(client->input + 4, 4));
}

/* Returns how many bytes mfsmaster may read. While conversions.c has requests, it must stop at the end of this one. */
size_t client_limit_read(const struct client *client, size_t capacity) {
    const uint64_t missing = request_length(client) - client->received;
    return client->due_conversions > 0 && missing < capacity ? (size_t) missing : capacity;
}

/* Follows the requests in the bytes that mfsmaster has read. Of an opaque client, only owners.c and locks.c get them.
 */
void client_scan_input(struct client *client, const uint8_t *bytes, size_t length) {
    while (length > 0) {
        const uint64_t missing = request_length(client) - client->received;
        const size_t step = missing < length ? (size_t) missing : length;
        if (client->received < MAX_REQUEST_BYTES) {
            size_t space = MAX_REQUEST_BYTES - (size_t) client->received;
            memcpy(client->input + client->received, bytes, step < space ? step : space);
        }
        const uint32_t type = (uint32_t) decode(client->input, 4);
        const uint64_t distance = dependencies_flags_distance(type);
        if (client->received < HEADER_BYTES) {
            client->flags = UNKNOWN_FLAGS;
        } else if (missing >= distance && missing - distance < step) {
            client->flags = bytes[missing - distance];
        }
        client->received += step;
        bytes += step;
        length -= step;
        if (client->received == request_length(client)) {
            if (type == CLTOMA_FUSE_WRITE_CHUNK) {
                owners_on_request(client, client->received);
            } else if (type == CLTOMA_SESSION_COMMAND) {
                locks_on_removal_request(client, client->received);
            } else if (client->phase != OPAQUE) {
                on_request(client, type, client->received);
            }
            client->received = 0;
        }
    }
}

/* Records the reply to a change. Any other reply shows that the thread no longer waits for its last recorded one. */
static void record_reply(const struct client *client, struct thread *thread, struct reply reply) {
    int64_t recorded = client->lacks_kernel ? 0 : records_add_reply(client->session, &thread->request, reply);
    if (recorded == 0 && thread->recorded != 0) {
        records_add_receipt(client->session, thread->recorded);
    }
    thread->recorded = recorded;
}

/* mfsmaster offers a message until it is sent, so the decision is stored in the message itself. */
static void discard(const struct iovec *part) {
    memcpy(part->iov_base, &(uint32_t) {DISCARDED}, sizeof(uint32_t));
}

/*
 * Handles a message that mfsmaster offers to a client for the first time. Returns the version that must be released
 * before it is sent.
 */
int64_t client_scan_output(struct client *client, const struct iovec *part) {
    const int64_t type = message_type(part);
    if (type < 0) {
        client->phase = OPAQUE;
        return status->end;
    }
    const uint8_t *payload = (const uint8_t *) part->iov_base + HEADER_BYTES;
    const struct reply reply = {(uint32_t) type, payload, part->iov_len - HEADER_BYTES};
    if (type == MATOCL_FUSE_WRITE_CHUNK && reply.length >= 4) {
        owners_on_reply(client, (uint32_t) decode(payload, 4));
    }
    if (client->phase == REGISTERING && type == MATOCL_FUSE_REGISTER) {
        on_registration_reply(client, reply);
        if (is_fenced(client, reply)) {
            count_refusal(registrations->fenced_refusals, client->session);
            discard(part);
        }
        return status->end;
    }
    if (conversions_is_own_reply(reply)) {
        discard(part);
    }
    if (client->phase != REGISTERED || reply.length < 4) {
        return status->end;
    }
    if (type == ANTOAN_NOP || type == MATOCL_FUSE_TIME_SYNC) {
        return 0; /* These show nothing, and would hold up the replies behind them. */
    }
    struct thread *thread = find_thread(client, (uint32_t) decode(payload, 4));
    if (thread == NULL) {
        return status->end;
    }
    if (thread->request.type != 0 && type != thread->request.type + 1) {
        client->phase = OPAQUE;
        return status->end;
    }
    if (conversions_on_reply(client, thread, reply)) {
        discard(part);
        return status->end;
    }
    record_reply(client, thread, reply);
    if (thread->request.type == CLTOMA_FUSE_TRUNCATE && reply.length > STATUS_REPLY_BYTES) {
        loans_report_append(client->session, thread->request.inode);
    }
    const int64_t version = dependencies_of_reply(&thread->request, reply);
    thread->request.type = 0;
    return version;
}
