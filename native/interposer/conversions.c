/* SPDX-License-Identifier: MIT */
/*
 * Makes mfsmaster log the conversions of flocks. A non-blocking request changes the type of its owner's lock without an
 * entry (flocklocks.c, flock_locks_cmd; 3.0.117 to 4.59.2), so the next leader would have the earlier type.
 *
 * If such a request succeeds without an entry, its reply is discarded, and mfsmaster reads three further requests on
 * that connection. The first two take and release a POSIX lock of the same owner and type on an empty range. They
 * change nothing, but are logged, and ReplayFilter.java interprets them. The third repeats the client's request. Its
 * reply reaches the client, and waits for these entries like any other.
 */
#include "interposer.h"

/* CLTOMA_FUSE_FLOCK has id:32 inode:32 request:32 owner:64 command:8. */
#define FLOCK_BYTES (HEADER_BYTES + 21)
#define FLOCK_OWNER_OFFSET (HEADER_BYTES + 12)
enum { TRY_SHARED = 1, TRY_EXCLUSIVE = 3 };

/* CLTOMA_FUSE_POSIX_LOCK has id:32 inode:32 request:32 owner:64 pid:32 command:8 type:8 start:64 end:64. */
#define POSIX_LOCK_BYTES (HEADER_BYTES + 42)
#define POSIX_TRY 2
enum { POSIX_UNLOCKED, POSIX_SHARED, POSIX_EXCLUSIVE };

/* A range that starts and ends here conflicts with no other (posixlocks.c, posix_lock_test_wlock). */
#define LAST_OFFSET UINT64_MAX

#define OWN_REQUESTS_BYTES (2 * POSIX_LOCK_BYTES + FLOCK_BYTES)

/* Recent FLOCK entries, by inode and session. If one is overwritten, its request is logged needlessly. */
static struct flock_entry {
    int64_t version;
    char operation[64]; /* with its arguments */
} flock_entries[256];

static struct flock_entry *flock_entry_of(uint64_t inode, uint64_t session) {
    return &flock_entries[(inode + 97 * session) % LENGTH_OF(flock_entries)];
}

/* Handles mfsmaster's next entry. */
void conversions_add_entry(const struct entry *entry) {
    if (strcmp(entry->operation, "FLOCK") == 0) {
        const char *operation = (const char *) memchr(entry->text, '|', entry->length) + 1;
        struct flock_entry *slot = flock_entry_of(entry->fields[0], entry->fields[1]);
        slot->version = entry->version;
        snprintf(slot->operation, sizeof slot->operation, "%.*s", (int) (entry->text + entry->length - operation),
            operation);
    }
}

/* Returns whether the request that has just been read can convert a lock without an entry. */
bool conversions_is_candidate(const struct client *client, uint32_t type, uint64_t length) {
    return type == CLTOMA_FUSE_FLOCK && length == FLOCK_BYTES
        && (client->flags == TRY_SHARED || client->flags == TRY_EXCLUSIVE);
}

/* Returns the lock owner in such a request. */
uint64_t conversions_owner(const struct client *client) {
    return decode(client->input + FLOCK_OWNER_OFFSET, 8);
}

static bool is_logged(uint32_t session, const struct thread *thread) {
    const struct flock_entry *slot = flock_entry_of(thread->request.inode, session);
    char expected[sizeof slot->operation];
    snprintf(expected, sizeof expected, "FLOCK(%u,%u,%llu,%c)", thread->request.inode, session,
        (unsigned long long) thread->owner, thread->request.flags == TRY_SHARED ? 'R' : 'W');
    return slot->version >= thread->request.since && strcmp(slot->operation, expected) == 0;
}

/* Handles the reply to a thread, and returns whether it must be discarded because the request will be repeated. */
bool conversions_on_reply(struct client *client, struct thread *thread, struct reply reply) {
    const bool repeats = thread->conversion == NO_CONVERSION && thread->request.type == CLTOMA_FUSE_FLOCK
        && reply.length == STATUS_REPLY_BYTES && reply.payload[4] == STATUS_OK && !is_logged(client->session, thread);
    client->due_conversions += repeats - (thread->conversion == CONVERSION_DUE);
    thread->conversion = repeats ? CONVERSION_DUE : NO_CONVERSION;
    return repeats;
}

/* Returns whether a reply answers one of the library's own requests. No mount uses the message ID 0. */
bool conversions_is_own_reply(struct reply reply) {
    return reply.type == CLTOMA_FUSE_POSIX_LOCK + 1 && reply.length >= 4 && decode(reply.payload, 4) == 0;
}

static uint8_t *put(uint8_t *at, uint64_t value, int length) {
    for (int i = length - 1; i >= 0; i--) {
        *at++ = (uint8_t) (value >> 8 * i);
    }
    return at;
}

/* Writes the header, and the fields up to the owner, which both types of requests have. */
static uint8_t *put_start(uint8_t *at, uint32_t type, size_t length, uint32_t id, const struct thread *thread) {
    at = put(put(at, type, 4), length - HEADER_BYTES, 4);
    return put(put(put(put(at, id, 4), thread->request.inode, 4), 0, 4), thread->owner, 8);
}

static uint8_t *put_posix_lock(uint8_t *at, const struct thread *thread, uint8_t type) {
    at = put_start(at, CLTOMA_FUSE_POSIX_LOCK, POSIX_LOCK_BYTES, 0, thread);
    return put(put(put(put(put(at, 0, 4), POSIX_TRY, 1), type, 1), LAST_OFFSET, 8), LAST_OFFSET, 8);
}

/* Returns whether conversions_read has requests. They can only be inserted between two requests of the client. */
bool conversions_has_input(const struct client *client) {
    return client->due_conversions > 0 && client->received == 0;
}

/* Fills a buffer with the requests that are due, and returns their length. */
size_t conversions_read(struct client *client, uint8_t *buffer, size_t capacity) {
    uint8_t *at = buffer;
    for (struct thread *thread = client->threads;
        thread < client->threads + MAX_THREADS && conversions_has_input(client); thread++) {
        if (thread->conversion == CONVERSION_DUE && capacity - (size_t) (at - buffer) >= OWN_REQUESTS_BYTES) {
            at = put_posix_lock(at, thread, thread->request.flags == TRY_SHARED ? POSIX_SHARED : POSIX_EXCLUSIVE);
            at = put_posix_lock(at, thread, POSIX_UNLOCKED);
            at = put(put_start(at, CLTOMA_FUSE_FLOCK, FLOCK_BYTES, thread->id, thread), thread->request.flags, 1);
            thread->conversion = CONVERSION_REPEATED;
            client->due_conversions--;
        }
    }
    return (size_t) (at - buffer);
}
