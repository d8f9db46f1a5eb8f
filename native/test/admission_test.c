/* Tests which connections in the backlog reach mfsmaster. The kernel measures their age, so the time is real. */
#include "loans_fuzzer.c"

#define PARTIAL_BYTES (REGISTRATION_BYTES - 1)

static int open_listener(void) {
    const int listener = bound_socket(SOCK_STREAM);
    CHECK(listen(listener, 16) == 0);
    return listener;
}

static void send_registration(int remote, uint8_t code, size_t length) {
    uint8_t bytes[REGISTRATION_BYTES] = {[REGISTER_CODE_OFFSET] = code};
    encode(bytes, (uint64_t) CLTOMA_FUSE_REGISTER << 32 | (sizeof bytes - HEADER_BYTES), HEADER_BYTES);
    CHECK(send(remote, bytes, length, 0) == (ssize_t) length);
}

/* Queues a connection with the first bytes of a registration, and returns the mount's socket. */
static int queue_mount(int listener, uint8_t code, size_t length) {
    const int remote = socket(AF_INET, SOCK_STREAM, 0);
    connect_to(remote, port_of(listener));
    send_registration(remote, code, length);
    return remote;
}

/* Waits until all connections that are queued by now are stale. */
static void await_staleness(void) {
    const int listener = open_listener();
    queue_mount(listener, RECONNECT, REGISTRATION_BYTES);
    const int fd = admission_accept(listener, NULL, NULL);
    await_input(fd);
    struct tcp_info info;
    do {
        usleep(10000);
        CHECK(getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t) {sizeof info}) == 0);
    } while (info.tcpi_last_data_recv <= MAX_QUEUE_MILLIS);
}

/* mfsmaster must get this mount's address, and all the bytes that it has sent. */
static void check_accepted(const char *name, int listener, int remote, ssize_t length) {
    CHECK(puts(name) >= 0 && fflush(stdout) == 0);
    struct sockaddr_in address = {0};
    uint8_t bytes[REGISTRATION_BYTES];
    const int fd = accept(listener, (struct sockaddr *) &address, &(socklen_t) {sizeof address});
    CHECK(fd >= 0 && ntohs(address.sin_port) == port_of(remote));
    await_input(fd);
    CHECK(recv(fd, bytes, sizeof bytes, MSG_DONTWAIT) == length);
}

static void check_reset(int remote) {
    await_input(remote);
    CHECK(recv(remote, &(char) {0}, 1, 0) < 0 && errno == ECONNRESET);
}

/* The cases share one backlog, so that the test waits only once. */
int main(void) {
    alarm(2 * TIMEOUT_MILLIS / 1000);
    start_lending();
    const int listener = listeners[CLIENT];
    CHECK(listen(listener, 16) == 0 && fcntl(listener, F_SETFL, O_NONBLOCK) == 0);
    const int fresh = queue_mount(listener, RECONNECT, 0);
    const int new_session = queue_mount(listener, NEW_SESSION, REGISTRATION_BYTES);
    const int partial = queue_mount(listener, RECONNECT, PARTIAL_BYTES);
    const int first_stale = queue_mount(listener, RECONNECT, REGISTRATION_BYTES);
    const int second_stale = queue_mount(listener, RECONNECT, REGISTRATION_BYTES);
    const int last = queue_mount(listener, RECONNECT, REGISTRATION_BYTES);
    await_staleness();
    send_registration(fresh, RECONNECT, REGISTRATION_BYTES);

    check_accepted("fresh_reconnection_is_accepted", listener, fresh, REGISTRATION_BYTES);
    check_accepted("stale_new_session_is_accepted", listener, new_session, REGISTRATION_BYTES);
    check_accepted("stale_partial_request_is_accepted", listener, partial, PARTIAL_BYTES);
    check_accepted("stale_reconnections_are_skipped_except_the_last", listener, last, REGISTRATION_BYTES);
    check_reset(first_stale);
    check_reset(second_stale);
    return 0;
}
