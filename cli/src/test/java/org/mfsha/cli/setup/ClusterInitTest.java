package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how {@link ClusterInit} derives the configuration of the first node from minimal command-line options. */
final class ClusterInitTest {
    private static InitOptions options(Optional<String> virtualIp, List<String> candidates, List<String> witnesses) {
        return new InitOptions(Optional.empty(), candidates, witnesses, virtualIp, Optional.empty(), Map.of());
    }

    private static InitOptions routedOptions(String... candidates) {
        return new InitOptions(
                Optional.empty(),
                List.of(candidates),
                List.of(),
                Optional.of("10.78.0.1"),
                Optional.empty(),
                Map.of("INTERFACE", "lo"));
    }

    @Test
    void derivesSettingsFromHostNamesOfOtherNodes() throws Exception {
        var hostNetwork = FakeHostNetworks.host("m1", "10.77.0.11");
        assertThat(ClusterInit.settings(
                        hostNetwork, options(Optional.empty(), List.of("m2.example.org"), List.of("w1"))))
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "NODE_NAME", "m1",
                        "INTERFACE", "eth0",
                        "VIRTUAL_IP", "10.77.0.100/24",
                        "CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12",
                        "WITNESSES", "w1@10.77.0.21"));
    }

    @Test
    void acceptsRoutedVirtualIpOutsideSubnetsOfHost() throws Exception {
        assertThat(ClusterInit.settings(FakeHostNetworks.host("m1", "10.77.0.11"), routedOptions("m2")))
                .containsEntry("INTERFACE", "lo")
                .containsEntry("VIRTUAL_IP", "10.78.0.1/32")
                .containsEntry("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12");
    }

    @Test
    void acceptsSeveralRoutedVirtualIps() throws Exception {
        var extra = Map.of("INTERFACE", "lo, lo", "VIRTUAL_IP", "10.78.0.1/32, 10.79.0.1/32");
        var initOptions = new InitOptions(
                Optional.empty(), List.of("m2"), List.of(), Optional.of("10.78.0.1"), Optional.empty(), extra);

        assertThat(ClusterInit.settings(FakeHostNetworks.host("m1", "10.77.0.11"), initOptions))
                .containsAllEntriesOf(extra);
    }

    @Test
    void routedVirtualIpRequiresExplicitNodeAddressIfHostHasSeveral() throws Exception {
        var hostNetwork = FakeHostNetworks.host("m1", "172.17.0.1", "10.77.0.11");
        assertThatThrownBy(() -> ClusterInit.settings(hostNetwork, routedOptions("m2")))
                .hasMessageContaining("[172.17.0.1, 10.77.0.11]")
                .hasMessageContaining("--candidate m1@ADDRESS");
        assertThat(ClusterInit.settings(hostNetwork, routedOptions("m2", "m1@10.77.0.11")))
                .containsEntry("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12");
    }

    @Test
    void allowsNodeAddressesInDifferentSubnetThanVirtualIp() throws Exception {
        var hostNetwork = FakeHostNetworks.host("m1", "10.77.0.11", "10.79.0.11");
        assertThat(ClusterInit.settings(
                        hostNetwork, options(Optional.empty(), List.of("m1@10.79.0.11", "m2@10.79.0.12"), List.of())))
                .containsEntry("CANDIDATES", "m1@10.79.0.11, m2@10.79.0.12")
                .containsEntry("VIRTUAL_IP", "10.77.0.100/24");
    }

    @Test
    void usesOtherAddressAsNodeAddressIfHostAlreadyHasVirtualIp() throws Exception {
        var hostNetwork = FakeHostNetworks.host("m1", "10.77.0.100", "10.77.0.11");
        assertThat(ClusterInit.settings(hostNetwork, options(Optional.empty(), List.of("m2"), List.of())))
                .containsEntry("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12");
    }

    @Test
    void suggestsTwoRemediesIfVirtualIpIsOnlyAddressOfHost() {
        var hostNetwork = FakeHostNetworks.host("m1", "10.77.0.100");
        assertThatThrownBy(() -> ClusterInit.settings(hostNetwork, options(Optional.empty(), List.of("m2"), List.of())))
                .isInstanceOf(SetupException.class)
                .hasMessageContaining("--address ADDRESS")
                .hasMessageContaining("--virtual-ip");
    }

    @Test
    void rejectsVirtualIpInUseByAnotherHost() {
        var hostNetwork = FakeHostNetworks.host("m2", "10.77.0.12");
        Optional<String> addressInUse = Optional.of(FakeHostNetworks.ADDRESS_IN_USE.getHostAddress());
        assertThatThrownBy(() -> ClusterInit.settings(hostNetwork, options(addressInUse, List.of("w1"), List.of())))
                .hasMessageContaining("the address 10.77.0.66 is in use by another host (02:00:00:00:00:07)");
    }

    @Test
    void reportsAllProblemsTogether() {
        var hostNetwork = FakeHostNetworks.host("m1", "192.168.1.5");
        assertThatThrownBy(() -> ClusterInit.settings(
                        hostNetwork, options(Optional.of("10.77.0.100/24"), List.of("unknown"), List.of("localhost"))))
                .hasMessageContaining(
                        "10.77.0.100 is not in any subnet of this host, whose addresses are 192.168.1.5/24")
                .hasMessageContaining("unknown does not resolve")
                .hasMessageContaining("localhost does not resolve to the address of another host");
    }

    @Test
    void rejectsClusterWithoutSecondCandidate() {
        var hostNetwork = FakeHostNetworks.host("m1", "10.77.0.11");
        assertThatThrownBy(() -> ClusterInit.settings(hostNetwork, options(Optional.empty(), List.of(), List.of("w1"))))
                .hasMessageContaining("--candidate");
    }

    @Test
    void doesNotDuplicateFirstNodeIfListedAsCandidate() throws Exception {
        var hostNetwork = FakeHostNetworks.host("m1", "10.77.0.11");
        assertThat(ClusterInit.settings(
                        hostNetwork,
                        options(Optional.of("10.77.0.99"), List.of("m1@10.77.0.11", "b@10.77.0.13"), List.of())))
                .containsEntry("CANDIDATES", "m1@10.77.0.11, b@10.77.0.13")
                .containsEntry("VIRTUAL_IP", "10.77.0.99/24");
    }

    @Test
    void keepsMultipleAndIpv6AddressesAsSpecified() throws Exception {
        var initOptions = options(
                Optional.empty(), List.of("m2@10.77.0.12+fd00::12", "m1@10.77.0.11+fd00::11"), List.of("w1@fd00::21"));
        assertThat(ClusterInit.settings(FakeHostNetworks.host("m1", "10.77.0.11"), initOptions))
                .containsEntry("CANDIDATES", "m1@10.77.0.11+fd00::11, m2@10.77.0.12+fd00::12")
                .containsEntry("WITNESSES", "w1@fd00::21");
    }

    private static Map<String, String> withAddress(String hostName, Optional<String> address) throws SetupException {
        return ClusterInit.settings(
                FakeHostNetworks.host(hostName, "10.77.0.100"),
                new InitOptions(Optional.empty(), List.of("m2"), List.of(), Optional.empty(), address, Map.of()));
    }

    @Test
    void takesNewAddressFromOwnEntryUnlessItIsInUse() throws Exception {
        var network = FakeHostNetworks.host("new", "10.77.0.100");
        var unused = options(Optional.empty(), List.of("new@10.77.0.15", "m2"), List.of());
        var used = options(Optional.empty(), List.of("new@10.77.0.66", "m2"), List.of());

        assertThat(ClusterInit.settings(network, unused).get("CANDIDATES")).startsWith("new@10.77.0.15,");
        assertThatThrownBy(() -> ClusterInit.settings(network, used)).hasMessageContaining("10.77.0.66 is in use");
    }

    @Test
    void takesNewAddressFromOptionOrFromHostName() throws Exception {
        assertThat(withAddress("w1", Optional.of("10.77.0.11")).get("CANDIDATES"))
                .startsWith("w1@10.77.0.11,");
        assertThat(withAddress("w1", Optional.empty()).get("CANDIDATES")).startsWith("w1@10.77.0.21,");
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.77.0.100", "10.77.0.66", "10.77.0.0", "10.77.0.255", "10.78.0.11", "unknown"})
    void rejectsUnusableNewAddress(String address) {
        assertThatThrownBy(() -> withAddress("m1", Optional.of(address))).hasMessageContainingAll(address, "--address");
    }

    @ParameterizedTest
    @ValueSource(strings = {"root@m2", "10.77.0.12"})
    void rejectsSshDestinationAsNode(String spec) {
        var network = FakeHostNetworks.host("m1", "10.77.0.11");
        assertThatThrownBy(() -> ClusterInit.settings(network, options(Optional.empty(), List.of(spec), List.of())))
                .hasMessageStartingWith(spec + " does not name a node");
    }
}
