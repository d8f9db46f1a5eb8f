/* SPDX-License-Identifier: MIT */
/*
 * The interface between the interposer and the agent: two pages of shared memory, and the messages on their channel.
 * Times are CLOCK_BOOTTIME nanoseconds. A version V stands for all changelog entries before V.
 *
 * The two processes share no mutex, because mfsmaster can be stopped at any instruction. Each page has one writer.
 */
#ifndef MFSHA_SHARED_H
#define MFSHA_SHARED_H

#include <stdint.h>
#include <time.h>

/*
 * The environment variable with the path of the agent's socket. Change its number with any layout in this file, so that
 * the library of another release stays inactive. Interposer.java has the name too.
 */
#define CHANNEL_VARIABLE "MFSHA_INTERPOSER_11"

#define MAX_STANDBYS 16 /* also in ReplyControl.java */

/* Two for each of the guard's MAX_ADDRESSES. */
#define MAX_MOVING_ADDRESSES 16

#define ADMISSION_SLOTS 256

#define MAX_FENCED_SESSIONS 4096 /* also in Interposer.java */

/* Sequentially consistent accesses. The test of all interleavings replaces LOAD and STORE. */
#define ATOMIC_LOAD(field) __atomic_load_n(&(field), __ATOMIC_SEQ_CST)
#ifndef LOAD
#define LOAD(field) ATOMIC_LOAD(field)
#define STORE(field, value) __atomic_store_n(&(field), (value), __ATOMIC_SEQ_CST)
#endif

/* What happens to a client whose session mfsmaster accepts. Interposer.java has these numbers too. */
enum lending {
    NOT_LENDING = 0, /* mfsmaster serves it directly */
    HOLDING = 1,     /* its requests stay unread */
    LENDING = 2,     /* they stay unread until its socket is lent */
};

/* Written by the agent. The page is sealed, so that mfsmaster's process cannot write to it. */
struct control {
    int64_t lease; /* nothing is released from this time on */

    /* The release condition, which the agent changes only while the sequence number is odd. */
    int64_t sequence;
    int64_t awaited;                   /* bit mask of the standbys whose acknowledgements are required */
    int64_t limit;                     /* if no standby is awaited, the version up to which replies are released */
    int64_t generations[MAX_STANDBYS]; /* incremented to void what a standby has acknowledged so far */

    int64_t recorded_deletions; /* the deferred deletions up to this serial number may be sent */

    /*
     * From this time on, the replies to the chunkservers' lists of chunks are deferred until the value changes. 0 means
     * that none is deferred.
     */
    int64_t turn_end;

    int64_t backdated_seconds; /* mfsmaster's start time is set back by this much */

    int64_t early_opens; /* not 0 if a takeover by any candidate presumes the opens that early_opens.c lets pass */

    int64_t lending;         /* one of enum lending */
    int64_t reports_appends; /* not 0 if the proxy needs LOAN_APPENDED */

    /*
     * The IPv4 addresses with which no chunkserver may register; an unused element is 0. The first one is the virtual
     * IP to which chunkservers connect. One that connects from it appears to come from own_address, unless that is 0.
     */
    int64_t moving_addresses[MAX_MOVING_ADDRESSES];
    int64_t own_address;

    /* If this is not 0, a chunkserver's registration waits until its ticket is in the slot at its remainder. */
    int64_t holds_registrations;
    int64_t admitted[ADMISSION_SLOTS];

    /*
     * The sessions whose clients do not learn that mfsmaster has removed them; an unused element is 0. That applies to
     * every session while the sequence number is 0 or odd.
     */
    int64_t fence_sequence;
    uint32_t fenced_sessions[MAX_FENCED_SESSIONS];
    int64_t fenced_up_to; /* the same applies to every session up to this ID */

    /* These do not change after the interposer has received the page. */
    int64_t metalogger_port;  /* connections to this port are not held */
    int64_t chunkserver_port; /* connections to any port but these two are those of clients */
};

