/*
 * A standby's side: one connection to the mfsmaster that serves, as a metalogger has it (matomlserv.c), and what is said of it to
 * the leader. One thread runs changes_run; any other may call the rest.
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

#define ROOM (1 << 18)
#define CHANGE 51      /* MATOAN_METACHANGES_LOG: a mark, then the version */
#define CHANGE_MARK 0xff
#define HEAD_BYTES 8
#define VERSION_BYTES 9

/* A datagram may get lost: while nothing new comes it is repeated so often. */
#define REPEAT_MILLIS 20

/* Since version 2.34 the C library has this in another file, under a new version of its name. The former one works with both. */
#if defined __x86_64__
__asm__(".symver pthread_condattr_setclock, pthread_condattr_setclock@GLIBC_2.3.3");
#elif defined __aarch64__
__asm__(".symver pthread_condattr_setclock, pthread_condattr_setclock@GLIBC_2.17");
#endif

/* What one agent says to the leader it follows. */
struct confirmer {
    pthread_mutex_t lock;
    pthread_cond_t wanted; /* a leader has begun to want it, or a connection is over */
    int socket;            /* -1: nobody wants to know */
    uint64_t key[2];
    int64_t stored;         /* the agent has every change before this version */
    const void *connection; /* which has every change from one version up to another; 0 and 0 for none */
    int64_t from;
    int64_t next;
};

struct changes {
    pthread_mutex_t lock;
    pthread_cond_t arrived, taken;
    struct confirmer *confirmer;
    int socket; /* -1: closed */
    bool ended;
    bool watched; /* changes_run receives, because a leader wants to know at once; else changes_read does when it is called, */
    bool polls;   /* and waits at the socket: then it is not left alone with that */
    uint64_t received, read; /* bytes since the beginning; the difference is in the buffer */
    /* Where the stream stands: the first bytes of a packet, and how many are still to come. */
    uint8_t head[HEAD_BYTES + VERSION_BYTES];
    uint32_t filled, rest;
    int64_t from, next;
    bool over; /* what it had is not counted on any more; the confirmer's lock guards this */
    uint8_t buffer[ROOM];
};

int64_t confirmer_size(void) {
    return sizeof(struct confirmer);
}

int64_t changes_size(void) {
    return sizeof(struct changes);
}

/* Prepares memory of confirmer_size bytes, all 0. */
int confirmer_open(struct confirmer *confirmer) {
    confirmer->socket = -1;
    pthread_mutex_init(&confirmer->lock, NULL);
    pthread_cond_init(&confirmer->wanted, NULL);
    return 0;
}

/* Every change before this version has arrived: the agent has it, or a connection, without a hole between them. */
static int64_t arrived(const struct confirmer *confirmer) {
    bool joined = confirmer->from > 0 && confirmer->stored >= confirmer->from;
    return joined && confirmer->next > confirmer->stored ? confirmer->next : confirmer->stored;
}

/* Who does not hear it asks again. */
static void say(const struct confirmer *confirmer) {
    int64_t next = arrived(confirmer);
    if (confirmer->socket >= 0 && next > 0) {
        struct confirmation said = {
            htobe64((uint64_t) next), htobe64(sealed(confirmer->key, (uint64_t) next))};
        (void) !send(confirmer->socket, &said, sizeof said, MSG_DONTWAIT);
    }
}

/* Every change before this version has arrived on this host. */
int64_t confirmer_arrived(struct confirmer *confirmer) {
    pthread_mutex_lock(&confirmer->lock);
    int64_t next = arrived(confirmer);
    pthread_mutex_unlock(&confirmer->lock);
    return next;
}

static void forget_connection(struct confirmer *confirmer) {
    confirmer->connection = NULL;
    confirmer->from = confirmer->next = 0;
}

/* The agent has every change before a version; 0 when it follows another leader from now on, or nobody. */
int confirmer_stored(struct confirmer *confirmer, int64_t next) {
    pthread_mutex_lock(&confirmer->lock);
    int64_t before = arrived(confirmer);
    confirmer->stored = next;
    if (next == 0) {
        forget_connection(confirmer);
    }
    if (arrived(confirmer) > before) {
        say(confirmer);
    }
    pthread_mutex_unlock(&confirmer->lock);
    return 0;
}

/* Says nothing to anybody any more. */
int confirmer_stop(struct confirmer *confirmer) {
    pthread_mutex_lock(&confirmer->lock);
    if (confirmer->socket >= 0) {
        close(confirmer->socket);
        confirmer->socket = -1;
    }
    pthread_mutex_unlock(&confirmer->lock);
    return 0;
}

/* Says to a leader what has arrived, from now on, and from this node's own address, where it is expected. Returns from which port. */
int confirmer_start(struct confirmer *confirmer, int own_address, int address, int port, const uint64_t *key) {
    struct sockaddr_in own;
    socklen_t length = sizeof own;
    confirmer_stop(confirmer);
    int opened = datagrams(named(own_address, 0), named(address, port));
    if (opened < 0) {
        return -1;
    }
    getsockname(opened, (struct sockaddr *) &own, &length);
    pthread_mutex_lock(&confirmer->lock);
    memcpy(confirmer->key, key, sizeof confirmer->key);
    confirmer->socket = opened;
    pthread_cond_broadcast(&confirmer->wanted);
    say(confirmer);
    pthread_mutex_unlock(&confirmer->lock);
    return ntohs(own.sin_port);
}

