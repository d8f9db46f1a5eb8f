/*
 * The standby's side of synchronous replication: a metalogger connection to the serving mfsmaster (matomlserv.c), and
 * the acknowledgements that are sent to the leader for the entries received on it. One thread runs receiver_run; other
 * threads may call the remaining functions.
 */
#define _GNU_SOURCE
#include "synchronous.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define BUFFER_BYTES (1 << 18)
#define ENTRY_PACKET 51 /* MATOAN_METACHANGES_LOG; the payload starts with ENTRY_MARK and the version */
#define ENTRY_MARK 0xff
#define HEAD_BYTES 8
#define VERSION_BYTES 9

/* Datagrams can be lost, so the last acknowledgement is resent at this interval while no new entry arrives. */
#define RESEND_MILLIS 20

/*
 * glibc 2.34 moved this function to another library and gave it a new symbol version. The old symbol version works with
 * both older and newer glibc.
 */
#if defined __x86_64__
__asm__(".symver pthread_condattr_setclock, pthread_condattr_setclock@GLIBC_2.3.3");
#elif defined __aarch64__
__asm__(".symver pthread_condattr_setclock, pthread_condattr_setclock@GLIBC_2.17");
#endif

/* Sends acknowledgements to the leader that this node follows. There is one instance per agent. */
struct ack_sender {
    pthread_mutex_t lock;
    pthread_cond_t subscribed; /* signalled when a leader subscribes or a connection is closed */
    int socket;                /* -1 if no leader has subscribed to acknowledgements */
    uint64_t key[2];
    int64_t stored;         /* the agent has stored all entries before this version */
    int64_t acknowledged;   /* the highest version that was sent since ack_sender_forget_acknowledged */
    const void *connection; /* the receiver that has received versions [from, next); both are 0 if there is none */
    int64_t from;
    int64_t next;
};

struct receiver {
    pthread_mutex_t lock;
    pthread_cond_t not_empty, not_full;
    struct ack_sender *sender;
    int socket; /* -1 after the socket is closed */
    bool ended;
    /*
     * True if receiver_run reads the socket, because a leader needs immediate acknowledgements. Otherwise receiver_read
     * reads it on demand.
     */
    bool thread_receives;
    /* receiver_read is blocked in poll on the socket, so receiver_run must not take over reading. */
    bool reader_polling;
    uint64_t received, read; /* total byte counts; the difference is the amount of buffered data */
    /* Parser state: the first bytes of the current packet, and the number of payload bytes still to come. */
    uint8_t head[HEAD_BYTES + VERSION_BYTES];
    uint32_t filled, remaining;
    int64_t from, next;
    bool closed; /* this connection's entries no longer count as received; protected by the sender's lock */
    uint8_t buffer[BUFFER_BYTES];
};

int64_t ack_sender_size(void) {
    return sizeof(struct ack_sender);
}

int64_t receiver_size(void) {
    return sizeof(struct receiver);
}

/* Initializes a zeroed block of ack_sender_size() bytes. */
int ack_sender_open(struct ack_sender *sender) {
    sender->socket = -1;
    pthread_mutex_init(&sender->lock, NULL);
    pthread_cond_init(&sender->subscribed, NULL);
    return 0;
}

/* Returns the version before which all entries were either stored by the agent or received, without a gap. */
static int64_t received_version(const struct ack_sender *sender) {
    bool contiguous = sender->from > 0 && sender->stored >= sender->from;
    return contiguous && sender->next > sender->stored ? sender->next : sender->stored;
}

/* Ignores send errors: a leader that receives no acknowledgement repeats its request. */
static void send_ack(struct ack_sender *sender) {
    int64_t next = received_version(sender);
    if (sender->socket >= 0 && next > 0) {
        struct ack ack = {htobe64((uint64_t) next), htobe64(siphash24(sender->key, (uint64_t) next))};
        (void) !send(sender->socket, &ack, sizeof ack, MSG_DONTWAIT);
        if (next > sender->acknowledged) {
            sender->acknowledged = next;
        }
    }
}

/* Returns the highest version that was acknowledged, even if its entries were discarded since; 0 if there is none. */
int64_t ack_sender_acknowledged_version(struct ack_sender *sender) {
    pthread_mutex_lock(&sender->lock);
    int64_t next = sender->acknowledged;
    pthread_mutex_unlock(&sender->lock);
    return next;
}

