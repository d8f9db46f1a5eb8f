package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.vip.VirtualIpMonitor;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.status.Role;

/** Tests the advice for a virtual IP that another host uses. */
final class AddressConflictTest {
    @Test
    void advisesRemovingTheAddressOnlyWhenEveryCandidateIsKnown(@TempDir Path root) throws Exception {
        try (var candidate = new CandidateFixture(root, CandidateFixture.Settings.DEFAULT)) {
            VirtualIpMonitor monitor = monitor(candidate);
            monitor.check(new CountDownLatch(1));
            assertThat(monitor.conditions().toString()).contains("checking again");

            monitor.check(new CountDownLatch(1));
            assertThat(monitor.conditions().toString())
                    .contains("start all agents")
                    .doesNotContain("remove the address");

            candidate
                    .cluster
                    .peers()
                    .accept(
                            CandidateFixture.PREVIOUS_LEADER,
                            1,
                            PeerStatuses.of(Role.STANDBY, new Position(1, 1)),
                            true);
            assertThat(monitor.conditions().toString()).contains("remove the address");
        }
    }

    @Test
    void nodeWithoutAgentPreventsTakeoverOnlyWhileItsMasterServes(@TempDir Path root) throws Exception {
        try (var candidate = new CandidateFixture(root, CandidateFixture.Settings.DEFAULT)) {
            VirtualIpMonitor monitor = monitor(candidate);
            PeerTable peers = candidate.cluster.peers();
            PeerStatus owner = PeerStatuses.full(Role.LEADER, new Position(1, 1), 0, "02:00:00:00:00:07");
            peers.accept(CandidateFixture.PREVIOUS_LEADER, 1, owner, true);
            while (!peers.reachable().isEmpty()) {
                Thread.sleep(50); // Nothing signals the expiry of a heartbeat.
            }

            monitor.check(new CountDownLatch(1));
            assertThat(monitor.conditions()).noneMatch(AddressConflictTest::concernsTheOwner);

            candidate.virtualIp.acceptsClients = true;
            monitor.check(new CountDownLatch(1));
            assertThat(monitor.conditions().toString()).contains("ADDRESS_UNCHECKED", "no other agent is reachable");

            peers.accept(CandidateFixture.PREVIOUS_LEADER, 1, owner, true);
            assertThat(monitor.conditions()).noneMatch(AddressConflictTest::concernsTheOwner);
        }
    }

    private static boolean concernsTheOwner(Condition found) {
        return found.reason() == Reason.ADDRESS_CONFLICT || found.reason() == Reason.ADDRESS_UNCHECKED;
    }

    private static VirtualIpMonitor monitor(CandidateFixture candidate) {
        return new VirtualIpMonitor(
                candidate.cluster.members().config().virtualIps(),
                candidate.virtualIp.parts(),
                candidate.launcher::nodeAddress,
                candidate.cluster.members(),
                candidate.cluster.peers(),
                candidate.cluster.health(),
                () -> 0,
                Duration.ofMillis(500),
                () -> false);
    }
}
