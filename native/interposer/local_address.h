/* SPDX-License-Identifier: MIT */
/* Tests whether this host has an address. The guard and the interposer both use it. */
#ifndef MFSHA_LOCAL_ADDRESS_H
#define MFSHA_LOCAL_ADDRESS_H

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/*
 * Returns 0 if the address is local or INADDR_ANY, EADDRNOTAVAIL if it is not, and another errno if the test has
 * failed. A bind would accept any address while net.ipv4.ip_nonlocal_bind is set. IP_MULTICAST_IF always looks for the
 * interface with the address (ip(7)), and does not wait for the kernel's lock on the network configuration.
 */
static inline int check_local_address(struct in_addr ip) {
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno;
    }
    int error = setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &ip, sizeof ip) == 0 ? 0 : errno;
    syscall(SYS_close, (long) fd); /* The interposer replaces close. */
    return error;
}

#endif