/* Resets the highest acknowledged version, which does not apply to the log of another leader. */
int ack_sender_forget_acknowledged(struct ack_sender *sender) {
    pthread_mutex_lock(&sender->lock);
    sender->acknowledged = 0;
    pthread_mutex_unlock(&sender->lock);
    return 0;
}

/* Returns the version before which all entries have been received by this host. */
int64_t ack_sender_received_version(struct ack_sender *sender) {
    pthread_mutex_lock(&sender->lock);
    int64_t next = received_version(sender);
    pthread_mutex_unlock(&sender->lock);
    return next;
}

static void forget_connection(struct ack_sender *sender) {
    sender->connection = NULL;
    sender->from = sender->next = 0;
}

/* Records that the agent has stored all entries before next. Pass 0 when the node stops following its leader. */
int ack_sender_set_stored_version(struct ack_sender *sender, int64_t next) {
    pthread_mutex_lock(&sender->lock);
    int64_t before = received_version(sender);
    sender->stored = next;
    if (next == 0) {
        forget_connection(sender);
    }
    if (received_version(sender) > before) {
        send_ack(sender);
    }
    pthread_mutex_unlock(&sender->lock);
    return 0;
}

/* Stops sending acknowledgements. */
int ack_sender_stop(struct ack_sender *sender) {
    pthread_mutex_lock(&sender->lock);
    if (sender->socket >= 0) {
        close(sender->socket);
        sender->socket = -1;
    }
    pthread_mutex_unlock(&sender->lock);
    return 0;
}

/*
 * Starts sending acknowledgements to a leader, which expects them from the node address (local_address). Returns the
 * local UDP port.
 */
int ack_sender_start(struct ack_sender *sender, int local_address, int address, int port, const uint64_t *key) {
    struct sockaddr_in local;
    socklen_t length = sizeof local;
    ack_sender_stop(sender);
    int fd = udp_connect(make_sockaddr(local_address, 0), make_sockaddr(address, port));
    if (fd < 0) {
        return -1;
    }
    getsockname(fd, (struct sockaddr *) &local, &length);
    pthread_mutex_lock(&sender->lock);
    memcpy(sender->key, key, sizeof sender->key);
    sender->socket = fd;
    pthread_cond_broadcast(&sender->subscribed);
    send_ack(sender);
    pthread_mutex_unlock(&sender->lock);
    return ntohs(local.sin_port);
}

/* Metalogger connections */

/* Connects to an mfsmaster within the timeout, and returns the socket. */
int receiver_connect(int source_address, int address, int port, int timeout_millis) {
    const int on = 1;
    struct sockaddr_in source = make_sockaddr(source_address, 0);
    struct sockaddr_in master = make_sockaddr(address, port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -1;
    }
    int error = 0;
    if (bind(fd, (const struct sockaddr *) &source, sizeof source) < 0
        || connect(fd, (const struct sockaddr *) &master, sizeof master) < 0) {
        error = errno;
    }
    if (error == EINPROGRESS) {
        struct pollfd connecting = {fd, POLLOUT, 0};
        socklen_t length = sizeof error;
        if (poll(&connecting, 1, timeout_millis) <= 0) {
            error = ETIMEDOUT;
        } else if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length) < 0) {
            error = errno;
        }
    }
    if (error != 0) {
        close(fd);
        errno = error;
        return -1;
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return fd;
}

/* Initializes a zeroed block of receiver_size() bytes for a connection. receiver_run takes ownership of the socket. */
int receiver_open(struct receiver *receiver, struct ack_sender *sender, int fd) {
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&receiver->not_empty, &monotonic);
    pthread_cond_init(&receiver->not_full, &monotonic);
    pthread_mutex_init(&receiver->lock, NULL);
    receiver->sender = sender;
    receiver->socket = fd;
    return 0;
}

static void record_version(struct receiver *receiver, int64_t version) {
    if (version != receiver->next) {
        receiver->from = version;
    }
    receiver->next = version + 1;
}

