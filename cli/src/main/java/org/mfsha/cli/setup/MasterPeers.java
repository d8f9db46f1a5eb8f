package org.mfsha.cli.setup;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;

/** Lists the hosts that are connected to the unmanaged mfsmaster on this host. */
final class MasterPeers {
    private MasterPeers() {}

    /** Returns the metaloggers that the agent's firewall would refuse. */
    static List<String> unlistedMetaloggers(Config config) throws IOException {
        return find(
                config.master().ports().metaloggers(),
                peer -> config.metadataReaders().stream().noneMatch(subnet -> subnet.contains(peer)));
    }

    /** Returns the chunkservers that the setup does not change, because they are not on nodes. */
    static List<String> chunkserversOutsideCluster(Config config) throws IOException {
        return find(
                config.master().ports().chunkservers(),
                peer -> !config.cluster().hasNodeAt(peer));
    }

    private static List<String> find(int port, Predicate<InetAddress> filter) throws IOException {
        return TcpConnections.established(
                        Path.of("/proc/self"), each -> each.local().getPort() == port)
                .stream()
                .map(connection -> connection.remote().getAddress())
                .distinct()
                .filter(peer -> !peer.isLoopbackAddress() && !Host.local().hasAddress(peer) && filter.test(peer))
                .map(InetAddress::getHostAddress)
                .sorted()
                .toList();
    }
}
