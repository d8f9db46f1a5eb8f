/*
 * Tests the rules for queries, early opens and reply records; each test in a process of its own. A payload is written
 * as a list of VALUE[:BYTES], with four bytes by default. "@CTIME" stands for attributes. The message ID is omitted.
 */
#include "interposer_fixture.h"

#include <signal.h>
#include <stdarg.h>
#include <sys/wait.h>

#define SESSION 7
#define CLIENT_VERSION "0x43b04"
#define RECONNECTION "0:60 3:1 7 " CLIENT_VERSION
#define CLTOMA_FUSE_STATFS 402
#define MATOAN_METACHANGES_LOG 51
#define MESSAGE_BYTES 256
#define RECORD_BYTES sizeof(struct reply_record)
#define CHANGELOG "changelog.0.mfs"

static struct peer *mount;
static uint8_t received[STREAM_BYTES];
static struct reply_record taken[RING_RECORDS];

struct exchange {
    uint32_t type;
    const char *request, *reply;
};

/* Directory 10 contains the file 20, which has the chunk 30 and the ctime 500. */
static const struct exchange LOOKUP = {CLTOMA_FUSE_LOOKUP, "10", "20 @500 0:2"},
                             LOOKUP_WITH_CHUNK = {CLTOMA_FUSE_LOOKUP, "10", "20 @500 0:2 2:1 30:8 1 0:14"},
                             LOOKUP_IN_ROOT = {CLTOMA_FUSE_LOOKUP, "1", "20 @500 0:2"},
                             MISSING_NAME = {CLTOMA_FUSE_LOOKUP, "10", "3:1"},
                             MISSING_IN_ROOT = {CLTOMA_FUSE_LOOKUP, "1", "3:1"},
                             GETATTR = {CLTOMA_FUSE_GETATTR, "20", "@500"},
                             ROOT_ATTRIBUTES = {CLTOMA_FUSE_GETATTR, "1", "@500"},
                             MISSING_INODE = {CLTOMA_FUSE_GETATTR, "20", "3:1"},
                             NAMES = {CLTOMA_FUSE_READDIR, "10 0 1 0 0:1 9 0:8", "0:8 1:1 97:1 20 1:1"},
                             LISTING = {CLTOMA_FUSE_READDIR, "10 0 30 0:120 1:1 9 0:8", "0:8 1:1 97:1 20 @500"},
                             OPEN = {CLTOMA_FUSE_OPEN, "20 0 1 0 1:1", "0:1 @500"},
                             READ = {CLTOMA_FUSE_READ_CHUNK, "20 0", "2:1 5:8 30:8 1 0:28"},
                             MKDIR = {CLTOMA_FUSE_MKDIR, "10", "20 @500"};

#define CREATION "1|CREATE(10,a,2,493,0,0,0,0):20"
#define UNRELATED "1|LENGTH(99,0,1)"

static size_t build(uint8_t *bytes, uint32_t type, uint32_t id, const char *fields) {
    size_t length = HEADER_BYTES + 4;
    memset(bytes, 0, MESSAGE_BYTES);
    for (char *end; *fields != '\0'; fields = end + (*end == ' ')) {
        const bool is_attributes = *fields == '@';
        const uint64_t value = strtoull(fields + is_attributes, &end, 0);
        const size_t size = *end == ':' ? strtoul(end + 1, &end, 10) : 4;
        encode(bytes + length + (is_attributes ? 19 : 0), value, size > 8 ? 0 : (int) size);
        length += is_attributes ? 36 : size;
    }
    encode(bytes, (uint64_t) type << 32 | (length - HEADER_BYTES), HEADER_BYTES);
    encode(bytes + HEADER_BYTES, id, 4);
    return length;
}

/* Sends bytes, which mfsmaster reads in pieces of three. */
static void deliver(struct peer *peer, const void *bytes, size_t length) {
    CHECK(send(peer->remote, bytes, length, 0) == (ssize_t) length);
    for (ssize_t count; length > 0; length -= (size_t) count) {
        await_input(peer->fd);
        CHECK((count = read(peer->fd, (char[3]) {0}, 3)) > 0);
    }
}

static void request(struct peer *peer, uint32_t type, uint32_t id, const char *fields) {
    uint8_t bytes[MESSAGE_BYTES];
    deliver(peer, bytes, build(bytes, type, id, fields));
}

/* Lets mfsmaster write a message, and returns whether it was sent. */
static bool offer(struct peer *peer, uint32_t type, uint32_t id, const char *fields) {
    const size_t end = output_end(peer);
    CHECK(peer->message_count < MAX_MESSAGES);
    peer->ends[peer->message_count++] = end + build(outputs[peer - peers] + end, type, id, fields);
    write_output(peer);
    return peer->written == output_end(peer);
}

__attribute__((format(printf, 1, 2))) static void append(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    CHECK(fprintf(entries, "%ld: ", next_version++) > 0 && vfprintf(entries, format, arguments) > 0);
    CHECK(fputc('\n', entries) == '\n');
    va_end(arguments);
}

static void release(int64_t version) {
    set_condition(0, version);
    turn();
}

static bool passes_to(struct peer *peer, struct exchange exchange) {
    request(peer, exchange.type, 1, exchange.request);
    return offer(peer, exchange.type + 1, 1, exchange.reply);
}

/* Returns whether a reply is sent at once. Then releases all entries, after which it must have been sent. */
static bool passes(struct exchange exchange) {
    const bool passed = passes_to(mount, exchange);
    release(next_version);
    CHECK(mount->written == output_end(mount));
    receive_all(mount, received);
    return passed;
}

static bool waits_for(struct exchange exchange, const char *entry) {
    append("%s", entry);
    return !passes(exchange);
}

/* The first four bytes of a registration and of its reply take the place of the message ID. */
static struct peer *register_peer(struct peer *peer, const char *registration, const char *reply) {
    request(peer, CLTOMA_FUSE_REGISTER, 0, registration);
    CHECK(offer(peer, MATOCL_FUSE_REGISTER, 0, reply));
    return peer;
}

static struct peer *second_mount(void) {
    return register_peer(accept_peer(CLIENT), "0:60 2:1 " CLIENT_VERSION " 0:8", "8 0:49");
}

/* Replaces the mount, which must be the last peer, with a connection that has not registered. */
static void reconnect(void) {
    CHECK(close(mount->fd) == 0 && close(mount->remote) == 0 && mount == &peers[--peer_count]);
    mount = accept_peer(CLIENT);
}

