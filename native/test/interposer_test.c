/*
 * Tests the behaviour of the interposer; each test in a process of its own. Messages are written as a list of
 * NAME[:CHUNK[/ORIGINAL]], with the names of KINDS. For a reply, the chunk only distinguishes it from the others.
 */
#include "interposer_fixture.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <sysexits.h>

static struct peer *client, *server;

/* Parses the next message of a list, and returns whether there is one. */
static bool parse(const char **list, char name[16], uint64_t *chunk, uint64_t *original) {
    int length = 0;
    *chunk = *original = 0;
    bool found = sscanf(*list, " %15[a-z_]%n:%lx%n/%lx%n", name, &length, chunk, &length, original, &length) > 0;
    *list += length;
    return found;
}

/* Appends messages to mfsmaster's output, and writes it. */
static void offer(struct peer *peer, const char *list) {
    char name[16];
    for (uint64_t chunk, original; parse(&list, name, &chunk, &original);) {
        enqueue(peer, name, chunk, 0, original);
    }
    write_output(peer);
}

/* Returns whether a peer has received exactly these messages since the last call. */
static bool got(struct peer *peer, const char *list) {
    static uint8_t expected[STREAM_BYTES], actual[STREAM_BYTES];
    char name[16];
    size_t length = 0;
    for (uint64_t chunk, original; parse(&list, name, &chunk, &original);) {
        length += encode_message(expected + length, name, chunk, 0, original);
    }
    return receive_all(peer, actual) == length && memcmp(actual, expected, length) == 0;
}

/* Voids a standby's acknowledgements, and leaves the condition as it is. */
static void void_acks(int standby) {
    struct progress progress;
    control_lock(&agent, &progress);
    control_void_acks(&agent, standby);
    control_unlock(&agent, agent.control->awaited, agent.control->limit);
}

/* Acknowledges all entries before a version, and runs one turn. */
static void ack(int standby, int64_t version) {
    send_signed_ack(standby, version, standby_keys[standby]);
    turn();
}

static void pass_time(int64_t nanos) {
    test_time += nanos;
    turn();
}

static void release_deletions(int64_t serial) {
    control_release_deletions(&agent, serial);
    turn();
}

static void start_turn(int64_t end) {
    control_start_turn(&agent, end);
    deliver_agent_messages();
}

/* Runs a turn, and returns whether the agent then receives exactly one event, with these values. */
static bool reported(int64_t kind, int64_t value, int64_t serial) {
    struct event received[MAX_EVENTS];
    const struct event expected = {kind, (int64_t) INADDR_LOOPBACK << 16 | port_of(server->remote), value, serial};
    turn();
    return control_receive(&agent, received) == 1 && memcmp(received, &expected, sizeof expected) == 0;
}

static void await_success(pid_t child) {
    int result;
    CHECK(waitpid(child, &result, 0) == child && result == 0);
}

/* Replies */

static void reply_waits_for_exactly_the_entries_before_it(void) {
    offer(client, "reply:1");
    CHECK(got(client, "reply:1"));
    int64_t first = log_entry();
    offer(client, "reply:2");
    int64_t second = log_entry();
    offer(client, "reply:3 reply:4");
    log_entry();
    ack(0, first - 1);
    CHECK(got(client, ""));
    ack(0, first);
    CHECK(got(client, "reply:2"));
    ack(0, second);
    CHECK(got(client, "reply:3 reply:4"));
}

static void reply_waits_for_all_awaited_standbys_and_for_no_other(void) {
    set_condition(3, INT64_MAX);
    int64_t first = log_entry();
    offer(client, "reply:1");
    int64_t second = log_entry();
    offer(client, "reply:2");
    ack(1, second);
    CHECK(got(client, ""));
    ack(0, first);
    CHECK(got(client, "reply:1"));
    set_condition(2, 0);
    turn();
    CHECK(got(client, "reply:2"));
}

static void limit_releases_replies_only_after_the_unlock(void) {
    struct progress progress;
    int64_t first = log_entry();
    offer(client, "reply:1");
    log_entry();
    offer(client, "reply:2");
    control_lock(&agent, &progress);
    ack(0, first);
    CHECK(progress.end == next_version && got(client, ""));
    turn_within(-1); /* The agent does not signal the unlock, so this must return by itself. */
    control_unlock(&agent, 0, first);
    turn();
    CHECK(got(client, "reply:1"));
}

static void endless_limit_does_not_release_later_entries(void) {
    set_condition(0, INT64_MAX);
    log_entry();
    offer(client, "reply:1");
    set_condition(1, 0);
    log_entry();
    offer(client, "reply:2");
    CHECK(got(client, "reply:1"));
}

static void forged_and_late_acknowledgements_are_ignored(void) {
    int64_t version = log_entry();
    offer(client, "reply:1");
    send_signed_ack(0, version, standby_keys[1]);
    turn();
    CHECK(send(standby_sockets[0], "short", 5, 0) == 5);
    ack(0, version - 1);
    ack(0, version - 2);
    ack(0, -1);
    CHECK(got(client, "") && agent.status->acked[0] == version - 1);
}

static void voided_standby_counts_only_after_a_new_subscription_and_acknowledgement(void) {
    struct progress progress;
    ack(0, next_version + 1);
    void_acks(0);
    int64_t version = log_entry();
    offer(client, "reply:1");
    ack(0, version + 1);
    control_lock(&agent, &progress);
    control_unlock(&agent, 1, 0);
    subscribe_standby(0);
    CHECK(progress.acked[0] == 0 && got(client, ""));
    ack(0, version);
    CHECK(got(client, "reply:1"));
}

