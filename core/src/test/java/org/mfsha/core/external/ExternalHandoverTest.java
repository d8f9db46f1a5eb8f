package org.mfsha.core.external;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests how a leadership ends with external election, and what the successor then knows about it. */
final class ExternalHandoverTest extends ExternalClusterFixture {
    private long served;

    @BeforeEach
    void promoteA() {
        makeLeader(A);
        served = epoch(A);
        ALL.forEach(node -> setPosition(node, served, 100));
        run(200);
        actions.values().forEach(List::clear);
    }

    private Optional<LeaderStage> stage(NodeId node) {
        return nodes.get(node).view(now).leading();
    }

    private Action.StartServing promoteB() {
        promote(B);
        run(2_000);
        return last(B, Action.StartServing.class);
    }

    private static EpochRecord.Reason reason(Action.StartServing start) {
        return start.lineage().last().orElseThrow().reason();
    }

    /** Advances the clock of a stalled agent beyond its lease. */
    private void stallA() {
        now += 600 * MILLI;
        handle(A, new Event.Tick());
        assertThat(stage(A)).contains(LeaderStage.SUSPENDED);
    }

    @Test
    void leaderRenewsItsLeaseAndPassesChecks() {
        run(1_000);

        assertThat(actions.get(A)).hasSize(10).hasOnlyElementsOfType(Action.ExtendLease.class);
        assertThat(nodes.get(A).view(now).leaseUntil())
                .contains(last(A, Action.ExtendLease.class).leaseUntilNanos());
        assertThat(nodes.get(A).nextDeadline(now).orElseThrow()).isBetween(now, now + 100 * MILLI);
        assertThat(check(A).accepted()).isTrue();
        assertThat(actions.get(B)).isEmpty();
        assertThat(nodes.get(B).view(now).leader()).contains(A);
        assertThat(epoch(B)).isEqualTo(served);
    }

    @Test
    void repeatedPromotionChangesNothing() {
        promote(A);

        assertThat(last(A, Action.CommandResult.class).accepted()).isTrue();
        assertThat(epoch(A)).isEqualTo(served);
    }

    @Test
    void demotionIsLosslessAndEndsReplicationAtOnce() {
        demote(A);
        run(10);

        assertThat(actions.get(A)).contains(new Action.StopServing(served, "demoted"));
        assertThat(actions.get(B)).containsExactly(new Action.LoseLeader());
        Action.StartServing start = promoteB();
        assertThat(start.complete()).isTrue();
        assertThat(reason(start)).isEqualTo(EpochRecord.Reason.SWITCHOVER);
    }

    @Test
    void demotionIsNotKnownToBeLosslessWhileAnyNodeIsUnreachable() {
        demote(A);
        isolated.add(C);

        assertThat(promoteB().complete()).isFalse();
    }

    @Test
    void successorLearnsOfAMissedResignationByPolling() {
        demote(A);
        inFlight.clear();
        run(600);

        assertThat(promoteB().complete()).isTrue();
    }

    @Test
    void ignoresAnnouncementThatArrivesAfterTheResignation() {
        var late = new Message.Accept(
                served,
                0,
                nodes.get(A).view(now).lineage(),
                nodes.get(A).view(now).localStatus());
        demote(A);
        run(10);

        handle(B, new Event.Received(A, late));

        assertThat(nodes.get(B).view(now).leader()).isEmpty();
    }

    @Test
    void killsHungMasterAndSalvagesItsEntriesOnce() {
        handle(A, new Event.MasterHangs(served, "hung"));
        handle(A, new Event.MasterLost(served, "killed"));
        handle(A, new Event.MasterLost(served, "killed"));
        handle(A, new Event.MasterHangs(served, "hung"));

        assertThat(actions.get(A))
                .filteredOn(action -> !(action instanceof Action.LogMessage))
                .containsExactly(new Action.KillMaster(served, "hung"), new Action.Salvage(served));
        assertThat(check(A).accepted()).isFalse();

        handle(A, new Event.Salvaged(served, new Position(served, 100)));
        removeVirtualIp(A);

        assertThat(check(A)).isEqualTo(new Action.CommandResult(false, "mfsmaster on this node exited or was killed"));
        Action.StartServing start = promoteB();
        assertThat(start.complete()).isFalse();
        assertThat(reason(start)).isEqualTo(EpochRecord.Reason.MASTER_LOST);
    }

