package org.mfsha.moosefs.recovery.late;

import org.mfsha.moosefs.recovery.clients.Client;

/** The queries that other protections may make about the mounts that have not been recovered. */
public interface LateMountView {
    /** Returns whether this is a session of the previous master that has not been recovered yet. */
    boolean contains(long session);

    /** Returns whether the session was already absent before this takeover. */
    boolean wasAbsentBefore(long session);

    /** Returns whether the session has had no master for so long that it has neither requests nor buffered data. */
    boolean hasGivenUp(long session, long now);

    /** Returns whether the connection's mount may still resend requests, or has yet to apply its invalidations. */
    boolean isRecovering(Client client);

    /** Returns the time since the connection was lent, or since it stopped {@linkplain #isRecovering recovering}. */
    long timeInStage(Client client, long now);
}
