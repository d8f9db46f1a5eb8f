/* SPDX-License-Identifier: MIT */
/*
 * Determines when a file may be opened for reading before a standby has the entry ACQUIRE(session,inode).
 *
 * The next leader must know that the file is open, or it would purge the file, refuse its locks, and send no cache
 * invalidations. A takeover therefore presumes that a session has also opened the files whose inode numbers are near
 * those that it opened last. An open need not wait if the acknowledged entries already cause that presumption.
 *
 * PresumedOpens.java derives the same ranges from the same entries. Both sides must have the same constants, also
 * across a rolling upgrade. Forgetting a range here is always safe.
 */
#include "interposer.h"

/* A range has this many inode numbers. An open is presumed in a recently used range and in its two neighbours. */
#define RANGE_INODES 64

/* Only this many ranges count, from all sessions together. That bounds the entries of a takeover. */
#define MAX_RANGES 32

/* A range counts until the timestamps of the changelog have advanced by more than this. */
#define RANGE_SECONDS 1

/* The most recently used range comes first. */
static struct range {
    uint64_t session, number, used_at;
    int64_t since; /* the range has counted without interruption since this version */
} ranges[MAX_RANGES];

static size_t range_count;
static uint64_t latest_seconds;

/* The inode that the previous entry has created, or NO_NUMBER. */
static uint64_t created_inode = NO_NUMBER;

/* Forgets all ranges, and also the time: after the clock was set back, a new standby counts from the earlier time. */
void early_opens_reset(void) {
    range_count = 0;
    latest_seconds = 0;
}

/* Returns the lowest version from which on a takeover presumes an open in this range, but at most the limit. */
static int64_t presumed_since(uint64_t session, uint64_t number, int64_t limit) {
    for (const struct range *range = ranges; range < ranges + range_count; range++) {
        bool is_near = range->session == session && range->number + 1 >= number && range->number <= number + 1;
        limit = is_near && range->since < limit ? range->since : limit;
    }
    return limit;
}

static void use_range(uint64_t session, uint64_t number, int64_t end) {
    size_t i = 0;
    while (i < range_count && (ranges[i].session != session || ranges[i].number != number)) {
        i++;
    }
    const struct range used = {session, number, latest_seconds, i < range_count ? ranges[i].since : end};
    if (i == range_count && range_count < MAX_RANGES) {
        range_count++;
    }
    memmove(ranges + 1, ranges, (i < range_count ? i : range_count - 1) * sizeof *ranges);
    ranges[0] = used;
}

/* Handles mfsmaster's next entry. If it opens a file, returns the version that an open for reading needs; else 0. */
int64_t early_opens_add_entry(const struct entry *entry) {
    const uint64_t created = created_inode, session = entry->fields[0], inode = entry->fields[1];
    const int64_t end = entry->version + 1;
    created_inode = strcmp(entry->operation, "CREATE") == 0 ? entry_result(entry) : NO_NUMBER;
    latest_seconds = entry->seconds > latest_seconds ? entry->seconds : latest_seconds;
    while (range_count > 0 && latest_seconds - ranges[range_count - 1].used_at > RANGE_SECONDS) {
        range_count--;
    }
    if (strcmp(entry->operation, "ACQUIRE") != 0 || entry->field_count != 3 || session == NO_NUMBER
        || inode == NO_NUMBER) {
        return 0;
    }
    if (inode == created) {
        return end; /* Creating files is no sign of reading their neighbours. */
    }
    const int64_t needed = LOAD(control->early_opens) != 0 ? presumed_since(session, inode / RANGE_INODES, end) : end;
    use_range(session, inode / RANGE_INODES, end);
    return needed;
}