/* Parses received bytes, and records the version of each changelog entry once its last byte has arrived. */
static void scan_packets(struct receiver *receiver, const uint8_t *at, size_t length) {
    while (length > 0) {
        size_t step;
        if (receiver->filled < HEAD_BYTES) {
            step = HEAD_BYTES - receiver->filled < length ? HEAD_BYTES - receiver->filled : length;
            memcpy(receiver->head + receiver->filled, at, step);
            receiver->filled += (uint32_t) step;
            if (receiver->filled == HEAD_BYTES) {
                uint32_t payload;
                memcpy(&payload, receiver->head + 4, sizeof payload);
                receiver->remaining = ntohl(payload);
            }
        } else {
            step = receiver->remaining < length ? receiver->remaining : length;
            size_t space = sizeof receiver->head - receiver->filled;
            memcpy(receiver->head + receiver->filled, at, step < space ? step : space);
            receiver->filled += (uint32_t) (step < space ? step : space);
            receiver->remaining -= (uint32_t) step;
        }
        at += step;
        length -= step;
        if (receiver->filled >= HEAD_BYTES && receiver->remaining == 0) {
            uint32_t type;
            uint64_t version;
            memcpy(&type, receiver->head, sizeof type);
            memcpy(&version, receiver->head + HEAD_BYTES + 1, sizeof version);
            if (ntohl(type) == ENTRY_PACKET && receiver->filled == sizeof receiver->head
                && receiver->head[HEAD_BYTES] == ENTRY_MARK && be64toh(version) < INT64_MAX) {
                record_version(receiver, (int64_t) be64toh(version));
            }
            receiver->filled = 0;
        }
    }
}

/* Acknowledges newly received entries. Returns whether a leader has subscribed to acknowledgements. */
static bool acknowledge(struct receiver *receiver, bool resend) {
    struct ack_sender *sender = receiver->sender;
    pthread_mutex_lock(&sender->lock);
    bool changed = !receiver->closed && (receiver->next != sender->next || sender->connection != receiver);
    if (receiver->next > 0 && changed) {
        sender->connection = receiver;
        sender->from = receiver->from;
        sender->next = receiver->next;
    }
    if (changed || resend) {
        send_ack(sender);
    }
    bool subscribed = sender->socket >= 0;
    pthread_mutex_unlock(&sender->lock);
    return subscribed;
}

/* Reads the available bytes into the buffer, or detects the end of the connection. The caller must hold the lock. */
static void receive(struct receiver *receiver) {
    size_t start = receiver->received % BUFFER_BYTES;
    size_t space = BUFFER_BYTES - (size_t) (receiver->received - receiver->read);
    size_t limit = space < BUFFER_BYTES - start ? space : BUFFER_BYTES - start;
    ssize_t length = recv(receiver->socket, receiver->buffer + start, limit, MSG_DONTWAIT);
    if (length > 0) {
        scan_packets(receiver, receiver->buffer + start, (size_t) length);
        receiver->received += (size_t) length;
        pthread_cond_signal(&receiver->not_empty);
    }
    if (length == 0 || (length < 0 && errno != EAGAIN && errno != EINTR)) {
        receiver->ended = true;
        pthread_cond_signal(&receiver->not_empty);
    }
}

/* Blocks until a leader subscribes or the receiver is closed. In the meantime, receiver_read does all the reading. */
static void await_subscription(struct receiver *receiver) {
    struct ack_sender *sender = receiver->sender;
    pthread_mutex_lock(&sender->lock);
    while (sender->socket < 0 && !receiver->closed) {
        pthread_cond_wait(&sender->subscribed, &sender->lock);
    }
    pthread_mutex_unlock(&sender->lock);
}

/* Receives and acknowledges entries until the connection ends, then closes the socket. */
int receiver_run(struct receiver *receiver) {
    const struct timespec interval = {0, RESEND_MILLIS * 1000000L};
    struct pollfd source = {receiver->socket, POLLIN, 0};
    pthread_mutex_lock(&receiver->lock);
    while (!receiver->ended) {
        bool thread_receives = receiver->thread_receives;
        pthread_mutex_unlock(&receiver->lock);
        if (!thread_receives) {
            await_subscription(receiver);
        }
        int ready =
            thread_receives ? poll(&source, 1, RESEND_MILLIS) : clock_nanosleep(CLOCK_MONOTONIC, 0, &interval, NULL);
        pthread_mutex_lock(&receiver->lock);
        while (thread_receives && receiver->received - receiver->read == BUFFER_BYTES && !receiver->ended) {
            pthread_cond_wait(&receiver->not_full, &receiver->lock);
        }
        if (thread_receives && ready > 0 && !receiver->ended) {
            receive(receiver);
        }
        receiver->thread_receives = acknowledge(receiver, ready <= 0) && !receiver->reader_polling;
    }
    close(receiver->socket);
    receiver->socket = -1;
    pthread_mutex_unlock(&receiver->lock);
    return 0;
}

