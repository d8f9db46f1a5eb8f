/* SPDX-License-Identifier: MIT */
/* Passes descriptors between the interposer and the agent (unix(7), SCM_RIGHTS). Sending and receiving never block. */
#ifndef MFSHA_DESCRIPTORS_H
#define MFSHA_DESCRIPTORS_H

#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MAX_ATTACHED 2

struct descriptors {
    size_t count;
    int fds[MAX_ATTACHED];
    bool truncated; /* whether the message had more, or this process had no room for them */
};

union attachment {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(MAX_ATTACHED * sizeof(int))];
};

/* Sends a message with up to MAX_ATTACHED descriptors. Returns 0, or -1 with errno set. */
static inline int send_with_descriptors(int socket, const void *message, size_t bytes, const int *fds, size_t count) {
    union attachment attachment = {.bytes = {0}};
    struct iovec part = {(void *) message, bytes};
    struct msghdr envelope = {.msg_iov = &part, .msg_iovlen = 1};
    if (count > 0) {
        attachment.header = (struct cmsghdr) {
            .cmsg_len = CMSG_LEN(count * sizeof *fds), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(CMSG_DATA(&attachment.header), fds, count * sizeof *fds);
        envelope.msg_control = &attachment;
        envelope.msg_controllen = CMSG_SPACE(count * sizeof *fds);
    }
    return sendmsg(socket, &envelope, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -1 : 0;
}

/* Like recv. The caller owns the attached descriptors. */
static inline ssize_t receive_with_descriptors(
    int socket, void *message, size_t capacity, struct descriptors *attached, int flags) {
    union attachment attachment;
    struct iovec part = {message, capacity};
    struct msghdr envelope = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = &attachment, .msg_controllen = sizeof attachment};
    const ssize_t length = recvmsg(socket, &envelope, flags | MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    *attached = (struct descriptors) {.truncated = length >= 0 && (envelope.msg_flags & MSG_CTRUNC) != 0};
    if (length >= 0 && CMSG_FIRSTHDR(&envelope) != NULL && attachment.header.cmsg_type == SCM_RIGHTS) {
        attached->count = (attachment.header.cmsg_len - CMSG_LEN(0)) / sizeof(int);
        memcpy(attached->fds, CMSG_DATA(&attachment.header), attached->count * sizeof(int));
    }
    return length;
}

static inline void close_descriptors(struct descriptors *attached) {
    while (attached->count > 0) {
        syscall(SYS_close, (long) attached->fds[--attached->count]);
    }
}

#endif