static void new_subscription_keeps_the_version_and_rejects_the_old_key(void) {
    const uint64_t old_key[2] = {standby_keys[0][0], standby_keys[0][1]};
    ack(0, next_version + 1);
    subscribe_standby(0);
    log_entry();
    offer(client, "reply:1");
    send_signed_ack(0, log_entry(), old_key);
    offer(client, "reply:2");
    turn();
    CHECK(got(client, "reply:1"));
}

static void subscription_is_renewed_although_connections_use_all_descriptors(void) {
    send_subscription(0);
    CHECK(setrlimit(RLIMIT_NOFILE, &(struct rlimit) {256, 256}) == 0);
    while (dup(client->remote) >= 0) {
    }
    deliver_agent_messages();
    int64_t version = log_entry();
    offer(client, "reply:1");
    ack(0, version);
    CHECK(got(client, "reply:1"));
}

static void steady_stream_of_entries_does_not_starve_replies(void) {
    const int lag = 3 * MAX_MARKS;
    for (int i = 0; i < 200; i++) {
        int64_t version = log_entry();
        offer(client, "reply");
        ack(0, version - lag);
        int sent = (int) (client->unread / client->ends[0]);
        CHECK(sent <= (i < lag ? 0 : i + 1 - lag) && sent >= i + 1 - 2 * lag);
    }
}

static void metalogger_is_never_held_and_agent_waits_only_for_the_lease(void) {
    struct peer *metalogger = accept_peer(METALOGGER), *own = accept_peer(AGENT);
    log_entry();
    offer(own, "reply:1");
    control_set_lease(&agent, 0);
    offer(own, "reply:2");
    offer(metalogger, "reply:3");
    CHECK(got(own, "reply:1") && got(metalogger, "reply:3"));
}

static void held_reply_lets_poll_sleep_until_it_is_released(void) {
    int64_t version = log_entry();
    offer(client, "reply:1");
    CHECK(turn() == 0);
    send_signed_ack(0, version, standby_keys[0]);
    CHECK(turn_within(-1) == 1 && got(client, "reply:1"));
    log_entry();
    offer(client, "reply:2");
    set_condition(0, INT64_MAX);
    CHECK(turn_within(-1) == 1 && got(client, "reply:2"));
}

static void agent_observes_the_oldest_hold_and_the_waits(void) {
    struct observation seen;
    const int64_t start = test_time, version = log_entry();
    offer(server, "set_version:1");
    pass_time(5);
    offer(client, "reply");
    pass_time(2);
    control_observe(&agent, &seen);
    CHECK(seen.held_since == start && seen.polled_at == test_time && seen.waits == 0);
    ack(0, version);
    turn();
    control_observe(&agent, &seen);
    CHECK(seen.held_since == 0 && seen.waits == 2 && seen.waited == 7 + 2);
}

/* The lease */

static void nothing_is_sent_from_the_end_of_the_lease_until_it_is_renewed(void) {
    start_turn(test_time);
    offer(server, "list_reply delete:1");
    control_set_lease(&agent, test_time + 1);
    offer(client, "registered");
    CHECK(got(client, "registered"));
    pass_time(1);
    offer(client, "reply:1");
    offer(server, "create:2");
    start_turn(0);
    release_deletions(1);
    pass_time(5 * SECOND);
    CHECK(got(client, "") && got(server, ""));
    control_set_lease(&agent, INT64_MAX);
    turn();
    CHECK(got(client, "client_nop reply:1") && got(server, "list_reply delete:1 create:2"));
}

static void output_that_waits_for_a_full_socket_is_not_sent_after_the_lease(void) {
    offer(server, "delete:1");
    client->space = server->space = 0;
    offer(client, "reply:1");
    offer(server, "create:2");
    release_deletions(1);
    control_set_lease(&agent, 0);
    client->space = server->space = UNLIMITED;
    turn();
    CHECK(got(client, "") && got(server, ""));
    control_set_lease(&agent, INT64_MAX);
    turn();
    CHECK(got(client, "reply:1") && got(server, "delete:1 create:2"));
}

static void nothing_is_sent_after_the_agent_has_closed_or_died(void) {
    CHECK(close(agent.channel) == 0); /* Its death leaves the lease in the page. */
    turn();
    offer(client, "reply");
    offer(server, "create:1");
    pass_time(5 * SECOND);
    CHECK(turn() == 0 && got(client, "") && got(server, "") && channel < 0);
    control_close(&agent);
}

static void closing_the_agent_ends_the_lease_at_once(void) {
    control_close(&agent);
    offer(client, "reply");
    CHECK(got(client, ""));
}

static void mfsmaster_cannot_change_the_control_page_or_resize_a_page(void) {
    const int fd = agent.page_fds[0];
    CHECK(mprotect((void *) control, sizeof *control, PROT_READ | PROT_WRITE) < 0 && errno == EACCES);
    CHECK(mmap(NULL, sizeof *control, PROT_WRITE, MAP_SHARED, fd, 0) == MAP_FAILED && errno == EPERM);
    CHECK(pwrite(fd, "x", 1, 0) < 0 && errno == EPERM);
    CHECK(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 8) < 0 && errno == EPERM);
    for (int i = 0; i < 2; i++) {
        CHECK(ftruncate(agent.page_fds[i], 0) < 0 && ftruncate(agent.page_fds[i], 1 << 20) < 0 && errno == EPERM);
    }
}

/* Long waits */

