package org.mfsha.agent.status;

import java.util.List;
import java.util.Optional;

/**
 * The cluster as one node sees it at one instant.
 *
 * @param node the node that answers
 * @param leader who leads, if anybody
 * @param whyNoLeader what keeps the cluster from having a leader; empty while there is one
 * @param epoch number of the latest leadership known; 0 before the first
 * @param leaseRemainingMillis how long the answering node's own lease still runs; 0 if it has none
 * @param sharedAddress as {@code address/prefix}; empty on a witness that does not know it
 * @param addressHolder the node that has the shared address on an interface with a link, as far as known
 * @param nodes every member, candidates first
 * @param lastTakeover the latest change of leadership
 * @param problems what somebody should look at, one sentence each
 * @param pause what is known of a pause
 * @param synchronous what is known of synchronous replication, by the leader's latest word; empty where it is not wanted
 * @param recovery the progress or result of the leader's recovery after its takeover; empty if no leader reports one
 */
public record Status(
        String node,
        Optional<String> leader,
        Optional<String> whyNoLeader,
        long epoch,
        long leaseRemainingMillis,
        Optional<String> sharedAddress,
        Optional<String> addressHolder,
        List<NodeStatus> nodes,
        Optional<TakeoverRecord> lastTakeover,
        List<String> problems,
        Optional<PauseStatus> pause,
        Optional<SynchronousStatus> synchronous,
        Optional<RecoveryStatus> recovery) {
    /** The problem that matters most while there is a leader. */
    public static final String NO_STANDBY =
            "no standby is hot: if the leader fails now, nobody takes over until one is";

    public Status {
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

    /** What is wrong while clients should wait for standbys and do not. */
    public static final String NOT_SYNCHRONOUS =
            "clients do not wait for a standby, because none keeps up: if the leader's host is lost now, so are its last changes";

    /** The same where clients do wait. */
    public static final String WAITING =
            "clients wait until a standby keeps up, because SYNCHRONOUS is strict: start one, or set it to on and run `mfsha reload`";

    /** The same status with another account of the last takeover. */
    public Status with(Optional<TakeoverRecord> takeover) {
        return new Status(
                node,
                leader,
                whyNoLeader,
                epoch,
                leaseRemainingMillis,
                sharedAddress,
                addressHolder,
                nodes,
                takeover,
                problems,
                pause,
                synchronous,
                recovery);
    }
}
