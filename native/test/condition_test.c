/*
 * Explores every interleaving of the interposer and the agent on the functions of shared.h. Either side may stop for
 * ever at any access, so the invariants are checked in every state:
 *
 * - Whatever is released is covered by what the agent has computed from its progress under the earlier conditions, or
 *   by the condition that is in force.
 * - The agent never reads an acknowledgement that the standby has not sent in its current generation.
 *
 * To advance a side by one access, its current function is run again. The earlier loads return their recorded values,
 * the earlier stores are skipped, and so is everything after the new access.
 */
#include "check.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

static int64_t load(const int64_t *field);
static void store(int64_t *field, int64_t value);
#define LOAD(field) load(&(field))
#define STORE(field, value) store(&(field), (value))
#include "../interposer/shared.h"

/* Versions are only compared, so two would suffice: one that is wrongly released, and one below it. */
#define LAST_VERSION 1
#define STANDBYS 2
#define ROUNDS 3 /* of lock, void and unlock */
#define MAX_ACCESSES 8
#define TABLE_SIZE (1 << 22)

/* The interposer's operations, and from LOCK on the agent's. UNLOCK + i sets CONDITIONS[i]. */
enum operation { IDLE, WRITE_ENTRY, ACK_0, ACK_1, RESTART, EVALUATE, LOCK, VOID, UNLOCK, OPERATIONS = UNLOCK + 5 };

static const struct condition {
    int64_t awaited, limit;
} CONDITIONS[] = {{0, 0}, {0, INT64_MAX}, {1, INT64_MAX}, {2, 0}, {3, INT64_MAX}};

struct side {
    int32_t operation, accesses;
    int64_t loaded[MAX_ACCESSES];
};

static struct state {
    struct control control;
    struct status status;
    struct side interposer, agent;
    int64_t released;
    int64_t sent_acks[STANDBYS][ROUNDS + 1]; /* by generation */
    int64_t bound;                           /* what the agent knows may have been released */
    int64_t condition, rounds, locked, voided;
    int64_t delayed, stale; /* whether the flaw's store is still invisible, and the value that is visible instead */
} state;

/* A deliberate defect. The other side sees one store of an operation late, or a repeated load of a field is omitted. */
static const struct flaw {
    const char *name;
    enum operation operation;
    const int64_t *field;
} FLAWS[] = {
    {"the sequence number is read only once", EVALUATE, &state.control.sequence},
    {"the progress is read before the lock is taken", LOCK, &state.control.sequence},
    {"the generation is published before the old acknowledgement is erased", RESTART, &state.status.acked[0]},
    {"the end is published after the evaluation", WRITE_ENTRY, &state.status.end},
    {"an acknowledgement is published after the evaluation", ACK_1, &state.status.acked[1]},
    {"the acknowledgements are voided after the unlock", VOID, &state.control.generations[0]},
    {"the awaited standbys are set after the unlock", UNLOCK + 2, &state.control.awaited},
    {"the limit is set after the unlock", UNLOCK, &state.control.limit},
};

static struct flaw flaw;
static struct side *running;
static int position; /* the number of accesses in this run of the operation */
static uint64_t visited[TABLE_SIZE];
static long visited_count;

static bool belongs_to_unused_standby(const int64_t *field) {
    const int64_t *acked = state.status.acked, *generations = state.status.generations;
    return (field >= acked + STANDBYS && field < acked + MAX_STANDBYS)
        || (field >= generations + STANDBYS && field < generations + MAX_STANDBYS);
}

static bool is_flawed(const int64_t *field) {
    return field == flaw.field && running->operation == (int) flaw.operation;
}

static int64_t load(const int64_t *field) {
    if (belongs_to_unused_standby(field)) {
        return 0;
    }
    if (is_flawed(field) && position > 0) {
        return running->loaded[0];
    }
    CHECK(position < MAX_ACCESSES);
    if (position == running->accesses) {
        running->loaded[position] = field == flaw.field && state.delayed ? state.stale : *field;
    }
    return running->loaded[position++];
}

static void store(int64_t *field, int64_t value) {
    if (position++ == running->accesses) {
        if (field == flaw.field) {
            state.delayed = is_flawed(field);
            state.stale = state.delayed ? *field : 0;
        }
        *field = value;
    }
}

static int64_t min(int64_t a, int64_t b) {
    return a < b ? a : b;
}

static int64_t max(int64_t a, int64_t b) {
    return a > b ? a : b;
}

/* Returns what the agent's latest condition releases, given these values. */
static int64_t covered(const struct progress *progress) {
    struct condition condition = CONDITIONS[state.condition];
    int64_t version = min(progress->end, condition.awaited == 0 ? condition.limit : INT64_MAX);
    for (int i = 0; i < STANDBYS; i++) {
        version = (condition.awaited >> i & 1) != 0 ? min(version, progress->acked[i]) : version;
    }
    return version;
}