/* Connections */

/* Connects to an mfsmaster within so long, and returns the socket. */
int changes_connect(int address, int port, int millis) {
    const int yes = 1;
    struct sockaddr_in master = named(address, port);
    int connected = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (connected < 0) {
        return -1;
    }
    int error = connect(connected, (const struct sockaddr *) &master, sizeof master) < 0 ? errno : 0;
    if (error == EINPROGRESS) {
        struct pollfd connecting = {connected, POLLOUT, 0};
        socklen_t length = sizeof error;
        if (poll(&connecting, 1, millis) <= 0) {
            error = ETIMEDOUT;
        } else if (getsockopt(connected, SOL_SOCKET, SO_ERROR, &error, &length) < 0) {
            error = errno;
        }
    }
    if (error != 0) {
        close(connected);
        errno = error;
        return -1;
    }
    setsockopt(connected, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    return connected;
}

/* Prepares memory of changes_size bytes, all 0, for a connection. The socket is changes_run's from now on. */
int changes_open(struct changes *changes, struct confirmer *confirmer, int connected) {
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&changes->arrived, &monotonic);
    pthread_cond_init(&changes->taken, &monotonic);
    pthread_mutex_init(&changes->lock, NULL);
    changes->confirmer = confirmer;
    changes->socket = connected;
    return 0;
}

static void came(struct changes *changes, int64_t version) {
    if (version != changes->next) {
        changes->from = version;
    }
    changes->next = version + 1;
}

/* Notices changes of which the last byte is here. */
static void follow(struct changes *changes, const uint8_t *at, size_t length) {
    while (length > 0) {
        size_t step;
        if (changes->filled < HEAD_BYTES) {
            step = HEAD_BYTES - changes->filled < length ? HEAD_BYTES - changes->filled : length;
            memcpy(changes->head + changes->filled, at, step);
            changes->filled += (uint32_t) step;
            if (changes->filled == HEAD_BYTES) {
                uint32_t payload;
                memcpy(&payload, changes->head + 4, sizeof payload);
                changes->rest = ntohl(payload);
            }
        } else {
            step = changes->rest < length ? changes->rest : length;
            size_t room = sizeof changes->head - changes->filled;
            memcpy(changes->head + changes->filled, at, step < room ? step : room);
            changes->filled += (uint32_t) (step < room ? step : room);
            changes->rest -= (uint32_t) step;
        }
        at += step;
        length -= step;
        if (changes->filled >= HEAD_BYTES && changes->rest == 0) {
            uint32_t type;
            uint64_t version;
            memcpy(&type, changes->head, sizeof type);
            memcpy(&version, changes->head + HEAD_BYTES + 1, sizeof version);
            if (ntohl(type) == CHANGE && changes->filled == sizeof changes->head && changes->head[HEAD_BYTES] == CHANGE_MARK) {
                came(changes, (int64_t) be64toh(version));
            }
            changes->filled = 0;
        }
    }
}

/* Returns whether a leader wants to know at once. */
static bool confirm(struct changes *changes, bool repeat) {
    struct confirmer *confirmer = changes->confirmer;
    pthread_mutex_lock(&confirmer->lock);
    bool news = !changes->over && (changes->next != confirmer->next || confirmer->connection != changes);
    if (changes->next > 0 && news) {
        confirmer->connection = changes;
        confirmer->from = changes->from;
        confirmer->next = changes->next;
    }
    if (news || repeat) {
        say(confirmer);
    }
    bool wanted = confirmer->socket >= 0;
    pthread_mutex_unlock(&confirmer->lock);
    return wanted;
}

/* Takes what is there, or notices the end. The caller holds the lock. */
static void receive(struct changes *changes) {
    size_t begin = changes->received % ROOM;
    size_t room = ROOM - (size_t) (changes->received - changes->read);
    size_t most = room < ROOM - begin ? room : ROOM - begin;
    ssize_t length = recv(changes->socket, changes->buffer + begin, most, MSG_DONTWAIT);
    if (length > 0) {
        follow(changes, changes->buffer + begin, (size_t) length);
        changes->received += (size_t) length;
        pthread_cond_signal(&changes->arrived);
    }
    if (length == 0 || (length < 0 && errno != EAGAIN && errno != EINTR)) {
        changes->ended = true;
        pthread_cond_signal(&changes->arrived);
    }
}

/* While no leader wants confirmations changes_read does everything. */
static void await_demand(struct changes *changes) {
    struct confirmer *confirmer = changes->confirmer;
    pthread_mutex_lock(&confirmer->lock);
    while (confirmer->socket < 0 && !changes->over) {
        pthread_cond_wait(&confirmer->wanted, &confirmer->lock);
    }
    pthread_mutex_unlock(&confirmer->lock);
}

