/* Tests the list of chunk locks, the conditional unlocks, and the reports of removed sessions. */
#include "interposer_fixture.h"

#include <sys/wait.h>

#define CHUNK 30
#define CHANGELOG "changelog.0.mfs"

static struct peer *first, *second, *own;

static void append(const char *text) {
    CHECK(fprintf(entries, "%ld: %ld|%s\n", next_version++, test_time / SECOND, text) > 0);
}

/* Lets mfsmaster read the bytes, which it gets back as the interposer has passed them. */
static void deliver(struct peer *peer, uint8_t *bytes, size_t length) {
    CHECK(send(peer->remote, bytes, length, 0) == (ssize_t) length);
    await_input(peer->fd);
    CHECK(read(peer->fd, bytes, length) == (ssize_t) length);
}

/* Lets mfsmaster offer a message whose payload has only zeros, except for one number. */
static void offer(struct peer *peer, uint32_t type, size_t length, size_t offset, uint64_t value, int size) {
    uint8_t *bytes = outputs[peer - peers] + output_end(peer);
    encode(bytes, (uint64_t) type << 32 | length, HEADER_BYTES);
    encode(bytes + HEADER_BYTES + offset, value, size);
    const size_t end = output_end(peer) + HEADER_BYTES + length;
    peer->ends[peer->message_count++] = end;
    write_output(peer);
}

static struct peer *reconnect(uint32_t session, uint8_t result) {
    struct peer *peer = accept_peer(CLIENT);
    uint8_t bytes[MAX_REQUEST_BYTES] = {[REGISTER_CODE_OFFSET] = RECONNECT};
    encode(bytes, (uint64_t) CLTOMA_FUSE_REGISTER << 32 | (sizeof bytes - HEADER_BYTES), HEADER_BYTES);
    encode(bytes + REGISTER_CODE_OFFSET + 1, (uint64_t) session << 32 | VERSION(4, 59, 2), 8);
    deliver(peer, bytes, sizeof bytes);
    offer(peer, MATOCL_FUSE_REGISTER, 1, 0, result, 1);
    return peer;
}

static void grant(struct peer *peer, uint64_t chunk) {
    offer(peer, MATOCL_FUSE_WRITE_CHUNK, 25 + 14, 13, chunk, 8);
}

static void lock(struct peer *peer, uint64_t chunk) {
    char text[64];
    sprintf(text, "WRITE(20,0,0,0):%lu", chunk);
    append(text);
    grant(peer, chunk);
}

static void build_unlock(uint8_t *bytes, uint32_t session, uint64_t chunk) {
    encode(bytes, UNLOCK_BYTES - HEADER_BYTES, HEADER_BYTES);
    encode(bytes + HEADER_BYTES, session, 4);
    encode(bytes + HEADER_BYTES + 4, chunk, 8);
}

static bool passes(struct peer *peer, uint32_t session, uint64_t chunk) {
    uint8_t bytes[UNLOCK_BYTES] = {0};
    build_unlock(bytes, session, chunk);
    deliver(peer, bytes, sizeof bytes);
    return decode(bytes, 4) == CLTOMA_FUSE_WRITE_CHUNK_END;
}

/* Returns whether the agent finds this holder, or none for 0, and can unlock the chunk only in its name. */
static bool is_held_by(uint32_t session, uint64_t chunk) {
    static int64_t pairs[2 * CHUNK_LOCK_SLOTS];
    int64_t listed = 0;
    for (int64_t i = control_chunk_locks(&agent, pairs) - 1; i >= 0; i--) {
        listed = pairs[2 * i] == (int64_t) chunk ? pairs[2 * i + 1] : listed;
    }
    return listed == session && !passes(own, 0, chunk) && passes(own, 7, chunk) == (session == 7)
        && passes(own, 8, chunk) == (session == 8);
}

static void lock_belongs_to_the_session_that_got_the_grant(void) {
    append("WRITE(20,0,1,0):30");
    offer(second, MATOCL_FUSE_WRITE_CHUNK, STATUS_REPLY_BYTES, 4, STATUS_LOCKED, 1);
    CHECK(is_held_by(0, CHUNK));
    grant(first, CHUNK);
    CHECK(is_held_by(7, CHUNK) && is_held_by(0, CHUNK + 1));
    append("WRITE(20,1,0,0):31");
    offer(second, MATOCL_FUSE_WRITE_CHUNK, 24 + 6, 12, CHUNK + 1, 8);
    CHECK(is_held_by(8, CHUNK + 1));
}

static void late_unlock_does_not_release_the_next_lock(void) {
    const char *ends[] = {"UNLOCK(30)", "ROLLBACK(20,0,29,30)", "CHUNKDEL(30,1)", "WRITE(20,0,1,0):30"};
    for (size_t i = 0; i < LENGTH_OF(ends); i++) {
        lock(first, CHUNK);
        CHECK(is_held_by(7, CHUNK));
        append(ends[i]);
        CHECK(is_held_by(0, CHUNK));
        lock(second, CHUNK);
        CHECK(is_held_by(8, CHUNK));
    }
}