static void change(struct exchange exchange, const char *entry) {
    request(mount, exchange.type, 1, exchange.request);
    append("%s", entry);
    CHECK(!offer(mount, exchange.type + 1, 1, exchange.reply));
}

static size_t take_records(void) {
    return (size_t) control_take_records(&agent, taken) / RECORD_BYTES;
}

static bool is_record(const struct reply_record *record, uint32_t session, int64_t version) {
    return be32toh(record->type) == REPLY_RECORD && be32toh(record->length) == RECORD_BYTES - HEADER_BYTES
        && be32toh(record->session) == session && be64toh(record->version) == (uint64_t) version;
}

/* Queries */

static void query_of_an_inode_waits_for_each_change_of_it_and_of_no_other(void) {
    const struct exchange queries[] = {LOOKUP, GETATTR, LISTING, OPEN, READ, {CLTOMA_FUSE_READLINK, "20", "2 0:2"},
        {CLTOMA_FUSE_ACCESS, "20 0 1 0 5:2", "0:1"}, {CLTOMA_FUSE_GETXATTR, "20", "1 0:1"},
        {CLTOMA_FUSE_GETXATTR, "20", "38:1"}, {CLTOMA_FUSE_GETFACL, "20", "0:12"}, {CLTOMA_FUSE_GETFACL, "20", "38:1"}};
    const char *const changes[] = {"1|CREATE(%d,a,1,0,0,0,0,0):9", "1|CREATE(9,20,1,0,0,0,0,0):%d", "1|UNLINK(%d,a):9",
        "1|UNLINK(9,a):%d", "1|WRITE(%d,0,1,1):9", "1|LENGTH(%d,20,1)", "1|ATTR(%d,0,0,0,0,0,0,0)", "1|TRUNC(%d,0):9",
        "1|AMTIME(%d,1,1,1)", "1|MOVE(9,a,9,b):%d", "1|MOVE(9,a,9,b,0):%d", "1|MOVE(%d,a,%d,b):9", "1|PURGE(%d)",
        "1|MOVE(%d,a,%d,b,0):9", "1|SYMLINK(%d,a,b,0,0):9", "1|SYMLINK(9,a,b,0,0):%d", "1|LINK(%d,9,a)",
        "1|LINK(9,%d,a)", "1|SETXATTR(%d,a,,0)", "1|SETACL(%d,0,0,1,0,0,0,0,0,0,)"};
    for (size_t i = 0; i < LENGTH_OF(queries) * LENGTH_OF(changes); i++) {
        for (int inode = 20; inode <= 21; inode++) {
            append(changes[i % LENGTH_OF(changes)], inode, inode);
            CHECK(passes(queries[i / LENGTH_OF(changes)]) == (inode != 20));
        }
    }
}

static void query_passes_as_soon_as_its_own_entry_is_released(void) {
    append("1|LENGTH(20,0,1)");
    append(UNRELATED);
    CHECK(!passes_to(mount, GETATTR));
    release(next_version - 1);
    CHECK(mount->written == output_end(mount));
}

static void query_waits_for_the_lease_and_for_earlier_replies(void) {
    change(MKDIR, UNRELATED);
    CHECK(!passes(GETATTR));
    control_set_lease(&agent, 0);
    CHECK(!passes_to(mount, GETATTR));
}

static void keep_alive_does_not_hold_up_a_query(void) {
    append(UNRELATED);
    CHECK(offer(mount, ANTOAN_NOP, 0, "") && offer(mount, MATOCL_FUSE_TIME_SYNC, 0, "0:8") && passes(GETATTR));
}

static void found_name_waits_for_the_permissions_of_its_directory_but_not_for_other_names(void) {
    CHECK(waits_for(LOOKUP, "1|ATTR(10,0,0,0,0,0,0,0)") && waits_for(LOOKUP, "1|SETACL(10,0,0,1,0,0,0,0,0,0,)"));
    CHECK(waits_for(LOOKUP, "1|MOVE(9,a,9,b,0):10") && !waits_for(LOOKUP, "1|UNLINK(10,b):21"));
}

static void missing_name_and_list_of_names_wait_only_for_their_directory(void) {
    CHECK(waits_for(MISSING_NAME, "1|UNLINK(10,b):21") && !waits_for(MISSING_NAME, UNRELATED));
    CHECK(waits_for(NAMES, "1|UNLINK(10,b):21") && !waits_for(NAMES, "1|LENGTH(20,0,1)"));
}

static void location_of_a_chunk_waits_for_that_chunk(void) {
    const char *const changes[] = {"1|UNLOCK(%d)", "1|SETVERSION(%d,2)", "1|WRITE(9,0,1,1):%d", "1|TRUNC(9,0):%d",
        "1|CHUNKADD(%d,1,0)", "1|CHUNKDEL(%d,1)"};
    for (size_t i = 0; i < 2 * LENGTH_OF(changes); i++) {
        for (int chunk = 30; chunk <= 31; chunk++) {
            append(changes[i / 2], chunk);
            CHECK(passes(i % 2 == 0 ? READ : LOOKUP_WITH_CHUNK) == (chunk != 30));
        }
    }
}

static void attributes_wait_for_a_rename_at_their_ctime(void) {
    CHECK(waits_for(GETATTR, "500|MOVE(9,a,9,b):21") && !waits_for(GETATTR, "501|MOVE(9,a,9,b):21"));
}

static void root_of_a_mount_stands_for_any_directory(void) {
    CHECK(waits_for(MISSING_IN_ROOT, "1|UNLINK(9,b):21") && waits_for(LOOKUP_IN_ROOT, "1|ATTR(9,0,0,0,0,0,0,0)"));
    CHECK(waits_for(ROOT_ATTRIBUTES, "500|UNLINK(9,b):21") && waits_for(ROOT_ATTRIBUTES, "1|AMTIME(9,1,500,500)"));
    CHECK(waits_for(ROOT_ATTRIBUTES, "1|SETACL(9,0,0,1,0,0,0,0,0,0,)"));
    CHECK(!waits_for(ROOT_ATTRIBUTES, "501|UNLINK(9,b):21") && !waits_for(LOOKUP_IN_ROOT, "501|UNLINK(9,b):21"));
}

