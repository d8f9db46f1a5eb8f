/*
 * The leader's side of synchronous replication: holds mfsmaster's outgoing packets in a kernel queue until the
 * changelog entries that they depend on are acknowledged. One thread runs reply_queue_run; other threads may call the
 * remaining functions.
 */
#define _GNU_SOURCE
#include "synchronous.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_STANDBYS 16
#define MAX_HELD (1 << 16) /* the capacity of the kernel queue (PacketQueue.MAX_PACKETS) */
#define BATCH 64
#define IDLE_POLL_MILLIS 50
#define BUSY_POLL_MILLIS 1
#define LONG_WAIT_NANOS 20000000 /* a packet held this long is waiting for an operator or a quorum */
#define HEAD_BYTES 64
/* struct nfqnl_msg_packet_hdr is the first attribute (nfnetlink_queue.c, nfqnl_build_packet_message). */
#define PACKET_ID_OFFSET 24

/*
 * State that the agent reads and writes between reply_queue_lock and reply_queue_unlock. ReplyQueue.Lock depends on the
 * order of these 64-bit fields. Times are CLOCK_BOOTTIME nanoseconds.
 */
struct shared {
    int64_t end;        /* version of mfsmaster's next entry, as of the last changelog scan */
    int64_t awaited;    /* bit mask of the standbys whose acknowledgement is required */
    int64_t limit;      /* if awaited is 0, packets that depend only on entries before this version are released */
    int64_t lease;      /* no packet is released after this time */
    int64_t held_since; /* time at which the oldest held packet was queued; 0 if none is held */
    int64_t waited;     /* total wait in nanoseconds since the agent reset this field */
    int64_t waits;      /* number of waits included in waited */
    int64_t error;      /* errno of the last failure to read the changelog or release packets; 0 if none */
    int64_t last_poll;  /* time of the last iteration of reply_queue_run */
    int64_t acked_versions[MAX_STANDBYS]; /* first version that each standby lacks; 0 if it has acknowledged nothing */
};

struct held {
    uint32_t packet; /* last packet with this required version; a verdict also covers all earlier packets */
    int64_t required;
    int64_t since;
};

struct changelog {
    char name[PATH_MAX];
    int file; /* -1 if no file is open */
    uint32_t device[2];
    uint64_t inode;
    off_t offset;
    bool at_line_start; /* the next byte belongs to the version at the start of a line */
    int64_t version;
};

struct reply_queue {
    struct shared shared;
    pthread_mutex_t lock;
    bool closed;
    int netlink_fd;
    uint16_t number;
    struct changelog changelog;
    struct {
        int socket; /* -1 if the slot is unused */
        uint64_t key[2];
    } standbys[MAX_STANDBYS];
    uint32_t first, count;
    struct held held[MAX_HELD];
};

int64_t reply_queue_size(void) {
    return sizeof(struct reply_queue);
}

int64_t reply_queue_max_standbys(void) {
    return MAX_STANDBYS;
}

/* Changelog scanning */

static void parse_versions(struct changelog *log, int64_t *end, const char *text, ssize_t length) {
    for (const char *at = text; at < text + length; at++) {
        if (!log->at_line_start) {
            at = memchr(at, '\n', (size_t) (text + length - at));
            if (at == NULL) {
                return;
            }
        }
        if (*at == '\n') {
            log->at_line_start = true;
            log->version = 0;
        } else if (*at >= '0' && *at <= '9') {
            /* A damaged line must not wrap around to a version that is already acknowledged. */
            log->version = log->version < INT64_MAX / 10 ? 10 * log->version + (*at - '0') : INT64_MAX - 1;
        } else {
            log->at_line_start = false;
            if (log->version + 1 > *end) {
                *end = log->version + 1;
            }
        }
    }
}

static bool read_to_end(struct changelog *log, int64_t *end) {
    char text[16 * 1024];
    ssize_t length = 0;
    while (log->file >= 0 && (length = pread(log->file, text, sizeof text, log->offset)) > 0) {
        log->offset += length;
        parse_versions(log, end, text, length);
        if (length < (ssize_t) sizeof text) {
            return true;
        }
    }
    return length == 0;
}

