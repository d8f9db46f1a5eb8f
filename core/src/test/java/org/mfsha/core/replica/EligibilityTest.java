package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Observations;
import org.mfsha.core.replica.Eligibility.Reason;

final class EligibilityTest {
    private static final long LIMIT = 30_000;
    private static final long DAY = 86_400_000;
    private static final List<Reason> PREFERENCES = List.of(
            Reason.CATCHING_UP,
            Reason.NO_SECONDARY_LINK,
            Reason.SECONDARY_ADDRESS_CONFLICT,
            Reason.ISOLATED,
            Reason.DEGRADED);

    private static List<Reason> blockers(List<Reason> found, boolean alive, boolean followed, boolean link) {
        List<Condition> conditions =
                found.stream().map(reason -> new Condition(reason, "")).toList();
        return Eligibility.blockers(new Observations(conditions, alive, followed, link)).stream()
                .map(Condition::reason)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void withoutALeaderOnlyThePreferencesEnd(boolean followed, boolean link) {
        for (Reason reason : Reason.values()) {
            List<Reason> found =
                    Stream.concat(PREFERENCES.stream(), Stream.of(reason)).toList();
            assertThat(blockers(found, false, followed, link))
                    .isEqualTo(PREFERENCES.contains(reason) ? List.of() : List.of(reason));
        }
    }

    @Test
    void everyConditionBlocksUnderAHealthyLeader() {
        assertThat(blockers(List.of(Reason.values()).reversed(), true, true, true))
                .containsExactly(Reason.values());
    }

    /** A hung mfsmaster may have passed an entry to its local agent but to no other node. */
    @Test
    void laggingStandbyIsEligibleAsSoonAsTheElectionHasLostTheLeader() {
        assertThat(blockers(PREFERENCES, true, false, true))
                .doesNotContain(Reason.CATCHING_UP)
                .contains(Reason.DEGRADED);
    }

    @Test
    void partlyConnectedStandbyReplacesALeaderWithoutALink() {
        assertThat(blockers(List.of(Reason.ISOLATED, Reason.NO_SECONDARY_LINK), true, true, false))
                .isEmpty();
    }

    @Test
    void majorityBlamesTheLeadersClock() {
        ClockOffsets standby = clocks(Optional.of(DAY), DAY, 0L);
        ClockOffsets leader = clocks(Optional.of(0L), DAY, DAY);

        assertThat(standby.isWrong(LIMIT)).isFalse();
        assertThat(leader.isWrong(LIMIT)).isTrue();
        assertThat(leader.isUnsafe(LIMIT)).isFalse();
    }

    @Test
    void restartedStandbyIsCheckedAgainstTheWitness() {
        assertThat(clocks(Optional.empty(), -DAY).isUnsafe(LIMIT)).isTrue();
        assertThat(clocks(Optional.empty(), LIMIT).isUnsafe(LIMIT)).isFalse();
        assertThat(clocks(Optional.empty()).isUnsafe(LIMIT)).isFalse();
    }

    @Test
    void leaderDecidesATie() {
        assertThat(clocks(Optional.of(0L), DAY).isWrong(LIMIT)).isFalse();
        assertThat(clocks(Optional.of(DAY), DAY).isUnsafe(LIMIT)).isTrue();
    }

    private static ClockOffsets clocks(Optional<Long> leader, long... others) {
        Map<NodeId, Long> voters = new HashMap<>();
        for (long offset : others) {
            voters.put(new NodeId("n" + voters.size()), offset);
        }
        return new ClockOffsets(voters, leader);
    }
}