static void error_waits_for_every_visible_change(void) {
    CHECK(waits_for(MISSING_INODE, "1|EMPTYTRASH(5):1,0,20") && waits_for(MISSING_INODE, "1|EMPTYSUSTAINED(5):1,20"));
    CHECK(!waits_for(MISSING_INODE, "1|ACCESS(20)") && !waits_for(MISSING_INODE, "1|RELEASE(7,20)"));
    CHECK(!waits_for(MISSING_INODE, "1|ACQUIRE(7,20)") && !waits_for(GETATTR, "1|EMPTYTRASH(5):1,0,21"));
}

static void entries_that_any_host_can_cause_make_no_query_wait(void) {
    CHECK(!waits_for(GETATTR, "1|CSDBOP(4,172818463,9422,0)") && !waits_for(LOOKUP, "1|CSDBOP(0,172818463,9422,0)"));
    CHECK(!waits_for(GETATTR, "1|SESCHANGED(7,#1,1,1,0000,999,999,999,999,0xFFFF,0,9,0x00000000,172818503,/mnt)"));
}

static void unknown_or_malformed_entry_makes_all_queries_wait(void) {
    const char *const barriers[] = {"1|SETEATTR(9,0,1,0):1,0,0", "1|MOVE(8,a,9,b):21", "1|MOVE(9,a,9,b,1):0",
        "1|LENGTH(9,0,1,1)", "1|LENGTH(x,0,1)", "1|UNLOCK()", "1|UNLINK(9,a)", "1|LENGTH(9,0,1", "|ACCESS(9)",
        "1|ACQUIRE(7)", "1|UNLOCK(18446744073709551617)", "1|AN_OPERATION_WITH_A_VERY_LONG_NAME(9)"};
    for (size_t i = 0; i < LENGTH_OF(barriers); i++) {
        CHECK(waits_for(GETATTR, barriers[i]));
    }
    append("1|SETXATTR(9,a,%0*d,0)", 2 * LINE_BYTES, 0);
    CHECK(!passes(GETATTR) && !waits_for(GETATTR, UNRELATED));
}

static void first_entry_stands_for_the_replayed_entries(void) {
    CHECK(dependencies_of_reply(&(struct request) {.type = CLTOMA_FUSE_READLINK, .inode = 20}, (struct reply) {0})
        == next_version);
}

static void writing_request_and_unknown_reply_wait_for_all_entries(void) {
    const struct exchange others[] = {{CLTOMA_FUSE_OPEN, "20 0 1 0 3:1", OPEN.reply},
        {CLTOMA_FUSE_OPEN, "20 0 1 0 9:1", OPEN.reply}, {CLTOMA_FUSE_OPEN, OPEN.request, "0:1"},
        {CLTOMA_FUSE_OPEN, OPEN.request, "0"}, {CLTOMA_FUSE_ACCESS, "20 0 1 0 2:2", "0:1"},
        {CLTOMA_FUSE_GETATTR, "20", "@500 0:1"}, {CLTOMA_FUSE_LOOKUP, "10", "20 @500"},
        {CLTOMA_FUSE_READ_CHUNK, "20", "2:1 5:8 30:8 1 0:10"}, {CLTOMA_FUSE_READDIR, LISTING.request, "0:8 255:1"},
        {CLTOMA_FUSE_READDIR, "10 0 1 0 4:1 9 0:8", NAMES.reply}, {CLTOMA_FUSE_STATFS, "", "0:36"},
        {CLTOMA_FUSE_MKDIR, "10", "5:1"}};
    for (size_t i = 0; i < LENGTH_OF(others); i++) {
        CHECK(waits_for(others[i], "1|ACCESS(9)") && !waits_for(GETATTR, UNRELATED));
    }
}

/* Untrusted clients */

/* Checks that the mount waits for all entries and gets no records, unlike the first peer. Then reconnects. */
static void check_opaque(void) {
    change(MKDIR, CREATION);
    release(next_version);
    append("1|ACCESS(9)");
    CHECK(take_records() == 0 && passes_to(&peers[0], GETATTR) && !passes(GETATTR));
    reconnect();
}

static void malformed_stream_makes_only_that_client_wait(void) {
    mount = second_mount();
    request(mount, CLTOMA_FUSE_GETATTR, 2, "0:3");
    check_opaque();
    request(register_peer(mount, RECONNECTION, "0:1"), CLTOMA_FUSE_GETATTR, 0, "20");
    check_opaque();
    request(register_peer(mount, RECONNECTION, "0:1"), CLTOMA_FUSE_READDIR, 2, "10 0 0 1:1");
    check_opaque();
    deliver(register_peer(mount, RECONNECTION, "0:1"), "\0\0\1\230\377\377\377\377", HEADER_BYTES);
    check_opaque();
    register_peer(mount, "0:60 3:1 7 0x50000", "0:1");
    check_opaque();
}

static void overlapping_requests_of_a_thread_make_only_that_client_wait(void) {
    mount = second_mount();
    request(mount, CLTOMA_FUSE_READ_CHUNK, 2, "20");
    request(mount, CLTOMA_FUSE_READ_CHUNK, 2, "21");
    check_opaque();
    request(register_peer(mount, RECONNECTION, "0:1"), CLTOMA_FUSE_STATFS, 2, "");
    request(mount, CLTOMA_FUSE_GETATTR, 2, "20");
    CHECK(offer(mount, CLTOMA_FUSE_STATFS + 1, 2, "0:36"));
    check_opaque();
}

static void repeated_read_of_a_chunk_is_tolerated(void) {
    request(mount, READ.type, 1, READ.request);
    append(UNRELATED);
    CHECK(passes_to(mount, READ) && !offer(mount, READ.type + 1, 1, READ.reply));
    release(next_version);
    CHECK(!waits_for(GETATTR, UNRELATED));
}

static void client_cannot_claim_a_session_that_mfsmaster_has_not_granted(void) {
    mount = register_peer(accept_peer(CLIENT), RECONNECTION, "35:1");
    check_opaque();
    request(mount, CLTOMA_FUSE_REGISTER, 0, "0:60 1:1"); /* The random reply to this request ends like a success. */
    register_peer(mount, RECONNECTION, "0:28");
    check_opaque();
    register_peer(register_peer(mount, "0:60 3:1 8 " CLIENT_VERSION, "0:1"), RECONNECTION, "0:1");
    check_opaque();
    request(mount, CLTOMA_FUSE_REGISTER, 0, RECONNECTION);
    check_opaque();
}

static void only_refused_reconnections_are_counted_for_their_session(void) {
    CHECK(control_refusals(&agent, 7) == 0);
    register_peer(register_peer(accept_peer(CLIENT), RECONNECTION, "1:1"), RECONNECTION, "1:1");
    register_peer(accept_peer(CLIENT), RECONNECTION, "0:1");
    CHECK(control_refusals(&agent, 7) == 2 && control_refusals(&agent, 7 + REFUSAL_SLOTS) == 0);
}