/*
 * Uses statx, because the stat and fstat symbols of the build host's C library do not exist on older systems. An empty
 * name refers to the descriptor itself.
 */
static int stat_at(int directory, const char *name, struct statx *found) {
    return statx(directory, name, name[0] == 0 ? AT_EMPTY_PATH : 0, STATX_TYPE | STATX_INO | STATX_SIZE, found);
}

/* mfsmaster's user controls this path, so a symlink must not redirect this root process, nor a FIFO block it. */
static bool open_changelog(struct changelog *log, const struct statx *found, bool tail_only) {
    if (log->file >= 0) {
        close(log->file);
    }
    /* O_NOATIME, because a read that updates the access time may block on disk I/O. */
    log->file = open(log->name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOATIME);
    struct statx opened;
    if (log->file < 0 || stat_at(log->file, "", &opened) < 0) {
        return false;
    }
    if (!S_ISREG(opened.stx_mode)) {
        close(log->file);
        log->file = -1;
        errno = EINVAL;
        return false;
    }
    log->device[0] = found->stx_dev_major;
    log->device[1] = found->stx_dev_minor;
    log->inode = found->stx_ino;
    log->offset = tail_only && opened.stx_size > INT16_MAX ? (off_t) opened.stx_size - INT16_MAX : 0;
    log->at_line_start = log->offset == 0;
    log->version = 0;
    return true;
}

/*
 * Advances *end past the last entry in the changelog. With CHANGELOG_SAVE_MODE = 1, mfsmaster writes each entry to the
 * changelog before it sends any later reply (changelog.c, changelog; 3.0.117 and 4.59.2). The file does not exist
 * between a rotation and the next entry.
 */
static bool scan_changelog(struct changelog *log, int64_t *end, bool first) {
    struct statx found;
    if (stat_at(AT_FDCWD, log->name, &found) < 0) {
        return errno == ENOENT && read_to_end(log, end);
    }
    if (log->file < 0 || found.stx_ino != log->inode || found.stx_dev_major != log->device[0]
        || found.stx_dev_minor != log->device[1]) {
        if (!read_to_end(log, end) || !open_changelog(log, &found, first)) {
            return false;
        }
    }
    return (off_t) found.stx_size <= log->offset || read_to_end(log, end);
}

/* Holding and releasing packets */

static void enqueue(struct reply_queue *queue, uint32_t packet, int64_t required) {
    struct held *last = &queue->held[(queue->first + queue->count - 1) % MAX_HELD];
    if (queue->count == 0 || last->required != required) {
        last = &queue->held[(queue->first + queue->count) % MAX_HELD];
        last->required = required;
        last->since = clock_nanos(CLOCK_BOOTTIME);
        queue->count++;
    }
    last->packet = packet;
}

static void receive_packets(struct reply_queue *queue) {
    char heads[BATCH][HEAD_BYTES] __attribute__((aligned(8)));
    struct iovec vectors[BATCH];
    struct mmsghdr messages[BATCH];
    for (int i = 0; i < BATCH; i++) {
        vectors[i] = (struct iovec) {heads[i], HEAD_BYTES};
        messages[i] = (struct mmsghdr) {.msg_hdr = {.msg_iov = &vectors[i], .msg_iovlen = 1}};
    }
    for (int i = recvmmsg(queue->netlink_fd, messages, BATCH, MSG_DONTWAIT, NULL) - 1; i >= 0; i--) {
        const struct nlmsghdr *header = (const void *) heads[i];
        if (header->nlmsg_type != (NFNL_SUBSYS_QUEUE << 8 | NFQNL_MSG_PACKET)) {
            continue; /* A verdict failed because the packet had been dropped with its connection. */
        }
        uint32_t packet;
        memcpy(&packet, heads[i] + PACKET_ID_OFFSET, sizeof packet);
        bool scanned = scan_changelog(&queue->changelog, &queue->shared.end, false);
        if (!scanned) {
            queue->shared.error = errno;
        }
        enqueue(queue, ntohl(packet), scanned ? queue->shared.end : INT64_MAX);
        return; /* Only the newest packet is recorded: its required version covers all earlier packets. */
    }
}

