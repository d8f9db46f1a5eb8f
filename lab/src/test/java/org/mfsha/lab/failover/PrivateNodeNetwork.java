package org.mfsha.lab.failover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.mfsha.lab.Host;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/** Sets up a second network, with IPv4 and IPv6, for the cluster nodes or for other hosts. */
final class PrivateNodeNetwork {
    private static final String BRIDGE = "br1";

    private PrivateNodeNetwork() {}

    static String ipv4(Host host) {
        return host.address().replace("10.77.0.", "10.79.0.");
    }

    static String ipv6(Host host) {
        return host.address().replace("10.77.0.", "fd79::");
    }

    /**
     * Connects all nodes to the second network and updates their configuration files.
     *
     * @param addresses returns the addresses under which a node is listed in the configuration
     */
    static void add(Cluster cluster, Function<Host, String> addresses) throws IOException, InterruptedException {
        var nodes = cluster.lab().hosts().stream().filter(Host::hasAgent).toList();
        connect(cluster, nodes);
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
    static void connect(Cluster cluster, List<Host> hosts) throws IOException, InterruptedException {
        NetworkNamespace wire = cluster.lab().bridgeNamespace();
        wire.ip("link", "add", BRIDGE, "type", "bridge", "stp_state", "0", "forward_delay", "0", "mcast_snooping", "0");
        wire.ip("link", "set", BRIDGE, "up");
        for (Host host : hosts) {
            NetworkNamespace namespace = host.namespace();
            wire.ip(
                    "link",
                    "add",
                    port(host.name()),
                    "type",
                    "veth",
                    "peer",
                    "name",
                    "eth1",
                    "netns",
                    namespace.name());
            heal(cluster, host.name());
            namespace.ip("link", "set", "eth1", "up");
            namespace.ip("addr", "add", ipv4(host) + "/24", "dev", "eth1");
        }
    }

    /** Takes the link of a host in the second network down. */
    static void unplug(Cluster cluster, String host) throws IOException, InterruptedException {
        cluster.lab().bridgeNamespace().ip("link", "set", port(host), "down");
    }

    /**
     * Disconnects a host from the second network. Its interface keeps the carrier, so the host sees no link failure.
     */
    static void cut(Cluster cluster, String host) throws IOException, InterruptedException {
        cluster.lab().bridgeNamespace().ip("link", "set", port(host), "nomaster");
    }

    static void heal(Cluster cluster, String host) throws IOException, InterruptedException {
        cluster.lab().bridgeNamespace().ip("link", "set", port(host), "master", BRIDGE, "up");
    }

    private static String port(String host) {
        return host + "-nodes";
    }
}
