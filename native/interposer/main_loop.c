/* SPDX-License-Identifier: MIT */
/*
 * Replaces the poll of mfsmaster's main loop (main.c, mainloop; 3.0.117 to 4.59.2), so that it also ends when a
 * standby's acknowledgement releases a held reply.
 *
 * A held reply costs mfsmaster a second iteration of its loop, and poll visits every connection each time. Idle
 * connections are therefore parked in an epoll set, which poll sees as a single descriptor.
 */
#include "interposer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <sys/epoll.h>

/* A connection without input for this long is parked. Parking and unparking it costs three system calls. */
#define IDLE_TIME (20 * MILLISECOND)

#define MAX_WAKEUPS 256

/* How soon to check again while the agent is changing the release condition, because the agent sends no wake-up. */
#define LOCKED_TIMEOUT_MILLIS 1

/* mfsmaster returns to its main loop at least this often, unless it is busy. */
#define LOOP_INTERVAL (10 * MILLISECOND)

/* The longest time for which a signal stops new requests. The agent must not take that for a hang. */
#define MAX_SIGNAL_DELAY (1000 * MILLISECOND)

/*
 * The time that mounts get to read the held replies before mfsmaster exits, which resets their connections. A reload
 * does not depend on it; see main_loop_linger.
 */
#define READING_TIME (20 * MILLISECOND)

/* The byte that the handler of SIGHUP writes to the signal pipe (main.c, reloadhandle; 3.0.117 to 4.59.2). */
#define RELOAD_CODE 2

/* The kernel probes a lingering connection after this time without input, and ends it if the host is gone. */
#define LINGER_PROBE_SECONDS 60

/* The positions of the library's own descriptors, which follow those of mfsmaster. */
enum { PARKING_POSITION, LOANS_POSITION, AGENT_POSITION };

/* The descriptors that are passed to the kernel, and for those of mfsmaster their positions in its own set. */
static struct pollfd polled[MAX_DESCRIPTORS + AGENT_POSITION + AGENT_DESCRIPTORS];
static int positions[MAX_DESCRIPTORS];

/* The connections whose output is held. */
static struct connection *held[MAX_DESCRIPTORS];

static int parking = -1;
static int64_t current_round;

/* The last time at which the acknowledgements were read. */
static int64_t received_at;

/* The time at which a signal has arrived that mfsmaster has not seen yet, or 0. */
static int64_t signal_at;

/* Whether output is held for which a signal must wait, and the time at which the last such output was sent. */
static bool has_awaited_output;
static int64_t awaited_output_at;

static int signal_descriptor = -1;

/* Whether a signal is pending while a client still lacks a reply, which a reload would discard. */
static bool owes_replies;

/* The times at which the current reload was first postponed, and at which it is tried again; or 0. */
static int64_t reload_postponed_at, reload_due_at;

/*
 * Reads the acknowledgements if the main loop has not done so for a while. During a long operation, such as a snapshot,
 * mfsmaster keeps writing to its connections without returning to that loop (main.c, main_keep_alive).
 */
void main_loop_catch_up(void) {
    int64_t now = clock_nanos(CLOCK_BOOTTIME);
    if (now - received_at >= LOOP_INTERVAL) {
        struct pollfd own[AGENT_DESCRIPTORS];
        nfds_t count = agent_list_descriptors(own);
        if (system_poll(own, count, 0) > 0) {
            agent_receive(own, count);
        }
        received_at = now;
        REPORT(status->polled_at, now);
    }
}

/* Must precede the closing of the descriptor, because a forked child may keep the socket open (epoll(7)). */
void main_loop_unpark(struct connection *connection) {
    if (connection->parked) {
        epoll_ctl(parking, EPOLL_CTL_DEL, connection->fd, NULL);
        connection->parked = false;
    }
}

static bool add_to_parking(struct connection *connection) {
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};
    parking = parking < 0 ? epoll_create1(EPOLL_CLOEXEC) : parking;
    connection->parked = epoll_ctl(parking, EPOLL_CTL_ADD, connection->fd, &event) == 0;
    return connection->parked;
}

/*
 * Ends the output of a connection that mfsmaster has closed, and keeps the socket until the mount closes it too.
 * Returns false if the caller must close it now.
 *
 * A closed socket would answer the next request with a reset. A mount that fails to send discards its unread replies,
 * and repeats their requests (mastercomm.c, fs_receive_thread; 3.0.117 to 4.59.2). This way it reads them all first.
 */
bool main_loop_linger(struct connection *connection) {
    const int on = 1, seconds = LINGER_PROBE_SECONDS;
    return setsockopt(connection->fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds) == 0
        && setsockopt(connection->fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on) == 0
        && shutdown(connection->fd, SHUT_WR) == 0 && add_to_parking(connection);
}

