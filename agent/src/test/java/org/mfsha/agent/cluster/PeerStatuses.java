package org.mfsha.agent.cluster;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.network.messages.PeerMessage.Flag;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.history.Position;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Role;

/** Creates {@link PeerStatus} values, the content of heartbeats, for tests. */
public final class PeerStatuses {
    private PeerStatuses() {}

    public static PeerStatus of(Role role, Position position) {
        return full(role, position, System.currentTimeMillis(), "");
    }

    public static PeerStatus full(Role role, Position position, long wallMillis, String hardwareAddress) {
        return create(role, position, wallMillis, hardwareAddress, "version: 3.0.117");
    }

    /** Returns the status of a leader that runs this release of mfsmaster. */
    public static PeerStatus ofLeaderWith(MasterRelease release) {
        return create(Role.LEADER, new Position(1, 1), System.currentTimeMillis(), "", release.text());
    }

    private static PeerStatus create(
            Role role, Position position, long wallMillis, String hardwareAddress, String masterVersion) {
        return new PeerStatus(
                role,
                position.epoch(),
                position,
                1,
                true,
                role == Role.STANDBY,
                false,
                hardwareAddress,
                masterVersion,
                MasterPorts.DEFAULT,
                wallMillis,
                0,
                0,
                "");
    }

    /** Stores a node's problems as if its health report and its complete report had arrived. */
    public static void report(HealthTable health, String node, Problem... problems) {
        report(health, node, NodeReport.of(List.of(problems)));
    }

    /** Stores a node's report, and the corresponding health report. */
    public static void report(HealthTable health, String node, NodeReport report) {
        health.reports().publish(node, report, BootClock.nanos());
        health.accept(node, healthWith(report.problems()));
    }

    public static HealthReport healthWith(List<Problem> problems) {
        return new HealthReport(0, 0, 0, 0, List.of(), Flag.of(problems), Optional.empty(), 1);
    }
}
