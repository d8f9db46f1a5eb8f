package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.Views;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.node.status.TakeoverRecord.Phase;

final class TakeoverTimerTest {
    private final TakeoverTimer timer = new TakeoverTimer(Duration.ZERO);

    @Test
    void recordsEachCampaignStageAsPhaseInOrder() {
        timer.observe(Views.campaigning("PreVote"));
        timer.observe(Views.campaigning("PreVote"));
        timer.observe(Views.campaigning("CatchUp"));
        timer.observe(Views.leading(LeaderStage.STARTING));

        assertThat(timer.phases().phases()).extracting(Phase::name).containsExactly("prevote", "catchup");
    }

    @Test
    void restartsTimingForNewCampaign() {
        timer.observe(Views.campaigning("CatchUp"));
        timer.observe(Views.idle(Views.HOT));
        timer.observe(Views.campaigning("PreVote"));
        timer.observe(Views.leading(LeaderStage.STARTING));

        assertThat(timer.phases().phases()).extracting(Phase::name).containsExactly("prevote");
    }

    @Test
    void startsWhenAnExternalPromotionPassesThroughNoStage() {
        timer.observe(Views.following("old"));
        long before = System.currentTimeMillis();

        timer.observe(Views.leading(LeaderStage.STARTING));

        assertThat(timer.startedAtMillis()).isBetween(before, System.currentTimeMillis());
    }

    @Test
    void startTimeIsWallClockTimeAtStartOfCampaign() {
        long before = System.currentTimeMillis();
        timer.observe(Views.campaigning("CatchUp"));
        long after = System.currentTimeMillis();
        timer.observe(Views.leading(LeaderStage.STARTING));

        assertThat(timer.startedAtMillis()).isBetween(before, after);
    }

    @Test
    void detectionPrecedesOnlyACampaignThatFollowsTheLossOfALeader() {
        var detecting = new TakeoverTimer(Duration.ofMillis(500));
        detecting.observe(Views.campaigning("PreVote"));
        assertThat(detecting.phases().phasesSinceLoss()).isEmpty();

        detecting.observe(Views.following("old"));
        detecting.observe(Views.campaigning("PreVote"));
        assertThat(detecting.phases().phasesSinceLoss().getFirst().micros()).isGreaterThanOrEqualTo(500_000);
    }
}
