/*
 * Fuzzes the interposer with one client and one chunkserver. Each pair of input bytes is an operation of mfsmaster, the
 * agent, a standby or the network. The peers check that:
 *
 * - no byte arrives without the lease, and no message before its entries are released, except a chunk's creation;
 * - no deletion arrives before the agent has recorded it;
 * - the stream consists of the offered messages and keep-alives;
 * - only deferred messages are overtaken, and never by a message for the same chunk;
 * - everything arrives in the end.
 */
#include "interposer_fixture.h"

#define MAX_OPERATIONS 200

/* All higher values also run a turn of the main loop. */
enum operation {
    ENTRY,
    REPLY,
    COMMAND,
    ANOTHER_COMMAND,
    WRITE,
    ACK,
    UNLOCK,
    LOCK,
    SUBSCRIBE,
    LEASE,
    WAIT,
    SPACE,
    RECORD,
    PACE,
    TURN
};

struct message {
    int64_t version; /* the end of the changelog when it was made */
    int64_t serial;  /* of a deletion; otherwise 0 */
    int chunks;      /* a bit mask of the chunks that it concerns */
    bool arrived;
};

/* What the peers may see, computed independently of the interposer. */
static struct model {
    int64_t end, acked[2], awaited, limit, released, deletions, reported, recorded, waited;
    int missing; /* the number of messages that have not arrived */
    bool voided[2], locked, has_lease;
    struct stream {
        struct message messages[MAX_OPERATIONS + 1];
        uint8_t input[64 * MAX_OPERATIONS];
        size_t length;
        int64_t released, recorded; /* as of the arrival of the first byte in input */
    } streams[2];
} model;

static void update_released(void) {
    int64_t version = model.awaited == 0 && model.limit < model.end ? model.limit : model.end;
    for (int i = 0; i < 2; i++) {
        version = (model.awaited >> i & 1) != 0 && model.acked[i] < version ? model.acked[i] : version;
    }
    model.released = !model.locked && version > model.released ? version : model.released;
}

static const uint8_t *bytes_of(int peer, int message) {
    return outputs[peer] + (message == 0 ? 0 : peers[peer].ends[message - 1]);
}

/* Checks the message at the start of a peer's input. */
static void check_message(int peer, size_t length) {
    struct stream *stream = &model.streams[peer];
    const uint64_t type = decode(stream->input, 4);
    if (type == 0) {
        CHECK(length == HEADER_BYTES + (peer == 0 ? 4 : 0) && (peer == 1 || decode(stream->input + 8, 4) == 0));
        return;
    }
    int index = -1, overtaken_chunks = 0;
    for (;;) {
        CHECK(++index < peers[peer].message_count);
        if (!stream->messages[index].arrived) {
            if (memcmp(bytes_of(peer, index), stream->input, length) == 0) {
                break;
            }
            CHECK(stream->messages[index].serial > 0 || decode(bytes_of(peer, index), 4) == MATOCS_MASTER_ACK);
            overtaken_chunks |= stream->messages[index].chunks;
        }
    }
    struct message *message = &stream->messages[index];
    bool creates = type == MATOCS_CREATE || type == MATOCS_DUPLICATE || type == MATOCS_DUPTRUNC;
    CHECK(creates || message->version <= stream->released);
    CHECK(message->serial <= stream->recorded && (message->chunks & overtaken_chunks) == 0);
    message->arrived = true;
    model.missing--;
}

static void check_input(int peer) {
    struct stream *stream = &model.streams[peer];
    CHECK(model.has_lease || peers[peer].unread == 0);
    for (bool is_new = stream->length == 0;; is_new = true) {
        if (is_new) {
            stream->released = model.released;
            stream->recorded = model.recorded;
        }
        stream->length += receive_all(&peers[peer], stream->input + stream->length);
        size_t length = HEADER_BYTES + (stream->length < HEADER_BYTES ? 0 : decode(stream->input + 4, 4));
        if (stream->length < length) {
            return;
        }
        check_message(peer, length);
        memmove(stream->input, stream->input + length, stream->length -= length);
    }
}

