package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.node.status.Impact;
import org.mfsha.node.status.ProblemId;

final class HealthTest {
    private static final Optional<Long> NO_LAG_LIMIT = Optional.empty();

    private static void assertHealthy(Health.Result result, String reason) {
        assertThat(result).isEqualTo(Health.Result.pass(reason));
    }

    private static void assertUnhealthy(Health.Result result, String reason) {
        assertThat(result).isEqualTo(Health.Result.fail(reason));
    }

    @Test
    void leaderCheckPassesOnlyOnServingLeader() {
        assertHealthy(Health.leader(Snapshots.seenBy("m1")), "m1 is the leader and is serving, epoch 4");
        assertUnhealthy(Health.leader(Snapshots.seenBy("m2")), "m2 is not serving; the leader is m1");
        assertUnhealthy(Health.leader(Snapshots.seenBy("w1")), "w1 is not serving; the leader is m1");
    }

    @Test
    void leaderCheckFailsWhenLeaseHasExpired() {
        Snapshot expired = Snapshots.of("m1", 0, Snapshots.node("m1", "leader", false, 0));

        assertUnhealthy(Health.leader(expired), "m1 is the leader, but is not serving because its lease has expired");
    }

    @Test
    void leaderCheckReportsWhyThereIsNoLeader() {
        Snapshot leaderless = Snapshots.of("m2", 0, Snapshots.node("m2", "standby", true, 0));

        assertUnhealthy(
                Health.leader(leaderless),
                "m2 is not serving; the cluster has no leader: only 1 of 3 nodes are reachable");
    }

    @Test
    void standbyCheckPassesOnlyOnHotStandby() {
        assertHealthy(Health.standby(Snapshots.seenBy("m2"), NO_LAG_LIMIT), "m2 is a hot standby");
        assertUnhealthy(Health.standby(Snapshots.seenBy("m1"), NO_LAG_LIMIT), "m1 is the leader");
        assertUnhealthy(Health.standby(Snapshots.seenBy("w1"), NO_LAG_LIMIT), "w1 is a witness");
        Snapshot cold = Snapshots.of(
                "m2", 430, Snapshots.node("m1", "leader", false, 0), Snapshots.node("m2", "rebuilding", false, 9));
        assertUnhealthy(Health.standby(cold, NO_LAG_LIMIT), "m2 is not ready to take over: loading metadata");
    }

    @Test
    void standbyCheckEnforcesMaximumLag() {
        assertThat(Health.standby(Snapshots.seenBy("m2"), Optional.of(3L)).passed())
                .isTrue();
        assertUnhealthy(
                Health.standby(Snapshots.seenBy("m2"), Optional.of(2L)),
                "m2 is a hot standby with a lag of 3 changelog entries; the maximum is 2");
    }

    @Test
    void witnessCheckPassesOnlyOnWitnessThatReachesQuorum() {
        assertHealthy(Health.witness(Snapshots.seenBy("w1")), "w1 is a witness and can reach 3 of 3 nodes");
        assertUnhealthy(Health.witness(Snapshots.seenBy("m1")), "m1 is a candidate");
        Snapshot isolated = Snapshots.of(
                "w1",
                0,
                Snapshots.node("m1", "unreachable", false, 0),
                Snapshots.node("m2", "unreachable", false, 0),
                Snapshots.node("w1", "witness", false, 0));
        assertUnhealthy(Health.witness(isolated), "w1 is a witness and can reach 1 of 3 nodes");
    }

    @Test
    void readyCheckPassesOnEveryNodeThatFulfillsItsRole() {
        for (String node : new String[] {"m1", "m2", "w1"}) {
            assertThat(Health.ready(Snapshots.seenBy(node), NO_LAG_LIMIT).passed())
                    .as(node)
                    .isTrue();
        }
        assertThat(Health.ready(Snapshots.seenBy("m2"), Optional.of(0L)).passed())
                .isFalse();
    }

    @Test
    void readyCheckOfTheLeaderFailsExactlyInAnOutage() {
        for (ProblemId id : ProblemId.values()) {
            assertThat(Health.ready(Snapshots.withProblem(id), NO_LAG_LIMIT).passed())
                    .as(id.label())
                    .isEqualTo(id.impact() != Impact.OUTAGE || id == ProblemId.NO_CHUNKSERVERS);
        }
    }

    @Test
    void readyCheckFailsOnDiskProblem() {
        Snapshot healthy = Snapshots.seenBy("w1");
        Snapshot diskFailed =
                Snapshots.ofWitness(healthy.atMillis(), Optional.of("this node cannot write to its disk"));
        assertThat(Health.ready(healthy, NO_LAG_LIMIT).passed()).isTrue();
        assertThat(Health.ready(diskFailed, NO_LAG_LIMIT).passed()).isFalse();
    }

    @Test
    void livenessCheckFailsWhenCoreThreadIsStalled() {
        Snapshot healthy = Snapshots.seenBy("m1");
        assertThat(Health.alive(healthy).passed()).isTrue();
        Snapshot stalled = new Snapshot(
                healthy.atMillis(),
                healthy.status(),
                7_200,
                healthy.takeovers(),
                healthy.takeoverCounts(),
                healthy.transport(),
                healthy.archive(),
                healthy.verification(),
                healthy.diskProblem(),
                healthy.processStats());
        assertThat(Health.alive(stalled).passed()).isFalse();
        assertThat(Health.alive(stalled).message()).contains("has been stalled for 7 s");
    }
}