static void receive_acks(struct reply_queue *queue, const struct pollfd *sources) {
    for (int i = 0; i < MAX_STANDBYS; i++) {
        struct ack ack;
        while (sources[i].revents != 0 && queue->standbys[i].socket >= 0
            && recv(queue->standbys[i].socket, &ack, sizeof ack, MSG_DONTWAIT) == sizeof ack) {
            int64_t next = (int64_t) be64toh(ack.next);
            if (be64toh(ack.mac) == siphash24(queue->standbys[i].key, (uint64_t) next)
                && next > queue->shared.acked_versions[i]) {
                queue->shared.acked_versions[i] = next;
            }
        }
    }
}

static int64_t release_limit(const struct shared *shared) {
    int64_t lowest = shared->awaited == 0 ? shared->limit : INT64_MAX;
    for (int i = 0; i < MAX_STANDBYS; i++) {
        if ((shared->awaited >> i & 1) != 0 && shared->acked_versions[i] < lowest) {
            lowest = shared->acked_versions[i];
        }
    }
    return lowest;
}

static int send_verdict(struct reply_queue *queue, uint32_t last) {
    struct {
        struct nlmsghdr header;
        struct nfgenmsg family;
        struct nlattr attribute;
        struct nfqnl_msg_verdict_hdr verdict;
    } message = {
        {sizeof message, NFNL_SUBSYS_QUEUE << 8 | NFQNL_MSG_VERDICT_BATCH, NLM_F_REQUEST, 0, 0},
        {AF_UNSPEC, NFNETLINK_V0, htons(queue->number)},
        {sizeof message.attribute + sizeof message.verdict, NFQA_VERDICT_HDR},
        {htonl(NF_ACCEPT), htonl(last)},
    };
    return send(queue->netlink_fd, &message, sizeof message, 0) < 0 ? -1 : 0;
}

/*
 * Releases the packets whose entries are acknowledged. Releases nothing after the lease has expired, because the next
 * leader may lack entries that were acknowledged after that time.
 */
static int release(struct reply_queue *queue) {
    struct shared *shared = &queue->shared;
    int64_t now = clock_nanos(CLOCK_BOOTTIME);
    int64_t releasable = release_limit(shared);
    int result = 0;
    if (now < shared->lease) {
        uint32_t before = queue->count;
        uint32_t last = 0;
        for (; queue->count > 0 && queue->held[queue->first].required <= releasable; queue->count--) {
            last = queue->held[queue->first].packet;
            shared->waited += now - queue->held[queue->first].since;
            shared->waits++;
            queue->first = (queue->first + 1) % MAX_HELD;
        }
        result = queue->count < before ? send_verdict(queue, last) : 0;
    }
    shared->held_since = queue->count == 0 ? 0 : queue->held[queue->first].since;
    return result;
}

int reply_queue_close(struct reply_queue *queue);

/*
 * Initializes a zeroed block of reply_queue_size() bytes. netlink_fd is an nfnetlink_queue socket that copies only
 * packet metadata, and number is its queue number. next is the version of the first entry that may be new.
 */
int reply_queue_open(struct reply_queue *queue, int netlink_fd, int number, const char *changelog, int64_t next) {
    queue->netlink_fd = netlink_fd;
    queue->number = (uint16_t) number;
    queue->shared.end = next;
    queue->shared.last_poll = clock_nanos(CLOCK_BOOTTIME);
    queue->changelog.file = -1;
    if (strlen(changelog) >= sizeof queue->changelog.name) {
        errno = ENAMETOOLONG;
        return -1;
    }
    strcpy(queue->changelog.name, changelog);
    for (int i = 0; i < MAX_STANDBYS; i++) {
        queue->standbys[i].socket = -1;
    }
    pthread_mutex_init(&queue->lock, NULL);
    if (!scan_changelog(&queue->changelog, &queue->shared.end, true)) {
        int error = errno;
        reply_queue_close(queue);
        errno = error;
        return -1;
    }
    return 0;
}

