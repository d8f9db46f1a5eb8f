package org.mfsha.agent.network.messages;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message;
import org.mfsha.moosefs.recovery.deletions.Deletion;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Scope;

/**
 * A message that one agent sends to another in a single datagram. Anything that only the status needs belongs in the
 * {@link org.mfsha.node.status.NodeReport} instead.
 */
public sealed interface PeerMessage {
    /**
     * Carries a message of the election protocol.
     *
     * @param settingsHash the hash of the sender's election settings (see
     *     {@code org.mfsha.node.storage.ElectionSettings}); a receiver with a different hash must ignore the message
     * @param configVersion the latest version of the MooseFS configuration that the sender knows of; 0 for none. It is
     *     sent with the votes, so that a candidate learns of it before it can be elected
     */
    record ElectionMessage(long settingsHash, long configVersion, Message message) implements PeerMessage {
        /** Creates a message for a cluster to which no MooseFS configuration has been applied. */
        public ElectionMessage(long settingsHash, Message message) {
            this(settingsHash, 0, message);
        }
    }

    /**
     * The results of a node's readiness checks, which are part of its heartbeats.
     *
     * @param knownConfigVersion the latest version of the MooseFS configuration whose existence the sender has
     *     persisted
     * @param configVersion the configuration version in effect on the sender
     * @param configDigest the digest of the configuration in effect; 0 on a witness
     * @param accountsDigest the digest of the IDs of the users and groups named in the exports; 0 while they are not
     *     resolved
     * @param hardwareAddresses the MAC addresses of the interfaces that may answer ARP requests for the virtual IP
     * @param flags the problems that affect a takeover
     * @param finalPosition the end of the sender's log when its agent last shut down as the leader; empty if it never
     *     did
     * @param reportVersion changes with the sender's report, which the receiver then fetches
     */
    record HealthReport(
            long knownConfigVersion,
            long configVersion,
            long configDigest,
            long accountsDigest,
            List<String> hardwareAddresses,
            List<Flag> flags,
            Optional<Position> finalPosition,
            long reportVersion) {
        /** Limits the number of MAC addresses, so that the report fits into a datagram. */
        public static final int MAX_ADDRESSES = 16;

        /** Copies the lists, and limits the number of addresses. */
        public HealthReport {
            hardwareAddresses = hardwareAddresses.stream().limit(MAX_ADDRESSES).toList();
            flags = List.copyOf(flags);
        }

        /** Returns a copy that announces the given version of the sender's report. */
        public HealthReport announcing(long version) {
            return new HealthReport(
                    knownConfigVersion,
                    configVersion,
                    configDigest,
                    accountsDigest,
                    hardwareAddresses,
                    flags,
                    finalPosition,
                    version);
        }
    }

    /** States that a node has a problem that affects a takeover. The sender's report describes the problem. */
    record Flag(String node, ProblemId id) {
        /** Returns the flags of those problems that affect a takeover. */
        public static List<Flag> of(List<Problem> problems) {
            return problems.stream()
                    .filter(problem -> problem.id().scope() == Scope.DEGRADATION
                            || problem.id() == ProblemId.STANDBY_TRACKING_INCOMPLETE)
                    .map(problem -> new Flag(problem.subject(), problem.id()))
                    .distinct()
                    .toList();
        }
    }

    /**
     * A node's status, sent every 500 ms and whenever it changes.
     *
     * @param settingsHash the sender's settings hash, as in {@link ElectionMessage}
     * @param newestKey the fingerprint of the sender's newest cluster key
     * @param health empty if the receiver is not a member
     */
    record Heartbeat(long settingsHash, PeerStatus status, String newestKey, Optional<HealthReport> health)
            implements PeerMessage {}

    /**
     * A summary of the sender's voter state, sent at the interval of the heartbeats. A node that has lost this state
     * sends nothing else.
     *
     * @param established whether the sender has ever accepted an epoch
     * @param lost whether the sender has no voter state although it is a voter of an existing cluster
     */
    record VoterReport(boolean established, boolean lost) implements PeerMessage {}

    /** A message about the deletions that may be running on chunkservers; see {@code DeletionProtocol}. */
    record Deletions(Kind kind, long serial, List<Deletion> running, List<Deletion> finished) implements PeerMessage {
        /** The number of entries in both lists together that fits into a datagram. */
        public static final int MAX_ENTRIES = 56;

        /** The purpose of a message. */
        public enum Kind {
            /**
             * Adds the deletions in {@code running} to the receiver's record, and removes those in {@code finished}. A
             * positive serial requests a confirmation.
             */
            UPDATE,
            /** Confirms the update with the same serial. */
            CONFIRMATION,
            /**
             * Requests a page of the receiver's recorded deletions: the first ones, or those that follow the deletion
             * in {@code running}.
             */
            QUERY,
            /** Replies to the query with the same serial. A page that is not full is the last. */
            PAGE
        }

        public Deletions {
            running = List.copyOf(running);
            finished = List.copyOf(finished);
        }

        /** Creates a message that removes no entries. */
        public static Deletions of(Kind kind, long serial, List<Deletion> running) {
            return new Deletions(kind, serial, running, List.of());
        }
    }

    /**
     * A node's view of the current pause.
     *
     * @param settingsHash the sender's settings hash, as in {@link ElectionMessage}
     */
    record PauseUpdate(long settingsHash, PauseNotice notice) implements PeerMessage {}

    /**
     * One part of the list of the leader's established client connections. The next leader uses the list to reset these
     * connections after a takeover.
     *
     * @param epoch the sender's epoch
     * @param serial the number of the list within the epoch; a list replaces an older one once all its parts have
     *     arrived
     * @param part the index of this part, starting at 0
     * @param parts the total number of parts
     * @param connections the client endpoints and the mfsmaster ports they are connected to
     * @param stall how long the clients may already have been retrying their requests; zero while mfsmaster serves
     *     them
     * @param unresponsive the time since mfsmaster's last reply; zero while it replies, and empty from release 0.7.0
     */
    record Connections(
            long epoch,
            long serial,
            int part,
            int parts,
            List<ClientConnection> connections,
            Duration stall,
            Optional<Duration> unresponsive)
            implements PeerMessage {
        /** The number of connections that fits into a datagram. */
        public static final int MAX_CONNECTIONS = 80;

        /** Copies the list, and limits the durations to a range in which a receiver can calculate with them. */
        public Connections {
            stall = limit(stall);
            unresponsive = unresponsive.map(Connections::limit);
            connections = List.copyOf(connections);
        }

        private static Duration limit(Duration duration) {
            return Duration.ofMillis(Math.clamp(TimeUnit.MILLISECONDS.convert(duration), 0, Integer.MAX_VALUE));
        }
    }
}
