package org.mfsha.cli.setup;

import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.node.config.Host;

/** Creates fake {@link HostNetwork} instances for the setup tests. */
final class FakeHostNetworks {
    private static final Map<String, String> HOST_ADDRESSES = Map.of(
            "mfsmaster", "10.77.0.100",
            "m2", "10.77.0.12",
            "m2.example.org", "10.77.0.12",
            "w1", "10.77.0.21",
            "localhost", "127.0.0.1");

    /** An address that another host on the network is using. */
    static final Inet4Address ADDRESS_IN_USE = Inet4Address.ofLiteral("10.77.0.66");

    private FakeHostNetworks() {}

    /** Returns a host with the given addresses on eth0, in a network where a few fixed host names resolve. */
    static HostNetwork host(String name, String... addresses) {
        List<Host.AssignedAddress> assigned = List.of(addresses).stream()
                .map(address -> new Host.AssignedAddress("eth0", Inet4Address.ofLiteral(address), 24))
                .toList();
        return new HostNetwork(
                name,
                new StubHost(assigned),
                hostName -> Optional.ofNullable(HOST_ADDRESSES.get(hostName))
                        .or(() -> Optional.of(hostName).filter(text -> text.matches("[0-9.]+")))
                        .map(Inet4Address::ofLiteral),
                (address, _) -> address.equals(ADDRESS_IN_USE) ? Optional.of("02:00:00:00:00:07") : Optional.empty());
    }

    private record StubHost(List<AssignedAddress> addresses) implements Host {
        @Override
        public boolean hasInterface(String name) {
            return name.equals("eth0");
        }

        @Override
        public boolean hasOtherArp(String interfaceName) {
            return false;
        }

        @Override
        public boolean isDirectory(Path path) {
            return true;
        }

        @Override
        public boolean isExecutable(Path file) {
            return true;
        }

        @Override
        public boolean isReadable(Path file) {
            return true;
        }

        @Override
        public boolean isAccessibleToOthers(Path file) {
            return false;
        }
    }
}
