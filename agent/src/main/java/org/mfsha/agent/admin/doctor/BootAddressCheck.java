package org.mfsha.agent.admin.doctor;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;
import org.mfsha.moosefs.files.BoundedInput;

/**
 * Checks that the host's network configuration does not assign the virtual IP at boot. Such an entry is typically left
 * over on a host that had this address permanently before mfsha was installed.
 *
 * @param files the network configuration files that contain the virtual IP
 */
record BootAddressCheck(Inet4Address virtualIp, List<Path> files) implements Check {
    /**
     * The configuration directories of Debian's ifupdown, netplan, systemd-networkd, NetworkManager and Red Hat's
     * network scripts.
     */
    private static final List<String> CONFIG_DIRECTORIES = List.of(
            "etc/network",
            "etc/network/interfaces.d",
            "etc/netplan",
            "etc/systemd/network",
            "etc/NetworkManager/system-connections",
            "etc/sysconfig/network-scripts");

    BootAddressCheck {
        files = List.copyOf(files);
    }

    /**
     * Searches the network configuration files for the virtual IP.
     *
     * @param root the file system root, {@code /} except in tests
     */
    static BootAddressCheck of(Path root, Inet4Address virtualIp) throws IOException {
        // Do not match the address inside a longer address or in a comment.
        Pattern addressPattern =
                Pattern.compile("(?m)^[^#\n]*(?<![0-9.])" + Pattern.quote(virtualIp.getHostAddress()) + "(?![0-9.])");
        List<Path> files = new ArrayList<>();
        for (String relativePath : CONFIG_DIRECTORIES) {
            Path directory = root.resolve(relativePath);
            if (Files.isDirectory(directory)) {
                try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, Files::isRegularFile)) {
                    for (Path file : found) {
                        byte[] content = BoundedInput.read(file, HostMounts.MAX_FILE_BYTES);
                        if (addressPattern
                                .matcher(new String(content, StandardCharsets.ISO_8859_1))
                                .find()) {
                            files.add(file);
                        }
                    }
                }
            }
        }
        return new BootAddressCheck(virtualIp, files);
    }

    @Override
    public String subject() {
        return "network configuration";
    }

    @Override
    public List<Problem> findings() {
        return files.stream()
                .map(file -> ProblemId.BOOT_CONFIG.local(
                        file + " assigns the virtual IP " + virtualIp.getHostAddress() + " to this host at boot",
                        "after a reboot two hosts would have the virtual IP, and clients "
                                + "could reach the wrong one until the agent removes it",
                        "replace it in that file with this host's own address, or remove it if the host already gets"
                                + " that address at boot; do not remove it from the interface yet"))
                .toList();
    }
}