static void client_gets_keep_alives_only_after_its_registration(void) {
    int64_t version = log_entry();
    offer(client, "reply:1");
    pass_time(2 * SECOND);
    ack(0, version);
    offer(client, "registered:1"); /* the challenge for a password */
    version = log_entry();
    offer(client, "registered:2");
    pass_time(2 * SECOND);
    ack(0, version);
    pass_time(2 * SECOND); /* Nothing is held, so this is mfsmaster's business. */
    CHECK(got(client, "reply:1 registered:1 registered:2"));
    log_entry();
    offer(client, "reply:2");
    CHECK(got(client, "client_nop"));
    pass_time(SECOND - 1);
    CHECK(got(client, ""));
    pass_time(1);
    CHECK(got(client, "client_nop"));
}

static void chunkserver_gets_keep_alives_only_after_it_is_accepted(void) {
    offer(server, "master_ack:300000000000000"); /* the challenge for a password */
    int64_t version = log_entry();
    offer(server, "master_ack");
    pass_time(2 * SECOND);
    ack(0, version);
    log_entry();
    offer(server, "set_version:1");
    pass_time(SECOND);
    CHECK(got(server, "master_ack:300000000000000 master_ack nop"));
}

static void keep_alives_and_releases_continue_during_a_long_operation(void) {
    offer(client, "registered");
    int64_t version = log_entry();
    offer(client, "reply:1");
    test_time += SECOND;
    write_output(client);
    CHECK(got(client, "registered client_nop"));
    send_signed_ack(0, version, standby_keys[0]);
    test_time += LOOP_INTERVAL;
    write_output(client);
    CHECK(got(client, "reply:1") && agent.status->polled_at == test_time);
}

static void output_that_was_held_for_too_long_is_never_sent(void) {
    int64_t version = log_entry();
    offer(client, "reply:1");
    offer(server, "set_version:1");
    pass_time(MAX_HOLD - 1);
    CHECK(client->error == 0 && server->error == 0);
    test_time++;
    ack(0, version);
    CHECK(client->error == ETIMEDOUT && server->error == ETIMEDOUT && got(client, "") && got(server, ""));
}

static void mount_stays_connected_and_gets_a_refusal_for_an_expired_grant(void) {
    for (size_t space = 1; space < 64; space++) {
        connection_find(client->fd)->client.has_session = true;
        const int64_t version = log_entry();
        offer(client, "reply:1 grant:200000000 grant:300000000 reply:4");
        pass_time(MAX_HOLD);
        const int64_t next = log_entry();
        offer(client, "grant:5");
        client->space = space;
        ack(0, version);
        client->space = UNLIMITED;
        ack(0, next);
        turn();
        CHECK(client->error == 0 && got(client, "reply:1 locked:20b000000 locked:30b000000 reply:4 grant:5"));
    }
}

static void client_that_reads_slowly_cannot_feign_a_long_hold(void) {
    struct observation seen;
    client->space = 0;
    for (int i = 0; i < MAX_MARKS; i++) {
        log_entry();
        offer(client, "reply");
    }
    send_signed_ack(0, next_version, standby_keys[0]);
    test_time += MAX_HOLD - SECOND;
    client->space = UNLIMITED;
    log_entry();
    offer(client, "reply");
    turn();
    control_observe(&agent, &seen);
    CHECK(seen.held_since == test_time);
}

/* Signals. The first descriptor of the fixture's main loop is a listener, which a connection makes readable. */

static void raise_signal(void) {
    connect_to(socket(AF_INET, SOCK_STREAM, 0), port_of(listeners[CLIENT]));
    await_input(listeners[CLIENT]);
}

static void signal_and_new_requests_wait_until_the_held_replies_are_sent(void) {
    int64_t version = log_entry();
    offer(client, "reply:1");
    CHECK(write(client->remote, "x", 1) == 1);
    await_input(client->fd);
    raise_signal();
    CHECK(turn() == 0 && turn() == 0);
    ack(0, version);
    CHECK(got(client, "reply:1") && client->revents == POLLOUT);
    test_time += READING_TIME; /* Sending a large batch can take that long. */
    CHECK(turn() == 0);
    test_time += READING_TIME - 1;
    CHECK(turn() == 0);
    test_time++;
    CHECK(turn() == 1 && client->revents == 0); /* the signal alone */
    CHECK(accept(listeners[CLIENT], (struct sockaddr *) NULL, NULL) >= 0);
    CHECK(turn() == 1 && client->revents == POLLIN);
}

static void signal_does_not_wait_for_a_steady_stream_of_later_commands(void) {
    int64_t version = log_entry();
    offer(server, "set_version:1");
    raise_signal();
    CHECK(turn() == 0);
    const int64_t deadline = test_time + 3 * READING_TIME;
    do {
        CHECK((test_time += READING_TIME / 4) < deadline);
        send_signed_ack(0, version, standby_keys[0]);
        version = log_entry();
        offer(server, "set_version:1");
    } while (turn() < 2); /* until the signal is reported beside the chunkserver's connection */
}

static void signal_waits_for_at_most_a_second(void) {
    log_entry();
    offer(client, "reply:1");
    raise_signal();
    CHECK(turn() == 0);
    test_time += MAX_SIGNAL_DELAY - 1;
    CHECK(turn() == 0);
    test_time++;
    CHECK(turn() == 2 && got(client, ""));
}

/* Placeholder chunkservers and the start time */

/* Lets mfsmaster read the registration of a chunkserver in two pieces. */
static void read_registration(struct peer *peer, uint8_t port, size_t split) {
    uint8_t input[REGISTER_BEGIN_BYTES] = {[3] = CSTOMA_REGISTER, [7] = 55, [8] = REGISTER_BEGIN, [18] = port};
    CHECK(write(peer->remote, input, sizeof input) == sizeof input);
    await_input(peer->fd);
    CHECK(read(peer->fd, input, split) == (ssize_t) split);
    CHECK(read(peer->fd, input, sizeof input) == (ssize_t) (sizeof input - split));
}