/* Returns whether a new connection gets the reply to its registration. */
static bool is_answered(const char *registration, const char *reply) {
    reconnect();
    return register_peer(mount, registration, reply)->unread > 0;
}

static void only_the_client_of_a_fenced_session_does_not_learn_that_it_is_unknown(void) {
    const char *other = "0:60 3:1 8 " CLIENT_VERSION;
    CHECK(!is_answered(other, "35:1")); /* The agent has not set the list yet. */
    control_fence_sessions(&agent, (int64_t[]) {9, SESSION}, 2);
    CHECK(!is_answered(RECONNECTION, "35:1") && !is_answered(RECONNECTION, "0:8 35:1"));
    CHECK(control_refusals(&agent, SESSION) == 2);
    CHECK(is_answered(other, "35:1") && is_answered(RECONNECTION, "0:1") && is_answered(RECONNECTION, "1:1"));
    CHECK(is_answered("0:60 2:1 " CLIENT_VERSION " 0:8", "7 0:48 35:1"));
    control_fence_sessions(&agent, (int64_t[]) {9}, 1);
    CHECK(is_answered(RECONNECTION, "35:1"));
    CHECK(control_refusals(&agent, SESSION) == 4 && control_fenced_refusals(&agent, SESSION) == 2);
}

static void session_has_the_peer_of_its_last_accepted_registration(void) {
    struct peer *other = accept_peer(CLIENT);
    struct sockaddr_in name;
    CHECK(getsockname(other->remote, (struct sockaddr *) &name, &(socklen_t) {sizeof name}) == 0);
    const int64_t first = control_peer_of(&agent, SESSION);
    register_peer(other, RECONNECTION, "1:1");
    CHECK(first != 0 && control_peer_of(&agent, SESSION) == first);
    register_peer(other, RECONNECTION, "0:1");
    CHECK(control_peer_of(&agent, SESSION) == ((int64_t) ntohl(name.sin_addr.s_addr) << 16 | ntohs(name.sin_port)));
    CHECK(control_peer_of(&agent, SESSION + 1) == 0 && control_peer_of(&agent, SESSION + PEER_SLOTS) == 0);
}

static void registration_with_a_password_is_followed(void) {
    reconnect();
    register_peer(register_peer(mount, "0:60 1:1", "0:28"), "0:60 2:1 " CLIENT_VERSION " 0:24", "9 0:49");
    change(MKDIR, CREATION);
    CHECK(take_records() == 1 && is_record(taken, 9, next_version - 1));
}

static void only_requests_beyond_the_table_of_threads_wait_for_all_entries(void) {
    append(UNRELATED);
    for (uint32_t i = 1; i <= MAX_THREADS + 1; i++) {
        request(mount, GETATTR.type, i * MAX_THREADS, GETATTR.request);
    }
    for (uint32_t i = 1; i <= MAX_THREADS + 1; i++) {
        CHECK(offer(mount, GETATTR.type + 1, i * MAX_THREADS, GETATTR.reply) == (i <= MAX_THREADS));
    }
    release(next_version);
    CHECK(!waits_for(GETATTR, UNRELATED));
}

/* Early opens */

static bool opens_early(int seconds, int inode) {
    char fields[32];
    snprintf(fields, sizeof fields, "%d 0 1 0 1:1", inode);
    append("%d|ACQUIRE(%d,%d)", seconds, SESSION, inode);
    return passes((struct exchange) {OPEN.type, fields, OPEN.reply});
}

static void open_is_early_only_near_a_released_open_of_its_session(void) {
    CHECK(!opens_early(1, 640) && opens_early(1, 767) && opens_early(1, 576));
    CHECK(!opens_early(1, 832) && !opens_early(1, 511));
    append("1|ACQUIRE(7,2000)");
    CHECK(!opens_early(1, 2001));
    append("1|ACQUIRE(8,3000)");
    append("1|CREATE(10,a,1,0,0,0,0,0):3001");
    append("1|ACQUIRE(7,3001)");
    release(next_version);
    CHECK(!opens_early(1, 3002));
}

static void open_is_early_only_while_the_agent_allows_it(void) {
    CHECK(!opens_early(1, 20) && control_allow_early_opens(&agent, 0) == 0 && !opens_early(1, 21));
}

static void range_expires_by_time_and_by_newer_ranges(void) {
    CHECK(!opens_early(1, 20) && opens_early(2, 21) && opens_early(3, 22) && !opens_early(5, 23));
    for (int others = 31; others <= 32; others++) {
        for (int i = 0; i < others; i++) {
            append("5|ACQUIRE(%d,999)", 100 + i);
        }
        CHECK(opens_early(5, others) == (others == 31));
    }
}

static void checkpoint_resets_the_ranges_and_their_time(void) {
    CHECK(!opens_early(1000, 20));
    const pid_t child = fork();
    if (child == 0) {
        _exit(0);
    }
    CHECK(waitpid(child, NULL, 0) == child && !opens_early(1, 21) && opens_early(1, 22) && !opens_early(3, 23));
}

/* Reply records */

static void record_has_the_session_the_entry_and_the_reply(void) {
    request(mount, CLTOMA_FUSE_UNLINK, 5, "10");
    append("1|UNLINK(10,a):20");
    append("1|UNLINK(10,b):21");
    append(CREATION);
    CHECK(!offer(mount, CLTOMA_FUSE_UNLINK + 1, 5, "20"));
    release(next_version);
    CHECK(take_records() == 1 && is_record(taken, SESSION, next_version - 3) && be32toh(taken->checksum) == 0x92cf0eed);
    CHECK(be16toh(taken->reply_type) == CLTOMA_FUSE_UNLINK + 1 && be16toh(taken->reply_length) == 8);
    CHECK(memcmp(taken->reply, (uint8_t[MAX_RECORDED_REPLY]) {0, 0, 0, 5, 0, 0, 0, 20}, MAX_RECORDED_REPLY) == 0);
}

static void next_reply_to_the_same_thread_causes_one_receipt(void) {
    change(MKDIR, CREATION);
    request(mount, GETATTR.type, 2, GETATTR.request);
    CHECK(!offer(mount, GETATTR.type + 1, 2, GETATTR.reply) && take_records() == 1);
    CHECK(!passes((struct exchange) {CLTOMA_FUSE_STATFS, "", "0:36"}) && passes(GETATTR));
    CHECK(take_records() == 1 && is_record(taken, SESSION, next_version - 1) && taken->reply_length == 0);
}

