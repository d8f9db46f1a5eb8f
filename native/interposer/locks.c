/* SPDX-License-Identifier: MIT */
/*
 * Lets the agent release the chunk locks of a mount that has ended (AbandonedChunkLocks.java). It lists the session to
 * which mfsmaster has granted each lock, and passes an unlock only while that session still holds it. A lock that is
 * not listed merely stays until it expires.
 *
 * The layouts of all messages are those of MFSCommunication.h, 3.0.117 to 4.59.2.
 */
#include "interposer.h"

/* A chunk is in one of so many slots from the remainder of its ID. */
#define PROBED_SLOTS 8

/* A grant is id:32 [protocol:8] length:64 chunk:64 version:32, and the copies. It has the protocol if its length is
 * odd. */
#define MIN_GRANT_BYTES 24

/* CLTOMA_FUSE_WRITE_CHUNK_END is id:32 chunk:64 inode:32 length:64. */
#define CLTOMA_FUSE_WRITE_CHUNK_END 436
#define UNLOCK_BYTES (HEADER_BYTES + 24)

/* CLTOMA_SESSION_COMMAND is command:8 session:32, and its only command is the removal. The reply is a status. */
#define REMOVAL_BYTES (HEADER_BYTES + 5)

static struct chunk_lock *slot_of(uint64_t chunk, int probe) {
    return &registrations->chunk_locks[(chunk + (uint64_t) probe) % CHUNK_LOCK_SLOTS];
}

static struct chunk_lock *find_lock(uint64_t chunk) {
    for (int i = 0; i < PROBED_SLOTS && chunk != 0; i++) {
        if (slot_of(chunk, i)->chunk == chunk) {
            return slot_of(chunk, i);
        }
    }
    return NULL;
}

static void forget_lock(uint64_t chunk) {
    struct chunk_lock *lock = find_lock(chunk);
    if (lock != NULL) {
        REPORT(lock->chunk, 0);
    }
}

static void add_lock(uint64_t chunk, uint32_t seconds) {
    for (int i = 0; i < PROBED_SLOTS; i++) {
        struct chunk_lock *lock = slot_of(chunk, i);
        if (lock->chunk == 0 || (int64_t) lock->seconds + RELEASABLE_SECONDS <= seconds) {
            REPORT(lock->session, 0);
            REPORT(lock->seconds, seconds);
            REPORT(lock->chunk, chunk);
            return;
        }
    }
}

/* Handles mfsmaster's next entry. Only WRITE can lock a chunk that is locked already (chunks.c, continueop). */
void locks_add_entry(const struct entry *entry) {
    if (strcmp(entry->operation, "WRITE") == 0) {
        forget_lock(entry_result(entry));
        add_lock(entry_result(entry), (uint32_t) entry->seconds);
    } else if (strcmp(entry->operation, "UNLOCK") == 0 || strcmp(entry->operation, "CHUNKDEL") == 0) {
        forget_lock(entry->fields[0]);
    } else if (strcmp(entry->operation, "ROLLBACK") == 0) {
        forget_lock(entry->fields[3]);
    }
}

/* A second grant shows that one of the two replies belongs to an earlier lock, so the holder is unknown. */
static void on_grant(const struct client *client, uint64_t chunk) {
    struct chunk_lock *lock = find_lock(chunk);
    if (lock != NULL && lock->session == 0 && client->has_session) {
        REPORT(lock->session, client->session);
    } else {
        forget_lock(chunk);
    }
}

/* Handles a request to remove a session. The reply has no ID, so it counts only if no other one is unanswered. */
void locks_on_removal_request(struct client *client, uint64_t length) {
    const bool is_single = client->unanswered_removals++ == 0 && length == REMOVAL_BYTES;
    client->removed_session = is_single ? (uint32_t) decode(client->input + HEADER_BYTES + 1, 4) : 0;
}

/* Handles a message that mfsmaster offers to a client for the first time. Returns the session that it has removed, or
 * 0. */
uint32_t locks_scan_output(struct client *client, const struct iovec *part) {
    const int64_t type = message_type(part);
    const uint8_t *payload = (const uint8_t *) part->iov_base + HEADER_BYTES;
    if (type == MATOCL_FUSE_WRITE_CHUNK && part->iov_len >= HEADER_BYTES + MIN_GRANT_BYTES) {
        on_grant(client, decode(payload + 12 + part->iov_len % 2, 8));
    } else if (type == CLTOMA_SESSION_COMMAND + 1 && client->unanswered_removals > 0) {
        client->unanswered_removals--;
        return part->iov_len > HEADER_BYTES && payload[0] == STATUS_OK ? client->removed_session : 0;
    }
    return 0;
}

/*
 * Handles the bytes that mfsmaster has just read from the agent. An unlock arrives with the type of a keep-alive, which
 * mfsmaster ignores, and with the holder as its ID. It gets its real type here, so it is harmless at any delay.
 */
void locks_admit_unlocks(uint8_t *bytes, size_t length) {
    const uint64_t header = (uint64_t) ANTOAN_NOP << 32 | (UNLOCK_BYTES - HEADER_BYTES);
    for (; length >= UNLOCK_BYTES && decode(bytes, HEADER_BYTES) == header;
        bytes += UNLOCK_BYTES, length -= UNLOCK_BYTES) {
        const struct chunk_lock *lock = find_lock(decode(bytes + HEADER_BYTES + 4, 8));
        const uint32_t holder = lock == NULL ? 0 : releasable_holder(lock);
        if (holder != 0 && holder == decode(bytes + HEADER_BYTES, 4)) {
            memcpy(bytes, &(uint32_t) {htobe32(CLTOMA_FUSE_WRITE_CHUNK_END)}, sizeof(uint32_t));
        }
    }
}
