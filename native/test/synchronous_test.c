/*
 * Runs the standby's receiver with the threads that the agent uses, against an imitation of the leader. It exists
 * because ThreadSanitizer cannot run in a JVM.
 */
#include "../replication/receiver.c"
#include "check.h"

/* The entries fill the receiver's ring buffer several times. */
#define ENTRIES 4000
#define PACKET_BYTES 300
#define TIMEOUT_SECONDS 60

static struct ack_sender sender;
static struct receiver receiver;
static const uint64_t key[2] = {1, 2};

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

/* The leader's agent: requests acknowledgements from the standby at a new port, and returns the socket. */
static int subscribe(void) {
    struct sockaddr_in leader = make_sockaddr(INADDR_LOOPBACK, 0);
    socklen_t length = sizeof leader;
    int acks = socket(AF_INET, SOCK_DGRAM, 0);
    CHECK(bind(acks, (struct sockaddr *) &leader, length) == 0);
    CHECK(getsockname(acks, (struct sockaddr *) &leader, &length) == 0);
    CHECK(ack_sender_start(&sender, INADDR_LOOPBACK, INADDR_LOOPBACK, ntohs(leader.sin_port), key) > 0);
    return acks;
}

/* mfsmaster: sends an entry to the standby. */
static void send_entry(uint32_t version, int metalogger) {
    uint32_t entry[PACKET_BYTES / 4] = {htonl(ENTRY_PACKET), htonl(PACKET_BYTES - HEAD_BYTES)};
    uint64_t wire_version = htobe64(version);
    ((uint8_t *) entry)[HEAD_BYTES] = ENTRY_MARK;
    memcpy((uint8_t *) entry + HEAD_BYTES + 1, &wire_version, sizeof wire_version);
    CHECK(send(metalogger, entry, sizeof entry, 0) == sizeof entry);
}

/* The interposer: returns the version of the next acknowledgement. */
static int64_t await_ack(int acks) {
    struct ack ack;
    CHECK(recv(acks, &ack, sizeof ack, 0) == sizeof ack && be64toh(ack.mac) == siphash24(key, be64toh(ack.next)));
    return (int64_t) be64toh(ack.next);
}

int main(void) {
    int metalogger[2], acks = -1;
    pthread_t threads[2];
    alarm(TIMEOUT_SECONDS);
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, metalogger) == 0);
    CHECK(ack_sender_open(&sender) == 0 && receiver_open(&receiver, &sender, metalogger[0]) == 0);
    ack_sender_set_stored_version(&sender, 1);
    CHECK(pthread_create(&threads[0], NULL, run_receiver, NULL) == 0);
    CHECK(pthread_create(&threads[1], NULL, store_entries, NULL) == 0);

    for (uint32_t version = 1; version <= ENTRIES; version++) {
        if (version % 500 == 1) {
            CHECK(acks < 0 || close(acks) == 0);
            acks = subscribe();
        }
        send_entry(version, metalogger[1]);
        for (int64_t acked = 0; version % 4 == 0 && acked <= version;) {
            acked = await_ack(acks);
            CHECK(acked <= version + 1 && acked <= ack_sender_received_version(&sender));
        }
    }

    receiver_close(&receiver);
    for (int i = 0; i < 2; i++) {
        CHECK(pthread_join(threads[i], NULL) == 0);
    }
    return ack_sender_stop(&sender);
}
