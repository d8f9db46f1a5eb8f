/* SPDX-License-Identifier: MIT */
/*
 * Records the reply to each successful change of a name, together with its session and its changelog entry. The next
 * leader can then answer a resent request with its original reply; see docs/internals/recovery.md. The entry that
 * disconnects a session gets a record if the client has unmounted, so that the next leader does not wait for it.
 * The entry that locks a chunk gets one with the result of owners.c.
 *
 * The records go into a ring in the memory that is shared with the agent. connection.c sends them to the standbys from
 * there. A missing record is safe, and a wrong one is not.
 */
#include "interposer.h"

/* A reply gets no record if mfsmaster has written more entries since it read the request. */
#define RECENT_ENTRIES 4096

#define NO_REPLY ((struct reply) {0, (const uint8_t *) "", 0})

/* How a request or its reply names the inode by which its entry is recognized. */
enum link_to_entry {
    BEFORE_ATTRIBUTES, /* the reply ends with the entry's result and the attributes */
    END_OF_REPLY,      /* the reply ends with the entry's result */
    IN_REQUEST,        /* the request starts with the entry's first argument */
    SOURCE,            /* the request names the entry's second argument as its source */
};

/*
 * The requests that are recorded. Each logs one such entry if it succeeds, except for an append of nothing
 * (filesystem.c, 3.0.117 to 4.59.2).
 */
static const struct change {
    uint32_t type;
    enum link_to_entry link;
    const char *operation;
} CHANGES[] = {{CLTOMA_FUSE_CREATE, BEFORE_ATTRIBUTES, "CREATE"}, {CLTOMA_FUSE_MKDIR, BEFORE_ATTRIBUTES, "CREATE"},
    {CLTOMA_FUSE_MKNOD, BEFORE_ATTRIBUTES, "CREATE"}, {CLTOMA_FUSE_SYMLINK, BEFORE_ATTRIBUTES, "SYMLINK"},
    {CLTOMA_FUSE_RENAME, BEFORE_ATTRIBUTES, "MOVE"}, {CLTOMA_FUSE_UNLINK, END_OF_REPLY, "UNLINK"},
    {CLTOMA_FUSE_RMDIR, END_OF_REPLY, "UNLINK"}, {CLTOMA_FUSE_LINK, IN_REQUEST, "LINK"},
    {CLTOMA_FUSE_SNAPSHOT, IN_REQUEST, "SNAPSHOT"}, {CLTOMA_FUSE_APPEND_SLICE, SOURCE, "APPEND"},
    {CLTOMA_FUSE_UNDEL, IN_REQUEST, "UNDEL"}, {CLTOMA_FUSE_PURGE, IN_REQUEST, "PURGE"},
    {CLTOMA_TRASH_RECOVER, IN_REQUEST, "TRASH_RECOVER"}, {CLTOMA_TRASH_REMOVE, IN_REQUEST, "TRASH_REMOVE"}};

/* The last entries, each at the remainder of its version. */
static struct recent_entry {
    int64_t version;
    const char *operation; /* NULL if no recorded request logs it, or if it has its record */
    uint32_t inode, checksum;
} recent_entries[RECENT_ENTRIES];

/* The version of mfsmaster's first entry. */
static int64_t first_version;

/* The sessions that their clients have closed, and whose disconnection is not logged yet. An unused element is 0. */
static uint32_t unmounts[64];
static size_t unmount_count;

static const struct change *change_of(uint32_t type) {
    for (size_t i = 0; i < LENGTH_OF(CHANGES); i++) {
        if (CHANGES[i].type == type) {
            return &CHANGES[i];
        }
    }
    return NULL;
}

bool records_is_change(uint32_t type) {
    return change_of(type) != NULL;
}

static bool is_linked_by_request(const struct change *change) {
    return change->link == IN_REQUEST || change->link == SOURCE;
}

/* Computes what String.hashCode returns in Java. */
static uint32_t checksum_of(const struct entry *entry) {
    uint32_t checksum = 0;
    for (size_t i = 0; i < entry->length; i++) {
        checksum = 31 * checksum + (uint8_t) entry->text[i];
    }
    return checksum;
}

static void add_record(uint32_t session, int64_t version, uint32_t checksum, struct reply reply) {
    struct reply_record *record = &ring->records[ring->count % RING_RECORDS];
    *record = (struct reply_record) {.type = htobe32(REPLY_RECORD),
        .length = htobe32(sizeof *record - HEADER_BYTES),
        .version = htobe64((uint64_t) version),
        .session = htobe32(session),
        .checksum = htobe32(checksum),
        .reply_type = htobe16((uint16_t) reply.type),
        .reply_length = htobe16((uint16_t) reply.length)};
    memcpy(record->reply, reply.payload, reply.length);
    STORE(ring->count, ring->count + 1);
    __atomic_thread_fence(__ATOMIC_RELEASE); /* The agent must see this count before any byte of the next record. */
}

/* Notes that a client has closed its session. mfsmaster does not log that (sessions.c, sessions_close_session). */
void records_expect_unmount(uint32_t session) {
    unmounts[unmount_count++ % LENGTH_OF(unmounts)] = session;
}

static void record_if_unmounted(const struct entry *disconnection) {
    for (size_t i = 0; i < LENGTH_OF(unmounts); i++) {
        if (unmounts[i] != 0 && unmounts[i] == disconnection->fields[0]) {
            add_record(unmounts[i], disconnection->version, checksum_of(disconnection), NO_REPLY);
            unmounts[i] = 0;
        }
    }
}

