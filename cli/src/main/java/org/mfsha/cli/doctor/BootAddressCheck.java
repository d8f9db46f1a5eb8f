package org.mfsha.cli.doctor;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.node.checks.Assignment;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the host's network configuration does not assign the virtual IP at boot. Such an entry is typically left
 * over on a host that had this address permanently before mfsha was installed.
 *
 * @param assignments the network configuration files that assign the virtual IP
 */
record BootAddressCheck(Inet4Address virtualIp, List<Assignment> assignments) implements Check {
    BootAddressCheck {
        assignments = List.copyOf(assignments);
    }

    /**
     * Searches the network configuration files for the virtual IP.
     *
     * @param root the file system root, {@code /} except in tests
     */
    static BootAddressCheck of(Path root, Inet4Address virtualIp) throws IOException {
        return new BootAddressCheck(virtualIp, Assignment.atBoot(root, virtualIp));
    }

    @Override
    public String subject() {
        return "network configuration";
    }

    @Override
    public List<Problem> findings() {
        return assignments.stream().map(this::finding).distinct().toList();
    }

    private Problem finding(Assignment assignment) {
        String preparation = assignment
                .generator()
                .map(generator -> "first keep " + generator.program() + " from rewriting that file, with `"
                        + generator.disablingCommand() + "`; then ")
                .orElse("");
        return ProblemId.BOOT_CONFIG.local(
                assignment.file() + " assigns the virtual IP " + virtualIp.getHostAddress() + " to this host at boot",
                "after a reboot two hosts would have the virtual IP, and clients "
                        + "could reach the wrong one until the agent removes it",
                preparation + "replace it in that file with this host's own address, or remove it if the host already"
                        + " gets that address at boot; do not remove it from the interface yet");
    }
}
