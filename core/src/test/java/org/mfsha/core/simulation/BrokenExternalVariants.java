package org.mfsha.core.simulation;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.simulation.SimSettings.Fault;

/** Creates variants of external election that each lack one safeguard. */
final class BrokenExternalVariants {
    private BrokenExternalVariants() {}

    /**
     * External election: a response counts for the latest status request, regardless of the request that it replies to.
     */
    static ProtocolMutation staleResponsesCount() {
        return new ProtocolMutation() {
            private final Map<NodeId, Long> latestRequests = new HashMap<>();

            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(
                        EnumSet.of(Fault.MESSAGE_DELAY, Fault.SWITCHOVER, Fault.FAILOVER_MANAGER_PARTITION), 500);
            }

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                if (message instanceof Propose request) {
                    latestRequests.put(from, request.epoch());
                }
                return message;
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message
                                        instanceof
                                        Promise(
                                                long _,
                                                boolean preVote,
                                                var last,
                                                var accepted,
                                                var resignation,
                                                var report,
                                                var inSync,
                                                var memberSet,
                                                var afterFence)
                                && latestRequests.containsKey(to)
                        ? new Promise(
                                latestRequests.get(to), preVote, last, accepted, resignation, report, inSync, memberSet)
                        : message;
            }
        };
    }

    /** External election: a serving master replies to a status request as if it were not serving. */
    static ProtocolMutation mastersHideThatTheyServe() {
        return new ProtocolMutation() {
            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(EnumSet.of(Fault.FAILOVER_MANAGER_PARTITION), 1_000);
            }

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message instanceof Message.VoteDenied(long request, long _, boolean live, long _) && live
                        ? new Promise(
                                request,
                                true,
                                new LastGrant(0, 0),
                                Lineage.EMPTY,
                                Optional.empty(),
                                ReplicaStatus.EMPTY)
                        : message;
            }
        };
    }

    /** External election: a serving master ignores the announcements of another master. */
    static ProtocolMutation mastersIgnoreEachOther() {
        return new ProtocolMutation() {
            private final Set<NodeId> masters = new HashSet<>();

            @Override
            public SimSettings settings(SimSettings generated) {
                return generated.withFaults(EnumSet.of(Fault.LINK_CUT, Fault.ISOLATION), 1_000);
            }

            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                if (message instanceof Message.Accept) {
                    masters.add(from);
                } else if (message instanceof Promise) {
                    masters.remove(from);
                }
                return message;
            }

            @Override
            public Message incoming(NodeId from, NodeId to, Message message) {
                return message instanceof Message.Accept accept && masters.contains(to)
                        ? new Grant(accept.epoch(), accept.round(), accept.epoch(), accept.status())
                        : message;
            }
        };
    }
}
