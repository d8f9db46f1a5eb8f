package org.mfsha.agent.cli.setup;

import java.io.IOException;
import java.nio.file.Path;
import org.mfsha.agent.admin.doctor.AgentState;
import org.mfsha.agent.admin.doctor.DoctorReport;
import org.mfsha.agent.admin.doctor.HostChecks;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.agent.master.MasterProcess;

/**
 * Formats the output of {@code mfsha init} and {@code mfsha join}: the files written, the doctor's findings, and the
 * next steps.
 */
public final class SetupReport {
    private SetupReport() {}

    /** Returns the report for the first node of a cluster. */
    public static String forFirstNode(NewNode node, Path file) {
        Config config = node.config();
        StringBuilder text = summary(node, file);
        text.append("Next steps:\n  1. Join the other nodes, for example by running on this host:\n");
        for (Node other : config.cluster().peers()) {
            text.append("       mfsha invite | ssh root@").append(other.name()).append(" mfsha join\n");
        }
        text.append("  2. On every node, run `mfsha doctor`, fix all critical "
                + "findings, then run `systemctl enable --now mfsha`.\n");
        if (hasUnmanagedMaster(config)) {
            text.append("     This does not affect the mfsmaster that is running on this host.\n")
                    .append("  3. When `mfsha status` shows that this node is ready to "
                            + "take over, run `mfsha adopt` on this host.\n");
        } else {
            text.append("  3. Run `mfsha status` to see whether a leader has been elected.\n");
        }
        return text.toString();
    }

    /** Returns the report for a node that has joined a cluster. */
    public static String forJoinedNode(NewNode node, Path file) {
        return summary(node, file)
                .append("Next steps: run `mfsha doctor`, fix all critical "
                        + "findings, then run `systemctl enable --now mfsha`.\n")
                .toString();
    }

    private static StringBuilder summary(NewNode node, Path file) {
        Config config = node.config();
        StringBuilder text = new StringBuilder();
        text.append("This host is node ").append(config.cluster().self()).append(" in the cluster ");
        text.append(config.cluster().nodes());
        config.virtualIp()
                .map(VirtualIpConfig::cidr)
                .ifPresent(virtualIp -> text.append(", with virtual IP ").append(virtualIp));
        text.append(".\nWrote ")
                .append(file)
                .append(" and ")
                .append(config.local().keyFile());
        text.append(" (key fingerprint ")
                .append(node.fingerprint())
                .append(", which must be the same on every node).\n\n");
        DoctorReport report = DoctorReport.of(HostChecks.of(config, AgentState.NEVER_STARTED));
        return text.append(report.findings().isEmpty() && report.notChecked().isEmpty() ? "" : report.text() + "\n");
    }

    private static boolean hasUnmanagedMaster(Config config) {
        try {
            return MasterProcess.find(config.master().dataPath()).isPresent();
        } catch (IOException _) {
            return false; // The doctor's findings already report this error.
        }
    }
}
