package org.mfsha.linux.net;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The IPv4 networks behind this host, such as a container bridge: directly connected networks on interfaces that lead
 * neither to the clients' network nor to a router. Their traffic to other hosts is usually masqueraded, but their
 * traffic to a local address is not. Immutable.
 */
public record HostedNetworks(List<Subnet> subnets) {
    private static final int RTF_GATEWAY = 0x2;

    /** Copies the list. */
    public HostedNetworks {
        subnets = List.copyOf(subnets);
    }

    /**
     * An IPv4 network; both numbers have the first octet in their highest bits. {@link #toString} returns CIDR
     * notation.
     */
    public record Subnet(int address, int mask) {
        /** Returns whether an IPv4 address is in this network. */
        public boolean contains(InetAddress host) {
            return (ByteBuffer.wrap(host.getAddress()).getInt() & mask) == address;
        }

        @Override
        public String toString() {
            return (address >>> 24) + "." + (address >>> 16 & 0xff) + "." + (address >>> 8 & 0xff) + "."
                    + (address & 0xff) + "/" + Integer.bitCount(mask);
        }
    }

    private record Route(String interfaceName, Subnet destination, boolean leadsToRouter) {}

    /**
     * Reads the main routing table (route(8), /proc/net/route).
     *
     * @param clientsInterfaces the interfaces of the virtual IP
     */
    public static HostedNetworks read(List<String> clientsInterfaces) throws IOException {
        List<Route> routes = Files.readAllLines(Path.of("/proc/thread-self/net/route")).stream()
                .skip(1)
                .map(HostedNetworks::parse)
                .toList();
        Set<String> uplinks = routes.stream()
                .filter(Route::leadsToRouter)
                .map(Route::interfaceName)
                .collect(Collectors.toSet());
        return new HostedNetworks(routes.stream()
                .filter(route -> !route.interfaceName().equals("*")) // Blackhole and unreachable routes.
                .filter(route -> !clientsInterfaces.contains(route.interfaceName()))
                .filter(route -> !uplinks.contains(route.interfaceName()))
                .map(Route::destination)
                .toList());
    }

    /** The columns are Iface, Destination, Gateway, Flags, RefCnt, Use, Metric and Mask. */
    private static Route parse(String line) {
        String[] fields = line.split("\\s+", -1);
        var destination = new Subnet(number(fields[1]), number(fields[7]));
        boolean hasGateway = (Integer.parseInt(fields[3], 16) & RTF_GATEWAY) != 0;
        return new Route(fields[0], destination, hasGateway || destination.mask() == 0);
    }

    private static int number(String hex) {
        int value = Integer.parseUnsignedInt(hex, 16);
        return ByteOrder.nativeOrder() == ByteOrder.BIG_ENDIAN ? value : Integer.reverseBytes(value);
    }

    /** Returns the hosted network that contains an IPv4 address; empty for any other address. */
    public Optional<Subnet> of(InetAddress host) {
        return subnets.stream().filter(subnet -> subnet.contains(host)).findFirst();
    }
}
