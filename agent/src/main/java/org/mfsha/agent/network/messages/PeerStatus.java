package org.mfsha.agent.network.messages;

import org.mfsha.core.history.Position;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.status.Role;

/**
 * The status that a node reports about itself in its heartbeats.
 *
 * @param role the node's role as a keyword, such as leader, standby or witness
 * @param epoch the epoch that the node leads or follows; 0 for none
 * @param position the node's log position
 * @param metadataId the MooseFS metadata ID of the node's data; 0 for none
 * @param blank whether the node has never accepted an epoch and has no files that could be metadata
 * @param hot whether the node could start serving immediately
 * @param holdsVirtualIp whether the virtual IP is assigned to the node's interface and that interface has a link
 * @param hardwareAddress the MAC address of that interface, as six hexadecimal bytes; empty if unknown
 * @param masterVersion the {@link org.mfsha.moosefs.wire.MasterRelease#text} of the node's running mfsmaster, such as
 *     {@code version: 3.0.117}; empty if none is running
 * @param masterPorts the ports on which the node's mfsmaster listens, or would listen as the leader
 * @param wallMillis the node's wall-clock time, in milliseconds since 1970
 * @param leaseMillis the remaining lease time, if the node is the leader
 * @param unreplayed how many entries of the node's log its standby mfsmaster has yet to replay
 * @param notReadyId the ID of the main reason why the node is not hot; a text, because a later release may add reasons
 */
public record PeerStatus(
        Role role,
        long epoch,
        Position position,
        long metadataId,
        boolean blank,
        boolean hot,
        boolean holdsVirtualIp,
        String hardwareAddress,
        String masterVersion,
        MasterPorts masterPorts,
        long wallMillis,
        long leaseMillis,
        long unreplayed,
        String notReadyId) {}