static void output_to_a_placeholder_is_never_held(void) {
    log_entry();
    for (size_t split = 1; split < REGISTER_BEGIN_BYTES; split++) {
        struct peer *peer = accept_peer(CHUNKSERVER);
        read_registration(peer, 0, split);
        offer(peer, "master_ack");
        test_time += MAX_HOLD;
        offer(peer, "nop");
        CHECK(got(peer, "master_ack nop") && peer->error == 0);
        CHECK(close(peer->fd) == 0);
        peer_count--;
    }
}

static void real_chunkserver_cannot_become_a_placeholder(void) {
    log_entry();
    read_registration(server, 1, 1);
    offer(server, "master_ack");
    read_registration(server, 0, 1);
    offer(server, "nop");
    CHECK(got(server, ""));
}

/* Returns a new chunkserver that has sent the first bytes of a registration. */
static struct peer *begin_registration(uint8_t step, uint8_t port, size_t length) {
    uint8_t input[REGISTER_BEGIN_BYTES] = {[3] = CSTOMA_REGISTER, [7] = 55, [8] = step, [13] = 10, [18] = port};
    struct peer *peer = accept_peer(CHUNKSERVER);
    CHECK(write(peer->remote, input, length) == (ssize_t) length);
    await_input(peer->fd);
    return peer;
}

static void registration_is_hidden_and_gets_no_keep_alive_until_it_is_admitted(void) {
    uint8_t input[REGISTER_BEGIN_BYTES];
    control_hold_registrations(&agent);
    struct peer *peer = begin_registration(REGISTER_BEGIN, 7, sizeof input);
    CHECK(read(peer->fd, input, sizeof input) < 0 && errno == EAGAIN);
    const struct event held = events[0];
    CHECK(event_count == 1 && held.kind == REGISTRATION_HELD && held.value == (INT64_C(10) << 40 | 7));

    control_admit(&agent, held.serial + ADMISSION_SLOTS);
    offer(peer, "nop");
    deliver_agent_messages();
    CHECK(peer->revents == 0 && read(peer->fd, input, sizeof input) < 0);

    control_admit(&agent, held.serial);
    deliver_agent_messages();
    CHECK(peer->revents == POLLIN && read(peer->fd, input, sizeof input) == sizeof input && got(peer, ""));
}

static void placeholder_is_not_held_and_a_partial_or_old_registration_is_refused(void) {
    uint8_t input[REGISTER_BEGIN_BYTES];
    control_hold_registrations(&agent);
    CHECK(read(begin_registration(REGISTER_BEGIN, 0, sizeof input)->fd, input, sizeof input) == sizeof input);
    CHECK(read(begin_registration(REGISTER_BEGIN, 7, PORT_OFFSET)->fd, input, sizeof input) == 0);
    peer_count--;
    CHECK(read(begin_registration(OLD_REGISTER_BEGIN, 7, sizeof input)->fd, input, sizeof input) == 0);
    CHECK(event_count == 0);
}

/* Returns whether mfsmaster can read a whole registration that announces an address, in two pieces. */
static bool can_register(uint32_t announced, size_t digest_bytes, size_t split) {
    uint8_t input[REGISTER_BEGIN_BYTES + DIGEST_BYTES] = {[3] = CSTOMA_REGISTER, [8] = REGISTER_BEGIN};
    const size_t length = REGISTER_BEGIN_BYTES + digest_bytes;
    encode(input + 4, length - HEADER_BYTES, 4);
    encode(input + PORT_OFFSET - 4 + digest_bytes, (uint64_t) announced << 16 | 9422, 6);
    struct peer *peer = accept_peer(CHUNKSERVER);
    CHECK(write(peer->remote, input, length) == (ssize_t) length);
    await_input(peer->fd);
    const ssize_t first = read(peer->fd, input, split), second = read(peer->fd, input, length);
    CHECK(close(peer->fd) == 0 && close(peer->remote) == 0);
    peer_count--;
    CHECK(second == 0 || first + second == (ssize_t) length);
    return second != 0;
}

static void registration_with_a_moving_address_is_refused_at_any_split(void) {
    const uint32_t moving[] = {0x0a4d0064, 0xc0a80764};
    CHECK(control_restrict_chunkservers(&agent, moving, 2, 0x0a4d000b) == 0);
    for (size_t digest_bytes = 0; digest_bytes <= DIGEST_BYTES; digest_bytes += DIGEST_BYTES) {
        for (size_t split = 1; split < REGISTER_BEGIN_BYTES; split++) {
            event_count = 0;
            CHECK(can_register(0x0a4d000b, digest_bytes, split) && can_register(0, digest_bytes, split));
            CHECK(event_count == 0);
            CHECK(!can_register(moving[0], digest_bytes, split) && !can_register(moving[1], digest_bytes, split));
            CHECK(event_count == 2 && events[1].kind == REGISTRATION_REFUSED);
        }
    }
}

/* A list of one chunk has the same length, and its ID is where the registration has the address. */
static void old_registration_of_moosefs_3_is_refused_but_a_list_of_one_chunk_is_not(void) {
    const uint32_t moving = 0x0a4d0064;
    CHECK(control_restrict_chunkservers(&agent, &moving, 1, 0) == 0);
    uint8_t input[OLD_REGISTER_BEGIN_BYTES] = {[3] = CSTOMA_REGISTER, [7] = 13};
    encode(input + PORT_OFFSET - 4, (uint64_t) moving << 16 | 9422, 6);
    for (int is_list = 1; is_list >= 0; is_list--) {
        input[HEADER_BYTES] = is_list ? REGISTER_BEGIN + 1 : OLD_REGISTER_BEGIN;
        CHECK(write(server->remote, input, sizeof input) == sizeof input);
        await_input(server->fd);
        CHECK(read(server->fd, input, sizeof input) == (is_list ? (ssize_t) sizeof input : 0));
    }
}

