/* Tests the loans with the mounts and the proxy of their fuzzer; each test in a process of its own. */
#include "loans_fuzzer.c"

#include <sys/wait.h>

#define RANDOM_RUNS 200

static struct peer *const peer = &peers[0];
static struct borrowed *const first = &borrowed[1];

static void connect_first(void) {
    connect_mount(0, socket(AF_INET, SOCK_STREAM, 0), UNLIMITED);
}

static int64_t next_kind(void) {
    turn();
    return proxy_receives().kind;
}

static void lend_first(void) {
    connect_first();
    CHECK(next_kind() == LOAN_LENT);
}

static void drain_channel(void) {
    while (proxy_receives().kind != 0) {
    }
}

/* Returns whether mfsmaster gets a new request without the proxy's help. */
static bool is_read_directly(void) {
    mount_sends(0, REQUEST_BYTES);
    await_input(peer->fd);
    const size_t before = mounts[0].delivered;
    master_reads(0, 256);
    return mounts[0].delivered > before;
}

/* The payload starts with the given eight bytes, and has the flags of a session at their place. */
static void reply_with(uint32_t type, uint64_t start, uint32_t length) {
    const size_t end = output_end(peer);
    encode(outputs[0] + end, (uint64_t) type << 32 | length, HEADER_BYTES);
    encode(outputs[0] + end + HEADER_BYTES, start, 8);
    outputs[0][end + HEADER_BYTES + 16] = 0x21;
    peer->ends[peer->message_count++] = end + HEADER_BYTES + length;
    write_output(peer);
}

static void loan_of_a_reconnection_names_its_session_version_and_address(void) {
    connect_first();
    turn();
    const struct loan_message loan = proxy_receives();
    CHECK(loan.kind == LOAN_LENT && loan.session == 1 && loan.register_code == RECONNECT);
    CHECK(loan.client_version == MOUNT_VERSION && loan.session_flags == 0);
    CHECK(loan.peer == ((int64_t) INADDR_LOOPBACK << 16 | port_of(peer->remote)));
}

static void check_new_session(uint8_t code, uint64_t version, uint32_t reply_bytes) {
    last_session = 9;
    accept_peer(CLIENT);
    deliver_registration(peer, 1, 0, REGISTER_CODE_OFFSET + 1); /* REGISTER_GETRANDOM */
    reply_with(MATOCL_FUSE_REGISTER, 8, 32);
    CHECK(next_kind() == 0);
    deliver_registration(peer, code, version << 32, REGISTRATION_BYTES + 16);
    reply_with(MATOCL_FUSE_REGISTER, UINT64_MAX, 1); /* The password is wrong. */
    CHECK(next_kind() == 0);
    deliver_registration(peer, code, version << 32, REGISTRATION_BYTES + 16);
    reply_with(MATOCL_FUSE_REGISTER, 9, reply_bytes);
    turn();
    const struct loan_message loan = proxy_receives();
    CHECK(loan.kind == LOAN_LENT && loan.session == 9 && loan.register_code == code);
    CHECK(loan.client_version == (int64_t) version && loan.session_flags == 0x21);
}

static void mount_is_lent_only_after_the_right_password(void) {
    check_new_session(NEW_SESSION, MOUNT_VERSION, 57);
}

static void old_meta_mount_is_lent(void) {
    check_new_session(NEW_META_SESSION, VERSION(3, 0, 80), 27);
}

static void client_that_sends_before_its_registration_is_accepted_delays_only_itself(void) {
    mounts[0].session = last_session = 1;
    deliver_registration(accept_peer(CLIENT), RECONNECT, UINT64_C(1) << 32 | MOUNT_VERSION, REGISTRATION_BYTES);
    CHECK(is_read_directly());
    reply_with(MATOCL_FUSE_REGISTER, 0, 1);
    CHECK(next_kind() == 0 && !is_read_directly());
    connect_mount(1, socket(AF_INET, SOCK_STREAM, 0), UNLIMITED);
    CHECK(next_kind() == LOAN_LENT && borrowed[2].state == RELAYED && !control_has_lost_reports(&agent));
}

static void connection_that_the_mount_has_given_up_is_not_lent(void) {
    const int64_t version = log_entry();
    connect_first();
    CHECK(shutdown(peer->remote, SHUT_WR) == 0);
    await_input(peer->fd);
    set_condition(0, version);
    CHECK(next_kind() == 0 && next_kind() == 0 && read(peer->fd, &(char) {0}, 1) == 0);
}

