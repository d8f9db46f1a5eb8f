/*
 * Forwards Ethernet frames between two interfaces of this network namespace, with delay and loss; see Link.java.
 *
 *     lab-slow-link INTERFACE INTERFACE DELAY_MILLIS LOST_PERCENT
 *
 * Runs until it is killed. Replaces tc-netem(8) on kernels that lack it. The lost frames are evenly spaced in each
 * direction, so that no test depends on how many are lost in a row.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>

enum { MAX_FRAME_BYTES = 70000, NANOS_PER_SECOND = 1000000000 };

struct frame {
    STAILQ_ENTRY(frame) next;
    int64_t due_nanos;
    size_t length;
    char bytes[];
};

struct direction {
    int from, to;
    int64_t received;
    STAILQ_HEAD(, frame) in_flight;
};

static int64_t to_nanos(struct timespec time) {
    return (int64_t) time.tv_sec * NANOS_PER_SECOND + time.tv_nsec;
}

static int64_t now_nanos(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return to_nanos(time);
}

static void set_option(int link, int level, int option, int value) {
    if (setsockopt(link, level, option, &value, sizeof value) != 0) {
        err(1, "cannot set the socket option %d", option);
    }
}

static int open_link(const char *name) {
    int link = socket(AF_PACKET, SOCK_RAW, 0);
    struct sockaddr_ll address = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = (int) if_nametoindex(name)};
    if (link < 0 || address.sll_ifindex == 0) {
        err(1, "cannot open %s", name);
    }
    /* Frames between virtual interfaces have no checksums yet; the virtio header carries this information. */
    set_option(link, SOL_PACKET, PACKET_VNET_HDR, 1);
    set_option(link, SOL_PACKET, PACKET_IGNORE_OUTGOING, 1);
    set_option(link, SOL_SOCKET, SO_RCVBUFFORCE, 100 * MAX_FRAME_BYTES);
    set_option(link, SOL_SOCKET, SO_TIMESTAMPNS, 1);
    if (bind(link, (struct sockaddr *) &address, sizeof address) != 0) {
        err(1, "cannot bind to %s", name);
    }
    return link;
}

/* A real link does not wait for the CPU. At normal priority, this one would wait behind daemons at nice -19. */
static void raise_priority(void) {
    if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param) {.sched_priority = 1}) == 0) {
        return;
    }
    /* Containers often have no real-time budget. */
    FILE *autogroup = fopen("/proc/self/autogroup", "w");
    if (setpriority(PRIO_PROCESS, 0, -20) != 0
        || (autogroup != NULL && (fputs("-20", autogroup) < 0 || fclose(autogroup) != 0))) {
        err(1, "cannot raise the priority");
    }
}

/* An unplugged link loses its frames. */
static void exit_unless_unplugged(const char *action) {
    if (errno != ENETDOWN && errno != ENOBUFS && errno != ENXIO) {
        err(1, "cannot %s a frame", action);
    }
}

/* Returns how long a frame has waited for this process. That time is part of its delay. */
static int64_t age_nanos(struct msghdr *message) {
    struct cmsghdr *header = CMSG_FIRSTHDR(message);
    if (header == NULL) {
        return 0;
    }
    struct timespec arrival;
    memcpy(&arrival, CMSG_DATA(header), sizeof arrival);
    int64_t age = now_nanos(CLOCK_REALTIME) - to_nanos(arrival);
    return age > 0 ? age : 0;
}

static void receive(struct direction *direction, int64_t delay_nanos, int lost_percent) {
    static char bytes[MAX_FRAME_BYTES];
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct timespec))];
    struct iovec buffer = {bytes, sizeof bytes};
    struct msghdr message = {
        .msg_iov = &buffer, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    ssize_t length = recvmsg(direction->from, &message, 0);
    if (length < 0) {
        exit_unless_unplugged("receive");
        return;
    }
    if (++direction->received * lost_percent % 100 < lost_percent) {
        return;
    }
    struct frame *frame = malloc(sizeof *frame + (size_t) length);
    if (frame == NULL) {
        err(1, "cannot store a frame");
    }
    frame->due_nanos = now_nanos(CLOCK_MONOTONIC) - age_nanos(&message) + delay_nanos;
    frame->length = (size_t) length;
    memcpy(frame->bytes, bytes, frame->length);
    STAILQ_INSERT_TAIL(&direction->in_flight, frame, next);
}

/* Returns when the next frame is due, or INT64_MAX if none is left. */
static int64_t send_due_frames(struct direction *direction) {
    for (struct frame *frame; (frame = STAILQ_FIRST(&direction->in_flight)) != NULL; free(frame)) {
        if (frame->due_nanos > now_nanos(CLOCK_MONOTONIC)) {
            return frame->due_nanos;
        }
        STAILQ_REMOVE_HEAD(&direction->in_flight, next);
        if (send(direction->to, frame->bytes, frame->length, 0) < 0) {
            exit_unless_unplugged("send");
        }
    }
    return INT64_MAX;
}

int main(int count, char **arguments) {
    if (count != 5) {
        errx(2, "usage: lab-slow-link INTERFACE INTERFACE DELAY_MILLIS LOST_PERCENT");
    }
    raise_priority();
    int left = open_link(arguments[1]), right = open_link(arguments[2]);
    int64_t delay_nanos = (int64_t) (atof(arguments[3]) * 1e6);
    int lost_percent = atoi(arguments[4]);
    struct direction directions[2] = {{.from = left, .to = right}, {.from = right, .to = left}};
    STAILQ_INIT(&directions[0].in_flight);
    STAILQ_INIT(&directions[1].in_flight);
    puts("open");
    fflush(stdout);
    for (;;) {
        int64_t first = send_due_frames(&directions[0]), second = send_due_frames(&directions[1]);
        int64_t due = first < second ? first : second, now = now_nanos(CLOCK_MONOTONIC);
        int64_t wait = due > now ? due - now : 0;
        struct timespec timeout = {wait / NANOS_PER_SECOND, wait % NANOS_PER_SECOND};
        struct pollfd links[2] = {{.fd = left, .events = POLLIN}, {.fd = right, .events = POLLIN}};
        if (ppoll(links, 2, due == INT64_MAX ? NULL : &timeout, NULL) < 0) {
            err(1, "cannot wait for frames");
        }
        for (int i = 0; i < 2; i++) {
            if (links[i].revents != 0) {
                receive(&directions[i], delay_nanos, lost_percent);
            }
        }
    }
}
