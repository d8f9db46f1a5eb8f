/*
 * The agent's end of the interface to the interposer of one mfsmaster; see ../interposer/shared.h. No function blocks.
 * The caller must not run two of them at the same time.
 */
#define _GNU_SOURCE
#include "synchronous.h"

#include "../interposer/descriptors.h"

#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/un.h>

/* A wrapper script and each program that it runs connect too. */
#define BACKLOG 128

/* Room for about 5,000 messages in each direction. Without CAP_NET_ADMIN on the host, the kernel's default stays. */
#define LOAN_CHANNEL_BYTES (2 << 20)

/* Interposer.java reads this as an array of 64-bit numbers. */
struct observation {
    int64_t polled_at, held_since, waited, waits;
};

struct link {
    int listener, channel;
    int page_fds[2];
    struct control *control;
    const struct status *status; /* the start of a status_page */
    uint64_t next_record;
};

int64_t control_size(void) {
    return sizeof(struct link);
}

static void close_if_open(int *fd) {
    int error = errno;
    if (*fd >= 0) {
        close(*fd);
    }
    *fd = -1;
    errno = error;
}

/*
 * Creates and maps a page, and returns NULL if that fails. The other process must not be able to truncate it, because
 * the next access would then kill this one with SIGBUS (memfd_create(2)).
 */
static void *create_page(int *fd, size_t bytes, int protection, int seals) {
    *fd = memfd_create("mfsha-interposer", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (*fd < 0 || ftruncate(*fd, (off_t) bytes) < 0) {
        return NULL;
    }
    void *page = mmap(NULL, bytes, protection, MAP_SHARED | MAP_POPULATE, *fd, 0);
    if (page == MAP_FAILED) {
        return NULL;
    }
    if (fcntl(*fd, F_ADD_SEALS, seals | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) < 0) {
        munmap(page, bytes);
        return NULL;
    }
    return page;
}

/* Ends the lease, and releases all resources. No other function may be called afterwards. */
int control_close(struct link *link) {
    if (link->control != NULL) {
        STORE(link->control->lease, 0);
        munmap(link->control, sizeof *link->control);
    }
    if (link->status != NULL) {
        munmap((void *) link->status, sizeof(struct status_page));
    }
    close_if_open(&link->listener);
    close_if_open(&link->channel);
    close_if_open(&link->page_fds[0]);
    close_if_open(&link->page_fds[1]);
    return 0;
}

/* Binds through the directory's descriptor, because the full path may be too long for a socket address. */
static bool listen_at(struct link *link, const char *directory, const char *name) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int parent = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", parent, name);
    bool listening = parent >= 0
        && (link->listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) >= 0
        && fchmod(link->listener, S_IRUSR | S_IWUSR) == 0
        && bind(link->listener, (const struct sockaddr *) &address, sizeof address) == 0
        && listen(link->listener, BACKLOG) == 0;
    close_if_open(&parent);
    return listening;
}

/* Initializes a block of control_size() bytes, creates the pages, and listens at a new socket in the directory. */
int control_open(struct link *link, const char *directory, const char *name, int metaloggers, int chunkservers) {
    *link = (struct link) {.listener = -1, .channel = -1, .page_fds = {-1, -1}};
    link->control = create_page(&link->page_fds[0], sizeof *link->control, PROT_READ | PROT_WRITE, F_SEAL_FUTURE_WRITE);
    link->status =
        link->control == NULL ? NULL : create_page(&link->page_fds[1], sizeof(struct status_page), PROT_READ, 0);
    if (link->status == NULL || !listen_at(link, directory, name)) {
        control_close(link);
        return -1;
    }
    link->control->metalogger_port = metaloggers;
    link->control->chunkserver_port = chunkservers;
    return 0;
}

static int send_descriptors(struct link *link, struct agent_message message, const int *fds, size_t count) {
    return send_with_descriptors(link->channel, &message, sizeof message, fds, count);
}

/* Returns whether the process has opened the connection, and has not executed another program since then. */
static bool is_connection_of(int fd, int64_t pid) {
    struct ucred peer;
    socklen_t length = sizeof peer;
    struct pollfd closed = {fd, POLLRDHUP, 0};
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0 && peer.pid == pid && poll(&closed, 1, 0) == 0;
}

/*
 * Stops listening, and sends the pages to the interposer in the given process. Returns 1 if it has done so, and 0 if
 * that process has not connected. A script that executes mfsmaster has connected before it with the same process ID,
 * and its children may keep that connection open. The last connection is therefore used.
 */
