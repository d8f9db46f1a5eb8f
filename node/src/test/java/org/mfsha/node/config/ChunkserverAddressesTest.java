package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.config.AddressRemap;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.config.Host.AssignedAddress;

final class ChunkserverAddressesTest {
    private static final List<Inet4Address> VIRTUAL_IPS =
            List.of(Inet4Address.ofLiteral("10.77.0.100"), Inet4Address.ofLiteral("10.79.0.100"));

    private static Optional<String> own(String node, String... assigned) {
        List<AssignedAddress> addresses = Stream.concat(Stream.of("127.0.0.1/8", "10.77.0.100/32"), Stream.of(assigned))
                .map(cidr -> AssignedAddress.parse(cidr + " dev eth0"))
                .toList();
        return ChunkserverAddresses.own(
                        new Node("m1", Addresses.parse(node), NodeKind.CANDIDATE), VIRTUAL_IPS, addresses)
                .map(Inet4Address::getHostAddress);
    }

    @Test
    void addressesThatAreRemappedToAVirtualIpMoveToo() {
        AddressRemap remap = AddressRemap.of(MasterConfigFile.parse(
                "REMAP_BITS = 24\nREMAP_SOURCE_IP_CLASS = 192.168.1.0\nREMAP_DESTINATION_IP_CLASS = 10.79.0.0"));

        assertThat(ChunkserverAddresses.moving(VIRTUAL_IPS, AddressRemap.NONE)).isEqualTo(VIRTUAL_IPS);
        assertThat(ChunkserverAddresses.moving(VIRTUAL_IPS, remap))
                .extracting(Inet4Address::getHostAddress)
                .containsExactly("10.77.0.100", "10.79.0.100", "192.168.1.100");
    }

    @Test
    void ownAddressIsThatOfTheNodeAmongSeveralInTheSubnet() {
        assertThat(own("10.77.0.11", "10.77.0.101/24", "10.77.0.11/24")).contains("10.77.0.11");
    }

    @Test
    void ownAddressIsNotInThePrivateClusterNetwork() {
        assertThat(own("192.168.7.11", "192.168.7.11/24", "10.77.0.11/24")).contains("10.77.0.11");
    }

    @Test
    void ownAddressBesideARoutedVirtualIpIsKnownOnlyIfTheHostHasNoOther() {
        assertThat(own("10.1.0.11", "10.1.0.11/24", "10.79.0.100/32")).contains("10.1.0.11");
        assertThat(own("10.1.0.11", "10.1.0.11/24", "10.2.0.11/24")).isEmpty();
    }

    @Test
    void onlyMappingsToAVirtualIpAreFound() {
        String ipMap = """
                10.79.0.100
                10.77.0.100 : 10.79.0.11
                # 10.77.0.11 : 10.79.0.100
                10.77.0.12 : 110.79.0.100
                10.77.0.11 :\t10.79.0.100 # m1
                """;

        assertThat(ChunkserverAddresses.movingMappings(ipMap, VIRTUAL_IPS)).containsExactly(5);
    }
}
