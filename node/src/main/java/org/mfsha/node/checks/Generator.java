package org.mfsha.node.checks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A program that writes a host's network configuration, and would undo an operator's edit. */
public enum Generator {
    /** Disabled as in "Network configuration" of cloud-init's manual. */
    CLOUD_INIT(
            "cloud-init",
            "mkdir -p /etc/cloud/cloud.cfg.d && echo 'network: {config: disabled}'"
                    + " >/etc/cloud/cloud.cfg.d/99-disable-network-config.cfg"),
    /** Disabled as in "Guest Operating System Configuration" of pct(1). */
    PROXMOX("Proxmox VE", "touch /etc/network/.pve-ignore.interfaces");

    private static final Pattern CLOUD_INIT_HEADER = Pattern.compile("(?i)#.*(cloud-init|by the datasource)");
    private static final Pattern NETWORK_DISABLED =
            Pattern.compile("(?m)^[\"']?network[\"']?\\s*+:[\\s{]*+[\"']?config[\"']?\\s*+:\\s*+[\"']?disabled");

    private final String program;
    private final String disablingCommand;

    Generator(String program, String disablingCommand) {
        this.program = program;
        this.disablingCommand = disablingCommand;
    }

    /** Returns the program that has written a file with these lines, unless the operator has disabled it since. */
    static Optional<Generator> of(Path root, Path file, List<String> lines) throws IOException {
        boolean isFromCloudInit = file.getFileName().toString().contains("cloud-init")
                || lines.stream()
                        .anyMatch(line -> CLOUD_INIT_HEADER.matcher(line).lookingAt());
        if (isFromCloudInit && !isCloudInitDisabled(root)) {
            return Optional.of(CLOUD_INIT);
        }
        Path hosts = root.resolve("etc/hosts");
        boolean isFromProxmox = file.equals(root.resolve("etc/network/interfaces"))
                && Files.notExists(file.resolveSibling(".pve-ignore.interfaces"))
                && Files.isRegularFile(hosts)
                && Assignment.read(hosts).contains("# --- BEGIN PVE ---");
        return isFromProxmox ? Optional.of(PROXMOX) : Optional.empty();
    }

    private static boolean isCloudInitDisabled(Path root) throws IOException {
        List<Path> files = new ArrayList<>(Assignment.expand(root, "etc/cloud/cloud.cfg"));
        files.addAll(Assignment.expand(root, "etc/cloud/cloud.cfg.d/*.cfg"));
        for (Path file : files) {
            if (NETWORK_DISABLED
                    .matcher(String.join("\n", Assignment.read(file)))
                    .find()) {
                return true;
            }
        }
        return Files.exists(root.resolve("etc/cloud/cloud-init.disabled"));
    }

    public String program() {
        return program;
    }

    /** Returns the shell command after which the program leaves the network configuration alone. */
    public String disablingCommand() {
        return disablingCommand;
    }
}