/* Discards the requests on a lingering connection, which the mount will repeat, and closes it at their end. */
static void discard_input(struct connection *connection) {
    const long length =
        syscall(SYS_recvfrom, (long) connection->fd, NULL, (long) INT32_MAX, (long) (MSG_TRUNC | MSG_DONTWAIT), 0L, 0L);
    if (length == 0 || (length < 0 && errno != EAGAIN)) {
        main_loop_unpark(connection);
        system_close(connection->fd);
    }
}

/* Parks or unparks a connection, and returns whether it is parked. If parking fails, it is polled as usual. */
static bool update_parking(struct connection *connection, int events, int64_t now) {
    if (events != POLLIN) {
        main_loop_unpark(connection);
    } else if (!connection->parked && now - connection->active_at >= IDLE_TIME) {
        add_to_parking(connection);
        connection->active_at = now;
    }
    return connection->parked;
}

/* Returns whether mfsmaster waits for input that conversions.c has. The connection may be NULL. */
static bool has_own_input(const struct connection *connection, int events) {
    return connection != NULL && connection->role == CLIENT && (events & POLLIN) != 0
        && conversions_has_input(&connection->client);
}

/* Reports the events of the parked connections in mfsmaster's set, and returns for how many it has done so. */
static int wake_parked(struct pollfd *set, int64_t now) {
    struct epoll_event events[MAX_WAKEUPS];
    int ready = 0;
    for (int i = epoll_wait(parking, events, MAX_WAKEUPS, 0) - 1; i >= 0; i--) {
        struct connection *connection = events[i].data.ptr;
        if (connection->role == NO_CONNECTION) {
            discard_input(connection);
            continue;
        }
        main_loop_unpark(connection);
        connection->active_at = now;
        if (connection->round == current_round) {
            set[connection->position].revents = (short) events[i].events; /* EPOLLIN equals POLLIN, and so on. */
            ready++;
        }
    }
    return ready;
}

/* Returns the time since which the oldest reply waits for its release, or 0. */
static int64_t oldest_hold(nfds_t held_count) {
    int64_t oldest = 0;
    for (nfds_t i = 0; i < held_count; i++) {
        if (held[i]->wait == FOR_RELEASE && (oldest == 0 || held[i]->marks[0].since < oldest)) {
            oldest = held[i]->marks[0].since;
        }
    }
    return oldest;
}

/* Returns whether the write of any held connection should be repeated. */
static bool can_resume_any(nfds_t held_count, const struct clearance *clearance, bool has_waited) {
    for (nfds_t i = 0; i < held_count; i++) {
        if (held[i]->wait == FOR_RELEASE ? connection_can_resume(held[i], clearance) : has_waited) {
            return true;
        }
    }
    return false;
}

/*
 * Reports the held connections as writable, and returns how many had no other event. mfsmaster then offers their
 * output again, so that new replies get their marks in the same iteration in which they were made.
 */
static int report_held(struct pollfd *set, nfds_t held_count) {
    int ready = 0;
    for (nfds_t i = 0; i < held_count; i++) {
        struct pollfd *entry = &set[held[i]->position];
        ready += entry->revents == 0;
        entry->revents |= POLLOUT;
    }
    return ready;
}

/*
 * Returns whether a signal has arrived that mfsmaster must not see yet. Output that begins well after the signal does
 * not delay it, because the chunkservers may get a steady stream of commands, for example during a mass deletion.
 */
static bool must_delay_signal(int64_t held_since, int64_t now) {
    const bool had_awaited_output = has_awaited_output;
    has_awaited_output = held_since != 0 && (signal_at == 0 || held_since - signal_at < READING_TIME);
    if (has_awaited_output || had_awaited_output) {
        awaited_output_at = now;
    }
    return signal_at != 0 && (owes_replies || now - awaited_output_at < READING_TIME)
        && now - signal_at < MAX_SIGNAL_DELAY;
}

/*
 * Returns whether a byte that was read is a reload that mfsmaster must not see, because the wait for the replies has
 * timed out. The signal is raised again later. After MAX_HOLD, those replies are discarded in any case, and no client
 * may prevent a change of the exports for ever.
 */
bool main_loop_postpones_signal(int fd, uint8_t signal_code) {
    if (fd != signal_descriptor || signal_code != RELOAD_CODE) {
        return false;
    }
    const int64_t now = clock_nanos(CLOCK_BOOTTIME);
    const int64_t since = reload_postponed_at != 0 ? reload_postponed_at : now;
    const bool postpones = owes_replies && now - since < MAX_HOLD;
    reload_postponed_at = postpones ? since : 0;
    reload_due_at = postpones ? now + MAX_SIGNAL_DELAY : 0;
    return postpones;
}