static void disconnection_gets_a_record_only_if_the_client_has_closed_its_own_session(void) {
    request(second_mount(), CLTOMA_FUSE_REGISTER, 0, "0:60 6:1 7 0:8");
    append("1|SESDISCONNECTED(7)");
    append("1|SESDISCONNECTED(8)");
    CHECK(take_records() == 0);
    request(mount, CLTOMA_FUSE_REGISTER, 0, "0:60 6:1 7 0:8");
    append("1|SESDISCONNECTED(7)");
    append("1|SESDISCONNECTED(7)");
    CHECK(take_records() == 1 && is_record(taken, SESSION, next_version - 2) && taken->checksum != 0);
}

static void failure_and_long_reply_get_no_record(void) {
    change((struct exchange) {CLTOMA_FUSE_LINK, "20", "5:1"}, "1|LINK(20,10,a)");
    change((struct exchange) {CLTOMA_TRASH_RECOVER, "20", "45 0:45"}, "1|TRASH_RECOVER(20,1,a,0,0,0,0):(b)");
    CHECK(take_records() == 0);
}

static void library_client_gets_no_record(void) {
    request(mount, CLTOMA_PATH_LOOKUP, 1, "1");
    change(MKDIR, CREATION);
    CHECK(take_records() == 0);
}

static void reply_gets_no_record_if_its_entry_is_in_doubt(void) {
    const struct {
        const char *text;
        int count;
    } others[] = {{"1|LINK(20,10,b)", 1}, {"damaged", 1}, {UNRELATED, RECENT_ENTRIES}, {"", 0}};
    for (size_t i = 0; i < LENGTH_OF(others); i++) {
        request(mount, CLTOMA_FUSE_LINK, 1, "20");
        for (int j = 0; j < others[i].count; j++) {
            append("%s", others[i].text);
        }
        append("1|LINK(20,10,a)");
        CHECK(!offer(mount, CLTOMA_FUSE_LINK + 1, 1, "20 @1") && take_records() == (others[i].count == 0));
    }
}

static void append_of_an_empty_file_does_not_claim_the_entry_of_another_append(void) {
    struct peer *other = second_mount();
    request(mount, CLTOMA_FUSE_APPEND_SLICE, 1, "0:1 20 21 0 9 0 1 0");
    request(other, CLTOMA_FUSE_APPEND_SLICE, 1, "0:1 20 22 0 9 0 1 0");
    append("1|APPEND(20,22,0,0)");
    CHECK(!offer(mount, CLTOMA_FUSE_APPEND_SLICE + 1, 1, "0:1"));
    CHECK(!offer(other, CLTOMA_FUSE_APPEND_SLICE + 1, 1, "0:1"));
    CHECK(take_records() == 1 && is_record(taken, 8, next_version - 1));
}

/* Adds records whose versions are their numbers in the ring. */
static void add_records(int count) {
    while (count-- > 0) {
        records_add_receipt(SESSION, (int64_t) ring->count);
    }
}

/* Checks that bytes start with consecutive records of add_records, and returns the rest. */
static const uint8_t *skip_records(const uint8_t *bytes, uint64_t first, size_t count) {
    for (struct reply_record record; count-- > 0; bytes += RECORD_BYTES) {
        CHECK(is_record(memcpy(&record, bytes, RECORD_BYTES), SESSION, (int64_t) first++));
    }
    return bytes;
}

static const uint8_t *skip_entry(const uint8_t *bytes, uint32_t id) {
    uint8_t expected[MESSAGE_BYTES];
    const size_t length = build(expected, MATOAN_METACHANGES_LOG, id, "");
    CHECK(memcmp(bytes, expected, length) == 0);
    return bytes + length;
}

static struct peer *accept_standby(void) {
    struct peer *standby = accept_peer(METALOGGER);
    request(standby, ANTOAN_NOP, REPLY_RECORD, "");
    return standby;
}

/* Receives all pending output of a metalogger, and returns its end. */
static const uint8_t *drain(struct peer *peer) {
    uint8_t *end = received;
    do {
        peer->space = 4099;
        turn();
        end += receive_all(peer, end);
    } while (peer->written < output_end(peer));
    return end;
}

static void records_precede_their_entries_wherever_a_write_ends(void) {
    struct peer *standby = accept_standby();
    for (size_t space = 0; space < 4 * RECORD_BYTES; space++) {
        const uint64_t first = ring->count;
        standby->space = space;
        add_records(2);
        offer(standby, MATOAN_METACHANGES_LOG, 1, "");
        add_records(1);
        offer(standby, MATOAN_METACHANGES_LOG, 2, "");
        const size_t before = space > 2 * RECORD_BYTES ? 2 : 3;
        const uint8_t *end = drain(standby), *rest = skip_entry(skip_records(received, first, before), 1);
        CHECK(skip_entry(skip_records(rest, first + before, 3 - before), 2) == end);
    }
}

static void overrun_of_the_ring_drops_only_whole_records(void) {
    struct peer *standby = accept_standby();
    standby->space = 9;
    add_records(2);
    CHECK(!offer(standby, MATOAN_METACHANGES_LOG, 1, ""));
    add_records(RING_RECORDS + 5);
    const uint8_t *end = drain(standby);
    CHECK(skip_entry(skip_records(skip_records(received, 0, 1), 7, RING_RECORDS), 1) == end);
}

static void ordinary_metalogger_gets_no_records(void) {
    struct peer *metalogger = accept_peer(METALOGGER);
    request(metalogger, ANTOAN_NOP, 0, "");
    request(metalogger, ANTOAN_NOP, REPLY_RECORD, "");
    add_records(1);
    CHECK(offer(metalogger, MATOAN_METACHANGES_LOG, 1, ""));
    const uint8_t *end = drain(metalogger);
    CHECK(skip_entry(received, 1) == end);
}

static void agent_takes_each_record_once_and_tolerates_any_count(void) {
    add_records(3);
    CHECK(take_records() == 3 && take_records() == 0);
    add_records(RING_RECORDS);
    CHECK(take_records() == RING_RECORDS - 1); /* The interposer could be overwriting the oldest one. */
    skip_records((const uint8_t *) taken, 4, RING_RECORDS - 1);
    const uint64_t counts[] = {0, UINT64_MAX, 5, INT64_MAX};
    for (size_t i = 0; i < LENGTH_OF(counts); i++) {
        ring->count = counts[i];
        CHECK(take_records() < RING_RECORDS);
    }
}