    @Test
    void killsMasterWhenDrainingFails() {
        handle(A, new Event.DemoteRequested("test"));
        handle(A, new Event.DrainFailed(served, "failed"));
        handle(A, new Event.Drained(served, new Position(served, 100)));

        assertThat(actions.get(A)).contains(new Action.KillMaster(served, "failed"));
        assertThat(stage(A)).contains(LeaderStage.SWITCHING_OVER);
    }

    @Test
    void killsMasterAndThenResignsWhenNeitherDrainingNorSalvagingEnds() {
        handle(A, new Event.DemoteRequested("test"));
        run(2_000);
        promote(A);
        assertThat(last(A, Action.CommandResult.class).accepted()).isFalse();
        assertThat(first(A, Action.KillMaster.class)).isPresent();

        run(2_000);
        assertThat(stage(A)).isPresent();
        run(10);

        assertThat(stage(A)).isEmpty();
        assertThat(check(A).text()).isEqualTo("could not read mfsmaster's last changelog entries in time");
    }

    @Test
    void keepsServingWhileItDrains() {
        handle(A, new Event.DemoteRequested("test"));

        run(1_900);

        assertThat(first(A, Action.KillMaster.class)).isEmpty();
        assertThat(nodes.get(B).view(now).leader()).contains(A);
    }

    @Test
    void toleratesLossOfVirtualIpForTheSettleTime() {
        removeVirtualIp(A);

        run(SETTLE / MILLI);
        assertThat(stage(A)).contains(LeaderStage.SERVING);
        run(10);

        assertThat(actions.get(A)).contains(new Action.FinalDrain(served));
    }

    @Test
    void stalledLeaderStopsIfTheVirtualIpHasMoved() {
        virtualIpHolders.remove(A);
        stallA();
        assertThat(nodes.get(A).view(now).leaseUntil()).isEmpty();

        run(SETTLE / MILLI + 10);

        assertThat(first(A, Action.Resume.class)).isEmpty();
        assertThat(last(A, Action.KillMaster.class).reason())
                .isEqualTo("another node has the virtual IP or is serving");
    }

    @Test
    void stalledLeaderStopsIfAnotherNodeHasServedMeanwhile() {
        Lineage later = nodes.get(A)
                .view(now)
                .lineage()
                .followedBy(new EpochRecord(served + 1, B, 100, EpochRecord.Reason.LEASE_LOST));
        restart(B, later, served + 1, 150);
        stallA();

        run(30);

        assertThat(first(A, Action.Resume.class)).isEmpty();
        assertThat(last(A, Action.KillMaster.class).reason()).startsWith("another node has served");
    }

    @Test
    void stalledLeaderWaitsForAnUnreachableNodeBeforeItResumes() {
        isolated.add(C);
        stallA();

        run(SETTLE / MILLI);
        assertThat(first(A, Action.Resume.class)).isEmpty();
        run(10);

        assertThat(last(A, Action.Resume.class).leaseUntilNanos()).isGreaterThan(now);
    }

    @Test
    void ignoresMessagesOfNonMembers() {
        var outsider = new NodeId("x");
        var lineage = new Lineage(List.of(new EpochRecord(99, outsider, 100, EpochRecord.Reason.FIRST_START)));

        handle(A, new Event.Received(outsider, new Message.Accept(99, 0, lineage, ReplicaStatus.EMPTY)));

        assertThat(stage(A)).contains(LeaderStage.SERVING);
    }
}
