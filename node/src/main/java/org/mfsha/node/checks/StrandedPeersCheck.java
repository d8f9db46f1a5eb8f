package org.mfsha.node.checks;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpConnections.Connection;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Finds the clients and chunkservers that connect to an unmanaged mfsmaster on this host through an address other than
 * the virtual IP. An mfsmaster started by mfsha accepts them only on the virtual IP, so they would hang after the
 * adoption. Also finds the metaloggers that the firewall would then refuse.
 *
 * @param peers one line per peer, such as {@code client 10.0.0.7 connects to 10.0.0.1}
 */
public record StrandedPeersCheck(List<String> peers, Inet4Address virtualIp) implements Check {
    /** Copies the list. */
    public StrandedPeersCheck {
        peers = List.copyOf(peers);
    }

    /** Reads this host's TCP connections. A peer that is disconnected at this moment is not found. */
    public static StrandedPeersCheck of(Config config) throws IOException {
        Set<Integer> ports = config.master().ports().all();
        return of(
                TcpConnections.established(
                        Path.of("/proc/thread-self"),
                        connection -> ports.contains(connection.local().getPort())),
                config.master().ports(),
                config.virtualIpAddresses(),
                config.metadataReaders());
    }

    public static StrandedPeersCheck of(
            List<Connection> connections,
            MasterPorts ports,
            List<Inet4Address> virtualIps,
            List<Subnet> metadataReaders) {
        Map<Integer, String> kinds = Map.of(
                ports.clients(), "client", ports.chunkservers(), "chunkserver", ports.metaloggers(), "metalogger");
        Map<String, Long> counts = connections.stream()
                .filter(connection -> kinds.containsKey(connection.local().getPort())
                        && (connection.local().getPort() == ports.metaloggers()
                                ? !isAllowed(connection, metadataReaders)
                                : virtualIps.stream()
                                        .limit(connection.local().getPort() == ports.clients() ? virtualIps.size() : 1)
                                        .noneMatch(connection.local().getAddress()::equals)))
                .collect(Collectors.groupingBy(
                        connection -> kinds.get(connection.local().getPort()) + " "
                                + connection.remote().getAddress().getHostAddress() + " connects to "
                                + connection.local().getAddress().getHostAddress(),
                        TreeMap::new,
                        Collectors.counting()));
        return new StrandedPeersCheck(
                counts.entrySet().stream()
                        .map(peer -> peer.getKey() + (peer.getValue() > 1 ? " (" + peer.getValue() + " times)" : ""))
                        .toList(),
                virtualIps.getFirst());
    }

    private static boolean isAllowed(Connection metalogger, List<Subnet> metadataReaders) {
        InetAddress source = metalogger.remote().getAddress();
        return source.isLoopbackAddress()
                || source.equals(metalogger.local().getAddress())
                || metadataReaders.stream().anyMatch(subnet -> subnet.contains(source));
    }

    @Override
    public String subject() {
        return "connections to the unmanaged mfsmaster";
    }

    @Override
    public List<Problem> findings() {
        return peers.isEmpty()
                ? List.of()
                : List.of(ProblemId.WRONG_ADDRESS.local(
                        "some clients or chunkservers do not use the virtual IP " + virtualIp.getHostAddress()
                                + ", or some metaloggers are not listed in METALOGGERS",
                        "they will hang after the adoption, because mfsmaster "
                                + "then listens only on the virtual IP:\n" + String.join("\n", peers),
                        "remount these clients with -H " + virtualIp.getHostAddress()
                                + ", and set MASTER_HOST on these chunkservers to the same address; "
                                + "add these metaloggers to METALOGGERS in mfsha.cfg"));
    }
}