static uint32_t source_seen_by_mfsmaster(const struct peer *peer) {
    struct sockaddr_in address = {0};
    socklen_t length = sizeof address;
    CHECK(getpeername(peer->fd, (struct sockaddr *) &address, &length) == 0);
    return ntohl(address.sin_addr.s_addr);
}

static void chunkserver_that_connects_from_the_virtual_ip_gets_the_own_address_or_is_refused(void) {
    const uint32_t virtual_ip = INADDR_LOOPBACK, other = 0x0a4d0064, own = 0x0a4d000b;
    CHECK(control_restrict_chunkservers(&agent, &other, 1, own) == 0);
    CHECK(source_seen_by_mfsmaster(server) == INADDR_LOOPBACK);

    CHECK(control_restrict_chunkservers(&agent, &virtual_ip, 1, own) == 0);
    CHECK(source_seen_by_mfsmaster(server) == own && source_seen_by_mfsmaster(client) == virtual_ip);
    CHECK(can_register(0, 0, 1));

    CHECK(control_restrict_chunkservers(&agent, &virtual_ip, 1, 0) == 0);
    CHECK(!can_register(0, 0, 1) && can_register(own, 0, 1));
}

static void start_time_is_backdated(void) {
    test_time = 100 * SECOND;
    CHECK(control_attach(&agent, getpid()) == 1);
    control_backdate_start(&agent, 6);
    for (int count = 1; count <= 4; count++) {
        CHECK(listen(bound_socket(SOCK_STREAM), 1) == 0);
        CHECK(time(NULL) == (count == 3 ? 94 : 100));
        CHECK(time(NULL) == 100);
    }
}

static void clock_lags_after_every_start_but_never_precedes_it(void) {
    test_time = 100 * SECOND;
    CHECK(control_attach(&agent, getpid()) == 1);
    for (int count = 1; count <= 3; count++) {
        CHECK(listen(bound_socket(SOCK_STREAM), 1) == 0);
    }
    CHECK(time(NULL) == 100);
    struct timeval now;
    test_time += SECOND / 20;
    CHECK(gettimeofday(&now, NULL) == 0 && now.tv_sec == 100 && now.tv_usec == 0);
    test_time = 101 * SECOND;
    CHECK(gettimeofday(&now, NULL) == 0 && now.tv_sec == 100 && now.tv_usec == 900000);
    test_time = 106 * SECOND;
    CHECK(gettimeofday(&now, NULL) == 0 && now.tv_sec == 106 && now.tv_usec == 0);
}

/* Short writes */

static void own_messages_never_split_a_message_and_are_never_split(void) {
    offer(server, "master_ack");
    CHECK(got(server, "master_ack"));
    for (size_t space = 1; space < DELETION_BYTES; space++) {
        offer(server, "delete:1");
        server->space = space;
        offer(server, "create:2");
        server->space = UNLIMITED;
        control_release_deletions(&agent, deletion_count);
        turn();
        server->space = space;
        turn();
        server->space = UNLIMITED;
        offer(server, "create:3");
        CHECK(got(server, "create:2 delete:1 create:3"));

        int64_t version = log_entry();
        offer(server, "set_version:4");
        server->space = space % HEADER_BYTES;
        pass_time(SECOND);
        ack(0, version);
        server->space = UNLIMITED;
        write_output(server);
        CHECK(got(server, "nop set_version:4"));
    }
}

static void rest_of_a_message_is_not_mistaken_for_a_deletion(void) {
    enqueue(server, "duptrunc", 1, MATOCS_DELETE, (uint64_t) (DELETION_BYTES - HEADER_BYTES) << 32);
    server->space = output_end(server) - DELETION_BYTES;
    write_output(server);
    server->space = UNLIMITED;
    turn();
    CHECK(server->unread == output_end(server) && deletion_count == 0);
}

static void tiny_socket_buffer_does_not_corrupt_the_stream(void) {
    static uint8_t stream[STREAM_BYTES];
    size_t length = 0, at = 0;
    int short_writes = 0, deletions = 0;
    CHECK(setsockopt(server->fd, SOL_SOCKET, SO_SNDBUF, &(int) {1}, sizeof(int)) == 0);
    for (int i = 0; i < 2; i++) {
        offer(server, "delete:1 large:2 large:3");
    }
    while (length < output_end(server)) {
        short_writes += connection_find(server->fd)->in_message;
        length += receive_all(server, stream + length);
        release_deletions(deletion_count);
    }
    for (int i = 0; i < server->message_count || at < length; i++) {
        for (; at < length && decode(stream + at, 4) == MATOCS_DELETE; at += DELETION_BYTES, deletions++) {
            CHECK(memcmp(stream + at, outputs[server - peers], DELETION_BYTES) == 0);
        }
        if (i % 3 != 0) {
            size_t bytes = server->ends[i] - server->ends[i - 1];
            CHECK(memcmp(stream + at, outputs[server - peers] + server->ends[i - 1], bytes) == 0);
            at += bytes;
        }
    }
    CHECK(short_writes > 0 && deletions == 2);
}

/* Chunkservers */

