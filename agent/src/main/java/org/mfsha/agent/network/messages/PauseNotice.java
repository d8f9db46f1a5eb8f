package org.mfsha.agent.network.messages;

import org.mfsha.core.NodeId;
import org.mfsha.core.election.PauseView;

/**
 * A node's view of the current pause, sent to the other nodes every 500 ms while the node knows of a pause.
 *
 * @param phase the sender's part in the pause
 * @param leader the leader that the pause applies to
 * @param remainingMillis the maximum remaining duration of the pause, as far as the sender knows
 * @param note the requester of the pause and the reason for it
 * @param renewed set by the leader only: whether a quorum is still renewing its lease
 * @param problem set by the leader only: a problem with its mfsmaster that is ignored because of the pause; empty if
 *     there is none
 */
public record PauseNotice(
        PauseView.Phase phase, NodeId leader, long remainingMillis, String note, boolean renewed, String problem) {
    /** Returns the notice for a datagram. It only states whether there is a problem, which the report describes. */
    public PauseNotice withoutDetails() {
        return describedAs("its mfsmaster has failed");
    }

    /** Returns a copy with another description of the problem, if there is a problem. */
    public PauseNotice describedAs(String text) {
        return problem.isEmpty() ? this : new PauseNotice(phase, leader, remainingMillis, note, renewed, text);
    }
}
