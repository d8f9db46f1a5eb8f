package org.mfsha.core.simulation;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.simulation.SimSettings.Fault;

/**
 * Creates variants of the protocol that each lack one safeguard, by altering the inputs and outputs of a coordinator.
 * {@link BrokenPauseVariants} and {@link BrokenExternalVariants} do the same for pauses and for external election.
 */
final class BrokenVariants {
    private static final long ONE_HOUR = 3_600_000L * SeededRandom.MILLI;

    private static final Set<Fault> HOST_FAULTS =
            EnumSet.of(Fault.HOST_CRASH, Fault.ISOLATION, Fault.LINK_CUT, Fault.STALE_STANDBY);

    private static final Set<Fault> LEADER_CHANGE_FAULTS = EnumSet.of(
            Fault.AGENT_FREEZE, Fault.HOST_FREEZE, Fault.ONE_WAY_LINK_CUT, Fault.ISOLATION, Fault.SLOW_FETCH);

    private static final Set<Fault> MEMBERSHIP_FAULTS =
            EnumSet.of(Fault.MEMBERSHIP_CHANGE, Fault.LINK_CUT, Fault.ISOLATION, Fault.HOST_CRASH);

    private static final Set<Fault> CRASH_FAULTS = EnumSet.of(
            Fault.AGENT_CRASH,
            Fault.HOST_CRASH,
            Fault.CRASH_BETWEEN_ACTIONS,
            Fault.AGENT_FREEZE,
            Fault.ONE_WAY_LINK_CUT,
            Fault.ISOLATION);

    private static final Set<Fault> DELAY_FAULTS =
            EnumSet.of(Fault.MESSAGE_DELAY, Fault.AGENT_FREEZE, Fault.HOST_FREEZE, Fault.LINK_CUT, Fault.ISOLATION);

    private static final Set<Fault> STANDBY_LAG_FAULTS = EnumSet.of(Fault.STALE_STANDBY, Fault.HOST_CRASH);

    private static final List<NodeId> CANDIDATES =
            IntStream.range(0, 5).mapToObj(i -> new NodeId("c" + i)).toList();

    private BrokenVariants() {}

