/*
 * mfsha-guard: starts one mfsmaster and fences it when its lease expires or the agent exits.
 *
 * main.c             event loop, commands and lease handling
 * deadline_thread.c  second thread that enforces the lease while the event loop is blocked in the kernel
 * child.c            starts mfsmaster so that the kernel kills it when the guard exits
 * address.c          adds and removes the virtual IP through rtnetlink
 * options.c          parses the command line
 *
 * No memory is allocated after startup, and every wait except the event loop's poll has a timeout.
 */
#ifndef MFSHA_GUARD_H
#define MFSHA_GUARD_H

#include <net/if.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Time allowed for mfsmaster's subprocesses (its changelog writer) to finish their files after it has exited. */
#define HELPERS_GRACE_MILLIS 1000
/* Time after the lease expiry at which the deadline thread stops mfsmaster if the event loop has not done so. */
#define DEADLINE_GRACE_NANOS INT64_C(3000000)

#define MAX_ADDRESSES 8

struct virtual_ip {
    char interface[IF_NAMESIZE];
    struct in_addr ip;
    uint8_t prefix;
};

/* The virtual IPs, which are always added and removed together. Elsewhere, "the virtual IP" stands for all of them. */
struct address {
    struct virtual_ip virtual_ips[MAX_ADDRESSES];
    int count;
    struct in_addr node_ip; /* the node address, on any interface; 0.0.0.0 if none was specified */
    int request_fd;
    int notify_fd;
    uint32_t sequence;
};

/* Appends a virtual IP such as "10.0.0.100/24". Returns false if an argument is invalid or there are too many. */
bool address_parse(struct address *address, const char *interface, const char *text);
/* Opens the request and notification sockets. Returns 0 or an errno. */
int address_open(struct address *address);
/* Makes the kernel keep the subnet's other addresses when the virtual IP is removed. Returns 0 or an errno. */
int address_promote_secondaries(const struct address *address);
/*
 * Adds the virtual IPs, except for any but the first whose interface does not exist. Returns 0 or an errno; EEXIST
 * means that nothing had to be added. A failure never leaves only some of them on the host.
 */
int address_add(struct address *address);
/*
 * Removes the virtual IP, regardless of its prefix length. Returns 0 if it is known to be absent, otherwise an errno.
 */
int address_remove(struct address *address);
enum address_change { ADDRESS_UNCHANGED, ADDRESS_CHANGED, ADDRESS_NODE_IP_REMOVED };
/* Reads all pending notifications. Returns whether any address changed, and whether the node address was removed. */
enum address_change address_read_changes(struct address *address);

struct options {
    bool external;    /* an external failover manager adds and removes the virtual IP */
    bool inherit;     /* an unmanaged mfsmaster may be serving on the virtual IP */
    uid_t user;       /* the user that the command changes to */
    const char *gate; /* the gate's directory; NULL if there is none */
    char **command;
};

/* Parses the command line into both structures. Returns false if it is invalid. */
bool options_parse(struct options *options, struct address *address, int argc, char *argv[]);
/* Parses a decimal number of at most 18 digits, without a sign. Returns false if the text is not one. */
bool parse_number(const char *text, int64_t *number);

/* The descriptor at which mfsmaster inherits the gate's directory, and the name of the pipe in it; see PipeGate.java.
 */
#define GATE_DIRECTORY_FD 100
#define GATE_PIPE "entries"

struct child {
    pid_t pid;
    int pidfd;
    int lifeline_fd; /* closing it kills mfsmaster's process group; reports POLLERR if that no longer works */
    int gate_fd;     /* while it is open, mfsmaster cannot reach the end of its changelog; -1 once it is closed */
};

/* Starts the command. Returns 0 or an errno. */
int child_start(struct child *child, const struct options *options);
int child_signal(const struct child *child, int signal);
/* Closes the guard's end of the gate's pipe. */
void child_open_gate(struct child *child);
/* Returns mfsmaster's wait status. Call it only after the pidfd has become readable. */
int child_status(const struct child *child);
/* Waits for the processes that mfsmaster has forked to exit, and kills those that remain after the timeout. */
void child_finish(struct child *child);

/*
 * Stops mfsmaster if the lease expires while the event loop is blocked. Changing an address requires the kernel's rtnl
 * lock, which other processes may hold for seconds. This thread uses only a timer and mfsmaster's pidfd, so it can
 * always stop mfsmaster in time.
 */
struct deadline_thread {
    _Atomic int64_t lease; /* copy of the lease field of struct guard */
    atomic_bool stopped;   /* the thread has stopped mfsmaster, and the event loop has not noticed yet */
    int timer_fd;
    int wake_fd; /* becomes readable when stopped is set */
    const struct child *child;
};

/* Starts the thread. Returns 0 or an errno. */
int deadline_thread_start(struct deadline_thread *deadline_thread, const struct child *child);
/* Sets the lease expiry that the thread enforces; 0 disarms its timer. */
void deadline_thread_arm(struct deadline_thread *deadline_thread, int64_t lease);
/* Returns whether the thread has stopped mfsmaster since the previous call. */
bool deadline_thread_fired(struct deadline_thread *deadline_thread);

int64_t boot_nanos(void);
/* Sets a timer to an absolute CLOCK_BOOTTIME time; 0 disarms it. */
void set_timer(int timer_fd, int64_t nanos);
/* Gives the calling thread real-time priority. Returns 0 or an errno. */
int enter_realtime(void);
void warn_errno(const char *message, int error);

#endif
