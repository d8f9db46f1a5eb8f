package org.mfsha.node.config;

import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.AddressRemap;
import org.mfsha.node.config.Host.AssignedAddress;

/**
 * Decides with which addresses a chunkserver may register. At a virtual IP, clients reach the chunkserver on whichever
 * host has that address. Performs no I/O.
 */
public final class ChunkserverAddresses {
    private ChunkserverAddresses() {}

    /** Returns the virtual IPs in their order, followed by the addresses that mfsmaster would translate into them. */
    public static List<Inet4Address> moving(List<Inet4Address> virtualIps, AddressRemap remap) {
        Stream<Inet4Address> originals =
                virtualIps.stream().map(each -> Inet4Address.ofLiteral(remap.original(each.getHostAddress())));
        return Stream.concat(virtualIps.stream(), originals).distinct().toList();
    }

    /**
     * Returns the numbers, from 1, of the lines of mfsipmap.cfg that give clients a virtual IP in place of a
     * chunkserver's address (csipmap.c, csipmap_parseline; 4.59.2).
     */
    public static List<Integer> movingMappings(String ipMap, List<Inet4Address> virtualIps) {
        List<String> lines = ipMap.lines()
                .map(line -> line.replaceFirst("#.*", "").replaceAll("\\s", ""))
                .toList();
        return IntStream.rangeClosed(1, lines.size())
                .filter(number -> virtualIps.stream()
                        .anyMatch(each -> lines.get(number - 1).endsWith(":" + each.getHostAddress())))
                .boxed()
                .toList();
    }

    /**
     * Returns the address from which this host connects to the first virtual IP while another host has it. Returns
     * empty if several are possible, because clients may be unable to reach the wrong one.
     *
     * @param assigned the addresses of this host's interfaces
     */
    public static Optional<Inet4Address> own(Node self, List<Inet4Address> virtualIps, List<AssignedAddress> assigned) {
        List<AssignedAddress> permanent = assigned.stream()
                .filter(each -> !each.address().isLoopbackAddress() && !virtualIps.contains(each.address()))
                .toList();
        List<AssignedAddress> inSubnet = permanent.stream()
                .filter(each -> each.subnetContains(virtualIps.getFirst()))
                .toList();
        List<AssignedAddress> possible = inSubnet.isEmpty() ? permanent : inSubnet;
        return inSubnet.stream()
                .filter(each -> self.hasAddress(each.address()))
                .findFirst()
                .or(() -> possible.size() == 1 ? Optional.of(possible.getFirst()) : Optional.empty())
                .map(AssignedAddress::address);
    }
}