static void full_channel_delays_a_loan_and_lets_poll_sleep(void) {
    fill_channel();
    connect_first();
    CHECK(turn() == 0 && !is_read_directly() && turn() == 0);
    drain_channel();
    CHECK(next_kind() == LOAN_LENT && !control_has_lost_reports(&agent));
    settle_and_exchange(0);
}

static void loan_waits_for_the_rest_of_a_keep_alive(void) {
    connect_first();
    log_entry();
    pass_time(SECOND);
    peer->space = 5;
    master_replies(0);
    CHECK(peer->space == 0 && next_kind() == 0);
    peer->space = UNLIMITED;
    CHECK(next_kind() == LOAN_LENT);
}

static void mount_waits_until_the_proxy_is_ready(void) {
    keep_lending(HOLDING);
    connect_first();
    test_time += MAX_HOLD;
    CHECK(next_kind() == 0 && !is_read_directly());
    keep_lending(LENDING);
    CHECK(next_kind() == LOAN_LENT);
}

static void report_that_finds_no_room_is_counted(void) {
    control_lend(&agent, LENDING, 1);
    for (uint32_t inode = 1; !control_has_lost_reports(&agent); inode++) {
        CHECK(inode < 1000);
        loans_report_append(2, inode);
    }
}

static void loans_leave_room_for_a_report(void) {
    connect_first();
    fill_channel();
    CHECK(proxy_receives().kind == LOAN_APPENDED);
    turn();
    control_lend(&agent, LENDING, 1);
    loans_report_append(2, 20);
    CHECK(!control_has_lost_reports(&agent));
}

static void waiting_mount_is_served_when_lending_stops(void) {
    connect_first();
    control_lend(&agent, NOT_LENDING, 0);
    CHECK(next_kind() == 0 && is_read_directly());
}

static void mount_waits_while_mfsmaster_has_no_free_descriptor(void) {
    connect_first();
    turn_without_descriptors();
    CHECK(!is_read_directly() && next_kind() == LOAN_LENT);
}

static void declined_offer_pauses_the_output_for_a_limited_time(void) {
    lend_first();
    master_replies(0);
    offer_back(first);
    CHECK(next_kind() == LOAN_DECLINED);
    master_replies(0);
    turn();
    CHECK(peer->written < output_end(peer));
    pass_time(RETURN_PAUSE);
    turn();
    CHECK(peer->written == output_end(peer));
}

static void stale_offer_does_not_replace_the_next_connection_with_that_descriptor(void) {
    lend_first();
    const int fd = peer->fd;
    replace_mount(0, UNLIMITED);
    CHECK(peer->fd == fd && next_kind() == LOAN_LENT);
    offer_back(first);
    CHECK(next_kind() == LOAN_DECLINED);
    settle_and_exchange(0);
}

/* A second descriptor has the same effect as a forked child. */
static void parked_socket_returns_although_a_child_keeps_the_socket_pair(void) {
    lend_first();
    pass_time(IDLE_TIME);
    CHECK(turn() == 0 && connection_find(peer->fd)->parked && dup(peer->fd) >= 0);
    settle_and_exchange(0);
}

static void loan_stays_in_the_channel_while_the_proxy_lacks_descriptors(void) {
    connect_first();
    turn();
    const int descriptors = count_descriptors();
    for (int room = 0; room < MAX_ATTACHED; room++) {
        const struct rlimit usual = limit_descriptors(room);
        CHECK(borrower_receive(proxy, &(struct loan_message) {0}, (int[MAX_ATTACHED]) {0}) < 0 && errno == EMFILE);
        CHECK(setrlimit(RLIMIT_NOFILE, &usual) == 0 && count_descriptors() == descriptors);
    }
    CHECK(proxy_receives().kind == LOAN_LENT);
    settle_and_exchange(0);
}

