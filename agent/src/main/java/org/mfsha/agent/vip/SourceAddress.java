package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.config.VirtualIpConfig;

/** Keeps the connections of local mounts and chunkservers off the virtual IPs, which can move. Thread-safe. */
public final class SourceAddress {
    private final List<VirtualIpConfig> configs;
    private final MasterEndpoint endpoint;

    /** Changes nothing yet. */
    public SourceAddress(List<VirtualIpConfig> configs, MasterEndpoint endpoint) {
        this.configs = configs;
        this.endpoint = endpoint;
    }

    /** Makes this host's new connections use its own address as their source, even while it has a virtual IP. */
    public void preferOwnAddress() throws IOException {
        for (VirtualIpConfig each : configs) {
            try (var socket = new DatagramSocket()) {
                // This sends nothing.
                socket.connect(new InetSocketAddress(each.address(), HostAnnouncements.DISCARD_PORT));
                if (socket.getLocalAddress().equals(each.address()) && hasOwnAddressBeside(each)) {
                    InterfaceAddresses.makeSecondary(each.interfaceName(), each.address(), each.prefixLength());
                    resetDataConnectionsFrom(each.address());
                }
            }
        }
    }

    /** MooseFS reuses idle connections (conncache.c). A write on one that has lost its address would wait for 80 s. */
    private void resetDataConnectionsFrom(Inet4Address source) throws IOException {
        try (MasterProbe master = MasterProbe.connect(endpoint.clientEndpoint(), Duration.ofSeconds(1))) {
            var servers = master.chunkservers().servers().stream()
                    .map(Chunkserver::socketAddress)
                    .toList();
            for (var entry : TcpConnections.entries(
                    each -> each.local().getAddress().equals(source) && servers.contains(each.remote()))) {
                var _ = TcpConnections.reset(entry.connection());
            }
        }
    }

    /** Without a further address in the subnet, the kernel would also remove the routes through it. */
    private static boolean hasOwnAddressBeside(VirtualIpConfig virtualIp) {
        var subnet = new Subnet(virtualIp.address(), virtualIp.prefixLength());
        return Host.local().addresses().stream()
                        .filter(own -> own.interfaceName().equals(virtualIp.interfaceName()))
                        .filter(own -> own.prefixLength() == subnet.prefixLength() && subnet.contains(own.address()))
                        .count()
                > 1;
    }
}
