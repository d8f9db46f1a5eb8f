/*
 * libmfsha-synchronous: the agent's part of synchronous replication that Java cannot do, or not fast enough.
 *
 * control.c   leader: connects to the interposer in mfsmaster's process, and accesses the memory shared with it
 * receiver.c  standby: receives changelog entries for the agent and immediately acknowledges them to the leader. It is
 *             written in C because waking a Java thread costs 35 to 65 microseconds of CPU time.
 *
 * On failure, functions return -1 and set errno. The caller provides all memory; the library allocates none.
 */
#ifndef MFSHA_SYNCHRONOUS_H
#define MFSHA_SYNCHRONOUS_H

#include "../interposer/ack.h"
#include "../interposer/shared.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

static inline struct sockaddr_in make_sockaddr(int address, int port) {
    return (struct sockaddr_in) {
        .sin_family = AF_INET, .sin_port = htons((uint16_t) port), .sin_addr = {htonl((uint32_t) address)}};
}

/*
 * Returns a UDP socket connected to one peer. The local port may be shared with another socket of this process; port 0
 * selects any free port.
 */
static inline int udp_connect(struct sockaddr_in local, struct sockaddr_in peer) {
    const int reuse_port = local.sin_port != 0;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0
        && (setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &reuse_port, sizeof reuse_port) < 0
            || bind(fd, (const struct sockaddr *) &local, sizeof local) < 0
            || connect(fd, (const struct sockaddr *) &peer, sizeof peer) < 0)) {
        int error = errno;
        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

#endif
