/* SPDX-License-Identifier: MIT */
/*
 * Lets thousands of mounts reconnect at once.
 *
 * mfsmaster accepts one connection in each iteration of its loop, and its backlog holds only 100. A mount that does not
 * fit waits for TCP's retransmissions, while mfsmaster is often idle. The backlog is therefore made longer. A mount
 * waits only a second for the reply to its registration (mastercomm.c, fs_reconnect; 3.0.117 to 4.59.2), so a long
 * queue would serve only connections that are already dead. Those that have waited too long are therefore skipped.
 */
#include "interposer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

/* Leaves time for two iterations of the main loop, and for the standby's acknowledgement. */
#define MAX_QUEUE_MILLIS 800

/* Bounds the work of one call. */
#define MAX_SKIPPED 256

/* Only a mount that reconnects is certain to try again. */
static bool is_stale_reconnection(int fd) {
    struct tcp_info info;
    uint8_t request[MAX_REQUEST_BYTES];
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t) {sizeof info}) == 0
        && info.tcpi_last_data_recv > MAX_QUEUE_MILLIS
        && recv(fd, request, sizeof request, MSG_PEEK | MSG_DONTWAIT) == sizeof request
        && client_is_reconnection(request);
}

static bool has_backlog(int listener) {
    return system_poll(&(struct pollfd) {listener, POLLIN, 0}, 1, 0) > 0;
}

/* Like accept. The last connection in the backlog is never skipped, because mfsmaster would log an error. */
int admission_accept(int listener, struct sockaddr *address, socklen_t *length) {
    for (int skipped = 0;; skipped++) {
        const int fd = (int) syscall(SYS_accept4, (long) listener, address, length, 0L);
        if (fd < 0 || skipped == MAX_SKIPPED || !is_stale_reconnection(fd) || !has_backlog(listener)) {
            return fd;
        }
        system_close(fd);
    }
}
