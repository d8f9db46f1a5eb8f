#include "guard.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* An interface can have the same address once per prefix length. */
#define MAX_COPIES 33

bool address_parse(struct address *address, const char *interface, const char *text) {
    char ip[INET_ADDRSTRLEN];
    const char *slash = strchr(text, '/');
    if (slash == NULL || (size_t) (slash - text) >= sizeof ip || strlen(interface) >= IF_NAMESIZE
        || interface[0] == '\0' || strchr(interface, '/') != NULL || address->count == MAX_ADDRESSES) {
        return false;
    }
    struct virtual_ip *virtual_ip = &address->virtual_ips[address->count++];
    memcpy(ip, text, (size_t) (slash - text));
    ip[slash - text] = '\0';
    char *end;
    long prefix = strtol(slash + 1, &end, 10);
    if (end == slash + 1 || *end != '\0' || prefix < 1 || prefix > 32 || inet_pton(AF_INET, ip, &virtual_ip->ip) != 1) {
        return false;
    }
    virtual_ip->prefix = (uint8_t) prefix;
    snprintf(virtual_ip->interface, sizeof virtual_ip->interface, "%s", interface);
    return true;
}

static int open_netlink(uint32_t groups) {
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (fd < 0) {
        return -1;
    }
    struct sockaddr_nl local = {.nl_family = AF_NETLINK, .nl_groups = groups};
    if (bind(fd, (struct sockaddr *) &local, sizeof local) < 0) {
        int error = errno;
        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

int address_open(struct address *address) {
    address->request_fd = open_netlink(0);
    if (address->request_fd < 0) {
        return errno;
    }
    address->notify_fd = open_netlink(RTMGRP_IPV4_IFADDR);
    return address->notify_fd < 0 ? errno : 0;
}

/*
 * Unless promote_secondaries is enabled, removing the primary address of a subnet also removes its secondary addresses.
 * The virtual IP is the primary address if the node address was added or renewed after it.
 */
static int promote_secondaries(const char *interface) {
    char path[64 + IF_NAMESIZE];
    snprintf(path, sizeof path, "/proc/sys/net/ipv4/conf/%s/promote_secondaries", interface);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    int error = write(fd, "1", 1) == 1 ? 0 : errno;
    close(fd);
    return error;
}

int address_promote_secondaries(const struct address *address) {
    int first_error = 0;
    for (int i = 0; i < address->count; i++) {
        int error = promote_secondaries(address->virtual_ips[i].interface);
        first_error = first_error != 0 ? first_error : error;
    }
    return first_error;
}

/* The kernel processes the request inside send(), so the reply is available when send() returns. */
static int read_reply(struct address *address) {
    for (;;) {
        _Alignas(struct nlmsghdr) char buffer[4096];
        ssize_t length = recv(address->request_fd, buffer, sizeof buffer, 0);
        if (length < 0) {
            return errno;
        }
        if (length >= (ssize_t) NLMSG_LENGTH(sizeof(struct nlmsgerr))) {
            struct nlmsghdr *header = (struct nlmsghdr *) (void *) buffer;
            if (header->nlmsg_type == NLMSG_ERROR && header->nlmsg_seq == address->sequence) {
                return -((struct nlmsgerr *) NLMSG_DATA(header))->error;
            }
        }
    }
}

static int request(struct address *address, const struct virtual_ip *virtual_ip, uint16_t type, uint16_t flags) {
    unsigned index = if_nametoindex(virtual_ip->interface);
    if (index == 0) {
        return ENODEV;
    }
    struct {
        struct nlmsghdr header;
        struct ifaddrmsg body;
        struct rtattr local_header;
        struct in_addr local;
        struct rtattr address_header;
        struct in_addr address;
    } message = {
        .header = {.nlmsg_type = type, .nlmsg_flags = (uint16_t) (NLM_F_REQUEST | NLM_F_ACK | flags)},
        .body = {.ifa_family = AF_INET, .ifa_prefixlen = virtual_ip->prefix, .ifa_index = index},
        .local_header = {.rta_type = IFA_LOCAL, .rta_len = RTA_LENGTH(sizeof(struct in_addr))},
        .local = virtual_ip->ip,
        .address_header = {.rta_type = IFA_ADDRESS, .rta_len = RTA_LENGTH(sizeof(struct in_addr))},
        .address = virtual_ip->ip,
    };
    /* A removal omits IFA_ADDRESS, so that it matches the address with any prefix length. */
    size_t length = type == RTM_DELADDR ? sizeof message - RTA_LENGTH(sizeof(struct in_addr)) : sizeof message;
    message.header.nlmsg_len = (uint32_t) length;
    message.header.nlmsg_seq = ++address->sequence;
    struct sockaddr_nl kernel = {.nl_family = AF_NETLINK};
    if (sendto(address->request_fd, &message, length, 0, (struct sockaddr *) &kernel, sizeof kernel) < 0) {
        return errno;
    }
    return read_reply(address);
}

int address_add(struct address *address) {
    int result = EEXIST;
    for (int i = 0; i < address->count; i++) {
        int error = request(address, &address->virtual_ips[i], RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL);
        if (error == 0) {
            result = 0;
        } else if (error != EEXIST && (i == 0 || error != ENODEV)) {
            if (i > 0) {
                address_remove(address);
            }
            return error;
        }
    }
    return result;
}

static int remove_copies(struct address *address, const struct virtual_ip *virtual_ip) {
    int error = 0;
    for (int i = 0; i < MAX_COPIES && error == 0; i++) {
        error = request(address, virtual_ip, RTM_DELADDR, 0);
    }
    return error == EADDRNOTAVAIL || error == ENODEV ? 0 : error;
}

int address_remove(struct address *address) {
    int first_error = 0;
    for (int i = 0; i < address->count; i++) { /* continue after a failure, to fence as much as possible */
        int error = remove_copies(address, &address->virtual_ips[i]);
        first_error = first_error != 0 ? first_error : error;
    }
    return first_error;
}

static bool matches_address(const struct nlmsghdr *notification, struct in_addr ip) {
    const struct ifaddrmsg *body = NLMSG_DATA(notification);
    unsigned remaining = (unsigned) IFA_PAYLOAD(notification);
    for (const struct rtattr *attr = IFA_RTA(body); RTA_OK(attr, remaining); attr = RTA_NEXT(attr, remaining)) {
        if (attr->rta_type == IFA_LOCAL) {
            return memcmp(RTA_DATA(attr), &ip, sizeof ip) == 0;
        }
    }
    return false;
}

/*
 * Removal of the node address is detected from the notification itself: the kernel sends it before the removal is
 * complete, so a check at this point could still find the address. To check the virtual IP, the caller tries to add it,
 * which fails with EEXIST if it is still present.
 */
enum address_change address_read_changes(struct address *address) {
    enum address_change change = ADDRESS_UNCHANGED;
    for (;;) {
        _Alignas(struct nlmsghdr) char buffer[8192];
        const struct nlmsghdr *notification = (void *) buffer;
        ssize_t received = recv(address->notify_fd, buffer, sizeof buffer, 0);
        if (received < 0 && errno != ENOBUFS && errno != EINTR) {
            return change;
        }
        bool overflowed = received < 0 && errno == ENOBUFS; /* notifications were dropped; one may be a removal */
        bool removed = received >= (ssize_t) NLMSG_LENGTH(sizeof(struct ifaddrmsg))
            && notification->nlmsg_type == RTM_DELADDR && matches_address(notification, address->node_ip);
        if (overflowed || removed) {
            change = ADDRESS_NODE_IP_REMOVED;
        } else if (change == ADDRESS_UNCHANGED) {
            change = ADDRESS_CHANGED;
        }
    }
}