int control_attach(struct link *link, int64_t pid) {
    for (int fd; (fd = accept4(link->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0;) {
        if (is_connection_of(fd, pid)) {
            close_if_open(&link->channel);
            link->channel = fd;
        } else {
            close(fd);
        }
    }
    close_if_open(&link->listener);
    if (errno != EAGAIN || link->channel < 0) {
        return errno == EAGAIN ? 0 : -1;
    }
    return send_descriptors(link, (struct agent_message) {.kind = PAGES}, link->page_fds, 2) < 0 ? -1 : 1;
}

int control_set_lease(struct link *link, int64_t until) {
    STORE(link->control->lease, until);
    return 0;
}

int control_observe(const struct link *link, struct observation *observation) {
    const struct status *status = link->status;
    *observation = (struct observation) {
        LOAD(status->polled_at), LOAD(status->held_since), LOAD(status->waited), LOAD(status->waits)};
    return 0;
}

int control_lock(struct link *link, struct progress *progress) {
    condition_lock(link->control, link->status, progress);
    return 0;
}

int control_void_acks(struct link *link, int64_t standby) {
    condition_void_acks(link->control, standby);
    return 0;
}

int control_unlock(struct link *link, int64_t awaited, int64_t limit) {
    condition_unlock(link->control, awaited, limit);
    return 0;
}

int control_release_deletions(struct link *link, int64_t serial) {
    STORE(link->control->recorded_deletions, serial);
    return 0;
}

/* If this fails, mfsmaster has been woken already, or notices the change within 10 ms. */
static int wake_master(const struct link *link) {
    send(link->channel, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    return 0;
}

/* Sets mfsmaster's start time back. Has no effect once mfsmaster listens. */
int control_backdate_start(struct link *link, int64_t seconds) {
    STORE(link->control->backdated_seconds, seconds);
    return 0;
}

int control_allow_early_opens(struct link *link, int64_t allowed) {
    STORE(link->control->early_opens, allowed);
    return 0;
}

/* An address that keeps its position is refused throughout the call. */
int control_restrict_chunkservers(struct link *link, const uint32_t *moving, int count, uint32_t own) {
    if (count > MAX_MOVING_ADDRESSES) {
        errno = EINVAL;
        return -1;
    }
    STORE(link->control->own_address, own);
    for (int i = 0; i < MAX_MOVING_ADDRESSES; i++) {
        STORE(link->control->moving_addresses[i], i < count ? moving[i] : 0);
    }
    return 0;
}

int control_fence_sessions(struct link *link, const int64_t *sessions, int count) {
    STORE(link->control->fence_sequence, link->control->fence_sequence + 1);
    for (int i = 0; i < MAX_FENCED_SESSIONS; i++) {
        STORE(link->control->fenced_sessions[i], i < count ? (uint32_t) sessions[i] : 0);
    }
    STORE(link->control->fence_sequence, link->control->fence_sequence + 1);
    return 0;
}

int control_fence_up_to(struct link *link, int64_t session) {
    STORE(link->control->fenced_up_to, session);
    return 0;
}

/* Passes one end of a new socket pair to the interposer, and returns the other. */
static int share_pair(struct link *link, int type, struct agent_message message) {
    int pair[2];
    if (socketpair(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0) {
        return -1;
    }
    for (int i = 0; i < 2 && message.kind == LOAN_CHANNEL; i++) {
        setsockopt(pair[i], SOL_SOCKET, SO_SNDBUFFORCE, &(int) {LOAN_CHANNEL_BYTES}, sizeof(int));
    }
    if (send_descriptors(link, message, &pair[1], 1) < 0) {
        close_if_open(&pair[0]);
    }
    close_if_open(&pair[1]);
    return pair[0];
}

/* Returns the socket for the functions of borrower.c. */
int control_open_loans(struct link *link) {
    return share_pair(link, SOCK_SEQPACKET, (struct agent_message) {.kind = LOAN_CHANNEL});
}

/* Returns a connection that mfsmaster takes for one of a client with this IPv4 address. */
int control_connect_as(struct link *link, int64_t address) {
    return share_pair(link, SOCK_STREAM, (struct agent_message) {.kind = CONNECTION, .address = address});
}

int control_lend(struct link *link, int64_t lending, int64_t reports_appends) {
    const bool releases_clients = link->control->lending == HOLDING && lending != HOLDING;
    STORE(link->control->reports_appends, reports_appends);
    STORE(link->control->lending, lending);
    return releases_clients ? wake_master(link) : 0;
}

int64_t control_replications(const struct link *link) {
    return LOAD(link->status->replications);
}

int64_t control_ended_replications(const struct link *link) {
    return LOAD(link->status->ended_replications);
}

int control_has_lost_reports(const struct link *link) {
    return LOAD(link->status->lost_reports) != 0;
}

static const struct registrations *registrations_of(const struct link *link) {
    return &((const struct status_page *) link->status)->registrations;
}

static int64_t refusals_in(const uint64_t *slots, int64_t session) {
    const uint64_t slot = LOAD(slots[(uint64_t) session % REFUSAL_SLOTS]);
    return slot >> 32 == (uint64_t) session ? (uint32_t) slot : 0;
}

/* Returns a counter that grows with each refused reconnection of a session, or 0 if none is known. */
int64_t control_refusals(const struct link *link, int64_t session) {
    return refusals_in(registrations_of(link)->refusals, session);
}

/* Like control_refusals, but counts only the refusals that were discarded. */
int64_t control_fenced_refusals(const struct link *link, int64_t session) {
    return refusals_in(registrations_of(link)->fenced_refusals, session);
}

/* Returns address:32 port:16 of the connection on which a session has last registered, or 0 if that is not known. */
int64_t control_peer_of(const struct link *link, int64_t session) {
    const uint64_t slot = LOAD(registrations_of(link)->peers[(uint64_t) session % PEER_SLOTS]);
    return slot >> PEER_BITS == (uint64_t) session / PEER_SLOTS ? (int64_t) (slot % (UINT64_C(1) << PEER_BITS)) : 0;
}

/*
 * Lists the chunk and the session of each lock that can be released, and returns the number of these pairs. A lock that
 * changes meanwhile can yield a wrong pair, whose unlock the interposer does not pass.
 */
int64_t control_chunk_locks(const struct link *link, int64_t pairs[2 * CHUNK_LOCK_SLOTS]) {
    int64_t count = 0;
    for (int i = 0; i < CHUNK_LOCK_SLOTS; i++) {
        const struct chunk_lock *lock = &registrations_of(link)->chunk_locks[i];
        pairs[2 * count] = (int64_t) LOAD(lock->chunk);
        if (pairs[2 * count] != 0 && (pairs[2 * count + 1] = releasable_holder(lock)) != 0) {
            count++;
        }
    }
    return count;
}

int64_t control_records_size(void) {
    return RING_RECORDS * sizeof(struct reply_record);
}

/*
 * Copies the reply records that no earlier call has returned into a block of control_records_size() bytes, and returns
 * their length in bytes. It omits those that the interposer may have overwritten. The count may be any number.
 */
int64_t control_take_records(struct link *link, struct reply_record *copies) {
    const struct ring *source = &((const struct status_page *) link->status)->ring;
    const uint64_t end = LOAD(source->count);
    uint64_t next = end - link->next_record < RING_RECORDS ? link->next_record : end - (RING_RECORDS - 1);
    size_t count = 0;
    for (; next != end; next++) {
        copies[count] = source->records[next % RING_RECORDS];
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        count += LOAD(source->count) - next < RING_RECORDS;
    }
    link->next_record = end;
    return (int64_t) (count * sizeof *copies);
}

int control_start_turn(struct link *link, int64_t end) {
    STORE(link->control->turn_end, end);
    return wake_master(link);
}

int control_hold_registrations(struct link *link) {
    STORE(link->control->holds_registrations, 1);
    return 0;
}

/* The ticket comes from mfsmaster's process, and may have any value. */
int control_admit(struct link *link, int64_t ticket) {
    STORE(link->control->admitted[(uint64_t) ticket % ADMISSION_SLOTS], ticket);
    return wake_master(link);
}

/* Returns the descriptor that becomes readable with the next events, plus 1; 0 if no events can arrive. */
int control_event_source(const struct link *link) {
    return link->channel + 1;
}

/* Reads the next events, and returns their number. */
int control_receive(struct link *link, struct event events[MAX_EVENTS]) {
    ssize_t length = link->channel < 0 ? 0 : recv(link->channel, events, MAX_EVENTS * sizeof *events, MSG_DONTWAIT);
    if (length == 0 || (length < 0 && errno == ECONNRESET)) {
        close_if_open(&link->channel); /* mfsmaster has exited. */
        return 0;
    }
    if (length < 0) {
        return errno == EAGAIN ? 0 : -1;
    }
    return (int) ((size_t) length / sizeof *events);
}

/*
 * Passes a socket to the interposer that receives acknowledgements from one standby's address only. The local port is
 * shared with the agent's own socket; the kernel prefers the connected socket.
 */
int control_subscribe(
    struct link *link, int64_t standby, int local_address, int local_port, int address, int port, const uint64_t *key) {
    struct agent_message message = {SUBSCRIPTION, standby, link->control->generations[standby], {key[0], key[1]}, 0};
    int fd = udp_connect(make_sockaddr(local_address, local_port), make_sockaddr(address, port));
    int result = fd < 0 ? -1 : send_descriptors(link, message, &fd, 1);
    close_if_open(&fd);
    return result;
}
