package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/** Sets up a second network, with IPv4 and IPv6, for the cluster nodes or for other hosts. */
public final class PrivateNodeNetwork {
    private static final String BRIDGE = "br1";

    private PrivateNodeNetwork() {}

    /** Returns a host's IPv4 address in the second network. */
    public static String ipv4(Host host) {
        return host.address().replace("10.77.0.", "10.79.0.");
    }

    /** Returns a host's IPv6 address in the second network. */
    public static String ipv6(Host host) {
        return host.address().replace("10.77.0.", "fd79::");
    }

    /**
     * Connects all nodes to the second network and updates their configuration files.
     *
     * @param addresses returns the addresses under which a node is listed in the configuration
     */
    public static void add(Lab lab, Function<Host, String> addresses) throws IOException, InterruptedException {
        var nodes = lab.hosts().stream().filter(Host::hasAgent).toList();
        connect(lab, nodes);
        for (Host host : nodes) {
            if (addresses.apply(host).contains(ipv6(host))) {
                Commands.run(host.namespace()
                        .inside(List.of(
                                "sysctl", "net.ipv6.conf.eth1.disable_ipv6=0", "net.ipv6.conf.lo.disable_ipv6=0")));
                host.namespace().ip("addr", "add", ipv6(host) + "/64", "dev", "eth1");
            }
            Path cfg = host.etc("mfsha.cfg");
            for (Host node : nodes) {
                Files.writeString(
                        cfg, Files.readString(cfg).replace("@" + node.address(), "@" + addresses.apply(node)));
            }
        }
    }

    /** Creates the second network, and connects the given hosts to it with their {@link #ipv4} addresses on eth1. */
    public static void connect(Lab lab, List<Host> hosts) throws IOException, InterruptedException {
        NetworkNamespace wire = lab.bridgeNamespace();
        wire.ip("link", "add", BRIDGE, "type", "bridge", "stp_state", "0", "forward_delay", "0", "mcast_snooping", "0");
        wire.ip("link", "set", BRIDGE, "up");
        for (Host host : hosts) {
            NetworkNamespace namespace = host.namespace();
            wire.ip(
                    "link",
                    "add",
                    link(host).device(),
                    "type",
                    "veth",
                    "peer",
                    "name",
                    "eth1",
                    "netns",
                    namespace.name());
            link(host).heal();
            Files.createFile(host.directory().resolve(BRIDGE));
            namespace.ip("link", "set", "eth1", "up");
            namespace.ip("addr", "add", ipv4(host) + "/24", "dev", "eth1");
        }
    }

    /** Returns the link of a host in the second network. */
    public static Link link(Host host) {
        return new Link(host, host.name() + "-nodes", BRIDGE);
    }

    /** Returns whether a host has an interface in the second network. */
    public static boolean has(Host host) {
        return Files.exists(host.directory().resolve(BRIDGE));
    }
}
