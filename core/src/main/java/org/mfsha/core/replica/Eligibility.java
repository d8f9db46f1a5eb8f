package org.mfsha.core.replica;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a candidate may take over. The components of the agent only observe conditions; this class decides
 * which of them count. Whether the candidate's log is recent enough is decided in the election. Stateless.
 */
public final class Eligibility {
    private Eligibility() {}

    /** The justification for a {@link Reason}. */
    public enum Kind {
        /** The operator has excluded the node, or has yet to approve its takeover. */
        OPERATOR,
        /** A takeover would fail, or serve no client. */
        UNABLE,
        /** A takeover could damage or expose data. */
        DANGER,
        /** Another node is a better leader. Such a reason ends with the leader, so it never causes an outage. */
        PREFERENCE
    }

    /**
     * Why a node does not take over, most important first. The names are published in the status, and must not change.
     */
    public enum Reason {
        /** Another node is replacing the cluster with a plain mfsmaster, or has done so. */
        DISSOLVED(Kind.DANGER),
        /** The agent has been asked to stop. */
        STOPPING(Kind.OPERATOR),
        MAINTENANCE(Kind.OPERATOR),
        /** Only with external election, which has no quorum that would exclude a second leader. */
        RELEASE_INCOMPATIBLE(Kind.DANGER),
        NO_REPLICA(Kind.UNABLE),
        MASTER_STOPPED(Kind.UNABLE),
        /** The host refuses the files, descriptors or threads that a takeover needs. */
        NO_RESOURCES(Kind.UNABLE),
        TAKEOVER_FAILED(Kind.UNABLE),
        ADDRESS_CONFLICT(Kind.DANGER),
        NO_LINK(Kind.UNABLE),
        PORTS_IN_USE(Kind.UNABLE),
        PORTS_DIFFER(Kind.UNABLE),
        ADDRESS_UNCHECKED(Kind.DANGER),
        CONFIG_OUTDATED(Kind.DANGER),
        CLOCK_WRONG(Kind.DANGER),
        MOOSEFS_OUTDATED(Kind.DANGER),
        /** The node's mfsmaster would acknowledge changes that no standby has. */
        INTERPOSER_INACTIVE(Kind.DANGER),
        /** Found by the election, which also enforces it. */
        ENTRIES_MISSING(Kind.DANGER),
        CATCHING_UP(Kind.PREFERENCE),
        NO_SECONDARY_LINK(Kind.PREFERENCE),
        SECONDARY_ADDRESS_CONFLICT(Kind.PREFERENCE),
        ISOLATED(Kind.PREFERENCE),
        DEGRADED(Kind.PREFERENCE),
        AWAITING_ADOPTION(Kind.OPERATOR);

        private final Kind kind;

        Reason(Kind kind) {
            this.kind = kind;
        }

        public Kind kind() {
            return kind;
        }

        /** Adds a condition with this reason to a list if there is a message. */
        public void addTo(List<Condition> conditions, Optional<String> message) {
            message.ifPresent(text -> conditions.add(new Condition(this, text)));
        }
    }

    /** An observed condition, with a message that gives the operator its symptom and remedy. */
    public record Condition(Reason reason, String message) {}

    /**
     * What a candidate knows about itself and the leader.
     *
     * @param leaderAlive whether a leader has sent a heartbeat in the last seconds. This outlasts the first election
     *     after its loss, which a preferred standby can therefore win
     * @param leaderFollowed whether the election still regards that leader as alive
     * @param leaderHasLink whether that leader has the virtual IP on a working interface
     */
    public record Observations(
            List<Condition> conditions, boolean leaderAlive, boolean leaderFollowed, boolean leaderHasLink) {}

    /** Returns the conditions that prevent a takeover, most important first; empty if the node may take over. */
    public static List<Condition> blockers(Observations observed) {
        return observed.conditions().stream()
                .filter(condition -> blocks(condition.reason(), observed))
                .sorted(Comparator.comparing(Condition::reason))
                .toList();
    }

    private static boolean blocks(Reason reason, Observations observed) {
        if (reason.kind() != Kind.PREFERENCE) {
            return true;
        }
        return observed.leaderAlive()
                && switch (reason) {
                    case CATCHING_UP -> observed.leaderFollowed();
                    // A node that some clients may not reach is better than a leader that none of them reaches.
                    case NO_SECONDARY_LINK, SECONDARY_ADDRESS_CONFLICT, ISOLATED -> observed.leaderHasLink();
                    default -> true;
                };
    }
}