/*
 * Like poll, but may return 0 before the timeout. mfsmaster then only checks its timers.
 *
 * The first descriptor is the pipe of mfsmaster's signal handlers. A signal can make mfsmaster close its connections
 * and discard their output, as it does at a reload of changed exports (matoclserv.c, matoclserv_reload_sessions).
 * Clients would then repeat requests that have been executed. So from the arrival of a signal, no further requests are
 * reported, and the signal is reported only after the replies to the earlier ones have been sent.
 */
int main_loop_poll(struct pollfd *set, nfds_t count, int timeout_millis) {
    struct clearance clearance = agent_clearance();
    nfds_t polled_count = 0, held_count = 0;
    current_round++;
    signal_descriptor = set[0].fd;
    owes_replies = false;
    if (reload_due_at != 0 && clearance.now >= reload_due_at) {
        reload_due_at = 0;
        raise(SIGHUP);
    }
    for (nfds_t i = 0; i < count; i++) {
        struct connection *connection = connection_find(set[i].fd);
        int events = set[i].events;
        set[i].revents = 0;
        if (connection != NULL) {
            connection->position = (int) i;
            connection->round = current_round;
            if (connection->wait != NO_WAIT || connection->own_length > 0 || chunkserver_has_deferred(connection)) {
                connection_send_own(connection, &clearance);
            }
            if (connection->wait != NO_WAIT && (events & POLLOUT) != 0) {
                events &= ~POLLOUT; /* The socket is writable, so the kernel would not wait at all. */
                held[held_count++] = connection;
            }
            if (connection->loan.state == DUE) {
                loans_lend(connection);
            }
            if (signal_at != 0 && connection->role == CLIENT) {
                /* mfsmaster can leave requests that it has read for a later turn (matoclserv.c, matoclserv_parse). */
                owes_replies = owes_replies || connection->wait != NO_WAIT || client_awaits_change(&connection->client);
                events &= ~POLLIN;
            }
            if (connection->loan.state == DUE || admission_is_pending(connection)) {
                events &= ~POLLIN;
            }
            if (has_own_input(connection, events)) {
                main_loop_unpark(connection);
                timeout_millis = 0;
            } else if (update_parking(connection, events, clearance.now)) {
                continue;
            }
        }
        positions[polled_count] = (int) i;
        polled[polled_count++] = (struct pollfd) {set[i].fd, (short) events, 0};
    }
    agent_flush_events();
    const int64_t held_since = oldest_hold(held_count);
    REPORT(status->held_since, held_since);
    REPORT(status->polled_at, clearance.now);

    struct pollfd *signals = polled_count > 0 && positions[0] == 0 ? &polled[0] : &(struct pollfd) {0};
    if (must_delay_signal(held_since, clearance.now)) {
        signals->fd = -1;
    }

    if (can_resume_any(held_count, &clearance, false)) {
        timeout_millis = 0;
    } else if (held_count > 0 && LOAD(control->sequence) % 2 != 0 && timeout_millis != 0) {
        timeout_millis = LOCKED_TIMEOUT_MILLIS;
    }
    struct pollfd *own = &polled[polled_count];
    own[PARKING_POSITION] = (struct pollfd) {parking, POLLIN, 0};
    own[LOANS_POSITION] = loans_descriptor();
    nfds_t agent_count = agent_list_descriptors(own + AGENT_POSITION);
    if (system_poll(polled, polled_count + AGENT_POSITION + agent_count, timeout_millis) < 0) {
        return -1;
    }
    agent_receive(own + AGENT_POSITION, agent_count);

    clearance = agent_clearance();
    received_at = clearance.now;
    if (own[LOANS_POSITION].revents != 0) {
        loans_receive(clearance.now);
    }
    if (signals->revents != 0 && signal_at == 0) {
        signal_at = clearance.now;
        return 0; /* The events remain pending. */
    }
    signal_at = signals->fd < 0 ? signal_at : 0;
    int ready = own[PARKING_POSITION].revents != 0 ? wake_parked(set, clearance.now) : 0;
    for (nfds_t i = 0; i < polled_count; i++) {
        struct connection *connection = connection_find(polled[i].fd);
        if ((polled[i].fd >= 0 && polled[i].fd == agent_awaited_listener())
            || has_own_input(connection, polled[i].events)) {
            polled[i].revents |= POLLIN;
        }
        if (polled[i].revents != 0) {
            if (connection != NULL) {
                connection->active_at = clearance.now;
            }
            set[positions[i]].revents = polled[i].revents;
            ready++;
        }
    }
    return ready > 0 || can_resume_any(held_count, &clearance, true) ? ready + report_held(set, held_count) : 0;
}