/* Confirms what arrives until the connection ends, and closes it then. */
int changes_run(struct changes *changes) {
    const struct timespec pause = {0, REPEAT_MILLIS * 1000000L};
    struct pollfd source = {changes->socket, POLLIN, 0};
    pthread_mutex_lock(&changes->lock);
    while (!changes->ended) {
        bool watched = changes->watched;
        pthread_mutex_unlock(&changes->lock);
        if (!watched) {
            await_demand(changes);
        }
        int ready = watched ? poll(&source, 1, REPEAT_MILLIS) : clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL);
        pthread_mutex_lock(&changes->lock);
        while (watched && changes->received - changes->read == ROOM && !changes->ended) {
            pthread_cond_wait(&changes->taken, &changes->lock);
        }
        if (watched && ready > 0 && !changes->ended) {
            receive(changes);
        }
        changes->watched = confirm(changes, ready <= 0) && !changes->polls;
    }
    close(changes->socket);
    changes->socket = -1;
    pthread_mutex_unlock(&changes->lock);
    return 0;
}

/* Waits for more, but not for long. The caller holds the lock. */
static void await(struct changes *changes, int64_t nanos) {
    const int64_t look = REPEAT_MILLIS * INT64_C(1000000);
    int64_t most = changes->watched && nanos > look ? look : nanos;
    if (changes->watched) {
        int64_t due = clock_nanos(CLOCK_MONOTONIC) + most;
        const struct timespec deadline = {due / 1000000000, due % 1000000000};
        pthread_cond_timedwait(&changes->arrived, &changes->lock, &deadline);
    } else {
        struct pollfd source = {changes->socket, POLLIN, 0};
        changes->polls = true;
        pthread_mutex_unlock(&changes->lock);
        poll(&source, 1, (int) (most / 1000000 + 1));
        pthread_mutex_lock(&changes->lock);
        changes->polls = false;
    }
}

/* Takes what has arrived, waiting for it so long. Returns how much; 0 when nothing came. ENOTCONN after the end of the connection. */
int64_t changes_read(struct changes *changes, uint8_t *into, int64_t length, int millis) {
    int64_t due = clock_nanos(CLOCK_MONOTONIC) + millis * INT64_C(1000000);
    pthread_mutex_lock(&changes->lock);
    for (;;) {
        if (changes->received == changes->read && !changes->ended) {
            receive(changes);
            changes->watched = confirm(changes, false);
        }
        int64_t left = due - clock_nanos(CLOCK_MONOTONIC);
        if (changes->received != changes->read || changes->ended || left <= 0) {
            break;
        }
        await(changes, left);
    }
    uint64_t there = changes->received - changes->read;
    size_t begin = changes->read % ROOM;
    size_t step = there < ROOM - begin ? (size_t) there : ROOM - begin;
    step = step < (size_t) length ? step : (size_t) length;
    memcpy(into, changes->buffer + begin, step);
    changes->read += step;
    bool ended = changes->ended;
    pthread_cond_signal(&changes->taken);
    pthread_mutex_unlock(&changes->lock);
    if (step == 0 && ended) {
        errno = ENOTCONN;
        return -1;
    }
    return (int64_t) step;
}

/* Whether anything has arrived that nobody has taken, here or in the kernel. */
int changes_waiting(struct changes *changes) {
    int there = 0;
    pthread_mutex_lock(&changes->lock);
    bool waiting = changes->received != changes->read
        || (changes->socket >= 0 && ioctl(changes->socket, FIONREAD, &there) == 0 && there > 0);
    pthread_mutex_unlock(&changes->lock);
    return waiting;
}

/* Sends a few bytes. Where nobody reads them any more, changes_read meets the end after the last byte that came. */
int changes_write(struct changes *changes, const uint8_t *from, int64_t length) {
    pthread_mutex_lock(&changes->lock);
    if (changes->socket >= 0 && send(changes->socket, from, (size_t) length, MSG_NOSIGNAL | MSG_DONTWAIT) != length) {
        shutdown(changes->socket, SHUT_WR); /* Half a packet would be misunderstood. */
    }
    pthread_mutex_unlock(&changes->lock);
    return 0;
}

/* Ends the connection; changes_run returns soon. What nobody has taken is lost. */
int changes_close(struct changes *changes) {
    struct confirmer *confirmer = changes->confirmer;
    pthread_mutex_lock(&confirmer->lock);
    changes->over = true;
    pthread_cond_broadcast(&confirmer->wanted);
    if (confirmer->connection == changes) {
        forget_connection(confirmer);
    }
    pthread_mutex_unlock(&confirmer->lock);
    pthread_mutex_lock(&changes->lock);
    changes->ended = true;
    if (changes->socket >= 0) {
        shutdown(changes->socket, SHUT_RDWR);
    }
    pthread_cond_broadcast(&changes->taken);
    pthread_cond_broadcast(&changes->arrived);
    pthread_mutex_unlock(&changes->lock);
    return 0;
}
