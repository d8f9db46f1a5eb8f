package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * The status of one cluster member, as seen by the reporting node.
 *
 * @param kind {@code candidate}, {@code witness} or {@code remote}
 * @param reachable whether a message from the node arrived within the detection time
 * @param hot whether the node is ready to take over within milliseconds; always false for a remote standby
 * @param notReadyReason the reason why the node is not ready to take over; empty for a hot standby, the leader, a
 *     witness, and a remote standby on which a new cluster could be forced
 * @param epoch the latest epoch known to the node
 * @param position the node's log position
 * @param lagEntries the number of changelog entries by which the node is behind the leader; empty if it is unreachable
 * @param lastSeenMillis the time since the last message from the node; empty for the reporting node and for a node
 *     that was never seen
 * @param moosefsVersion the version of the node's mfsmaster, such as {@code 4.57.5}
 * @param clockOffsetMillis how far the node's wall clock is ahead of the reporting node's, if known
 * @param degradations the conditions that would make a takeover by this node, or one that needs its vote, slow or
 *     harmful to clients
 * @param notReadyId the ID of a reachable node's {@code notReadyReason}, such as {@code clock-wrong}
 * @param metadataFormat equal for versions of mfsmaster that save the same sections of the metadata; present only
 *     after the node has seen a different version on another node
 * @param settingsMatch false if the node and the reporting node ignore each other in elections
 */
public record NodeStatus(
        String name,
        String kind,
        Role role,
        boolean reachable,
        boolean hot,
        Optional<String> notReadyReason,
        long epoch,
        Optional<Position> position,
        Optional<Long> lagEntries,
        Optional<String> moosefsVersion,
        Optional<Long> lastSeenMillis,
        Optional<Long> clockOffsetMillis,
        List<Problem> degradations,
        Optional<String> notReadyId,
        Optional<String> metadataFormat,
        Optional<Boolean> settingsMatch) {
    /** Makes an immutable copy of the list. */
    public NodeStatus {
        degradations = List.copyOf(degradations);
    }

    /** Returns a copy without the degradations that have the given cause. */
    public NodeStatus without(ProblemId cause) {
        return new NodeStatus(
                name,
                kind,
                role,
                reachable,
                hot,
                notReadyReason,
                epoch,
                position,
                lagEntries,
                moosefsVersion,
                lastSeenMillis,
                clockOffsetMillis,
                degradations.stream().filter(found -> found.id() != cause).toList(),
                notReadyId,
                metadataFormat,
                settingsMatch);
    }

    /** Returns the release of the node's mfsmaster; empty if it is unknown. */
    public Optional<MasterRelease> release() {
        return moosefsVersion.flatMap(MooseVersion::parse).map(version -> new MasterRelease(version, metadataFormat));
    }

    /** Returns whether the node is a remote standby. */
    public boolean isRemote() {
        return kind.equals(NodeKind.REMOTE.label());
    }

    /** Returns whether the given reason is the most important one for which the node cannot take over. */
    public boolean isBlockedBy(Reason reason) {
        return notReadyId.equals(Optional.of(RecordJson.label(reason)));
    }
}