static void lock_that_is_about_to_expire_is_not_released(void) {
    lock(first, CHUNK);
    test_time += (RELEASABLE_SECONDS - 1) * SECOND;
    CHECK(is_held_by(7, CHUNK));
    test_time += SECOND;
    CHECK(is_held_by(0, CHUNK));
}

static void lock_has_no_holder_after_a_second_grant_or_one_without_a_session(void) {
    lock(second, CHUNK);
    grant(first, CHUNK);
    CHECK(is_held_by(0, CHUNK));
    lock(reconnect(7, 1), CHUNK);
    CHECK(is_held_by(0, CHUNK));
}

static void later_locks_displace_only_an_expired_one(void) {
    for (uint64_t i = 0; i <= PROBED_SLOTS; i++) {
        lock(i == 0 ? first : second, CHUNK + i * CHUNK_LOCK_SLOTS);
    }
    CHECK(is_held_by(7, CHUNK) && is_held_by(8, CHUNK + CHUNK_LOCK_SLOTS));
    CHECK(is_held_by(0, CHUNK + PROBED_SLOTS * CHUNK_LOCK_SLOTS));
    test_time += RELEASABLE_SECONDS * SECOND;
    lock(second, CHUNK + 1);
    CHECK(is_held_by(8, CHUNK + 1));
}

static void each_unlock_of_a_batch_is_checked_and_that_of_a_client_never_passes(void) {
    uint8_t bytes[3][UNLOCK_BYTES] = {0};
    for (uint64_t i = 0; i < 3; i++) {
        lock(i == 1 ? second : first, CHUNK + i);
        build_unlock(bytes[i], 7, CHUNK + i);
    }
    deliver(own, (uint8_t *) bytes, sizeof bytes);
    CHECK(decode(bytes[0], 4) != ANTOAN_NOP && decode(bytes[1], 4) == ANTOAN_NOP && decode(bytes[2], 4) != ANTOAN_NOP);
    CHECK(!passes(second, 7, CHUNK));
}

static void request_removal(uint32_t session) {
    uint8_t bytes[REMOVAL_BYTES] = {0};
    encode(bytes, (uint64_t) CLTOMA_SESSION_COMMAND << 32 | 5, HEADER_BYTES);
    encode(bytes + HEADER_BYTES + 1, session, 4);
    deliver(first, bytes, sizeof bytes);
}

/* Returns the session that is reported to the agent, or 0. */
static int64_t answer_removal(uint8_t result) {
    event_count = 0;
    offer(first, CLTOMA_SESSION_COMMAND + 1, 1, 0, result, 1);
    CHECK(event_count == 0 || (events->kind == SESSION_REMOVED && events->connection >> 16 == INADDR_LOOPBACK));
    return event_count == 0 ? 0 : events->value;
}

static void client_cannot_claim_a_removal_that_mfsmaster_has_refused(void) {
    request_removal(8);
    CHECK(answer_removal(42) == 0);
    request_removal(9);
    request_removal(8);
    CHECK(answer_removal(STATUS_OK) == 0 && answer_removal(42) == 0);
    request_removal(9);
    CHECK(answer_removal(STATUS_OK) == 9);
}

static void every_session_up_to_the_limit_is_fenced(void) {
    control_fence_sessions(&agent, NULL, 0);
    control_fence_up_to(&agent, 5);
    reconnect(5, STATUS_UNKNOWN_SESSION);
    CHECK(control_fenced_refusals(&agent, 5) == 1);
    CHECK(close(peers[--peer_count].fd) == 0);
    reconnect(6, STATUS_UNKNOWN_SESSION);
    CHECK(control_refusals(&agent, 6) == 1 && control_fenced_refusals(&agent, 6) == 0);
}

static void run(const char *name, void (*test)(void)) {
    char directory[] = "/tmp/mfsha-interposer-XXXXXX";
    printf("%s\n", name);
    CHECK(fflush(stdout) == 0 && mkdtemp(directory) != NULL && chdir(directory) == 0);
    const pid_t child = fork();
    if (child == 0) {
        alarm(TIMEOUT_MILLIS / 1000);
        start_unattached();
        attach();
        CHECK(fclose(entries) == 0 && (entries = fopen(CHANGELOG, "a")) != NULL);
        first = reconnect(7, STATUS_OK);
        second = reconnect(8, STATUS_OK);
        own = accept_peer(AGENT);
        test();
        _exit(0);
    }
    int result;
    CHECK(waitpid(child, &result, 0) == child);
    remove(CHANGELOG);
    CHECK(rmdir(directory) == 0 && result == 0);
}

#define RUN(test) run(#test, test)

int main(void) {
    RUN(lock_belongs_to_the_session_that_got_the_grant);
    RUN(late_unlock_does_not_release_the_next_lock);
    RUN(lock_that_is_about_to_expire_is_not_released);
    RUN(lock_has_no_holder_after_a_second_grant_or_one_without_a_session);
    RUN(later_locks_displace_only_an_expired_one);
    RUN(each_unlock_of_a_batch_is_checked_and_that_of_a_client_never_passes);
    RUN(client_cannot_claim_a_removal_that_mfsmaster_has_refused);
    RUN(every_session_up_to_the_limit_is_fenced);
    return 0;
}
