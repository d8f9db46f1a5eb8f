/*
 * The agent's end of the channel on which the interposer lends sockets (../interposer/loans.c), and the epoll set in
 * which the proxy waits for them. mfsmaster's process is not trusted, and may send any message and any descriptor.
 */
#define _GNU_SOURCE
#include "synchronous.h"

#include "../interposer/descriptors.h"

#include <sys/epoll.h>
#include <sys/un.h>

#define MAX_READY 256 /* also in Poller.java */

static bool has_option(int fd, int option, int expected) {
    int value;
    return getsockopt(fd, SOL_SOCKET, option, &value, &(socklen_t) {sizeof value}) == 0 && value == expected;
}

static bool is_tcp_socket(int fd) {
    return has_option(fd, SO_DOMAIN, AF_INET) && has_option(fd, SO_TYPE, SOCK_STREAM);
}

/* The peer must have no name. A local service could otherwise get chosen bytes with root's credentials (unix(7)). */
static bool is_end_of_pair(int fd) {
    struct sockaddr_un peer;
    socklen_t length = sizeof peer;
    return has_option(fd, SO_DOMAIN, AF_UNIX) && has_option(fd, SO_TYPE, SOCK_STREAM)
        && getpeername(fd, (struct sockaddr *) &peer, &length) == 0 && length == sizeof peer.sun_family;
}

static bool has_right_descriptors(const struct loan_message *message, const struct descriptors *attached) {
    if (message->kind != LOAN_LENT) {
        return attached->count == 0;
    }
    return attached->count == 2 && is_tcp_socket(attached->fds[0]) && is_end_of_pair(attached->fds[1]);
}

/*
 * Receives a message, and for a loan the client's socket and the end of the socket pair. Returns 1, or 0 if there is no
 * message. Fails with EPIPE if mfsmaster has exited, and with EPROTO for a malformed message. It also fails with
 * EMFILE, and then leaves the message in the channel, because that may hold the only reference to the client's socket.
 */
int borrower_receive(int channel, struct loan_message *message, int fds[MAX_ATTACHED]) {
    struct descriptors attached;
    const ssize_t length = receive_with_descriptors(channel, message, sizeof *message, &attached, MSG_PEEK | MSG_TRUNC);
    if (length < 0 && errno != ECONNRESET) {
        return errno == EAGAIN ? 0 : -1;
    }
    int error = 0;
    if (length <= 0) {
        error = EPIPE;
    } else if (attached.truncated && attached.count < MAX_ATTACHED) {
        error = EMFILE;
    } else if (length != sizeof *message || attached.truncated || !has_right_descriptors(message, &attached)) {
        error = EPROTO;
    } else if (recv(channel, message, sizeof *message, MSG_DONTWAIT) < 0) {
        error = errno == ECONNRESET ? EPIPE : errno;
    }
    if (error != 0) {
        close_descriptors(&attached);
        errno = error;
        return -1;
    }
    memcpy(fds, attached.fds, sizeof attached.fds);
    return 1;
}

/* Offers a socket back. Returns 1, or 0 if the channel is full. */
int borrower_offer(int channel, int socket, int64_t id, int64_t to_master, int64_t to_client) {
    const struct loan_message offer = {.kind = LOAN_OFFERED, .id = id, .to_master = to_master, .to_client = to_client};
    if (send_with_descriptors(channel, &offer, sizeof offer, &socket, 1) < 0) {
        return errno == EAGAIN || errno == ETOOMANYREFS ? 0 : -1;
    }
    return 1;
}

/* Changes the events for which a descriptor is watched. The layout of epoll_event depends on the architecture. */
int poller_change(int poller, int fd, int old_events, int new_events) {
    int operation = old_events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    struct epoll_event event = {.events = (uint32_t) new_events, .data.fd = fd};
    return epoll_ctl(poller, new_events == 0 ? EPOLL_CTL_DEL : operation, fd, &event);
}

/* Waits for events, fills in the descriptors that are ready, and returns their number. */
int poller_wait(int poller, int ready[MAX_READY], int timeout_millis) {
    struct epoll_event events[MAX_READY];
    const int count = epoll_wait(poller, events, MAX_READY, timeout_millis);
    for (int i = 0; i < count; i++) {
        ready[i] = events[i].data.fd;
    }
    return count < 0 && errno == EINTR ? 0 : count;
}
