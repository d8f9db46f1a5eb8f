package org.mfsha.node.checks;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.installation.PendingAdoption;

/**
 * Describes how the operator must edit the boot configuration of the master's host before the virtual IP may move.
 *
 * @param assignments the network configuration files that assign the virtual IP
 * @param newAddress the host's new address, which {@code mfsha init} has recorded, if no such file assigns it yet
 */
public record BootEdit(Inet4Address virtualIp, List<Assignment> assignments, Optional<AssignedAddress> newAddress) {
    private static final Path ROOT = Path.of("/");

    /** Returns the instructions for this host, or empty if its boot configuration needs no edit. */
    public static Optional<String> required(Config config) throws IOException {
        List<String> instructions = new ArrayList<>();
        for (Inet4Address virtualIp : config.virtualIpAddresses()) {
            Optional<AssignedAddress> newAddress = Optional.empty();
            for (AssignedAddress added : PendingAdoption.of(config).addresses()) {
                if (config.cluster().self().hasAddress(added.address())
                        && added.subnetContains(virtualIp)
                        && !isAssignedAtBoot(added.address())) {
                    newAddress = Optional.of(added);
                }
            }
            new BootEdit(virtualIp, Assignment.atBoot(ROOT, virtualIp), newAddress)
                    .instruction()
                    .ifPresent(instructions::add);
        }
        return instructions.stream().reduce((first, second) -> first + "\n" + second);
    }

    /** Returns whether a network configuration file of this host assigns an address. */
    public static boolean isAssignedAtBoot(Inet4Address address) throws IOException {
        return !Assignment.atBoot(ROOT, address).isEmpty();
    }

    /** Returns the instruction, with any command on a line of its own, or empty if no edit is needed. */
    public Optional<String> instruction() {
        String old = virtualIp.getHostAddress();
        if (assignments.isEmpty()) {
            return newAddress.map(own -> "Make this host get the address " + own.text() + " at boot, instead of " + old
                    + ".\nmfsha finds neither address in the usual files. If you use DHCP or another tool, change the"
                    + "\naddress there, and add --force to `mfsha adopt`.");
        }
        for (Assignment assignment : assignments) {
            if (assignment.generator().isPresent()) {
                Generator generator = assignment.generator().get();
                return Optional.of(generator.program() + " writes the virtual IP " + old + " into "
                        + shellWord(assignment.file()) + ", and would undo an edit of that file. Keep it from"
                        + " configuring the network:\n  " + generator.disablingCommand()
                        + "\nThen run `mfsha adopt`, which names the next step.");
            }
        }
        if (newAddress.isEmpty()) {
            String paths = assignments.stream()
                    .map(assignment -> shellWord(assignment.file()))
                    .distinct()
                    .collect(Collectors.joining(" "));
            return Optional.of("Remove the virtual IP " + old + " from " + paths + ", but not from the interface."
                    + "\nMake sure that this host gets its own address at boot.");
        }
        return Optional.of("Replace the virtual IP with this host's own address in its boot configuration."
                + " You need not apply the change:\n  "
                + assignments.stream()
                        .map(assignment -> command(assignment, newAddress.get().address()))
                        .collect(Collectors.joining(" && ")));
    }

    /** Leaves the other mentions of the virtual IP unchanged, such as a name server. */
    private String command(Assignment assignment, Inet4Address own) {
        String substitution =
                "s/\\b" + virtualIp.getHostAddress().replace(".", "\\.") + "\\b/" + own.getHostAddress() + "/g";
        String script = assignment.isOnlyMention()
                ? substitution
                : assignment.lines().stream().map(line -> line + substitution).collect(Collectors.joining(";"));
        return "sed -i '" + script + "' " + shellWord(assignment.file());
    }

    /** NetworkManager's files often have spaces in their names. */
    private static String shellWord(Path file) {
        String text = file.toString();
        return text.matches("[\\w/.-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