/* Waits for more data; may return before the timeout. The caller must hold the lock. */
static void await_data(struct receiver *receiver, int64_t nanos) {
    const int64_t interval = RESEND_MILLIS * INT64_C(1000000);
    int64_t limit = receiver->thread_receives && nanos > interval ? interval : nanos;
    if (receiver->thread_receives) {
        int64_t deadline_nanos = clock_nanos(CLOCK_MONOTONIC) + limit;
        const struct timespec deadline = {deadline_nanos / 1000000000, deadline_nanos % 1000000000};
        pthread_cond_timedwait(&receiver->not_empty, &receiver->lock, &deadline);
    } else {
        struct pollfd source = {receiver->socket, POLLIN, 0};
        receiver->reader_polling = true;
        pthread_mutex_unlock(&receiver->lock);
        poll(&source, 1, (int) (limit / 1000000 + 1));
        pthread_mutex_lock(&receiver->lock);
        receiver->reader_polling = false;
    }
}

/*
 * Copies received bytes to target, waiting up to the timeout for some to arrive. Returns the number of bytes, or 0 on
 * timeout. Fails with ENOTCONN after the end of the connection.
 */
int64_t receiver_read(struct receiver *receiver, uint8_t *target, int64_t length, int timeout_millis) {
    int64_t deadline_nanos = clock_nanos(CLOCK_MONOTONIC) + timeout_millis * INT64_C(1000000);
    pthread_mutex_lock(&receiver->lock);
    for (;;) {
        if (receiver->received == receiver->read && !receiver->ended) {
            receive(receiver);
            receiver->thread_receives = acknowledge(receiver, false);
        }
        int64_t remaining = deadline_nanos - clock_nanos(CLOCK_MONOTONIC);
        if (receiver->received != receiver->read || receiver->ended || remaining <= 0) {
            break;
        }
        await_data(receiver, remaining);
    }
    uint64_t available = receiver->received - receiver->read;
    size_t start = receiver->read % BUFFER_BYTES;
    size_t step = available < BUFFER_BYTES - start ? (size_t) available : BUFFER_BYTES - start;
    step = step < (size_t) length ? step : (size_t) length;
    memcpy(target, receiver->buffer + start, step);
    receiver->read += step;
    bool ended = receiver->ended;
    pthread_cond_signal(&receiver->not_full);
    pthread_mutex_unlock(&receiver->lock);
    if (step == 0 && ended) {
        errno = ENOTCONN;
        return -1;
    }
    return (int64_t) step;
}

/* Returns whether there are unread bytes in the buffer or in the kernel. */
int receiver_has_input(struct receiver *receiver) {
    int available = 0;
    pthread_mutex_lock(&receiver->lock);
    bool has_input = receiver->received != receiver->read
        || (receiver->socket >= 0 && ioctl(receiver->socket, FIONREAD, &available) == 0 && available > 0);
    pthread_mutex_unlock(&receiver->lock);
    return has_input;
}

/* Sends a short message. On failure, receiver_read reports the end of the connection after the last received byte. */
int receiver_write(struct receiver *receiver, const uint8_t *from, int64_t length) {
    pthread_mutex_lock(&receiver->lock);
    if (receiver->socket >= 0 && send(receiver->socket, from, (size_t) length, MSG_NOSIGNAL | MSG_DONTWAIT) != length) {
        shutdown(receiver->socket, SHUT_WR); /* the peer would misinterpret data that follows a partial packet */
    }
    pthread_mutex_unlock(&receiver->lock);
    return 0;
}

/* Shuts down the connection, which makes receiver_run return soon. Unread data is discarded. */
int receiver_close(struct receiver *receiver) {
    struct ack_sender *sender = receiver->sender;
    pthread_mutex_lock(&sender->lock);
    receiver->closed = true;
    pthread_cond_broadcast(&sender->subscribed);
    if (sender->connection == receiver) {
        forget_connection(sender);
    }
    pthread_mutex_unlock(&sender->lock);
    pthread_mutex_lock(&receiver->lock);
    receiver->ended = true;
    if (receiver->socket >= 0) {
        shutdown(receiver->socket, SHUT_RDWR);
    }
    pthread_cond_broadcast(&receiver->not_full);
    pthread_cond_broadcast(&receiver->not_empty);
    pthread_mutex_unlock(&receiver->lock);
    return 0;
}
