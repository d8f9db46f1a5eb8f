package org.mfsha.agent.admin.doctor;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Host.AssignedAddress;
import org.mfsha.agent.master.PendingAdoption;

/**
 * Describes how the operator must edit the boot configuration of the master's host before the virtual IP may move.
 *
 * @param files the network configuration files that contain the virtual IP
 * @param newAddress the host's new address, which {@code mfsha init} has recorded, if no such file contains it yet
 */
public record BootEdit(Inet4Address virtualIp, List<Path> files, Optional<AssignedAddress> newAddress) {
    /** Returns the instructions for this host, or empty if its boot configuration needs no edit. */
    public static Optional<String> required(Config config) throws IOException {
        List<String> instructions = new ArrayList<>();
        for (Inet4Address virtualIp : config.virtualIpAddresses()) {
            Optional<AssignedAddress> newAddress = Optional.empty();
            for (AssignedAddress added : PendingAdoption.of(config).addresses()) {
                if (config.cluster().self().hasAddress(added.address())
                        && added.subnetContains(virtualIp)
                        && filesWith(added.address()).isEmpty()) {
                    newAddress = Optional.of(added);
                }
            }
            new BootEdit(virtualIp, filesWith(virtualIp), newAddress)
                    .instruction()
                    .ifPresent(instructions::add);
        }
        return instructions.stream().reduce((first, second) -> first + "\n" + second);
    }

    /** Returns the network configuration files of this host that contain an address. */
    public static List<Path> filesWith(Inet4Address address) throws IOException {
        return BootAddressCheck.of(Path.of("/"), address).files();
    }

    /** Returns the instruction, with any command on a line of its own, or empty if no edit is needed. */
    Optional<String> instruction() {
        String old = virtualIp.getHostAddress();
        if (files.isEmpty()) {
            return newAddress.map(own -> "Make this host get the address " + own.text() + " at boot, instead of " + old
                    + ".\nmfsha finds neither address in the usual files. If you use DHCP or another tool, change the"
                    + "\naddress there, and add --force to `mfsha adopt`.");
        }
        String paths = files.stream().sorted().map(BootEdit::shellWord).collect(Collectors.joining(" "));
        return Optional.of(newAddress
                .map(own -> "Replace the virtual IP with this host's own address in its boot configuration."
                        + " You need not apply the change:\n  sed -i 's/\\b" + old.replace(".", "\\.") + "\\b/"
                        + own.address().getHostAddress() + "/g' " + paths)
                .orElse("Remove the virtual IP " + old + " from " + paths + ", but not from the interface."
                        + "\nMake sure that this host gets its own address at boot."));
    }

    /** NetworkManager's files often have spaces in their names. */
    private static String shellWord(Path file) {
        String text = file.toString();
        return text.matches("[\\w/.-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