static void add_message(int peer, int argument) {
    static const char *const NAMES[2][8] = {
        {"reply", "reply", "reply", "reply", "reply", "reply", "reply", "registered"},
        {"delete", "delete", "delete", "set_version", "create", "duplicate", "duptrunc", "list_reply"}};
    const char *name = NAMES[peer][argument % 8];
    const int index = peers[peer].message_count, chunk = argument / 8 % 4, original = argument / 32 % 4;
    const bool is_list_reply = strcmp(name, "list_reply") == 0;
    model.streams[peer].messages[index] = (struct message) {.version = model.end,
        .serial = strcmp(name, "delete") == 0 ? ++model.deletions : 0,
        .chunks = is_list_reply ? 0 : 1 << chunk | (strncmp(name, "dup", 3) == 0 ? 1 << original : 0)};
    model.missing++;
    enqueue(&peers[peer], name, (uint64_t) chunk, (uint32_t) index, (uint64_t) original);
}

/* Records all deletions that the interposer has reported, except for the latest ones. */
static void record_deletions(int except) {
    struct event received[MAX_EVENTS];
    for (int count; (count = control_receive(&agent, received)) > 0;) {
        for (int i = 0; i < count; i++) {
            if (received[i].kind == DELETION_DEFERRED) {
                CHECK(received[i].serial == ++model.reported);
            }
        }
    }
    model.recorded = model.reported - except > model.recorded ? model.reported - except : model.recorded;
    control_release_deletions(&agent, model.recorded);
}

static void lock(void) {
    struct progress progress;
    control_lock(&agent, &progress);
    model.locked = true;
}

static void unlock(int64_t awaited, int64_t limit) {
    lock();
    control_unlock(&agent, model.awaited = awaited, model.limit = limit);
    model.locked = false;
}

static void set_lease(bool valid) {
    control_set_lease(&agent, valid ? INT64_MAX : test_time);
    model.has_lease = valid;
}

static void acknowledge(int standby, int64_t version, bool forged) {
    if (!forged && !model.voided[standby] && version > model.acked[standby]) {
        model.acked[standby] = version;
    }
    send_signed_ack(standby, version, standby_keys[forged ? 1 - standby : standby]);
    turn();
}

static void perform(int operation, int argument) {
    const int which = argument % 2, rest = argument / 2;
    switch (operation % 16) {
    case ENTRY:
        model.end = log_entry();
        break;
    case REPLY:
        add_message(0, argument);
        break;
    case COMMAND:
    case ANOTHER_COMMAND:
        add_message(1, argument);
        break;
    case WRITE:
        write_output(&peers[which]);
        break;
    case ACK:
        acknowledge(which, next_version + 1 - rest % 8, rest >= 112);
        break;
    case UNLOCK:
        unlock(argument % 4, argument >= 192 ? INT64_MAX : next_version - argument / 4 % 4);
        break;
    case LOCK:
        lock();
        if (rest % 2 == 0) {
            control_void_acks(&agent, which);
            model.voided[which] = true;
            model.acked[which] = 0;
        }
        break;
    case SUBSCRIBE:
        subscribe_standby(which);
        model.voided[which] = false;
        break;
    case LEASE:
        set_lease(argument >= 64);
        break;
    case WAIT:
        if (model.waited + argument * 10 * MILLISECOND < MAX_HOLD) { /* A longer hold would end the connection. */
            model.waited += argument * 10 * MILLISECOND;
            test_time += argument * 10 * MILLISECOND;
        }
        break;
    case SPACE:
        peers[which].space = rest >= 64 ? UNLIMITED : (size_t) rest;
        break;
    case RECORD:
        record_deletions(argument % 4);
        break;
    case PACE:
        control_start_turn(&agent, which == 0 ? 0 : test_time + rest * MILLISECOND);
        deliver_agent_messages();
        break;
    default:
        turn();
    }
    update_released();
    check_input(0);
    check_input(1);
}

static void deliver_everything(void) {
    set_lease(true);
    unlock(0, INT64_MAX);
    control_start_turn(&agent, 0);
    peers[0].space = peers[1].space = UNLIMITED;
    for (int turns = 0; model.missing > 0; turns++) {
        CHECK(turns <= 2 * MAX_OPERATIONS);
        record_deletions(0);
        perform(TURN, 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    model = (struct model) {.awaited = 1, .has_lease = true};
    start_unattached();
    attach();
    accept_peer(CLIENT);
    accept_peer(CHUNKSERVER);
    connection_find(peers[1].fd)->registered = true;
    for (size_t i = 0; i < length / 2 && i < MAX_OPERATIONS; i++) {
        perform(input[2 * i], input[2 * i + 1]);
    }
    deliver_everything();
    reset();
    return 0;
}
