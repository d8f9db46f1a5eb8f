package org.mfsha.agent.cluster.codec;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.cluster.status.Scope;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message;
import org.mfsha.moosefs.recovery.Deletion;

/**
 * A message that one agent sends to another in a single datagram. Anything that only the status needs belongs in the
 * {@link org.mfsha.agent.cluster.status.NodeReport} instead.
 */
public sealed interface PeerMessage {
    /**
     * Carries a message of the election protocol.
     *
     * @param settingsHash the hash of the sender's election settings (see
     *     {@code org.mfsha.agent.storage.ElectionSettings}); a receiver with a different hash must ignore the message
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
     * The results of a node's readiness checks, sent with each of its heartbeats.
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
     * @param reportVersion changes with the sender's report, which the receiver then fetches; 0 if it publishes none
     */
    record HealthReport(
            long knownConfigVersion,
            long configVersion,
            long configDigest,
            long accountsDigest,
            List<String> hardwareAddresses,
            List<Flag> flags,
            Optional<Position> finalPosition,
            long reportVersion)
            implements PeerMessage {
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
     */
    record Heartbeat(long settingsHash, PeerStatus status) implements PeerMessage {}

    /**
     * The fingerprint of the sender's newest cluster key, sent with each of its heartbeats.
     */
    record NewestKey(String fingerprint) implements PeerMessage {}

    /**
     * A summary of the sender's voter state, sent at the interval of the heartbeats.
     *
     * @param established whether the sender has ever accepted an epoch
     * @param lost whether the sender has no voter state although it is a voter of an existing cluster
     * @param level identifies the features of the sender's release, from 0 to 255: 0 for release 0.1.0, 1 for releases
     *     up to 0.5.0, and 2 since then
     */
    record VoterReport(boolean established, boolean lost, int level) implements PeerMessage {
        private static final int DELETIONS_LEVEL = 1;
        private static final int PLACEHOLDERS_LEVEL = 2;
        private static final int REPORTS_LEVEL = 2;

        /** Creates a report of this release. */
        public VoterReport(boolean established, boolean lost) {
            this(established, lost, PLACEHOLDERS_LEVEL);
        }

        /** Returns whether the sender understands {@link Deletions}. */
        public boolean recordsDeletions() {
            return level >= DELETIONS_LEVEL;
        }

        /** Returns whether the sender fetches reports. If not, it needs the {@link Legacy} messages. */
        public boolean fetchesReports() {
            return level >= REPORTS_LEVEL;
        }

        /** Returns whether the sender distinguishes placeholder chunkservers from real ones. */
        public boolean knowsPlaceholders() {
            return level >= PLACEHOLDERS_LEVEL;
        }
    }

    /** A message about the deletions that may be running on chunkservers; see {@code DeletionProtocol}. */
    record Deletions(Kind kind, long serial, List<Deletion> running, List<Deletion> finished) implements PeerMessage {
        /** The number of entries in both lists together that fits into a datagram. */
        public static final int MAX_ENTRIES = 80;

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
     *     them. Sent in whole milliseconds
     */
    record Connections(long epoch, long serial, int part, int parts, List<ClientConnection> connections, Duration stall)
            implements PeerMessage {
        public Connections {
            connections = List.copyOf(connections);
        }
    }

    /** A part of a report in the form of release 0.5.0; see {@link LegacyReports}. */
    sealed interface Legacy extends PeerMessage {}

    /** A heartbeat with the reason why the sender is not ready, and its takeover as JSON. One of them may be empty. */
    record LegacyHeartbeat(Heartbeat heartbeat, String notReadyReason, String takeover) implements Legacy {}

    /** A health report with problems instead of flags, and with the reason why mfsmaster has terminated, if it has. */
    record LegacyHealth(HealthReport health, List<Problem> problems, String termination) implements Legacy {}

    /** The cluster-wide settings in effect on the sender, by key. */
    record LegacySettings(Map<String, String> values) implements Legacy {}

    /** The state of the recovery after the sender's takeover of an epoch. */
    record LegacyRecovery(long epoch, RecoveryStatus status) implements Legacy {}
}