static struct progress true_progress(void) {
    struct progress progress = {.end = state.status.end};
    for (int i = 0; i < STANDBYS; i++) {
        progress.acked[i] = state.sent_acks[i][state.control.generations[i]];
    }
    return progress;
}

static bool can_start(int operation) {
    switch (operation) {
    case WRITE_ENTRY:
        return state.status.end < LAST_VERSION;
    case ACK_0:
    case ACK_1:
        return state.status.acked[operation - ACK_0] < LAST_VERSION;
    case RESTART:
        return state.status.generations[0] < state.control.generations[0];
    case EVALUATE:
        return true;
    case LOCK:
        return !state.locked && state.rounds < ROUNDS;
    case VOID:
        return state.locked && !state.voided;
    default:
        return state.locked;
    }
}

/* Returns whether the access that has just been made was the last one of its operation. */
static bool is_complete(void) {
    return position == running->accesses + 1;
}

/* Performs the next access of the running side, and returns whether the invariants still hold. */
static bool step(void) {
    const int operation = running->operation;
    struct progress progress = {0};
    position = 0;
    if (operation == WRITE_ENTRY) {
        STORE(state.status.end, state.status.end + 1);
    } else if (operation == ACK_0 || operation == ACK_1) {
        int standby = operation - ACK_0;
        STORE(state.status.acked[standby], ++state.sent_acks[standby][state.status.generations[standby]]);
    } else if (operation == RESTART) {
        condition_restart_acks(&state.status, 0, state.status.generations[0] + 1);
    } else if (operation == EVALUATE) {
        int64_t version = condition_evaluate(&state.control, &state.status);
        state.released = max(state.released, is_complete() ? version : 0);
    } else if (operation == LOCK) {
        condition_lock(&state.control, &state.status, &progress);
        if (is_complete()) {
            state.bound = max(state.bound, covered(&progress));
            state.locked = true;
        }
    } else if (operation == VOID) {
        condition_void_acks(&state.control, 0);
        state.voided = true;
    } else {
        condition_unlock(&state.control, CONDITIONS[operation - UNLOCK].awaited, CONDITIONS[operation - UNLOCK].limit);
        if (is_complete()) {
            state.condition = operation - UNLOCK;
            state.locked = state.voided = false;
            state.rounds++;
        }
    }
    const struct progress truth = true_progress();
    bool holds = state.released <= max(state.bound, state.locked ? 0 : covered(&truth));
    if (is_complete()) {
        holds &= progress.acked[0] <= truth.acked[0] && progress.acked[1] <= truth.acked[1];
        *running = (struct side) {.operation = IDLE};
    } else {
        running->accesses++;
    }
    return holds;
}

/* Records a 64-bit hash of the state, and returns whether it is new. */
static bool visit(void) {
    uint64_t hash = 1, word;
    for (size_t offset = 0; offset < sizeof state; offset += sizeof word) {
        memcpy(&word, (const char *) &state + offset, sizeof word);
        hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 29;
    }
    size_t slot = hash % TABLE_SIZE;
    for (; visited[slot] != 0; slot = (slot + 1) % TABLE_SIZE) {
        if (visited[slot] == hash) {
            return false;
        }
    }
    visited[slot] = hash;
    CHECK(++visited_count < TABLE_SIZE / 2);
    return true;
}

/* Returns whether the invariants hold in all states that can follow. If not, it prints the steps in reverse order. */
static bool explore(void) {
    if (!visit()) {
        return true;
    }
    const struct state before = state;
    for (int operation = WRITE_ENTRY; operation < OPERATIONS; operation++) {
        running = operation < LOCK ? &state.interposer : &state.agent;
        if (running->operation == operation || (running->operation == IDLE && can_start(operation))) {
            running->operation = operation;
            if (!step() || !explore()) {
                if (flaw.name == NULL) {
                    fprintf(stderr, "after an access of operation %d\n", operation);
                }
                return false;
            }
            state = before;
        }
    }
    state.delayed = state.stale = 0;
    return !before.delayed || explore();
}

static bool is_safe(struct flaw with) {
    flaw = with;
    state = (struct state) {0};
    memset(visited, 0, sizeof visited);
    visited_count = 0;
    return explore();
}

int main(void) {
    CHECK(is_safe((struct flaw) {0}));
    printf("the release condition is safe in all %ld states\n", visited_count);
    for (size_t i = 0; i < sizeof FLAWS / sizeof *FLAWS; i++) {
        printf("it is unsafe if %s\n", FLAWS[i].name);
        fflush(stdout);
        CHECK(!is_safe(FLAWS[i]));
    }
    return 0;
}