static void only_creations_that_are_next_in_line_pass_without_a_standby(void) {
    int64_t version = log_entry();
    offer(server, "create:1 duplicate:2/9 duptrunc:3/9 set_version:4 create:5");
    offer(client, "create:1");
    CHECK(got(server, "create:1 duplicate:2/9 duptrunc:3/9") && got(client, ""));
    ack(0, version);
    CHECK(got(server, "set_version:4 create:5"));
}

static void deletion_waits_for_its_entry_and_then_for_its_record(void) {
    int64_t version = log_entry();
    offer(server, "delete:1");
    CHECK(!reported(DELETION_DEFERRED, 1, 1));
    ack(0, version);
    CHECK(reported(DELETION_DEFERRED, 1, 1));
    offer(server, "delete:2 set_version:3");
    CHECK(reported(DELETION_DEFERRED, 2, 2) && got(server, "set_version:3"));
    release_deletions(1);
    CHECK(got(server, "delete:1"));
    release_deletions(2);
    CHECK(got(server, "delete:2"));
}

static void command_for_the_same_chunk_waits_for_the_deletion(void) {
    const char *commands[] = {"set_version:1", "create:1", "duplicate:2/1", "duptrunc:2/1", "create:1000000000000001"};
    for (int i = 0; i < 5; i++) {
        char expected[64];
        snprintf(expected, sizeof expected, "delete:1 %s create:3", commands[i]);
        offer(server, expected);
        turn();
        CHECK(got(server, ""));
        release_deletions(i + 1);
        CHECK(got(server, expected));
    }
}

static void full_table_of_deletions_blocks_the_connection(void) {
    offer(server, "master_ack");
    for (int i = 0; i <= MAX_DELETIONS; i++) {
        offer(server, "delete:1");
    }
    offer(server, "create:2");
    pass_time(SECOND);
    CHECK(got(server, "master_ack nop"));
    release_deletions(1);
    CHECK(got(server, "delete:1 create:2"));
}

static void deletion_that_cannot_be_reported_blocks_the_connection(void) {
    struct event received[MAX_EVENTS];
    while (agent_report((struct event) {0})) {
    }
    offer(server, "delete:1 create:2");
    release_deletions(0);
    CHECK(got(server, "") && deletion_count == 0);
    while (control_receive(&agent, received) > 0) {
    }
    turn();
    CHECK(control_receive(&agent, received) == MAX_EVENTS);
    CHECK(reported(DELETION_DEFERRED, 1, 1) && got(server, "create:2"));
}

static void only_final_results_of_deletions_are_reported_at_any_split(void) {
    uint8_t input[128], copy[sizeof input];
    size_t length = encode_message(input, "duptrunc", 0, 0, 0);
    encode_message(input + HEADER_BYTES, "deleted", 1, 0, 0); /* It only looks like a result. */
    length += encode_message(input + length, "nop", 0, 0, 0);
    length += encode_message(input + length, "deleted", 2, 1 << 24, 0); /* an error */
    length += encode_message(input + length, "deleted", 3, 0, 0);
    for (size_t split = 1; split < length; split++) {
        input[length - 1] = split % 2 == 0 ? STATUS_OK : STATUS_NO_CHUNK;
        for (struct peer *peer = client; peer <= server; peer++) {
            CHECK(write(peer->remote, input, length) == (ssize_t) length);
            await_input(peer->fd);
            CHECK(read(peer->fd, copy, split) == (ssize_t) split);
            CHECK(read(peer->fd, copy + split, sizeof copy - split) == (ssize_t) (length - split));
        }
        CHECK(memcmp(copy, input, length) == 0 && reported(DELETION_FINISHED, 3, 0));
    }
}

static void receive_result(const char *name, uint64_t chunk, size_t split) {
    uint8_t input[64];
    const size_t length = encode_message(input, name, chunk, 1, 0);
    CHECK(write(server->remote, input, length) == (ssize_t) length);
    await_input(server->fd);
    CHECK(read(server->fd, input, split) == (ssize_t) split);
    CHECK(read(server->fd, input, sizeof input) == (ssize_t) (length - split));
}

static bool has_replications(int64_t ended, int64_t ordered) {
    return control_ended_replications(&agent) == ended && control_replications(&agent) == ordered;
}

static void replications_count_as_ended_only_up_to_the_oldest_that_runs(void) {
    offer(server, "replicate:1 set_version:9 join:2 replicate:3");
    CHECK(got(server, "replicate:1 set_version:9 join:2 replicate:3") && has_replications(0, 3));
    receive_result("joined", 2, 3);
    receive_result("replicated", 9, 8);
    CHECK(has_replications(0, 3));
    receive_result("replicated", 1, 12);
    CHECK(has_replications(2, 3));
    connection_close(connection_find(server->fd));
    CHECK(has_replications(3, 3));
}

static void reply_to_a_list_of_chunks_waits_from_the_end_of_a_turn_until_the_next(void) {
    start_turn(test_time + 1);
    offer(server, "list_reply");
    CHECK(got(server, "list_reply"));
    pass_time(1);
    offer(server, "list_reply set_version:1");
    CHECK(reported(REGISTRATION_STOPPED, test_time, 0) && got(server, "set_version:1"));
    control_start_turn(&agent, test_time + 1);
    turn_within(-1);
    CHECK(got(server, "list_reply"));
    pass_time(1);
    offer(server, "list_reply");
    CHECK(got(server, ""));
    start_turn(0);
    offer(server, "list_reply");
    CHECK(got(server, "list_reply list_reply"));
}

/* Idle connections and forks */

static void park(struct peer *peer) {
    pass_time(SECOND / 2);
    CHECK(connection_find(peer->fd)->parked);
}

