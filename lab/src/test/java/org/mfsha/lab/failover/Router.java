package org.mfsha.lab.failover;

import java.io.IOException;
import java.util.List;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Simulates a network in which the virtual IP is reachable only through a router. The leader has the virtual IP on its
 * loopback interface, and all hosts that are not candidates send their packets for it to this router.
 */
record Router(NetworkNamespace namespace) {
    static final String ADDRESS = "10.77.0.1";
    static final String VIRTUAL_IP_CIDR = Cluster.VIRTUAL_IP + "/32";

    /** Adds the router to the network of a cluster that has not been started yet. */
    static Router addTo(Cluster cluster) throws IOException, InterruptedException {
        var router = new Router(cluster.lab().bridgeNamespace());
        NetworkNamespace wire = router.namespace;
        // Otherwise the bridge uses the MAC address of one of its ports, and changes it when that port is disconnected.
        wire.ip("link", "set", "br0", "address", "02:00:00:00:00:01");
        wire.ip("addr", "add", ADDRESS + "/24", "dev", "br0");
        run(wire, "echo 1 >/proc/sys/net/ipv4/ip_forward");
        run(wire, "echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects");
        cluster.setOnCandidates("INTERFACE", "lo");
        cluster.setOnCandidates("VIRTUAL_IP", VIRTUAL_IP_CIDR);
        for (Host host : cluster.lab().hosts()) {
            if (host.kind() == HostKind.CANDIDATE) {
                // The candidates are on the same link, and would otherwise reply to ARP requests for the virtual IP on
                // an interface that does not have it.
                run(host.namespace(), "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore");
            } else {
                host.namespace().ip("route", "add", VIRTUAL_IP_CIDR, "via", ADDRESS);
            }
        }
        return router;
    }

    private static void run(NetworkNamespace target, String script) throws IOException, InterruptedException {
        Commands.run(target.inside(List.of("sh", "-ec", script)));
    }

    /** Returns the next hops of the router's routes to the virtual IP. */
    List<String> nextHops() throws IOException, InterruptedException {
        return namespace
                .ip("route", "show", VIRTUAL_IP_CIDR)
                .lines()
                .map(line -> line.replaceFirst(".* via (\\S+).*", "$1"))
                .toList();
    }
}