/* The owners of chunk locks */

#define GRANT "2:1 0:8 30:8 1"

/* Logs the lock of a chunk, and returns whether its record lists these sessions. "" stands for no record. */
static bool has_owners(int inode, int index, const char *expected) {
    char listed[128] = "";
    take_records();
    const uint32_t before = (uint32_t) (clock_nanos(CLOCK_BOOTTIME) / MILLISECOND);
    append("1|WRITE(%d,%d,0,0):30", inode, index);
    const uint32_t elapsed = (uint32_t) (clock_nanos(CLOCK_BOOTTIME) / MILLISECOND) - before;
    if (take_records() > 0) {
        const uint64_t count = decode(taken->reply, 4);
        CHECK(is_record(taken, 0, next_version - 1) && be16toh(taken->reply_type) == MATOCL_FUSE_WRITE_CHUNK);
        CHECK(count > 0 && be16toh(taken->reply_length) == 8 + 4 * count);
        CHECK((uint32_t) decode(taken->reply + 4 + 4 * count, 4) - before <= elapsed);
        for (uint64_t i = 1; i <= count; i++) {
            sprintf(listed + strlen(listed), i == 1 ? "%lu" : " %lu", decode(taken->reply + 4 * i, 4));
        }
    }
    return strcmp(listed, expected) == 0;
}

static void lock_lists_the_sessions_with_an_unanswered_request_for_its_position(void) {
    struct peer *other = second_mount();
    CHECK(has_owners(20, 3, ""));
    request(mount, CLTOMA_FUSE_WRITE_CHUNK, 1, "20 3 0:1");
    request(mount, CLTOMA_FUSE_WRITE_CHUNK, 2, "20 3 0:1");
    request(other, CLTOMA_FUSE_WRITE_CHUNK, 1, "20 4 0:1");
    CHECK(has_owners(20, 3, "7") && has_owners(20, 4, "8") && has_owners(21, 3, ""));
    request(other, CLTOMA_FUSE_WRITE_CHUNK, 2, "20 3 0:1");
    offer(mount, MATOCL_FUSE_WRITE_CHUNK, 1, GRANT);
    CHECK(has_owners(20, 3, "8 7"));
    offer(mount, MATOCL_FUSE_WRITE_CHUNK, 2, "11:1");
    CHECK(has_owners(20, 3, "8"));
    CHECK(close(other->fd) == 0);
    CHECK(has_owners(20, 3, ""));
}

static void lock_gets_no_record_if_an_opaque_client_may_own_it(void) {
    struct peer *other = second_mount();
    request(mount, CLTOMA_FUSE_WRITE_CHUNK, 1, "20 0 0:1");
    request(mount, CLTOMA_FUSE_WRITE_CHUNK, 2, "21 0 0:1");
    request(other, CLTOMA_FUSE_REGISTER, 0, RECONNECTION);
    request(other, CLTOMA_FUSE_WRITE_CHUNK, 1, "20 0 0:1");
    CHECK(has_owners(20, 0, "") && has_owners(21, 0, "7"));
    offer(other, MATOCL_FUSE_WRITE_CHUNK, 1, GRANT);
    CHECK(has_owners(20, 0, "7"));
}

static void client_with_unlisted_requests_may_own_every_lock_until_they_are_answered(void) {
    request(second_mount(), CLTOMA_FUSE_WRITE_CHUNK, 1, "20 0 0:1");
    for (uint32_t id = 1; id <= MAX_WRITES + 1; id++) {
        CHECK(has_owners(20, 0, "8"));
        request(mount, CLTOMA_FUSE_WRITE_CHUNK, id, "21 0 0:1");
    }
    offer(mount, MATOCL_FUSE_WRITE_CHUNK, 1, GRANT);
    CHECK(has_owners(20, 0, "8 7"));
    offer(mount, MATOCL_FUSE_WRITE_CHUNK, MAX_WRITES + 1, GRANT);
    CHECK(has_owners(20, 0, "8"));
}

/* A mount with the option mfstimeout abandons a request, and reuses its ID. */
static void reply_to_a_reused_id_does_not_hide_the_other_request(void) {
    request(second_mount(), CLTOMA_FUSE_WRITE_CHUNK, 1, "20 0 0:1");
    request(mount, CLTOMA_FUSE_WRITE_CHUNK, 1, "20 0 0:1");
    request(mount, CLTOMA_FUSE_WRITE_CHUNK, 1, "21 0 0:1");
    offer(mount, MATOCL_FUSE_WRITE_CHUNK, 1, GRANT);
    CHECK(has_owners(20, 0, "8 7") && has_owners(21, 0, "7"));
    offer(mount, MATOCL_FUSE_WRITE_CHUNK, 1, GRANT);
    CHECK(has_owners(20, 0, "8") && has_owners(21, 0, ""));
}

static void lock_gets_no_record_if_its_sessions_do_not_fit(void) {
    static struct client waiters[MAX_OWNERS + 1];
    uint8_t bytes[MESSAGE_BYTES];
    for (uint32_t i = 0; i <= MAX_OWNERS; i++) {
        CHECK(i < MAX_OWNERS || has_owners(20, 0, "11 10 9 8 7 6 5 4 3 2 1"));
        waiters[i] = (struct client) {.phase = REGISTERED, .session = i + 1};
        client_scan_input(&waiters[i], bytes, build(bytes, CLTOMA_FUSE_WRITE_CHUNK, 1, "20 0 0:1"));
    }
    CHECK(has_owners(20, 0, ""));
}

/* The buffered changelog */

/* Returns the number of entries that the file lacks, and checks the order of the others. */
static int64_t unwritten(void) {
    FILE *file = fopen(CHANGELOG, "r");
    int64_t expected = 100;
    for (int64_t version; fscanf(file, "%ld: %*s", &version) == 1;) {
        CHECK(version == expected++);
    }
    CHECK(fclose(file) == 0);
    return next_version - expected;
}

static void entry_is_written_after_its_record_and_before_mfsmaster_waits(void) {
    struct peer *reader = second_mount();
    request(mount, MKDIR.type, 1, MKDIR.request);
    append("1|CREATE(10,a,2,493,0,0,0,0):21");
    CHECK(passes_to(reader, GETATTR) && unwritten() == 1);
    CHECK(!offer(mount, MKDIR.type + 1, 1, "21 @1") && take_records() == 1);
    turn();
    CHECK(unwritten() == 0);
}

