package org.mfsha.linux.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Await;
import org.mfsha.linux.Network;

/** Tests the guard when other programs add or remove the virtual IP or the node address. */
@Tag("moosefs")
class GuardAddressIT extends GuardFixture {
    private static final String NODE_ADDRESS = "10.0.0.1";

    /** With this setting, a successful bind does not show that the host has an address. */
    @BeforeEach
    void allowNonlocalBind() throws Exception {
        Network.run("ip", "netns", "exec", network.server(), "sysctl", "-w", "net.ipv4.ip_nonlocal_bind=1");
    }

    @Test
    void restoresVirtualIpAfterExternalRemoval() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-restored");
            assertThat(hasVirtualIp()).isTrue();
        }
    }

    /** Simulates a restart of the host's networking. The leader can reach its standbys only from the node address. */
    @Test
    void stopsServingWhileNodeAddressIsMissing() throws Exception {
        try (Guard guard = Guard.startWithNodeAddress(network, NODE_ADDRESS, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "flush", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-missing");
            guard.awaitChildStopped();
            assertThat(guard.isQuietFor(300)).isTrue();
            assertThat(hasVirtualIp()).isFalse();

            network.ip(network.server(), "addr", "add", NODE_ADDRESS + "/24", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-restored");
            Await.until("the child is running", () -> !guard.childIsStopped());
            assertVirtualIpIsListedAfter(NODE_ADDRESS);
        }
    }

    @Test
    void removesVirtualIpWithNodeAddressAndRestoresItAsSecondaryAddress() throws Exception {
        try (Guard guard = Guard.startWithNodeAddress(network, NODE_ADDRESS, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "del", NODE_ADDRESS + "/24", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-missing");
            Await.until("the virtual IP is removed", () -> !hasVirtualIp());

            network.ip(network.server(), "addr", "add", NODE_ADDRESS + "/24", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-restored");
            assertVirtualIpIsListedAfter(NODE_ADDRESS);
        }
    }

    /**
     * Asserts that the virtual IP is listed after the node address. Otherwise the host would use the virtual IP as the
     * source address of outgoing connections.
     */
    private void assertVirtualIpIsListedAfter(String nodeAddress) throws Exception {
        assertThat(network.ip(network.server(), "-o", "-4", "addr", "show", "dev", "e0"))
                .containsSubsequence(nodeAddress + "/", Network.VIRTUAL_IP + "/");
    }

    @Test
    void addsRestoresAndFencesAllVirtualIpsTogetherDespiteMissingInterface() throws Exception {
        List<String> more = List.of(
                "--interface",
                "missing0",
                "--address",
                "10.1.0.100/24",
                "--interface",
                "lo",
                "--address",
                "10.2.0.100/32");
        try (Guard guard = Guard.startWithMoreAddresses(network, more, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "del", "10.2.0.100/32", "dev", "lo");
            assertThat(guard.nextEvent()).isEqualTo("address-restored");
            assertThat(network.hasAddress(network.server(), "10.2.0.100")).isTrue();

            guard.expireLease();
            assertThat(hasVirtualIp()).isFalse();
            assertThat(network.hasAddress(network.server(), "10.2.0.100")).isFalse();
        }
    }

    @Test
    void acceptsNodeAddressOnAnyInterface() throws Exception {
        network.ip(network.server(), "addr", "add", "10.1.0.1/32", "dev", "lo");
        try (Guard guard = Guard.startWithNodeAddress(network, "10.1.0.1", SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "del", "10.1.0.1/32", "dev", "lo");
            assertThat(guard.nextEvent()).isEqualTo("address-missing");
            guard.awaitChildStopped();

            network.ip(network.server(), "addr", "add", "10.1.0.1/32", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-restored");
        }
    }

    @Test
    void leaseExpiresAndResumeFailsWhileNodeAddressIsMissing() throws Exception {
        try (Guard guard = Guard.startWithNodeAddress(network, NODE_ADDRESS, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "flush", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-missing");
            guard.expireLease();
            guard.sendLease("resume", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).startsWith("error serve-failed cannot add the address");

            network.ip(network.server(), "addr", "add", NODE_ADDRESS + "/24", "dev", "e0");
            assertThat(guard.isQuietFor(300))
                    .as("the guard stays suspended until it receives resume")
                    .isTrue();
            assertThat(guard.childIsStopped()).isTrue();
            assertThat(hasVirtualIp()).isFalse();
        }
    }

    @Test
    void withFailoverManagerStopsServingWhileNodeAddressIsMissing() throws Exception {
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        try (Guard guard = Guard.startWithFailoverManager(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "del", NODE_ADDRESS + "/24", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-missing");
            guard.awaitChildStopped();
            assertThat(hasVirtualIp()).isTrue();

            network.ip(network.server(), "addr", "add", NODE_ADDRESS + "/24", "dev", "e0");
            assertThat(guard.nextEvent()).isEqualTo("address-restored");
            Await.until("the child is running", () -> !guard.childIsStopped());
        }
    }

    @Test
    void removingPrimaryVirtualIpKeepsSecondaryNodeAddress() throws Exception {
        network.ip(network.server(), "addr", "del", "10.0.0.1/24", "dev", "e0");
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            network.ip(network.server(), "addr", "add", "10.0.0.1/24", "dev", "e0");
            guard.send("suspend");
            assertThat(guard.nextEvent()).isEqualTo("suspended command");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(network.hasAddress(network.server(), "10.0.0.1")).isTrue();
            assertThat(network.ip(network.server(), "route")).contains("10.0.0.0/24");
        }
    }

    @Test
    void withFailoverManagerRequiresVirtualIpButNeverModifiesIt() throws Exception {
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        try (Guard guard = Guard.startWithFailoverManager(network, SLEEP)) {
            assertThat(hasVirtualIp()).isTrue();
            guard.serve(LONG_LEASE_MILLIS);
            guard.send("suspend");
            assertThat(guard.nextEvent()).isEqualTo("suspended command");
            assertThat(hasVirtualIp()).isTrue();

            network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");
            guard.sendLease("resume", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).startsWith("error serve-failed cannot add the address");
            assertThat(hasVirtualIp()).isFalse();
            guard.awaitChildStopped();
        }
    }

    @Test
    void keepsInheritedVirtualIpWhenChildIsKilledBeforeServing() throws Exception {
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        try (Guard guard = Guard.startWithInheritedVirtualIp(network, SLEEP)) {
            assertThat(hasVirtualIp()).isTrue();
            guard.send("kill");
            assertThat(guard.nextEvent()).isEqualTo("killed");
            assertThat(guard.nextEvent()).startsWith("exited ");
            assertThat(hasVirtualIp()).isTrue();
        }
    }

    @Test
    void removesInheritedVirtualIpAtLeaseExpiryOnceServing() throws Exception {
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        try (Guard guard = Guard.startWithInheritedVirtualIp(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            assertThat(hasVirtualIp()).isTrue();
            guard.expireLease();
            assertThat(hasVirtualIp()).isFalse();
            guard.awaitChildStopped();
        }
    }
}
