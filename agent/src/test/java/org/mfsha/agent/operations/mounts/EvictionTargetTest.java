package org.mfsha.agent.operations.mounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api.Evict;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Eviction;

final class EvictionTargetTest {
    private static final Node M1 = new Node("m1", Addresses.parse("10.0.0.1+192.168.0.1+fd00::1"), NodeKind.CANDIDATE);
    private static final ClusterConfig CLUSTER = new ClusterConfig(M1, List.of(M1), 9430, ElectionMode.MAJORITY, 0);
    private static final Session ABSENT = new Session(1, "10.0.0.1", "/mnt/a", false);
    private static final Session CONNECTED = new Session(2, "192.168.0.1", "/mnt/b", true);
    private static final Session FOREIGN = new Session(3, "10.0.0.9", "/mnt/a", false);
    private static final List<Session> ALL = List.of(ABSENT, CONNECTED, FOREIGN);

    private static EvictionTarget target(String host, List<String> addresses, Long... sessions)
            throws OperationException {
        return EvictionTarget.of(new Evict(host, addresses, List.of(sessions), false), CLUSTER);
    }

    @Test
    void nameOrAnyAddressOfANodeSelectsTheSessionsAtAllItsAddresses() throws OperationException {
        assertThat(target("m1", List.of()).select(ALL, _ -> true)).containsExactly(ABSENT, CONNECTED);
        assertThat(target("m1.example", List.of("192.168.0.1")).select(ALL, _ -> true))
                .containsExactly(ABSENT, CONNECTED);
    }

    @Test
    void hostWithoutAnAgentIsSelectedByItsAddress() throws OperationException {
        EvictionTarget target = target("web1", List.of("10.0.0.9"));

        assertThat(target.node()).isEmpty();
        assertThat(target.select(ALL, _ -> true)).containsExactly(FOREIGN);
    }

    @Test
    void unknownNameAndInvalidAddressAreRefused() {
        assertThatThrownBy(() -> target("web1", List.of())).hasMessageContaining("give its IP address");
        assertThatThrownBy(() -> target("web1", List.of("web1"))).hasMessageContaining("not an IP address");
    }

    @Test
    void namedSessionOfAnotherHostIsRefused() {
        assertThatThrownBy(() -> target("m1", List.of(), 1L, 3L).select(ALL, _ -> true))
                .hasMessageContaining("10.0.0.9");
    }

    @Test
    void sessionWithoutAKnownHostIsDoubtfulAndIsSelectedOnlyIfItIsNamed() throws OperationException {
        assertThat(target("m1", List.of()).select(ALL, _ -> false)).doesNotContain(FOREIGN);
        assertThat(target("m1", List.of()).doubtful(ALL, _ -> false)).containsExactly(FOREIGN);
        assertThat(target("m1", List.of()).doubtful(ALL, _ -> true)).isEmpty();
        assertThat(target("m1", List.of(), 3L).select(ALL, _ -> false)).containsExactly(FOREIGN);
        assertThat(target("m1", List.of(), 1L).doubtful(ALL, _ -> false)).isEmpty();
    }

    @Test
    void doubtfulMountIsReportedOnlyIfItMayHoldLocks() throws OperationException {
        var idle = new Eviction.Mount(3, "10.0.0.100", "/mnt/a", List.of(), true);
        var locking = new Eviction.Mount(4, "10.0.0.100", "/mnt/\033b", List.of("/disk"), true);
        var unexamined = new Eviction.Mount(5, "10.0.0.9", "/mnt/c", List.of(), false);

        assertThat(target("m1", List.of()).describeDoubts(List.of(idle))).isEmpty();
        assertThat(target("m1", List.of())
                        .describeDoubts(List.of(idle, locking, unexamined))
                        .orElseThrow())
                .contains("session 4 (10.0.0.100:/mnt/?b)", "session 5", "`mfsha evict m1 --session 4`")
                .doesNotContain("session 3");
    }

    @Test
    void namedSessionThatNoLongerExistsSelectsNothing() throws OperationException {
        assertThat(target("m1", List.of(), 99L).select(ALL, _ -> true)).isEmpty();
    }

    @Test
    void connectedSessionIsASignOfLifeOnlyIfItIsNamed() throws OperationException {
        assertThat(target("m1", List.of(), 2L).signsIn(List.of(CONNECTED), _ -> false))
                .containsExactly("the mount /mnt/b (session 2) is connected");
        assertThat(target("m1", List.of()).signsIn(List.of(CONNECTED), _ -> false))
                .isEmpty();
    }

    @Test
    void sessionThatMfsmasterRefusesIsASignOfLife() throws OperationException {
        assertThat(target("m1", List.of()).signsIn(List.of(ABSENT), _ -> true))
                .containsExactly("the mount /mnt/a (session 1) tries to reconnect");
    }
}
