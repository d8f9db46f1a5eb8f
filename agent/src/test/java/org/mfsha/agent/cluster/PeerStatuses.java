package org.mfsha.agent.cluster;

import java.util.Optional;
import org.mfsha.agent.cluster.codec.PeerStatus;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterRelease;

/** Creates {@link PeerStatus} values, the content of heartbeats, for tests. */
public final class PeerStatuses {
    private PeerStatuses() {}

    public static PeerStatus of(Role role, Position position) {
        return full(role, position, System.currentTimeMillis(), "", Optional.empty());
    }

    public static PeerStatus full(
            Role role, Position position, long wallMillis, String hardwareAddress, Optional<String> takeover) {
        return create(role, position, wallMillis, hardwareAddress, takeover, "version: 3.0.117");
    }

    /** Returns the status of a leader that runs this release of mfsmaster. */
    public static PeerStatus ofLeaderWith(MasterRelease release) {
        return create(
                Role.LEADER, new Position(1, 1), System.currentTimeMillis(), "", Optional.empty(), release.text());
    }

    private static PeerStatus create(
            Role role,
            Position position,
            long wallMillis,
            String hardwareAddress,
            Optional<String> takeover,
            String masterVersion) {
        return new PeerStatus(
                role,
                position.epoch(),
                position,
                1,
                true,
                role == Role.STANDBY,
                "",
                false,
                hardwareAddress,
                masterVersion,
                MasterPorts.DEFAULT,
                wallMillis,
                0,
                takeover,
                0,
                "");
    }
}
