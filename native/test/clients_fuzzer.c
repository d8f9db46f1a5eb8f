/*
 * Fuzzes the parsers of requests, replies and entries. An input is a list of steps, each as kind:8 length:8 bytes. It
 * runs twice, and the results must not depend on how the client's bytes are split into reads.
 */
#include "../interposer/client.c"
#include "../interposer/conversions.c"
#include "../interposer/dependencies.c"
#include "../interposer/early_opens.c"
#include "../interposer/entry.c"
#include "../interposer/locks.c"
#include "../interposer/owners.c"
#include "../interposer/records.c"
#include "check.h"

#define FIRST_VERSION 100
#define MAX_STEPS 256

const struct control *control = &(const struct control) {.early_opens = 1};
struct status *status = &(struct status) {0};
struct ring *ring = &(struct ring) {0};
struct registrations *registrations = &(struct registrations) {0};

/* The bytes of a REQUEST or a REPLY are type:16 and the payload. Those of an ENTRY lack the version and the newline. */
enum step { REQUEST, REPLY, ENTRY, RAW_INPUT, RAW_OUTPUT, RAW_LINE, STEP_KINDS };

struct result {
    uint64_t appends;
    int64_t needed[MAX_STEPS];
    struct reply_record records[MAX_STEPS];
    bool is_recorded[MAX_STEPS]; /* by entry */
};

/* A hash of the reported appends. */
static uint64_t appends;

void loans_report_append(uint32_t session, uint32_t inode) {
    appends = 31 * appends + ((uint64_t) session << 32 | inode) + 1;
}

/* Returns the bytes of a step in a block of their exact size, so that the sanitizer notices each access beyond it. */
static struct iovec expand(enum step step, const uint8_t *bytes, size_t length) {
    uint8_t all[300] = {0};
    size_t start = 0;
    if (step == ENTRY) {
        start = (size_t) sprintf((char *) all, "%ld: ", status->end);
    } else if ((step == REQUEST || step == REPLY) && length >= 2) {
        memcpy(all + 2, bytes, 2);
        bytes += 2;
        length -= 2;
        all[HEADER_BYTES - 1] = (uint8_t) length;
        start = HEADER_BYTES;
    }
    memcpy(all + start, bytes, length);
    length += start;
    if (step == ENTRY) {
        all[length++] = '\n';
    }
    return (struct iovec) {memcpy(malloc(length), all, length), length};
}

static void add_line(const char *line, size_t length) {
    struct entry entry;
    const bool parsed = entry_parse(line, length, &entry);
    if (parsed) {
        CHECK(entry.version >= 0 && entry.field_count >= 2 && entry.field_count <= MAX_FIELDS);
        CHECK(entry.text > line && entry.text + entry.length + 1 == line + length);
        CHECK(entry.operation[sizeof entry.operation - 1] == '\0');
    }
    status->end++;
    if (parsed && entry.version + 1 == status->end) {
        dependencies_add_entry(&entry);
        records_add_entry(&entry);
        owners_add_entry(&entry);
        locks_add_entry(&entry);
        conversions_add_entry(&entry);
    } else {
        dependencies_add_barrier();
    }
}

/* An entry gets at most one record, which has the reply. A receipt follows a record. */
static void check_record(const struct reply_record *record, const struct iovec *reply, struct result *result) {
    const int64_t version = (int64_t) be64toh(record->version);
    const size_t length = be16toh(record->reply_length);
    CHECK(version >= FIRST_VERSION && version < status->end);
    CHECK(result->is_recorded[version - FIRST_VERSION] == (length == 0));
    CHECK(length == 0 || (length <= MAX_RECORDED_REPLY && HEADER_BYTES + length == reply->iov_len));
    CHECK(memcmp(record->reply, (const uint8_t *) reply->iov_base + HEADER_BYTES, length) == 0);
    result->is_recorded[version - FIRST_VERSION] = true;
}

static int64_t scan_output(struct client *client, const struct iovec *part, struct result *result) {
    const uint64_t count = ring->count;
    locks_scan_output(client, part);
    const int64_t type = message_type(part), needed = client_scan_output(client, part);
    if (client->phase != REGISTERED) {
        CHECK(needed == status->end && ring->count == count);
    } else if (type != ANTOAN_NOP && type != MATOCL_FUSE_TIME_SYNC) {
        CHECK(needed <= status->end && needed >= (dependencies_is_query((uint32_t) type - 1) ? barrier : status->end));
    }
    if (ring->count != count) {
        CHECK(ring->count == count + 1 && be32toh(ring->records[count].session) == client->session);
        check_record(&ring->records[count], part, result);
        result->records[count] = ring->records[count];
    }
    return needed;
}

static void reset(void) {
    memset(versions, 0, sizeof versions);
    memset(recent_entries + FIRST_VERSION, 0, MAX_STEPS * sizeof *recent_entries);
    memset(flock_entries, 0, sizeof flock_entries);
    barrier = last_change = first_version = 0;
    created_inode = NO_NUMBER;
    early_opens_reset();
    ring->count = appends = 0;
    status->end = FIRST_VERSION;
}

static void run(const uint8_t *input, const uint8_t *end, bool is_split, struct result *result) {
    struct client client = {0};
    reset();
    for (int i = 0; i < MAX_STEPS && end - input >= 2 && end - input - 2 >= input[1]; i++, input += 2 + input[1]) {
        const enum step step = input[0] % STEP_KINDS;
        const struct iovec part = expand(step, input + 2, input[1]);
        const bool was_opaque = client.phase == OPAQUE;
        if (step == REQUEST || step == RAW_INPUT) {
            for (size_t done = 0, size = is_split ? 1 : part.iov_len; done < part.iov_len; done += size) {
                client_scan_input(&client, (const uint8_t *) part.iov_base + done, size);
            }
        } else if (step == REPLY || step == RAW_OUTPUT) {
            result->needed[i] = scan_output(&client, &part, result);
            uint8_t inserted[OWN_REQUESTS_BYTES];
            const bool has_input = conversions_has_input(&client);
            CHECK(conversions_read(&client, inserted, sizeof inserted) == (has_input ? sizeof inserted : 0));
        } else {
            add_line(part.iov_base, part.iov_len);
        }
        CHECK(!was_opaque || client.phase == OPAQUE);
        free(part.iov_base);
    }
    result->appends = appends;
    owners_on_close(&client);
    CHECK(writes_anywhere == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    struct result whole = {0}, split = {0};
    run(input, input + length, false, &whole);
    run(input, input + length, true, &split);
    CHECK(memcmp(&whole, &split, sizeof whole) == 0);
    return 0;
}