static void parked_connection_wakes_for_input_output_and_a_reset(void) {
    char byte;
    park(client);
    CHECK(write(client->remote, "x", 1) == 1);
    CHECK(turn_within(-1) == 1 && client->revents == POLLIN && read(client->fd, &byte, 1) == 1);
    park(client);
    enqueue(client, "reply", 1, 0, 0);
    CHECK(turn_within(-1) == 1 && got(client, "reply:1"));
    int64_t version = log_entry();
    offer(client, "reply:2");
    park(client);
    ack(0, version);
    CHECK(got(client, "reply:2") && close(client->remote) == 0);
    CHECK(turn_within(-1) == 1 && (client->revents & POLLHUP) != 0);
}

static void reused_descriptor_inherits_nothing_although_a_child_keeps_the_old_socket(void) {
    const int fd = server->fd, old_remote = server->remote;
    int hold[2];
    offer(server, "delete:1");
    log_entry();
    offer(server, "set_version:2");
    park(server);
    CHECK(pipe(hold) == 0);
    pid_t child = fork();
    if (child == 0) {
        _exit(close(hold[1]) == 0 && read(hold[0], &hold[1], 1) == 0 ? 0 : 1);
    }
    const int old_socket = dup(fd);
    const int remote = socket(AF_INET, SOCK_STREAM, 0); /* created while the number is taken */
    CHECK(close(fd) == 0);
    struct peer *successor = &peers[peer_count - 1];
    *successor = accept_from(remote, CLIENT);
    CHECK(successor->fd == fd && write(old_remote, "x", 1) == 1);
    await_input(old_socket);
    control_release_deletions(&agent, 1);
    set_condition(0, INT64_MAX);
    CHECK(turn() == 0 && turn() == 0 && got(successor, "") && close(hold[1]) == 0);
    await_success(child);
}

static void forked_child_is_inactive_and_does_not_disturb_its_parent(void) {
    struct observation before, after;
    int64_t version = log_entry();
    offer(client, "reply:1");
    park(server);
    control_observe(&agent, &before);
    pid_t child = fork();
    if (child == 0) {
        CHECK(!active && channel < 0 && close(server->fd) == 0 && close(client->fd) == 0);
        peer_count = 0;
        pass_time(SECOND);
        log_entry();
        _exit(0);
    }
    await_success(child);
    control_observe(&agent, &after);
    CHECK(after.polled_at == before.polled_at && agent.status->end == version);
    ack(0, version);
    CHECK(got(client, "reply:1") && write(server->remote, "x", 1) == 1);
    CHECK(turn_within(-1) == 1 && server->revents == POLLIN);
}

/* The changelog */

static bool file_has(const char *name, const char *expected) {
    char text[64] = "";
    FILE *file = fopen(name, "r");
    CHECK(fileno(file) == fileno_unlocked(file) && fread(text, 1, sizeof text - 1, file) > 0);
    return fclose(file) == 0 && unlink(name) == 0 && strcmp(text, expected) == 0;
}

static void changelog_is_appended_synced_and_rotated(void) {
    CHECK(fclose(entries) == 0);
    for (int i = 0; i < 3; i++) {
        CHECK(i < 2 || rename("changelog.0.mfs", "changelog.1.mfs") == 0);
        entries = fopen("changelog.0.mfs", "a");
        int64_t version = log_entry();
        CHECK(agent.status->end == version && fileno(entries) == -1 && changelog.needs_sync);
        CHECK(fclose(entries) == 0 && !changelog.needs_sync);
    }
    CHECK(file_has("changelog.1.mfs", "100: 1|NOP()\n101: 1|NOP()\n") && file_has("changelog.0.mfs", "102: 1|NOP()\n"));
}

static void mfsmaster_exits_without_a_reply_if_the_changelog_cannot_be_written(void) {
    const char *const names[] = {"/dev/full", "missing/changelog.0.mfs"};
    for (int i = 0; i < 2; i++) {
        const pid_t master = fork();
        if (master == 0) {
            CHECK(fputs("100: 1|NOP()\n", changelog_open(names[i])) >= 0);
            changelog_flush(INT64_MAX); /* This precedes every reply. */
            _exit(0);
        }
        int result;
        CHECK(waitpid(master, &result, 0) == master && WIFEXITED(result) && WEXITSTATUS(result) == EX_IOERR);
    }
}

static void rotation_succeeds_although_connections_use_all_descriptors(void) {
    CHECK(fclose(entries) == 0 && (entries = fopen("changelog.0.mfs", "a")) != NULL);
    log_entry();
    CHECK(fclose(entries) == 0 && unlink("changelog.0.mfs") == 0);
    const int spare = dup(client->remote);
    CHECK(setrlimit(RLIMIT_NOFILE, &(struct rlimit) {256, 256}) == 0);
    while (dup(client->remote) >= 0) {
    }
    entries = fopen("changelog.0.mfs", "a");
    log_entry();
    CHECK(fclose(entries) == 0 && close(spare) == 0 && file_has("changelog.0.mfs", "101: 1|NOP()\n"));
}

static void long_entry_counts_once_and_without_a_flush(void) {
    CHECK(fprintf(entries, "100: 1|SETXATTR(%0*d)\n", 3 * BUFSIZ, 999) > 0 && agent.status->end == 101);
    CHECK(fprintf(entries, "101: 1|NOP()\n") > 0 && agent.status->end == 102);
}

/* Before the agent has attached */