    /** A voter loses the last write of its voter state in a crash. */
    static ProtocolMutation voterLosesPromiseOnCrash() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(CRASH_FAULTS, 200);
            }

            @Override
            public VoterState loadVoterState(VoterState written, Optional<VoterState> writtenBefore) {
                return writtenBefore.orElse(written);
            }
        };
    }

    /**
     * The leader counts a grant for the latest round it has sent, regardless of the round that the grant replies to.
     */
    static ProtocolMutation leaseCountsFromReply() {
        return new ProtocolMutation() {
            private final Map<NodeId, Renew> latest = new HashMap<>();

            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(DELAY_FAULTS, 400);
            }

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                if (message instanceof Renew renew) {
                    latest.put(from, renew);
                }
                return message;
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                if (message
                        instanceof Grant(long epoch, long round, long accepted, var report, long pause, var stored)) {
                    return Optional.ofNullable(latest.get(to))
                            .filter(renew -> renew.epoch() == epoch && renew.round() > round)
                            .<Message>map(renew -> new Grant(epoch, renew.round(), accepted, report, pause, stored))
                            .orElse(message);
                }
                return message;
            }
        };
    }

    /**
     * A standby that receives more entries from the failed leader after its first promise does not report its new
     * position.
     */
    static ProtocolMutation votersReportPositionOnlyOnce() {
        return new ProtocolMutation() {
            private final Map<List<NodeId>, Promise> first = new HashMap<>();

            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(
                        EnumSet.of(Fault.AGENT_FREEZE, Fault.ONE_WAY_LINK_CUT, Fault.ISOLATION), 300);
            }

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message instanceof Promise promise && !promise.preVote()
                        ? first.merge(
                                List.of(from, to),
                                promise,
                                (earlier, later) -> earlier.epoch() == later.epoch() ? earlier : later)
                        : message;
            }
        };
    }

    /** A campaigning node does not wait for the previous lease to expire. */
    static ProtocolMutation campaignSkipsFence() {
        return new ProtocolMutation() {
            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message
                                instanceof
                                Promise(
                                        long epoch,
                                        boolean preVote,
                                        var _,
                                        var accepted,
                                        var resignation,
                                        var report,
                                        var inSync,
                                        var memberSet,
                                        var afterFence)
                        ? new Promise(
                                epoch,
                                preVote,
                                new LastGrant(0, ONE_HOUR),
                                accepted,
                                resignation,
                                report,
                                inSync,
                                memberSet,
                                afterFence)
                        : message;
            }
        };
    }

    /** Voters receive only pre-vote requests, and the campaigning node treats their replies as promises. */
    static ProtocolMutation preVoteCountsAsPromise() {
        return new ProtocolMutation() {
            private final Map<NodeId, Long> requestedEpochs = new HashMap<>();

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                if (message instanceof Propose(long epoch, boolean preVote, var report, var _) && !preVote) {
                    requestedEpochs.put(from, epoch);
                    return new Propose(epoch, true, report);
                }
                return message;
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                boolean isRealVote = message instanceof Promise promise
                        && Optional.ofNullable(requestedEpochs.get(to))
                                .filter(epoch -> epoch == promise.epoch())
                                .isPresent();
                return isRealVote
                                && message
                                        instanceof
                                        Promise(
                                                long epoch,
                                                boolean _,
                                                var last,
                                                var accepted,
                                                var resignation,
                                                var report,
                                                var inSync,
                                                var memberSet,
                                                var afterFence)
                        ? new Promise(epoch, false, last, accepted, resignation, report, inSync, memberSet, afterFence)
                        : message;
            }
        };
    }

    /** Voters report that every node was in sync with the failed leader. */
    static ProtocolMutation votersOmitInSyncSet() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(STANDBY_LAG_FAULTS, 2500).withOneStandby(40_000);
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message instanceof Promise promise ? withAllNodesInSync(promise) : message;
            }
        };
    }

    /** A power cut can leave a gap between the takeover entries and the leader log. */
    static ProtocolMutation leavesTakeoverEntriesUnsynced() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated
                        .withFaults(EnumSet.of(Fault.POWER_CUT, Fault.HOST_CRASH, Fault.LOST_TAIL), 5000)
                        .withOneStandby(40_000);
            }

            @Override
            public boolean leavesTakeoverEntriesUnsynced() {
                return true;
            }
        };
    }

    /** Voters omit the membership of their accepted epoch, so a campaigning node uses the membership it already has. */
    static ProtocolMutation votersOmitMembership() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(MEMBERSHIP_FAULTS, 200);
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message instanceof Promise promise
                        ? with(promise, promise.inSync(), MemberSet.CONFIGURED)
                        : message;
            }
        };
    }

    /** A node that has lost its disk restarts with an empty voter state under its old name. */
    static ProtocolMutation wipedNodeKeepsName() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(LEADER_CHANGE_FAULTS, 200);
            }

            @Override
            public boolean wipedNodeKeepsName() {
                return true;
            }
        };
    }

    /** A voter replies before its voter state is on disk, and may crash before the write completes. */
    static ProtocolMutation repliesBeforePersisting() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(LEADER_CHANGE_FAULTS, 200);
            }

            @Override
            public boolean repliesBeforePersisting() {
                return true;
            }
        };
    }

    /** The guard does not act, so a leader keeps serving after its lease expires until its agent notices. */
    static ProtocolMutation guardIgnoresLeaseExpiry() {
        return new ProtocolMutation() {
            @Override
            public boolean guardIgnoresLeaseExpiry() {
                return true;
            }
        };
    }

    /** A leader announces its resignation while its mfsmaster is still stopping. */
    static ProtocolMutation resignsBeforeMasterStops() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(EnumSet.of(Fault.SWITCHOVER, Fault.MASTER_FAILS_TO_START), 300);
            }

            @Override
            public boolean resignsBeforeMasterStops() {
                return true;
            }
        };
    }

    /** A node reports itself as hot although the given fault excludes it: maintenance, or a wrong wall clock. */
    static ProtocolMutation ignoresExclusion(Fault exclusion) {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(EnumSet.of(exclusion, Fault.HOST_CRASH), 400);
            }

            @Override
            public boolean ignoresExclusion() {
                return true;
            }
        };
    }

    /** A campaigning node treats each voter's log position as no later than its own. */
    static ProtocolMutation campaignIgnoresNewerPositions() {
        return new ProtocolMutation() {
            private final Map<NodeId, ReplicaStatus> campaignerStatuses = new HashMap<>();

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                if (message instanceof Propose propose) {
                    campaignerStatuses.put(from, propose.status());
                }
                return message;
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message
                                        instanceof
                                        Promise(
                                                long epoch,
                                                boolean preVote,
                                                var last,
                                                var accepted,
                                                var resignation,
                                                var report,
                                                var inSync,
                                                var memberSet,
                                                var afterFence)
                                && report.metadataId() != 0
                                && campaignerStatuses.containsKey(to)
                        ? new Promise(
                                epoch,
                                preVote,
                                last,
                                accepted,
                                resignation,
                                capPosition(report, campaignerStatuses.get(to)),
                                inSync,
                                memberSet,
                                afterFence)
                        : message;
            }

            private static ReplicaStatus capPosition(ReplicaStatus report, ReplicaStatus limit) {
                boolean isAhead = report.position().version() > limit.position().version();
                return isAhead ? new ReplicaStatus(limit.position(), report.metadataId(), report.hot()) : report;
            }
        };
    }

    /** A node forgets the entries that it acknowledged while it was loading a downloaded replica. */
    static ProtocolMutation dropsEntriesReceivedWhileLoading() {
        return new ProtocolMutation() {
            @Override
            public boolean dropsEntriesReceivedWhileLoading() {
                return true;
            }
        };
    }

    /** A standby appends entries as they arrive, even if earlier entries are missing. */
    static ProtocolMutation ignoresLogGaps() {
        return new ProtocolMutation() {
            @Override
            public boolean ignoresLogGaps() {
                return true;
            }
        };
    }

    /**
     * The leader acknowledges entries that a lagging standby lacks before a quorum has learned that the standby is no
     * longer synchronous.
     */
    static ProtocolMutation dropsSyncStandbyBeforeQuorum() {
        return new ProtocolMutation() {
            @Override
            public boolean dropsSyncStandbyBeforeQuorum() {
                return true;
            }
        };
    }

    /** A campaigning node does not learn which standbys were synchronous, and therefore waits for none of them. */
    static ProtocolMutation campaignIgnoresSynchronousStandbys() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(HOST_FAULTS, 300);
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message instanceof Promise promise ? withAllNodesInSync(promise) : message;
            }
        };
    }

    private static Promise withAllNodesInSync(Promise promise) {
        var allNodes = new InSyncSet(promise.accepted().epoch(), Long.MAX_VALUE, Position.NONE, CANDIDATES);
        return with(promise, allNodes, promise.memberSet());
    }

    /** Returns a copy of the promise with the given in-sync set and membership. */
    private static Promise with(Promise promise, InSyncSet inSync, MemberSet memberSet) {
        return new Promise(
                promise.epoch(),
                promise.preVote(),
                promise.lastGrant(),
                promise.accepted(),
                promise.resignation(),
                promise.status(),
                inSync,
                memberSet,
                promise.afterFence());
    }
}
