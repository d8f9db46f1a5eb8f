/* SPDX-License-Identifier: MIT */
/*
 * Reports up to which of mfsmaster's replications all have ended. mfsmaster counts a copy as soon as it has ordered it
 * (chunks.c, chunk_replicate; 4.59.2), so its own numbers cannot show that. No message is changed or delayed.
 *
 * The layouts of all messages are those of MFSCommunication.h, 3.0.117 to 4.59.2.
 */
#include "interposer.h"

/* These commands start with chunk:64. Each has a result with the next type, and chunk:64 version:32 status:8. */
#define MATOCS_REPLICATE 150
#define MATOCS_REPLICATE_SPLIT 154
#define MATOCS_REPLICATE_RECOVER 156
#define MATOCS_REPLICATE_JOIN 158

/* Further simultaneous replications count as ended. With default settings, a chunkserver has at most four. */
#define MAX_REPLICATIONS 4096

/* The replications that have not ended, oldest first. */
static struct replication {
    const struct connection *connection;
    uint64_t chunk;
    int64_t serial;
} replications[MAX_REPLICATIONS];

static int replication_count;

static bool is_replication(int64_t type) {
    return type == MATOCS_REPLICATE || type == MATOCS_REPLICATE_SPLIT || type == MATOCS_REPLICATE_RECOVER
        || type == MATOCS_REPLICATE_JOIN;
}

static void report_ended_replications(void) {
    STORE(status->ended_replications, replication_count > 0 ? replications[0].serial - 1 : status->replications);
}

static void remove_replication(int index) {
    replication_count--;
    memmove(
        replications + index, replications + index + 1, (size_t) (replication_count - index) * sizeof *replications);
    report_ended_replications();
}

/* Handles a message that mfsmaster offers to a chunkserver for the first time. */
void replications_scan_command(const struct connection *connection, const struct iovec *part) {
    if (!is_replication(message_type(part)) || part->iov_len < HEADER_BYTES + 8) {
        return;
    }
    STORE(status->replications, status->replications + 1);
    if (replication_count < MAX_REPLICATIONS) {
        const uint64_t chunk = decode((const uint8_t *) part->iov_base + HEADER_BYTES, 8);
        replications[replication_count++] = (struct replication) {connection, chunk, status->replications};
    }
    report_ended_replications();
}

/* Returns whether a header from a chunkserver starts the result of a replication. */
bool replications_is_result(const uint8_t header[HEADER_BYTES]) {
    return is_replication((int64_t) decode(header, 4) - 1)
        && HEADER_BYTES + decode(header + 4, 4) == REPLICATION_RESULT_BYTES;
}

/* Handles a result. After a failure, mfsmaster stops counting the copy. */
void replications_on_result(const struct connection *connection, const uint8_t message[REPLICATION_RESULT_BYTES]) {
    const uint64_t chunk = decode(message + HEADER_BYTES, 8);
    for (int i = 0; i < replication_count; i++) {
        if (replications[i].connection == connection && replications[i].chunk == chunk) {
            remove_replication(i);
            return;
        }
    }
}

/* Ends the replications of a connection that is being closed. */
void replications_on_close(const struct connection *connection) {
    for (int i = replication_count - 1; i >= 0; i--) {
        if (replications[i].connection == connection) {
            remove_replication(i);
        }
    }
}