static void entries_and_replies_from_before_the_attachment_are_held(void) {
    client = accept_peer(CLIENT);
    offer(client, "reply:1");
    int64_t version = log_entry();
    offer(client, "reply:2");
    turn();
    CHECK(got(client, ""));
    attach();
    CHECK(got(client, "reply:1"));
    ack(0, version);
    CHECK(got(client, "reply:2"));
}

/* Without the alarm that run() sets, a test that hangs would never fail. */
static void fixture_leaves_the_alarm_of_the_test_running(void) {
    CHECK(alarm(TIMEOUT_MILLIS / 1000) > 0);
}

static void run(const char *name, void (*test)(void), bool attached) {
    char directory[] = "/tmp/mfsha-interposer-XXXXXX";
    printf("%s\n", name);
    CHECK(fflush(stdout) == 0 && mkdtemp(directory) != NULL);
    pid_t child = fork();
    if (child == 0) {
        alarm(TIMEOUT_MILLIS / 1000);
        CHECK(chdir(directory) == 0);
        start_unattached();
        if (attached) {
            attach();
            client = accept_peer(CLIENT);
            server = accept_peer(CHUNKSERVER);
        }
        test();
        _exit(0);
    }
    int result;
    CHECK(waitpid(child, &result, 0) == child && rmdir(directory) == 0 && result == 0);
}

#define RUN(test) run(#test, test, true)
#define RUN_UNATTACHED(test) run(#test, test, false)

int main(void) {
    RUN(fixture_leaves_the_alarm_of_the_test_running);
    RUN(reply_waits_for_exactly_the_entries_before_it);
    RUN(reply_waits_for_all_awaited_standbys_and_for_no_other);
    RUN(limit_releases_replies_only_after_the_unlock);
    RUN(endless_limit_does_not_release_later_entries);
    RUN(forged_and_late_acknowledgements_are_ignored);
    RUN(voided_standby_counts_only_after_a_new_subscription_and_acknowledgement);
    RUN(new_subscription_keeps_the_version_and_rejects_the_old_key);
    RUN(subscription_is_renewed_although_connections_use_all_descriptors);
    RUN(steady_stream_of_entries_does_not_starve_replies);
    RUN(metalogger_is_never_held_and_agent_waits_only_for_the_lease);
    RUN(held_reply_lets_poll_sleep_until_it_is_released);
    RUN(agent_observes_the_oldest_hold_and_the_waits);
    RUN(nothing_is_sent_from_the_end_of_the_lease_until_it_is_renewed);
    RUN(output_that_waits_for_a_full_socket_is_not_sent_after_the_lease);
    RUN(nothing_is_sent_after_the_agent_has_closed_or_died);
    RUN(closing_the_agent_ends_the_lease_at_once);
    RUN(mfsmaster_cannot_change_the_control_page_or_resize_a_page);
    RUN(client_gets_keep_alives_only_after_its_registration);
    RUN(chunkserver_gets_keep_alives_only_after_it_is_accepted);
    RUN(keep_alives_and_releases_continue_during_a_long_operation);
    RUN(output_that_was_held_for_too_long_is_never_sent);
    RUN(mount_stays_connected_and_gets_a_refusal_for_an_expired_grant);
    RUN(client_that_reads_slowly_cannot_feign_a_long_hold);
    RUN(signal_and_new_requests_wait_until_the_held_replies_are_sent);
    RUN(signal_does_not_wait_for_a_steady_stream_of_later_commands);
    RUN(signal_waits_for_at_most_a_second);
    RUN(output_to_a_placeholder_is_never_held);
    RUN(real_chunkserver_cannot_become_a_placeholder);
    RUN(registration_is_hidden_and_gets_no_keep_alive_until_it_is_admitted);
    RUN(placeholder_is_not_held_and_a_partial_or_old_registration_is_refused);
    RUN(registration_with_a_moving_address_is_refused_at_any_split);
    RUN(old_registration_of_moosefs_3_is_refused_but_a_list_of_one_chunk_is_not);
    RUN(chunkserver_that_connects_from_the_virtual_ip_gets_the_own_address_or_is_refused);
    RUN_UNATTACHED(start_time_is_backdated);
    RUN_UNATTACHED(clock_lags_after_every_start_but_never_precedes_it);
    RUN(own_messages_never_split_a_message_and_are_never_split);
    RUN(rest_of_a_message_is_not_mistaken_for_a_deletion);
    RUN(tiny_socket_buffer_does_not_corrupt_the_stream);
    RUN(only_creations_that_are_next_in_line_pass_without_a_standby);
    RUN(deletion_waits_for_its_entry_and_then_for_its_record);
    RUN(command_for_the_same_chunk_waits_for_the_deletion);
    RUN(full_table_of_deletions_blocks_the_connection);
    RUN(deletion_that_cannot_be_reported_blocks_the_connection);
    RUN(only_final_results_of_deletions_are_reported_at_any_split);
    RUN(replications_count_as_ended_only_up_to_the_oldest_that_runs);
    RUN(reply_to_a_list_of_chunks_waits_from_the_end_of_a_turn_until_the_next);
    RUN(parked_connection_wakes_for_input_output_and_a_reset);
    RUN(reused_descriptor_inherits_nothing_although_a_child_keeps_the_old_socket);
    RUN(forked_child_is_inactive_and_does_not_disturb_its_parent);
    RUN(changelog_is_appended_synced_and_rotated);
    RUN(mfsmaster_exits_without_a_reply_if_the_changelog_cannot_be_written);
    RUN(rotation_succeeds_although_connections_use_all_descriptors);
    RUN(long_entry_counts_once_and_without_a_flush);
    RUN_UNATTACHED(entries_and_replies_from_before_the_attachment_are_held);
    return 0;
}
