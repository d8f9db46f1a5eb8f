/* SPDX-License-Identifier: MIT */
/* Communicates with the agent, receives the acknowledgements of the standbys, and applies the release condition. */
#include "interposer.h"

#include "ack.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/un.h>

#define ACK_BATCH 16

static const struct control no_control;
static struct status no_status;
static struct ring no_ring;
static struct registrations no_registrations;

const struct control *control = &no_control;
struct status *status = &no_status;
struct ring *ring = &no_ring;
struct registrations *registrations = &no_registrations;

static int channel = -1;

static struct {
    bool subscribed;
    int socket;
    uint64_t key[2];
} standbys[MAX_STANDBYS];

/* The events that have not been sent yet. They are sent together, once per iteration of the main loop. */
static struct event events[MAX_EVENTS];
static size_t event_count;

/* A connection of the agent that mfsmaster has yet to accept at its listener for clients. */
static struct {
    int listener, socket;
    uint32_t address;
} arriving = {-1, -1, 0};

/* The highest version that the release condition has ever let pass. */
static int64_t released;

/*
 * Connects to the agent that the environment names, and returns whether that has succeeded. It does not wait: the agent
 * accepts the connection when mfsmaster has loaded its metadata.
 */
bool agent_connect(void) {
    const char *path = getenv(CHANNEL_VARIABLE);
    int file = path == NULL ? -1 : open(path, O_PATH | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    struct sockaddr_un address = {.sun_family = AF_UNIX}; /* The path itself may be too long for this. */
    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d", file);
    channel = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (channel >= 0 && connect(channel, (const struct sockaddr *) &address, sizeof address) < 0) {
        agent_disconnect();
    }
    system_close(file);
    return channel >= 0;
}

static void unsubscribe(int64_t standby) {
    if (standbys[standby].subscribed) {
        standbys[standby].subscribed = false;
        system_close(standbys[standby].socket);
    }
}

static void set_arriving(int socket, uint32_t address) {
    if (arriving.socket >= 0) {
        system_close(arriving.socket);
    }
    arriving.socket = socket;
    arriving.address = address;
}

void agent_set_client_listener(int fd) {
    arriving.listener = fd;
}

/* Returns the listener at which a connection of the agent is waiting, or -1. */
int agent_awaited_listener(void) {
    return arriving.socket >= 0 ? arriving.listener : -1;
}

/* Like accept, for that connection. */
int agent_accept(void) {
    const int socket = arriving.socket;
    if (!connection_open_as(socket, AGENT, (int64_t) arriving.address << 16)) {
        set_arriving(-1, 0);
        errno = ECONNABORTED;
        return -1;
    }
    arriving.socket = -1;
    return socket;
}

/* Closes all sockets, and stops using the shared memory. Nothing is released afterwards. */
void agent_disconnect(void) {
    for (int i = 0; i < MAX_STANDBYS; i++) {
        unsubscribe(i);
    }
    if (channel >= 0) {
        system_close(channel);
    }
    channel = -1;
    set_arriving(-1, 0);
    loans_set_channel(-1);
    control = &no_control;
    status = &no_status;
    ring = &no_ring;
    registrations = &no_registrations;
}

/* Fills in the descriptors that the main loop must also wait for, and returns their number. */
nfds_t agent_list_descriptors(struct pollfd *set) {
    nfds_t count = 0;
    for (int i = 0; i < MAX_STANDBYS; i++) {
        if (standbys[i].subscribed) {
            set[count++] = (struct pollfd) {standbys[i].socket, POLLIN, 0};
        }
    }
    set[count++] = (struct pollfd) {channel, POLLIN, 0};
    return count;
}

static void map_pages(int control_fd, int status_fd) {
    void *control_page = mmap(NULL, sizeof *control, PROT_READ, MAP_SHARED, control_fd, 0);
    struct status_page *status_page = mmap(NULL, sizeof *status_page, PROT_READ | PROT_WRITE, MAP_SHARED, status_fd, 0);
    if (control_page == MAP_FAILED || status_page == MAP_FAILED) {
        abort(); /* mfsmaster could never reply. Its exit lets another node take over. */
    }
    control = control_page;
    status = &status_page->status;
    ring = &status_page->ring;
    registrations = &status_page->registrations;
    STORE(status->end, no_status.end);
}

static bool names_standby(const struct agent_message *message) {
    return message->kind == SUBSCRIPTION && message->standby >= 0 && message->standby < MAX_STANDBYS;
}

static void subscribe(const struct agent_message *message, int socket) {
    unsubscribe(message->standby);
    standbys[message->standby].subscribed = true;
    standbys[message->standby].socket = socket;
    memcpy(standbys[message->standby].key, message->key, sizeof message->key);
    if (status->generations[message->standby] != message->generation) {
        condition_restart_acks(status, message->standby, message->generation);
    }
}

/*
 * Handles one message from the agent. If mfsmaster has no free descriptor, the kernel discards a standby's socket, and
 * that standby appears to be late until the agent passes another one. So its old socket is closed first.
 */
static void receive_message(void) {
    struct agent_message message;
    struct descriptors attached;
    if (recv(channel, &message, sizeof message, MSG_PEEK | MSG_DONTWAIT) == sizeof message && names_standby(&message)) {
        unsubscribe(message.standby);
    }
    const ssize_t length = receive_with_descriptors(channel, &message, sizeof message, &attached, 0);
    const size_t count = length == sizeof message ? attached.count : 0;
    if (length == 0) {
        agent_disconnect();
    } else if (count == 2 && message.kind == PAGES && control == &no_control) {
        map_pages(attached.fds[0], attached.fds[1]);
    } else if (count == 1 && names_standby(&message)) {
        subscribe(&message, attached.fds[--attached.count]);
    } else if (count == 1 && message.kind == LOAN_CHANNEL) {
        loans_set_channel(attached.fds[--attached.count]);
    } else if (count == 1 && message.kind == CONNECTION) {
        set_arriving(attached.fds[--attached.count], (uint32_t) message.address);
    }
    close_descriptors(&attached);
}

/* Reads one batch only, so that a flood of forged datagrams cannot stop mfsmaster. */
static void receive_acks(int standby) {
    struct ack acks[ACK_BATCH];
    struct iovec parts[ACK_BATCH];
    struct mmsghdr messages[ACK_BATCH];
    for (int i = 0; i < ACK_BATCH; i++) {
        parts[i] = (struct iovec) {&acks[i], sizeof acks[i]};
        messages[i] = (struct mmsghdr) {.msg_hdr = {.msg_iov = &parts[i], .msg_iovlen = 1}};
    }
    for (int i = recvmmsg(standbys[standby].socket, messages, ACK_BATCH, MSG_DONTWAIT, NULL) - 1; i >= 0; i--) {
        if (messages[i].msg_len == sizeof acks[i]) {
            uint64_t next = be64toh(acks[i].next);
            if ((int64_t) next > status->acked[standby]
                && be64toh(acks[i].mac) == siphash24(standbys[standby].key, next)) {
                STORE(status->acked[standby], (int64_t) next);
            }
        }
    }
}

/* Reads from those descriptors of agent_list_descriptors that poll has reported as ready. */
void agent_receive(const struct pollfd *set, nfds_t count) {
    const struct pollfd *next = set;
    for (int i = 0; i < MAX_STANDBYS; i++) {
        if (standbys[i].subscribed && next++->revents != 0) {
            receive_acks(i);
        }
    }
    if (set[count - 1].revents != 0) {
        receive_message();
    }
}

/* Sends the events to the agent, unless it has not read the earlier ones. */
void agent_flush_events(void) {
    if (event_count > 0 && send(channel, events, event_count * sizeof *events, MSG_DONTWAIT | MSG_NOSIGNAL) > 0) {
        event_count = 0;
    }
}

/* Adds an event for the agent, and returns whether there was room for it. */
bool agent_report(struct event event) {
    if (event_count == MAX_EVENTS) {
        agent_flush_events();
    }
    if (event_count == MAX_EVENTS) {
        return false;
    }
    events[event_count++] = event;
    return true;
}

/*
 * Returns what may be sent now. The lease is checked after the acknowledgements were read. That proves that they
 * arrived during the lease, so the next leader has these entries.
 */
struct clearance agent_clearance(void) {
    if (released < status->end) {
        int64_t version = condition_evaluate(control, status);
        released = version > released ? version : released;
    }
    int64_t now = clock_nanos(CLOCK_BOOTTIME);
    return (struct clearance) {.now = now, .has_lease = now < LOAD(control->lease), .version = released};
}