/* Written by the interposer. The agent uses these values only as numbers, and never as sizes or indexes. */
struct status {
    int64_t end;                       /* the version of mfsmaster's next entry; 0 until it has written one */
    int64_t acked[MAX_STANDBYS];       /* the version that each standby has acknowledged, or 0 */
    int64_t generations[MAX_STANDBYS]; /* the generation to which each acknowledgement belongs */
    int64_t polled_at;                 /* the last time at which mfsmaster's main loop was running */
    int64_t held_since;                /* the time since which the oldest held reply has waited; 0 if none is held */
    int64_t waited;                    /* the total time for which replies have waited */
    int64_t waits;                     /* the number of those waits */
    int64_t lost_reports;              /* the number of LOAN_APPENDED that could not be sent */
    int64_t replications;              /* the number of replications that mfsmaster has ordered */
    int64_t ended_replications;        /* all up to this number have ended */
};

#define REPLY_RECORD 0x6d667231 /* "mfr1", far from MooseFS's types of messages */
#define MAX_RECORDED_REPLY 52

/* A message to a standby, in the framing of MooseFS. All numbers are big-endian. ReplyRecord.java describes it. */
struct reply_record {
    uint32_t type, length;
    uint64_t version;
    uint32_t session, checksum;
    uint16_t reply_type, reply_length;
    uint8_t reply[MAX_RECORDED_REPLY];
};

#define RING_RECORDS 4096

/* The last reply records, each at the remainder of its number. Written by the interposer. */
struct ring {
    uint64_t count;
    struct reply_record records[RING_RECORDS];
};

#define REFUSAL_SLOTS 16384

/* A session ID has 31 bits, so its quotient by this number fits beside the 48 bits of a peer. */
#define PEER_SLOTS 32768
#define PEER_BITS 48

#define CHUNK_LOCK_SLOTS 16384 /* also in Interposer.java */

/* A chunk lock lasts for 120 s (LOCKTIMEOUT in chunks.c). It must not expire while mfsmaster executes its unlock. */
#define RELEASABLE_SECONDS 115

struct chunk_lock {
    uint64_t chunk;   /* 0 in an unused slot */
    uint32_t seconds; /* the timestamp of its entry */
    uint32_t session; /* 0 until mfsmaster has offered the grant */
};

/* Describes each session, in the slots at the remainder of its ID, and its chunk locks. Written by the interposer. */
struct registrations {
    /* The session ID in the upper half, and in the lower one a counter of the reconnections that mfsmaster refused. */
    uint64_t refusals[REFUSAL_SLOTS];

    /* The same for those refusals that were discarded, because the session is fenced. */
    uint64_t fenced_refusals[REFUSAL_SLOTS];

    /* The session ID divided by PEER_SLOTS, then the address and the port of its last accepted registration. */
    uint64_t peers[PEER_SLOTS];

    struct chunk_lock chunk_locks[CHUNK_LOCK_SLOTS]; /* see locks.c */
};

struct status_page {
    struct status status;
    struct ring ring;
    struct registrations registrations;
};

/* The kinds of messages from the agent, by the descriptors that they carry. Any other message only wakes mfsmaster. */
enum {
    PAGES = 1,        /* the control page and the status page; this is the first message */
    SUBSCRIPTION = 2, /* a UDP socket for a standby's acknowledgements, which replaces the standby's last one */
    LOAN_CHANNEL = 3, /* the socket for loan_message */
    CONNECTION = 4,   /* a socket that mfsmaster is to accept as a client, and whose replies wait for no standby */
};

struct agent_message {
    int64_t kind;

    /* For SUBSCRIPTION. */
    int64_t standby; /* from 0 to MAX_STANDBYS - 1 */
    int64_t generation;
    uint64_t key[2];

    int64_t address; /* for CONNECTION: the IPv4 address that mfsmaster sees as its peer */
};

/* The proxy sends LOAN_OFFERED, with the client's socket. LoanEvent.java describes the interposer's messages. */
enum { LOAN_LENT = 1, LOAN_DECLINED = 2, LOAN_APPENDED = 4, LOAN_OFFERED = 5 };