/* Returns the report of a TRUNCATE request. */
static struct loan_message truncate_file(uint8_t inode, uint8_t flags, uint32_t reply_bytes) {
    uint8_t bytes[HEADER_BYTES + 25] = {[11] = 1, [15] = inode, [16] = flags};
    encode(bytes, (uint64_t) CLTOMA_FUSE_TRUNCATE << 32 | 25, HEADER_BYTES);
    CHECK(send(peer->remote, bytes, sizeof bytes, 0) == sizeof bytes);
    await_input(peer->fd);
    CHECK(read(peer->fd, bytes, sizeof bytes) == sizeof bytes);
    const int64_t version = log_entry();
    reply_with(CLTOMA_FUSE_TRUNCATE + 1, UINT64_C(1) << 32, reply_bytes);
    CHECK(peer->written < output_end(peer) && ring->count == 0);
    set_condition(0, version);
    turn();
    return proxy_receives();
}

static void successful_reservation_is_reported_once_and_only_on_request(void) {
    lend_first();
    settle(0);
    set_condition(0, next_version);
    CHECK(truncate_file(20, 11, 48).kind == 0);
    control_lend(&agent, LENDING, 1);
    CHECK(truncate_file(20, 3, 48).kind == 0 && truncate_file(20, 11, STATUS_REPLY_BYTES).kind == 0);
    const struct loan_message report = truncate_file(20, 11, 48);
    CHECK(report.kind == LOAN_APPENDED && report.session == 1 && report.inode == 20);
    CHECK(truncate_file(20, 11, 48).kind == 0 && truncate_file(21, 11, 48).inode == 21);
}

static void connection_of_the_agent_has_the_claimed_address_and_is_not_lent(void) {
    struct sockaddr_in address = {0};
    deliver_registration(accept_peer(AGENT), RECONNECT, UINT64_C(1) << 32 | MOUNT_VERSION, REGISTRATION_BYTES);
    reply_with(MATOCL_FUSE_REGISTER, 0, 1);
    CHECK(getpeername(peer->fd, (struct sockaddr *) &address, &(socklen_t) {sizeof address}) == 0);
    CHECK(ntohl(address.sin_addr.s_addr) == CLAIMED_ADDRESS && next_kind() == 0 && turn() == 0 && is_read_directly());
}

static void random_operations_keep_the_invariants(void) {
    unsigned seed = 1;
    for (int i = 0; i < RANDOM_RUNS; i++) {
        uint8_t input[2 * MAX_OPERATIONS];
        for (size_t at = 0; at < sizeof input; at++) {
            input[at] = (uint8_t) (rand_r(&seed) >> 8);
        }
        LLVMFuzzerTestOneInput(input, sizeof input);
    }
}

static void run(const char *name, void (*test)(void)) {
    CHECK(puts(name) >= 0 && fflush(stdout) == 0);
    const pid_t child = fork();
    if (child == 0) {
        alarm(2 * TIMEOUT_MILLIS / 1000);
        if (test != random_operations_keep_the_invariants) {
            start_lending();
        }
        test();
        _exit(0);
    }
    int result;
    CHECK(waitpid(child, &result, 0) == child && result == 0);
}

#define RUN(test) run(#test, test)

int main(void) {
    RUN(loan_of_a_reconnection_names_its_session_version_and_address);
    RUN(mount_is_lent_only_after_the_right_password);
    RUN(old_meta_mount_is_lent);
    RUN(client_that_sends_before_its_registration_is_accepted_delays_only_itself);
    RUN(connection_that_the_mount_has_given_up_is_not_lent);
    RUN(full_channel_delays_a_loan_and_lets_poll_sleep);
    RUN(loan_waits_for_the_rest_of_a_keep_alive);
    RUN(mount_waits_until_the_proxy_is_ready);
    RUN(report_that_finds_no_room_is_counted);
    RUN(loans_leave_room_for_a_report);
    RUN(waiting_mount_is_served_when_lending_stops);
    RUN(mount_waits_while_mfsmaster_has_no_free_descriptor);
    RUN(declined_offer_pauses_the_output_for_a_limited_time);
    RUN(stale_offer_does_not_replace_the_next_connection_with_that_descriptor);
    RUN(parked_socket_returns_although_a_child_keeps_the_socket_pair);
    RUN(loan_stays_in_the_channel_while_the_proxy_lacks_descriptors);
    RUN(successful_reservation_is_reported_once_and_only_on_request);
    RUN(connection_of_the_agent_has_the_claimed_address_and_is_not_lent);
    RUN(random_operations_keep_the_invariants);
    return 0;
}
