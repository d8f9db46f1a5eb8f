package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Layout;
import org.mfsha.lab.experiment.Schedule.PlannedFault;
import org.mfsha.lab.experiment.Schedule.Round;
import org.mfsha.lab.experiment.Topology.Role;

class ScheduleTest {
    private static final List<FaultKind> ALL = Arrays.asList(FaultKind.values());

    @Test
    void sameSeedProducesSameSchedule() {
        assertThat(Schedule.generate(7, 100, ALL).toString())
                .isEqualTo(Schedule.generate(7, 100, ALL).toString());
        assertThat(Schedule.generate(7, 100, ALL).toString())
                .isNotEqualTo(Schedule.generate(8, 100, ALL).toString());
    }

    @Test
    void shorterScheduleIsPrefixOfLongerScheduleWithSameSeed() {
        assertThat(Schedule.generate(7, 90, ALL).rounds().subList(0, 30))
                .asString()
                .isEqualTo(Schedule.generate(7, 30, ALL).rounds().toString());
    }

    @Test
    void schedulesEveryFaultKindBeforeRepeatingAny() {
        for (long seed = 0; seed < 50; seed++) {
            EnumSet<FaultKind> seen = EnumSet.noneOf(FaultKind.class);
            for (Round round : Schedule.generate(seed, ALL.size(), ALL).rounds()) {
                if (seen.size() == ALL.size()) {
                    break;
                }
                round.faults()
                        .forEach(planned -> assertThat(seen.add(planned.kind()))
                                .as("%s was not scheduled before", planned.kind())
                                .isTrue());
            }
            assertThat(seen).hasSize(ALL.size());
        }
    }

    @Test
    void coveringScheduleHasEachKindExactlyOnceAndBusyMasterLast() {
        for (long seed = 0; seed < 50; seed++) {
            List<Round> rounds = Schedule.covering(seed, ALL).rounds();

            assertThat(rounds.stream().flatMap(round -> round.faults().stream()).map(PlannedFault::kind))
                    .containsExactlyInAnyOrderElementsOf(ALL);
            assertThat(rounds.getLast().faults().getFirst().kind()).isEqualTo(FaultKind.MASTER_BUSY);
        }
    }

    @Test
    void overlappingFaultsLeaveQuorumAndOneCandidate() {
        for (Round round : Schedule.generate(7, 2000, ALL).rounds()) {
            List<Role> roles =
                    round.faults().stream().map(planned -> planned.kind().role).toList();
            assertThat(roles).doesNotHaveDuplicates();
            assertThat(roles.containsAll(List.of(Role.LEADER, Role.STANDBY))).isFalse();
            assertThat(round.faults().stream()
                            .filter(planned -> planned.kind().disablesVoter)
                            .count())
                    .isLessThanOrEqualTo(1);
        }
    }

    @Test
    void schedulesOverlappingFaultsInMinorityOfRounds() {
        List<Round> rounds = Schedule.generate(7, 1000, ALL).rounds();

        assertThat(rounds.stream().filter(round -> round.faults().size() == 2).count())
                .isBetween(20L, 400L);
    }

    @Test
    void smallSiteRestartsHostsInTurnAndLosesQuorumWithinFirstRounds() {
        List<Round> rounds = Schedule.generate(7, 3, ALL)
                .withRoundsForSmallSite(Layout.TRIO, ALL)
                .rounds();

        assertThat(rounds.getFirst().groups()).hasSize(2);
        assertThat(rounds.getFirst().faults().getLast().kind().killsHost(Role.LEADER))
                .isTrue();
        assertThat(rounds.get(3).faults()).map(PlannedFault::kind).containsExactly(FaultKind.QUORUM_LOST);
    }

    @Test
    void smallSiteAddsNoExcludedKind() {
        List<FaultKind> kinds = List.of(FaultKind.STANDBY_LOST);
        Schedule schedule = Schedule.generate(7, 20, kinds);

        assertThat(schedule.withRoundsForSmallSite(Layout.TRIO, kinds)).isEqualTo(schedule);
    }

    @Test
    void schedulesOnlyRequestedFaultKinds() {
        assertThat(Schedule.generate(7, 20, EnumSet.of(FaultKind.HOST_LOST, FaultKind.LINK_CUT))
                        .rounds())
                .allSatisfy(round -> assertThat(round.faults())
                        .extracting(PlannedFault::kind)
                        .containsAnyOf(FaultKind.HOST_LOST, FaultKind.LINK_CUT)
                        .hasSize(1));
    }
}
