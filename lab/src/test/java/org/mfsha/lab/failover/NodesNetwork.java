package org.mfsha.lab.failover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.mfsha.lab.Host;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/** Another switch, to which only the nodes are connected, with IPv4 and IPv6. */
final class NodesNetwork {
    private static final String BRIDGE = "br1";

    private NodesNetwork() {}

    static String ipv4(Host host) {
        return host.address().replace("10.77.0.", "10.79.0.");
    }

    static String ipv6(Host host) {
        return host.address().replace("10.77.0.", "fd79::");
    }

    /** @param addresses what the configurations shall say of each node */
    static void add(Cluster cluster, Function<Host, String> addresses) throws IOException, InterruptedException {
        NetworkNamespace wire = cluster.lab().wire();
        wire.ip("link", "add", BRIDGE, "type", "bridge", "stp_state", "0", "forward_delay", "0", "mcast_snooping", "0");
        wire.ip("link", "set", BRIDGE, "up");
        var nodes = cluster.lab().hosts().stream().filter(Host::hasAgent).toList();
        for (Host host : nodes) {
            NetworkNamespace own = host.namespace();
            wire.ip("link", "add", port(host.name()), "type", "veth", "peer", "name", "eth1", "netns", own.name());
            heal(cluster, host.name());
            own.ip("link", "set", "eth1", "up");
            own.ip("addr", "add", ipv4(host) + "/24", "dev", "eth1");
            if (addresses.apply(host).contains(ipv6(host))) {
                Commands.run(own.inside(
                        List.of("sysctl", "net.ipv6.conf.eth1.disable_ipv6=0", "net.ipv6.conf.lo.disable_ipv6=0")));
                own.ip("addr", "add", ipv6(host) + "/64", "dev", "eth1");
            }
            Path cfg = host.etc("mfsha.cfg");
            for (Host node : nodes) {
                Files.writeString(
                        cfg, Files.readString(cfg).replace("@" + node.address(), "@" + addresses.apply(node)));
            }
        }
    }

    /** The host keeps its carrier, and notices nothing. */
    static void cut(Cluster cluster, String host) throws IOException, InterruptedException {
        cluster.lab().wire().ip("link", "set", port(host), "nomaster");
    }

    static void heal(Cluster cluster, String host) throws IOException, InterruptedException {
        cluster.lab().wire().ip("link", "set", port(host), "master", BRIDGE, "up");
    }

    private static String port(String host) {
        return host + "-nodes";
    }
}
