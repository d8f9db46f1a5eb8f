package org.mfsha.moosefs.recovery.protocol;

import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * The session that mfsmaster has accepted for a connection (matoclserv.c, matoclserv_fuse_register; 3.0.117 to 4.59.2).
 *
 * @param registerCode the kind of the REGISTER request
 * @param version the version that the client has announced
 * @param flags the session's flags. The reply to a reconnection has none
 */
public record ClientSession(long id, int registerCode, MooseVersion version, int flags) {
    private static final int RECONNECT = 3;

    /** Returns whether the client has named an existing session. */
    public boolean isReconnection() {
        return registerCode == RECONNECT;
    }

    /** A client before 3.0.11 gets its flags at another offset, and is treated as read-only. */
    public boolean hasReadOnlyFlag() {
        return version.compareTo(new MooseVersion(3, 0, 11)) < 0 || (flags & MooseConstants.READ_ONLY_SESSION) != 0;
    }

    /** Returns whether the client accepts an invalidation with an offset and a size (matoclserv.c, 4.59.2). */
    public boolean acceptsRanges() {
        return version.compareTo(new MooseVersion(4, 40, 0)) >= 0;
    }

    /** Returns whether the client supports the messages that the proxy builds. */
    public boolean isSupported() {
        return version.compareTo(version.major() == 3 ? new MooseVersion(3, 0, 113) : new MooseVersion(4, 22, 0)) >= 0;
    }
}
