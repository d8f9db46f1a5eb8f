package org.mfsha.node.checks;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.config.MetaloggerListenHost;
import org.mfsha.node.config.Guide;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Checks the operator's mfsmaster.cfg for lines that mfsmaster ignores, and for settings that conflict with mfsha:
 * changed ports, and a metalogger listen address that standbys cannot use.
 *
 * @param cfg the path of the file
 * @param ports the mfsmaster ports that this node's agent uses
 * @param nodeAddress the address at which other nodes reach this node
 * @param file the parsed file, or empty if it could not be read
 * @param readError the read error, or an empty string if the file was read
 */
public record MasterConfigCheck(
        Path cfg, MasterPorts ports, Inet4Address nodeAddress, Optional<MasterConfigFile> file, String readError)
        implements Check {
    /** Reads the current content of the file. */
    public static MasterConfigCheck of(MasterConfig master, Inet4Address nodeAddress) {
        Path cfg = master.cfg();
        try {
            return new MasterConfigCheck(cfg, master.ports(), nodeAddress, Optional.of(MasterConfigFile.read(cfg)), "");
        } catch (IOException e) {
            return new MasterConfigCheck(cfg, master.ports(), nodeAddress, Optional.empty(), Failures.message(e));
        }
    }

    @Override
    public String subject() {
        return cfg.toString();
    }

    @Override
    public List<Problem> findings() {
        if (file.isEmpty()) {
            return List.of(ProblemId.CONFIG_ERROR.local(
                    "could not read " + cfg + " (" + readError + ")",
                    "mfsmaster cannot be started without this file",
                    "restore it, or copy it from another candidate"));
        }
        List<Problem> findings = new ArrayList<>();
        file.get()
                .overlongLine()
                .ifPresent(line -> findings.add(ProblemId.CONFIG_ERROR.local(
                        cfg + ":" + line + " is longer than " + MasterConfigFile.MAX_LINE_LENGTH + " characters",
                        "the agent does not accept this file",
                        "shorten the line")));
        IgnoredLines.finding(cfg, file.get()).ifPresent(findings::add);
        if (!configuredPorts(file.get()).equals(ports.toString())) {
            findings.add(ProblemId.CONFIG_PROBLEM.local(
                    "the ports in " + cfg + " have changed since the agent on this node was started",
                    "the agent continues to use " + ports,
                    "revert the change, or see " + Guide.FIREWALL.reference()));
        }
        if (MasterPorts.changesAtReload(file.get())) {
            findings.add(ProblemId.CONFIG_PROBLEM.local(
                    cfg + " has the old key MATOCU_LISTEN_PORT, which mfsmaster ignores until its first reload",
                    "mfsha serves the clients on port " + ports.clients(),
                    "rename the key to MATOCL_LISTEN_PORT if the clients use its port, and otherwise delete it"));
        }
        MetaloggerListenHost metaloggers = MetaloggerListenHost.of(file.get(), nodeAddress);
        if (!metaloggers.allowsReplication()) {
            findings.add(ProblemId.CONFIG_PROBLEM.local(
                    cfg + " has MATOML_LISTEN_HOST = " + metaloggers.configured(),
                    "standbys cannot replicate from that address, so mfsmaster instead serves the metadata at "
                            + metaloggers.effective(),
                    "set MATOML_LISTEN_HOST to the latter address"));
        }
        return List.copyOf(findings);
    }

    private static String configuredPorts(MasterConfigFile file) {
        try {
            return MasterPorts.of(file).toString();
        } catch (IllegalArgumentException e) {
            return Failures.message(e);
        }
    }
}
