package org.mfsha.core.search;

import java.util.Arrays;

/** The safety properties that must hold in every state. */
enum SafetyProperty {
    S2(1, "S2: at most one node holds a lease"),
    S3(2, "S3: the previous leader stops serving before a new one starts"),
    S4(3, "S4: no node starts an epoch with a shorter log than a voter of its quorum reported"),
    S7(4, "S7: diverged histories are never merged"),
    ONE_LEADER_PER_EPOCH(5, "no epoch has two leaders"),
    NO_EPOCH_DROPPED(6, "an epoch in which an entry was written is part of every later lineage"),
    L2(7, "L2: a paused leader is not suspended"),
    S6(8, "S6: a takeover has every acknowledged entry, unless all members of the in-sync set have lost power"),
    S6_COMPLETE(9, "S6: a leader that reports its log as complete has all entries acknowledged to clients");

    private final int id;
    private final String description;

    SafetyProperty(int id, String description) {
        this.id = id;
        this.description = description;
    }

    /** Returns the ID by which a {@link World} records a violation of this property. The ID 0 means no violation. */
    int id() {
        return id;
    }

    static SafetyProperty of(int id) {
        return Arrays.stream(values())
                .filter(property -> property.id == id)
                .findFirst()
                .orElseThrow();
    }

    @Override
    public String toString() {
        return description;
    }
}