/* LoanChannel.java reads this as an array of 64-bit numbers. */
struct loan_message {
    int64_t kind;
    int64_t id;
    int64_t session;
    int64_t peer, register_code, client_version, session_flags; /* for LOAN_LENT */
    int64_t inode;                                              /* for LOAN_APPENDED */
    int64_t to_master, to_client;                               /* for LOAN_OFFERED: the bytes on the socket pair */
};

/* InterposerEvent.java describes the events. */
enum {
    DELETION_DEFERRED = 1,
    DELETION_FINISHED = 2,
    REGISTRATION_STOPPED = 3,
    REGISTRATION_REFUSED = 4,
    REGISTRATION_HELD = 5,
    SESSION_REMOVED = 6,
};

/* A message from the interposer consists of 1 to MAX_EVENTS of these. */
struct event {
    int64_t kind;
    int64_t connection;
    int64_t value;
    int64_t serial;
};

#define MAX_EVENTS 256 /* also in Interposer.java */

/*
 * Returns the version up to which the release condition lets replies pass, or 0 if the agent is changing the condition.
 * Only the interposer calls this.
 *
 * The result is computed from values that were in the status page before the sequence number was found to be even. An
 * agent that makes the number odd later therefore reads these values or higher ones, and so knows an upper bound of
 * everything that has been released, or will be until it makes the number even again.
 */
static inline int64_t condition_evaluate(const struct control *control, const struct status *status) {
    int64_t sequence = LOAD(control->sequence);
    int64_t awaited = LOAD(control->awaited);
    int64_t version = awaited == 0 ? LOAD(control->limit) : INT64_MAX;
    for (int i = 0; i < MAX_STANDBYS && awaited >> i != 0; i++) {
        if ((awaited >> i & 1) != 0) {
            int64_t acked = LOAD(control->generations[i]) == status->generations[i] ? status->acked[i] : 0;
            version = acked < version ? acked : version;
        }
    }
    if (sequence % 2 != 0 || LOAD(control->sequence) != sequence) {
        return 0;
    }
    return version < status->end ? version : status->end;
}

/* Starts a new generation of a standby's acknowledgements. Only the interposer calls this. */
static inline void condition_restart_acks(struct status *status, int64_t standby, int64_t generation) {
    STORE(status->acked[standby], 0); /* first, so that the agent cannot take the old value for a new one */
    STORE(status->generations[standby], generation);
}

/* The values on which the agent bases a change of the release condition. */
struct progress {
    int64_t end;
    int64_t acked[MAX_STANDBYS];
};

/* Keeps the interposer from raising the released version, and then reads the progress. Only the agent calls this. */
static inline void condition_lock(struct control *control, const struct status *status, struct progress *progress) {
    STORE(control->sequence, control->sequence | 1);
    progress->end = LOAD(status->end);
    for (int i = 0; i < MAX_STANDBYS; i++) {
        progress->acked[i] = LOAD(status->generations[i]) == control->generations[i] ? LOAD(status->acked[i]) : 0;
    }
}

/* Voids a standby's acknowledgements. Only the agent calls this, after condition_lock. */
static inline void condition_void_acks(struct control *control, int64_t standby) {
    STORE(control->generations[standby], control->generations[standby] + 1);
}

/* Sets the release condition, and lets the interposer apply it. Only the agent calls this, after condition_lock. */
static inline void condition_unlock(struct control *control, int64_t awaited, int64_t limit) {
    STORE(control->awaited, awaited);
    STORE(control->limit, limit);
    STORE(control->sequence, control->sequence + 1);
}

static inline int64_t clock_nanos(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

/* Returns the session that holds a lock, or 0 if that is unknown or the lock is about to expire. */
static inline uint32_t releasable_holder(const struct chunk_lock *lock) {
    const int64_t age = clock_nanos(CLOCK_REALTIME) / INT64_C(1000000000) - ATOMIC_LOAD(lock->seconds);
    return ATOMIC_LOAD(lock->chunk) != 0 && age < RELEASABLE_SECONDS ? ATOMIC_LOAD(lock->session) : 0;
}

#endif