/* Handles mfsmaster's next entry. */
void records_add_entry(const struct entry *entry) {
    struct recent_entry *recent = &recent_entries[entry->version % RECENT_ENTRIES];
    *recent = (struct recent_entry) {.version = entry->version};
    first_version = first_version == 0 ? entry->version : first_version;
    if (strcmp(entry->operation, "SESDISCONNECTED") == 0) {
        record_if_unmounted(entry);
    }
    for (const struct change *change = CHANGES; change < CHANGES + LENGTH_OF(CHANGES); change++) {
        if (strcmp(change->operation, entry->operation) == 0) {
            recent->operation = change->operation;
            const uint64_t argument = entry->fields[change->link == SOURCE ? 1 : 0];
            recent->inode = (uint32_t) (is_linked_by_request(change) ? argument : entry_result(entry));
            recent->checksum = checksum_of(entry);
            return;
        }
    }
}

/* Returns the only entry that the request can have caused, or NULL if there is any doubt. */
static struct recent_entry *find_entry(const struct change *change, int64_t since, uint64_t inode) {
    struct recent_entry *found = NULL;
    for (int64_t version = later(since, first_version); version < status->end; version++) {
        struct recent_entry *recent = &recent_entries[version % RECENT_ENTRIES];
        bool matches =
            recent->inode == inode && recent->operation != NULL && strcmp(recent->operation, change->operation) == 0;
        if (recent->version != version || (matches && found != NULL)) {
            return NULL;
        }
        found = matches ? recent : found;
    }
    return found;
}

static uint64_t linked_inode(const struct change *change, const struct request *request, struct reply reply) {
    if (is_linked_by_request(change)) {
        return request->inode;
    }
    const size_t distance = change->link == END_OF_REPLY ? 4 : 4 + ATTRIBUTE_BYTES;
    return reply.length >= 4 + distance ? decode(reply.payload + reply.length - distance, 4) : NO_NUMBER;
}

/* Records the reply if the request is a successful change. Returns the version of its entry, or 0 without a record. */
int64_t records_add_reply(uint32_t session, const struct request *request, struct reply reply) {
    const struct change *change = change_of(request->type);
    bool succeeded = reply.length == STATUS_REPLY_BYTES ? reply.payload[4] == STATUS_OK : reply.length > 4;
    if (change == NULL || !succeeded || reply.length > MAX_RECORDED_REPLY) {
        return 0;
    }
    struct recent_entry *entry = find_entry(change, request->since, linked_inode(change, request, reply));
    if (entry == NULL) {
        return 0;
    }
    entry->operation = NULL;
    add_record(session, entry->version, entry->checksum, reply);
    return entry->version;
}

/* Records that a session will not resend the request that has caused an entry. */
void records_add_receipt(uint32_t session, int64_t version) {
    add_record(session, version, 0, NO_REPLY);
}

/*
 * Records the possible owners of the lock that an entry grants. They take the place of a reply, as count:32,
 * session:32 for each, and milliseconds:32, so that a standby which does not know such records accepts them
 * (ReplyRecord.java). The entry itself has only whole seconds.
 */
void records_add_owners(const struct entry *entry, const struct owners *owners) {
    uint32_t fields[2 + MAX_OWNERS] = {htobe32(owners->count)};
    for (uint32_t i = 0; i < owners->count; i++) {
        fields[1 + i] = htobe32(owners->sessions[i]);
    }
    fields[1 + owners->count] = htobe32((uint32_t) (clock_nanos(CLOCK_BOOTTIME) / MILLISECOND));
    const struct reply list = {MATOCL_FUSE_WRITE_CHUNK, (const uint8_t *) fields, (2 + owners->count) * sizeof *fields};
    add_record(0, entry->version, checksum_of(entry), list);
}

/*
 * Looks for the message with which a standby requests the records. It must be the first on its connection, and is a
 * keep-alive with a payload, which mfsmaster ignores (matomlserv.c, matomlserv_gotpacket; ReplyRecord.java).
 */
void records_scan_input(struct metalogger *metalogger, const uint8_t *bytes, size_t length) {
    static const uint8_t REQUEST[] = {0, 0, 0, 0, 0, 0, 0, 4, 'm', 'f', 'r', '1'};
    for (size_t i = 0; i < length && metalogger->received < sizeof REQUEST; i++) {
        metalogger->differs |= bytes[i] != REQUEST[metalogger->received++];
    }
    metalogger->wants_records = metalogger->received == sizeof REQUEST && !metalogger->differs;
}

/* Sets two parts to the records that a standby has not been sent yet. Skips those that have left the ring. */
void records_list_unsent(struct metalogger *metalogger, struct iovec parts[2]) {
    if (ring->count - metalogger->next_record > RING_RECORDS) {
        metalogger->next_record = ring->count > RING_RECORDS ? ring->count - RING_RECORDS : 0;
    }
    const size_t start = metalogger->next_record % RING_RECORDS, count = ring->count - metalogger->next_record;
    const size_t before_wrap = count < RING_RECORDS - start ? count : RING_RECORDS - start;
    parts[0] = (struct iovec) {ring->records + start, before_wrap * sizeof *ring->records};
    parts[1] = (struct iovec) {ring->records, (count - before_wrap) * sizeof *ring->records};
}