static void entry_is_written_before_any_output_that_can_depend_on_it(void) {
    const enum role roles[] = {METALOGGER, AGENT, CHUNKSERVER};
    for (size_t i = 0; i < LENGTH_OF(roles); i++) {
        append(CREATION);
        CHECK(offer(accept_peer(roles[i]), MATOCS_CREATE, 0, "30 1") && unwritten() == 0);
    }
    release(INT64_MAX);
    append(CREATION);
    CHECK(passes_to(mount, GETATTR) && unwritten() == 0);
}

static void full_buffer_keeps_all_entries_in_order(void) {
    for (int i = 0; i < 100; i++) {
        append("1|SETXATTR(9,a,%0*d,0)", i % 10 == 9 ? 2 * BUFFER_BYTES : 100 * i, 0);
    }
    turn();
    CHECK(unwritten() == 0);
}

/* Reloads */

static void write_reload_code(int number __attribute__((unused))) {
    CHECK(write(signal_pipe[1], "\002", 1) == 1);
}

static void request_reload(void) {
    CHECK(pipe2(signal_pipe, O_NONBLOCK) == 0 && signal(SIGHUP, write_reload_code) != SIG_ERR && raise(SIGHUP) == 0);
}

/* Runs the main loop for some time, and returns whether mfsmaster has seen the signal. */
static bool reloads_within(int64_t nanos) {
    for (const int64_t end = test_time + nanos; test_time < end; test_time += 10 * MILLISECOND) {
        const int ready = turn();
        if (ready > (mount->revents != 0) && read(signal_pipe[0], &(char) {0}, 1) == 1) {
            return true;
        }
    }
    return false;
}

static void reload_waits_for_a_reply_that_is_held_for_seconds(void) {
    change(MKDIR, CREATION);
    request_reload();
    CHECK(!reloads_within(5 * SECOND));
    set_condition(0, next_version);
    CHECK(reloads_within(2 * SECOND) && mount->written == output_end(mount));
    CHECK(!reloads_within(3 * SECOND));
}

static void reload_waits_for_a_change_that_mfsmaster_has_only_read(void) {
    request(mount, MKDIR.type, 1, MKDIR.request);
    request_reload();
    CHECK(!reloads_within(SECOND / 2));
    CHECK(offer(mount, MKDIR.type + 1, 1, MKDIR.reply) && reloads_within(SECOND / 10));
}

static void client_cannot_postpone_a_reload_for_ever(void) {
    request(mount, MKDIR.type, 1, MKDIR.request);
    request_reload();
    CHECK(!reloads_within(30 * SECOND) && reloads_within(10 * SECOND));
}

static void slow_mount_can_send_until_it_has_read_all_replies_of_a_closed_connection(void) {
    const int fd = mount->fd, remote = mount->remote;
    CHECK(passes_to(mount, GETATTR) && send(remote, "unread", 6, 0) == 6);
    await_input(fd);
    CHECK(shutdown(fd, SHUT_WR) == 0 && close(fd) == 0); /* sockets.c, tcpclose */
    peer_count--;
    for (int i = 0; i < 3; i++) {
        CHECK(send(remote, "next", 4, MSG_NOSIGNAL) == 4);
        await_input(fd);
        test_time += MAX_SIGNAL_DELAY;
        CHECK(turn() == 0);
    }
    CHECK(receive_all(mount, received) > 0 && recv(remote, received, 1, 0) == 0 && close(remote) == 0);
    await_input(fd);
    CHECK(turn() == 0 && fcntl(fd, F_GETFD) < 0);
}

/* Conversions of flocks */

#define OWNER "0xfedcba9876543210:8"
#define EXCLUSIVE_ENTRY "1|FLOCK(20,7,18364758544493064720,W)"
#define EMPTY_RANGE " 0xffffffffffffffff:8 0xffffffffffffffff:8"

static const struct exchange TRY_TO_LOCK = {CLTOMA_FUSE_FLOCK, "20 5 " OWNER " 3:1", "0:1"};

/* Requires that mfsmaster finds the requests for TRY_TO_LOCK without waiting, and nothing else. */
static void read_conversion(void) {
    uint8_t expected[4 * MESSAGE_BYTES];
    size_t length = build(expected, CLTOMA_FUSE_POSIX_LOCK, 0, "20 0 " OWNER " 0 2:1 2:1" EMPTY_RANGE);
    length += build(expected + length, CLTOMA_FUSE_POSIX_LOCK, 0, "20 0 " OWNER " 0 2:1 0:1" EMPTY_RANGE);
    length += build(expected + length, CLTOMA_FUSE_FLOCK, 1, "20 0 " OWNER " 3:1");
    test_time += SECOND / 10; /* An idle connection must not be parked. */
    CHECK(turn() > 0 && turn_within(TIMEOUT_MILLIS) > 0 && (mount->revents & POLLIN) != 0);
    CHECK(read(mount->fd, received, sizeof received) == (ssize_t) length && memcmp(received, expected, length) == 0);
}

/* Requires that the client gets exactly one reply, and only with the entries. */
static void finish_conversion(void) {
    uint8_t expected[MESSAGE_BYTES];
    for (int i = 0; i < 2; i++) {
        append("1|POSIXLOCK(20,7,1,W,9,9,0)");
        offer(mount, CLTOMA_FUSE_POSIX_LOCK + 1, 0, "0:1");
    }
    CHECK(!offer(mount, CLTOMA_FUSE_FLOCK + 1, 1, "0:1"));
    release(next_version - 1);
    CHECK(mount->unread == 0);
    release(next_version);
    const size_t length = build(expected, CLTOMA_FUSE_FLOCK + 1, 1, "0:1");
    CHECK(receive_all(mount, received) == length && memcmp(received, expected, length) == 0);
    CHECK(mount->written == output_end(mount) && turn() == 0);
}

static void unlogged_conversion_is_confirmed_only_after_its_entries_are_released(void) {
    receive_all(mount, received);
    for (int i = 0; i < 2; i++) {
        passes_to(mount, TRY_TO_LOCK);
        read_conversion();
        finish_conversion();
    }
}

