package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.mfsha.lab.system.Commands;

/**
 * The network configuration of a lab's candidates, as users have it. A profile is applied whenever a host boots
 * ({@code lab/src/main/sh/host-profile}).
 */
public enum HostProfile {
    /** One interface and no firewall. */
    PLAIN,
    /** A bridge with bridge netfilter, on a bond if the kernel has bonds, and a stateful firewall. */
    PROXMOX,
    /** NAT, masquerading of the whole network, and a reload that flushes the ruleset. */
    DOCKER,
    /** Needs {@code scripts/setup --profiles}. */
    UFW,
    /** Needs {@code scripts/setup --profiles}. */
    FIREWALLD,
    /** systemd-networkd, which deletes foreign addresses and routing rules when it is restarted. */
    NETWORKD,
    /** The cluster adopts a running master, whose only address becomes the virtual IP. */
    SINGLE_ADDRESS;

    /** Assigns this profile to the candidates. Must be called before they start. */
    public void assign(Lab lab) throws IOException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            Files.writeString(host.etc("profile"), name());
        }
    }

    static HostProfile of(Host host) throws IOException {
        return Files.exists(host.etc("profile")) ? valueOf(Files.readString(host.etc("profile"))) : PLAIN;
    }

    /** Reloads the host's firewall, or restarts its network service. */
    public static void reload(Lab lab, String host) throws IOException, InterruptedException {
        run(lab.spec(), lab.host(host), "reload");
    }

    static void boot(LabSpec spec, Host host) throws IOException, InterruptedException {
        run(spec, host, "boot");
    }

    private static void run(LabSpec spec, Host host, String action) throws IOException, InterruptedException {
        HostProfile profile = of(host);
        if (profile != PLAIN && profile != SINGLE_ADDRESS) {
            List<String> command = new ArrayList<>(List.of(
                    "unshare",
                    "--mount",
                    LabNames.root().resolve("lab/src/main/sh/host-profile").toString(),
                    profile.name().toLowerCase(Locale.ROOT),
                    action,
                    host.directory().resolve("profile").toString(),
                    host.address() + LabNetwork.PREFIX_LENGTH));
            spec.ports().all().forEach(port -> command.add(port.toString()));
            ChunkserverInstance.on(host).forEach(instance -> command.add(String.valueOf(instance.port())));
            Commands.run(host.namespace().inside(command));
        }
    }
}
