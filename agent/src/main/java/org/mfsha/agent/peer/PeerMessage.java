package org.mfsha.agent.peer;

import java.time.Duration;
import java.util.List;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.core.protocol.Message;

/** One datagram between agents. */
public sealed interface PeerMessage {
    /**
     * A message of the election.
     *
     * @param rules what its sender holds for the rules of the election, see {@code
     *     org.mfsha.agent.store.ElectionSettings}; who goes by other rules must not heed it
     * @param configVersion the latest version of the MooseFS configuration that the sender knows of; 0 for none. It travels with
     *     the votes, so that a candidate learns of it before it can be elected
     */
    record Decision(long rules, long configVersion, Message message) implements PeerMessage {
        /** In a cluster to which no configuration has been applied. */
        public Decision(long rules, Message message) {
            this(rules, 0, message);
        }
    }

    /**
     * The results of a node's readiness checks, sent with each of its heartbeats. Since protocol version 8.
     *
     * @param knownConfigVersion the latest version of the MooseFS configuration that it has persisted as existing
     * @param configVersion the version that is in force there; 0 on a witness
     * @param configDigest of the configuration in force; 0 on a witness
     * @param accountsDigest of the ids of the users and groups that the exports name; 0 while they are not resolved
     * @param hardwareAddresses of the interfaces that may answer ARP requests for the virtual IP
     * @param termination why its mfsmaster has terminated recently; empty text if it has not
     */
    record HealthReport(
            long knownConfigVersion,
            long configVersion,
            long configDigest,
            long accountsDigest,
            List<String> hardwareAddresses,
            List<Degradation> degradations,
            String termination)
            implements PeerMessage {
        /** The report must fit into a datagram. */
        public static final int MAX_ADDRESSES = 16;

        /** Further ones appear when these are resolved. */
        public static final int MAX_DEGRADATIONS = 3;

        /** Copies the lists, and truncates them to their limits. */
        public HealthReport {
            hardwareAddresses = hardwareAddresses.stream().limit(MAX_ADDRESSES).toList();
            degradations = degradations.stream().limit(MAX_DEGRADATIONS).toList();
        }
    }

    /**
     * What a node tells about itself, every half second and when it changes.
     *
     * @param rules as in a {@link Decision}
     */
    record Heartbeat(long rules, PeerStatus status) implements PeerMessage {}

    /**
     * What a node tells of a pause.
     *
     * @param rules as in a {@link Decision}
     */
    record PauseNews(long rules, PauseNotice notice) implements PeerMessage {}

    /**
     * The state of the leader's recovery, sent with each of its heartbeats. Since protocol version 8.
     *
     * @param epoch of the takeover that started the recovery; a later epoch bump does not change it
     */
    record RecoveryReport(long epoch, RecoveryStatus status) implements PeerMessage {}

    /**
     * Some of the leader's established client connections, for the next leader's announcement.
     *
     * @param batch number of the collection, increasing, the epoch in its upper half; all parts of it together replace an older one
     * @param part 0 for the first part
     * @param parts how many there are
     * @param connections the clients' ends and the ports they are connected to
     * @param stall for how long the clients may already have been retrying their requests; zero while the master serves them. Sent in
     *     whole milliseconds, and not at all in {@link PeerCodec#FORMER_VERSION}
     */
    record Connections(long batch, int part, int parts, List<ClientConnection> connections, Duration stall)
            implements PeerMessage {
        public Connections {
            connections = List.copyOf(connections);
        }
    }
}