static void logged_or_refused_or_blocking_flock_is_not_repeated(void) {
    receive_all(mount, received);
    change(TRY_TO_LOCK, EXCLUSIVE_ENTRY);
    release(next_version);
    CHECK(passes_to(mount, (struct exchange) {CLTOMA_FUSE_FLOCK, TRY_TO_LOCK.request, "45:1"}));
    CHECK(passes_to(mount, (struct exchange) {CLTOMA_FUSE_FLOCK, "20 5 " OWNER " 4:1", "0:1"}));
    CHECK(receive_all(mount, received) == 3 * (HEADER_BYTES + STATUS_REPLY_BYTES) && turn() == 0);
}

static void earlier_entry_of_the_same_owner_does_not_hide_a_conversion(void) {
    receive_all(mount, received);
    append(EXCLUSIVE_ENTRY);
    passes_to(mount, TRY_TO_LOCK);
    read_conversion();
    finish_conversion();
    change(TRY_TO_LOCK, "1|FLOCK(20,7,18364758544493064721,W)");
    read_conversion();
    finish_conversion();
}

static void conversion_is_inserted_between_two_requests_even_of_an_opaque_client(void) {
    uint8_t bytes[2 * MESSAGE_BYTES];
    const size_t length = build(bytes, CLTOMA_FUSE_GETATTR, 0, "20");
    build(bytes + length, CLTOMA_FUSE_STATFS, 2, "");
    receive_all(mount, received);
    request(mount, TRY_TO_LOCK.type, 1, TRY_TO_LOCK.request);
    deliver(mount, bytes, HEADER_BYTES + 1);
    offer(mount, TRY_TO_LOCK.type + 1, 1, TRY_TO_LOCK.reply);
    CHECK(turn() == 0);
    const size_t rest = length + 3; /* up to the end of the second request */
    CHECK(send(mount->remote, bytes + HEADER_BYTES + 1, rest, 0) == (ssize_t) rest);
    await_input(mount->fd);
    CHECK(read(mount->fd, received, sizeof received) == (ssize_t) (length - HEADER_BYTES - 1));
    read_conversion();
    CHECK(read(mount->fd, received, sizeof received) == HEADER_BYTES + 4);
    finish_conversion();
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
        control_allow_early_opens(&agent, 1);
        CHECK(fclose(entries) == 0 && (entries = fopen(CHANGELOG, "a")) != NULL);
        append("1|IDLE()");
        release(next_version);
        mount = register_peer(accept_peer(CLIENT), RECONNECTION, "0:1");
        test();
        _exit(0);
    }
    int result;
    CHECK(waitpid(child, &result, 0) == child && remove(CHANGELOG) == 0 && rmdir(directory) == 0 && result == 0);
}

#define RUN(test) run(#test, test)

int main(void) {
    RUN(query_of_an_inode_waits_for_each_change_of_it_and_of_no_other);
    RUN(query_passes_as_soon_as_its_own_entry_is_released);
    RUN(query_waits_for_the_lease_and_for_earlier_replies);
    RUN(keep_alive_does_not_hold_up_a_query);
    RUN(found_name_waits_for_the_permissions_of_its_directory_but_not_for_other_names);
    RUN(missing_name_and_list_of_names_wait_only_for_their_directory);
    RUN(location_of_a_chunk_waits_for_that_chunk);
    RUN(attributes_wait_for_a_rename_at_their_ctime);
    RUN(root_of_a_mount_stands_for_any_directory);
    RUN(error_waits_for_every_visible_change);
    RUN(entries_that_any_host_can_cause_make_no_query_wait);
    RUN(unknown_or_malformed_entry_makes_all_queries_wait);
    RUN(first_entry_stands_for_the_replayed_entries);
    RUN(writing_request_and_unknown_reply_wait_for_all_entries);
    RUN(malformed_stream_makes_only_that_client_wait);
    RUN(overlapping_requests_of_a_thread_make_only_that_client_wait);
    RUN(repeated_read_of_a_chunk_is_tolerated);
    RUN(client_cannot_claim_a_session_that_mfsmaster_has_not_granted);
    RUN(only_refused_reconnections_are_counted_for_their_session);
    RUN(only_the_client_of_a_fenced_session_does_not_learn_that_it_is_unknown);
    RUN(session_has_the_peer_of_its_last_accepted_registration);
    RUN(registration_with_a_password_is_followed);
    RUN(only_requests_beyond_the_table_of_threads_wait_for_all_entries);
    RUN(open_is_early_only_near_a_released_open_of_its_session);
    RUN(open_is_early_only_while_the_agent_allows_it);
    RUN(range_expires_by_time_and_by_newer_ranges);
    RUN(checkpoint_resets_the_ranges_and_their_time);
    RUN(record_has_the_session_the_entry_and_the_reply);
    RUN(next_reply_to_the_same_thread_causes_one_receipt);
    RUN(disconnection_gets_a_record_only_if_the_client_has_closed_its_own_session);
    RUN(failure_and_long_reply_get_no_record);
    RUN(library_client_gets_no_record);
    RUN(reply_gets_no_record_if_its_entry_is_in_doubt);
    RUN(append_of_an_empty_file_does_not_claim_the_entry_of_another_append);
    RUN(records_precede_their_entries_wherever_a_write_ends);
    RUN(overrun_of_the_ring_drops_only_whole_records);
    RUN(ordinary_metalogger_gets_no_records);
    RUN(agent_takes_each_record_once_and_tolerates_any_count);
    RUN(lock_lists_the_sessions_with_an_unanswered_request_for_its_position);
    RUN(lock_gets_no_record_if_an_opaque_client_may_own_it);
    RUN(client_with_unlisted_requests_may_own_every_lock_until_they_are_answered);
    RUN(reply_to_a_reused_id_does_not_hide_the_other_request);
    RUN(lock_gets_no_record_if_its_sessions_do_not_fit);
    RUN(entry_is_written_after_its_record_and_before_mfsmaster_waits);
    RUN(entry_is_written_before_any_output_that_can_depend_on_it);
    RUN(full_buffer_keeps_all_entries_in_order);
    RUN(unlogged_conversion_is_confirmed_only_after_its_entries_are_released);
    RUN(logged_or_refused_or_blocking_flock_is_not_repeated);
    RUN(earlier_entry_of_the_same_owner_does_not_hide_a_conversion);
    RUN(conversion_is_inserted_between_two_requests_even_of_an_opaque_client);
    RUN(reload_waits_for_a_reply_that_is_held_for_seconds);
    RUN(reload_waits_for_a_change_that_mfsmaster_has_only_read);
    RUN(client_cannot_postpone_a_reload_for_ever);
    RUN(slow_mount_can_send_until_it_has_read_all_replies_of_a_closed_connection);
    return 0;
}
