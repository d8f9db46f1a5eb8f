package org.mfsha.core.simulation;

import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.simulation.SimSettings.Fault;

/** Creates variants of synchronous replication that each break one rule of the in-sync set. */
final class BrokenInSyncVariants {
    private static final List<NodeId> PAIR = List.of(new NodeId("c0"), new NodeId("c1"));

    private BrokenInSyncVariants() {}

    /** Runs two candidates and a witness with the given faults. */
    private abstract static class InPair implements ProtocolMutation {
        private final Set<Fault> faults;

        InPair(Fault first, Fault... others) {
            this.faults = EnumSet.of(first, others);
        }

        @Override
        public SimSettings settings(SimSettings generated) {
            return generated.withFaults(faults, 1_500).withOneStandby(20_000);
        }
    }

    /** The set keeps a standby for which the leader no longer waits. */
    static ProtocolMutation laggingStandbyStaysInSet() {
        return new InPair(Fault.STALE_STANDBY, Fault.ISOLATION) {
            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message instanceof Renew renew ? withBothCandidates(renew) : message;
            }
        };
    }

    /** The set keeps the standby during a pause, although the leader may then continue without it. */
    static ProtocolMutation standbyStaysInSetDuringPause() {
        return new InPair(Fault.OPERATOR_PAUSE, Fault.ISOLATION) {
            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message instanceof Renew renew && renew.pause().durationNanos() > 0
                        ? withBothCandidates(renew)
                        : message;
            }
        };
    }

    /** A voter confirms a set before it is on its disk. */
    static ProtocolMutation confirmsSetBeforeStoringIt() {
        return new InPair(Fault.SLOW_DISK, Fault.ISOLATION) {
            @Override
            public boolean crashesAfterLeaderIsAlone() {
                return true;
            }

            @Override
            public boolean confirmsInSyncSetBeforeStoring() {
                return true;
            }
        };
    }

    /** A voter does not persist the members of the set, and assumes after a restart that both candidates were in it. */
    static ProtocolMutation voterLosesMembersOnRestart() {
        return new InPair(Fault.ISOLATION) {
            @Override
            public boolean crashesAfterLeaderIsAlone() {
                return true;
            }

            @Override
            public InSyncSet loadInSync(InSyncSet written) {
                return withBothCandidates(written);
            }
        };
    }

    /** A node that has lost power reports its log as if it had not. */
    static ProtocolMutation hidesPowerFailure() {
        return new InPair(Fault.POWER_CUT, Fault.LOST_TAIL, Fault.ISOLATION) {
            @Override
            public boolean hidesPowerFailure() {
                return true;
            }
        };
    }

    /** A standby that has lost acknowledged entries reports its log as if it had not. */
    static ProtocolMutation hidesLostEntries() {
        return new InPair(Fault.LOST_ACKNOWLEDGED_ENTRIES) {
            @Override
            public boolean hidesLostEntries() {
                return true;
            }
        };
    }

    /** A standby whose agent has crashed counts as one that has lost power, so that no operator is asked. */
    static ProtocolMutation takesCrashForPowerFailure() {
        return new InPair(Fault.LOST_ACKNOWLEDGED_ENTRIES, Fault.AGENT_CRASH, Fault.HOST_CRASH, Fault.LOST_TAIL) {
            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message instanceof Promise promise
                                && promise.status().doubt().isPresent()
                                && !promise.status().isServing()
                        ? with(promise, promise.status().withDoubt(Optional.of(Doubt.POWER_FAILURE)), promise.inSync())
                        : message;
            }
        };
    }

    /** A voter that has lost its set counts as evidence that no later set exists. */
    static ProtocolMutation lostSetCountsAsEvidence() {
        return new InPair(Fault.LOST_IN_SYNC_SET, Fault.ISOLATION) {
            @Override
            public boolean crashesAfterLeaderIsAlone() {
                return true;
            }

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message instanceof Promise promise && !promise.inSync().isIssued()
                        ? with(promise, promise.status(), new InSyncSet(1, 0, Position.NONE, List.of()))
                        : message;
            }
        };
    }

    private static Promise with(Promise promise, ReplicaStatus status, InSyncSet inSync) {
        return new Promise(
                promise.epoch(),
                promise.preVote(),
                promise.lastGrant(),
                promise.accepted(),
                promise.resignation(),
                status,
                inSync,
                promise.memberSet(),
                promise.afterFence());
    }

    private static Renew withBothCandidates(Renew renew) {
        InSyncSet both = withBothCandidates(renew.inSync());
        return new Renew(renew.epoch(), renew.round(), renew.leased(), renew.status(), renew.pause(), both);
    }

    private static InSyncSet withBothCandidates(InSyncSet set) {
        return new InSyncSet(set.epoch(), set.serial(), set.position(), PAIR, set.synchronous());
    }
}
