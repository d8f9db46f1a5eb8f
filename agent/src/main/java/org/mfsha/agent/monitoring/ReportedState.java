package org.mfsha.agent.monitoring;

import org.mfsha.agent.network.messages.PeerStatus;

/**
 * The state that a node reports about itself.
 *
 * @param status the part that its heartbeats contain
 * @param notReadyReason the description of {@link PeerStatus#notReadyId}, which its report contains
 */
public record ReportedState(PeerStatus status, String notReadyReason) {}
