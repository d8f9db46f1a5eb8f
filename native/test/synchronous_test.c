/*
 * Runs both sides of libmfsha-synchronous in one process, with the threads that the agent uses. It exists because
 * ThreadSanitizer cannot run in a JVM. A socket pair stands for the kernel's queue, so no privileges are needed.
 */
#include "../replication/reply_queue.c"
#undef _GNU_SOURCE
#undef HEAD_BYTES
#include "../replication/receiver.c"
#include "check.h"

/* The entries fill the receiver's ring buffer several times. */
#define ENTRIES 4000
#define PACKET_BYTES 300
#define TIMEOUT_SECONDS 60

static struct reply_queue queue;
static struct ack_sender sender;
static struct receiver receiver;
static const uint64_t key[2] = {1, 2};

static void *run_queue(void *unused) {
    CHECK(reply_queue_run(&queue) == 0);
    return unused;
}

static void *run_receiver(void *unused) {
    CHECK(receiver_run(&receiver) == 0);
    return unused;
}

/* The standby's agent: stores the received entries until the connection is closed. */
static void *store_entries(void *unused) {
    uint8_t bytes[4096];
    int64_t total = 0, length;
    while ((length = receiver_read(&receiver, bytes, sizeof bytes, 10)) >= 0) {
        total += length;
        ack_sender_set_stored_version(&sender, total / PACKET_BYTES + 1);
        receiver_has_input(&receiver);
    }
    return unused;
}

/* The leader's agent: requests acknowledgements from the standby, at a new port each time. */
static void subscribe(void) {
    struct sockaddr_in leader = make_sockaddr(INADDR_LOOPBACK, 0);
    socklen_t length = sizeof leader;
    const int on = 1;
    int reserved = socket(AF_INET, SOCK_DGRAM, 0);
    CHECK(setsockopt(reserved, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == 0);
    CHECK(bind(reserved, (struct sockaddr *) &leader, length) == 0);
    CHECK(getsockname(reserved, (struct sockaddr *) &leader, &length) == 0);
    int port = ack_sender_start(&sender, INADDR_LOOPBACK, INADDR_LOOPBACK, ntohs(leader.sin_port), key);
    reply_queue_lock(&queue);
    CHECK(reply_queue_listen(&queue, 0, INADDR_LOOPBACK, ntohs(leader.sin_port), INADDR_LOOPBACK, port, key) == 0);
    queue.shared.awaited = 1;
    queue.shared.lease = INT64_MAX;
    reply_queue_unlock(&queue);
    close(reserved);
}

/* mfsmaster: logs an entry, replies to a client, and sends the entry to the standby. */
static void execute(uint32_t version, int changelog, int kernel, int metalogger) {
    CHECK(dprintf(changelog, "%u: 1|NOP()\n", version) > 0);

    struct nlmsghdr header = {.nlmsg_type = NFNL_SUBSYS_QUEUE << 8 | NFQNL_MSG_PACKET};
    uint32_t reply[PACKET_ID_OFFSET / 4 + 1] = {[PACKET_ID_OFFSET / 4] = htonl(version)};
    memcpy(reply, &header, sizeof header);
    CHECK(send(kernel, reply, sizeof reply, 0) == sizeof reply);

    uint32_t entry[PACKET_BYTES / 4] = {htonl(ENTRY_PACKET), htonl(PACKET_BYTES - HEAD_BYTES)};
    uint64_t wire_version = htobe64(version);
    ((uint8_t *) entry)[HEAD_BYTES] = ENTRY_MARK;
    memcpy((uint8_t *) entry + HEAD_BYTES + 1, &wire_version, sizeof wire_version);
    CHECK(send(metalogger, entry, sizeof entry, 0) == sizeof entry);
}

/* Returns the last reply that the next verdict releases. */
static uint32_t await_verdict(int kernel) {
    uint32_t verdict[8];
    CHECK(recv(kernel, verdict, sizeof verdict, 0) == sizeof verdict);
    return ntohl(verdict[7]);
}

int main(void) {
    char name[] = "/tmp/mfsha-changelog-XXXXXX";
    int changelog = mkstemp(name), netlink[2], metalogger[2];
    pthread_t threads[3];
    alarm(TIMEOUT_SECONDS);
    CHECK(socketpair(AF_UNIX, SOCK_DGRAM, 0, netlink) == 0 && socketpair(AF_UNIX, SOCK_STREAM, 0, metalogger) == 0);
    CHECK(reply_queue_open(&queue, netlink[0], 0, name, 1) == 0 && unlink(name) == 0);
    CHECK(ack_sender_open(&sender) == 0 && receiver_open(&receiver, &sender, metalogger[0]) == 0);
    ack_sender_set_stored_version(&sender, 1);
    CHECK(pthread_create(&threads[0], NULL, run_queue, NULL) == 0);
    CHECK(pthread_create(&threads[1], NULL, run_receiver, NULL) == 0);
    CHECK(pthread_create(&threads[2], NULL, store_entries, NULL) == 0);

    for (uint32_t version = 1; version <= ENTRIES; version++) {
        if (version % 500 == 1) {
            subscribe();
        }
        execute(version, changelog, netlink[1], metalogger[1]);
        if (version % 4 == 0) {
            for (uint32_t released = 0; released < version;) {
                released = await_verdict(netlink[1]);
                CHECK(ack_sender_received_version(&sender) > released);
            }
        }
    }

    reply_queue_close(&queue);
    receiver_close(&receiver);
    for (int i = 0; i < 3; i++) {
        CHECK(pthread_join(threads[i], NULL) == 0);
    }
    CHECK(queue.shared.error == 0 && queue.shared.end == ENTRIES + 1);
    return ack_sender_stop(&sender);
}