/* Receives packets and acknowledgements, and releases packets, until reply_queue_close is called. */
int reply_queue_run(struct reply_queue *queue) {
    struct pollfd sources[MAX_STANDBYS + 1];
    pthread_mutex_lock(&queue->lock);
    while (!queue->closed) {
        /* While a packet is held, an acknowledgement is expected soon, so new packets need no separate wakeup. */
        int64_t now = clock_nanos(CLOCK_BOOTTIME);
        bool ack_expected = queue->count > 0 && now - queue->held[queue->first].since < LONG_WAIT_NANOS;
        queue->shared.last_poll = now;
        sources[0] = (struct pollfd) {ack_expected ? -1 : queue->netlink_fd, POLLIN, 0};
        for (int i = 0; i < MAX_STANDBYS; i++) {
            sources[i + 1] = (struct pollfd) {queue->standbys[i].socket, POLLIN, 0};
        }
        pthread_mutex_unlock(&queue->lock);
        poll(sources, MAX_STANDBYS + 1, ack_expected ? BUSY_POLL_MILLIS : IDLE_POLL_MILLIS);
        pthread_mutex_lock(&queue->lock);
        if (!queue->closed) {
            receive_acks(queue, sources + 1);
            if (ack_expected || sources[0].revents != 0) {
                receive_packets(queue);
            }
            if (release(queue) < 0) {
                queue->shared.error = errno;
            }
        }
    }
    pthread_mutex_unlock(&queue->lock);
    return 0;
}

/* Assigns the current end of the changelog to the packets that were queued while the changelog was unreadable. */
static void resolve_required_versions(struct reply_queue *queue) {
    for (uint32_t i = 0; i < queue->count; i++) {
        struct held *held = &queue->held[(queue->first + i) % MAX_HELD];
        if (held->required == INT64_MAX) {
            held->required = queue->shared.end;
        }
    }
}

/*
 * Blocks the release of packets until reply_queue_unlock. Also scans the changelog, so that shared.end is current even
 * if mfsmaster has sent no packet.
 */
int reply_queue_lock(struct reply_queue *queue) {
    pthread_mutex_lock(&queue->lock);
    if (!queue->closed) {
        if (scan_changelog(&queue->changelog, &queue->shared.end, false)) {
            resolve_required_versions(queue);
        } else {
            queue->shared.error = errno;
        }
    }
    return 0;
}

/* Releases the packets that meet the updated release condition, and unlocks the queue. */
int reply_queue_unlock(struct reply_queue *queue) {
    if (!queue->closed && release(queue) < 0) {
        queue->shared.error = errno;
    }
    pthread_mutex_unlock(&queue->lock);
    return 0;
}

static void close_ack_socket(struct reply_queue *queue, int64_t standby) {
    if (queue->standbys[standby].socket >= 0) {
        close(queue->standbys[standby].socket);
        queue->standbys[standby].socket = -1;
    }
}

int udp_connect(struct sockaddr_in local, struct sockaddr_in peer) {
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

/*
 * Starts receiving acknowledgements from one standby's address only. The local port is shared with the agent's own
 * socket; the kernel prefers the connected socket. The caller must hold the lock.
 */
int reply_queue_listen(struct reply_queue *queue, int64_t standby, int local_address, int local_port, int address,
    int port, const uint64_t *key) {
    close_ack_socket(queue, standby);
    if (queue->closed) {
        errno = ECANCELED;
        return -1;
    }
    memcpy(queue->standbys[standby].key, key, sizeof queue->standbys[standby].key);
    queue->standbys[standby].socket =
        udp_connect(make_sockaddr(local_address, local_port), make_sockaddr(address, port));
    return queue->standbys[standby].socket < 0 ? -1 : 0;
}

/* Stops receiving from a standby and resets its acknowledged version. The caller must hold the lock. */
int reply_queue_stop_listening(struct reply_queue *queue, int64_t standby) {
    close_ack_socket(queue, standby);
    queue->shared.acked_versions[standby] = 0;
    return 0;
}

/* Makes reply_queue_run return and permanently stops releasing packets. The caller still owns the netlink socket. */
int reply_queue_close(struct reply_queue *queue) {
    pthread_mutex_lock(&queue->lock);
    queue->closed = true;
    for (int i = 0; i < MAX_STANDBYS; i++) {
        close_ack_socket(queue, i);
    }
    if (queue->changelog.file >= 0) {
        close(queue->changelog.file);
        queue->changelog.file = -1;
    }
    pthread_mutex_unlock(&queue->lock);
    return 0;
}
