package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.core.replica.StepDownPolicy.Decision;
import org.mfsha.core.replica.StepDownPolicy.Successors;
import org.mfsha.core.replica.StepDownPolicy.Voter;
import org.mfsha.core.replica.StepDownPolicy.Write;

final class StepDownPolicyTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long DAY = Duration.ofDays(1).toNanos();
    private static final Successors STALLED = new Successors(false, false, true);
    private static final Successors NO_STANDBY = new Successors(false, true, false);

    private final StepDownPolicy policy = new StepDownPolicy(StepDownPolicy.DEFAULT_LIMITS);

    @ParameterizedTest
    @CsvSource({
        "3,20,true,true,true",
        "12,1,false,true,false",
        "12,1,true,false,false",
        "30,1,false,false,true",
        "39,20,false,true,false",
        "40,20,false,true,true"
    })
    void killsHungMasterOnlyIfThatShortensTheOutage(
            long hangSeconds, long loadSeconds, boolean hotStandby, boolean quorum, boolean kills) {
        Decision decision = policy.onHang(
                hangSeconds * SECOND, loadSeconds * SECOND, new Successors(hotStandby, quorum, false), true);

        assertThat(decision).isInstanceOf(kills ? Decision.Kill.class : Decision.Stay.class);
    }

    @Test
    void masterGetsTimeToReplyAfterASharedStallHasEnded() {
        var ready = new Successors(true, true, false);
        policy.onHang(11 * SECOND, SECOND, STALLED, false);
        assertThat(policy.onHang(12 * SECOND, SECOND, ready, false)).isInstanceOf(Decision.Stay.class);
        policy.onResponsive();

        assertThat(policy.onHang(3 * SECOND, SECOND, ready, false)).isInstanceOf(Decision.Stay.class);
        assertThat(policy.onHang(4 * SECOND, SECOND, ready, false)).isInstanceOf(Decision.Kill.class);
    }

    private boolean killsAfter(long hangSeconds, Successors successors) {
        return policy.onHang(hangSeconds * SECOND, SECOND, successors, false) instanceof Decision.Kill;
    }

    @Test
    void keepsMasterThroughoutAStallOfAnyLength() {
        assertThat(IntStream.of(3, 30, 75, 86_400)).noneMatch(seconds -> killsAfter(seconds, STALLED));
    }

    @Test
    void restartsMasterThatStillHangsForTheTimeoutAfterAStall() {
        assertThat(killsAfter(75, STALLED)).isFalse();
        assertThat(killsAfter(76, NO_STANDBY)).isFalse();
        assertThat(killsAfter(104, NO_STANDBY)).isFalse();
        assertThat(killsAfter(105, NO_STANDBY)).isTrue();
    }

    @Test
    void restartsHungMasterIfSlowDisksRespondOnlyAtEveryThirdReport() {
        assertThat(IntStream.rangeClosed(1, 1_000)
                        .filter(seconds -> killsAfter(seconds, seconds % 3 == 0 ? NO_STANDBY : STALLED))
                        .findFirst())
                .hasValue(90);
    }

    @Test
    void stallDoesNotDelayTheRestartInALaterHang() {
        assertThat(killsAfter(75, STALLED)).isFalse();
        policy.onResponsive();

        assertThat(killsAfter(3, STALLED)).isFalse();
        assertThat(killsAfter(32, NO_STANDBY)).isFalse();
        assertThat(killsAfter(33, NO_STANDBY)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        // the leader, a hot standby, the witnesses, external election, a takeover is possible, stalled
        "BLOCKED,SUCCEEDED,SUCCEEDED,false,true,false",
        "BLOCKED,BLOCKED,BLOCKED,false,false,true",
        "BLOCKED,BLOCKED,SUCCEEDED,false,false,true",
        "BLOCKED,SUCCEEDED,BLOCKED,false,false,true",
        "SUCCEEDED,BLOCKED,BLOCKED,false,false,true",
        "SUCCEEDED,BLOCKED,SUCCEEDED,false,false,false",
        "FAILED,FAILED,SUCCEEDED,false,false,false",
        "BLOCKED,BLOCKED,SUCCEEDED SUCCEEDED SUCCEEDED,false,false,true",
        "BLOCKED,BLOCKED,'',true,false,true",
        "BLOCKED,SUCCEEDED,'',true,true,false",
        "SUCCEEDED,BLOCKED,'',true,false,false"
    })
    void storageIsStalledUnlessTheDisksOfAQuorumAndOfACandidateRespond(
            Write leader, Write standby, String witnesses, boolean external, boolean canTakeOver, boolean stalled) {
        List<Voter> voters = Stream.concat(
                        Stream.of(new Voter(leader, true, false), new Voter(standby, true, true)),
                        Stream.of(witnesses.split(" "))
                                .filter(write -> !write.isEmpty())
                                .map(write -> new Voter(Write.valueOf(write), false, false)))
                .toList();

        assertThat(Successors.of(voters, external))
                .returns(canTakeOver, Successors::canTakeOver)
                .returns(stalled, Successors::stalled);
    }

    private boolean switchesOver(Cause cause, long lastedSeconds, boolean hasSuccessor, long now) {
        return policy.onImpaired(cause, lastedSeconds * SECOND, hasSuccessor, now) instanceof Decision.SwitchOver;
    }

    @Test
    void isolatedLeaderWaitsForTheStandbysOwnReportAndForItsOwnLink() {
        assertThat(switchesOver(Cause.ISOLATED, 0, true, 0)).isFalse();
        assertThat(switchesOver(Cause.ISOLATED, 1, true, SECOND)).isFalse();
        assertThat(switchesOver(Cause.ISOLATED, 2, false, 2 * SECOND)).isFalse();
        assertThat(switchesOver(Cause.ISOLATED, 3, true, 3 * SECOND)).isFalse();
        assertThat(switchesOver(Cause.ISOLATED, 4, true, 4 * SECOND)).isTrue();
    }

    @Test
    void firstSwitchoverIsImmediateAndADayWithoutOneResetsTheBackoff() {
        assertThat(switchesOver(Cause.DISK_FULL, 0, false, 0)).isFalse();
        assertThat(switchesOver(Cause.DISK_FULL, 0, true, 0)).isTrue();
        assertThat(switchesOver(Cause.DISK_FULL, 0, true, 4 * SECOND)).isFalse();
        assertThat(switchesOver(Cause.UNREACHABLE, 0, true, 4 * SECOND)).isTrue();
        assertThat(switchesOver(Cause.DISK_FULL, 0, true, 5 * SECOND)).isTrue();
        assertThat(switchesOver(Cause.DISK_FULL, 0, true, 14 * SECOND)).isFalse();

        assertThat(switchesOver(Cause.DISK_FULL, 0, true, 2 * DAY)).isTrue();
        assertThat(switchesOver(Cause.DISK_FULL, 0, true, 2 * DAY + 5 * SECOND)).isTrue();
    }

    /** Simulates a month for every combination of lasting conditions on two candidates, and a sample on three. */
    @ParameterizedTest
    @CsvSource({"2,1", "2,600", "2,7200", "3,1", "3,600"})
    void noCombinationOfLastingFaultsCausesUnboundedSwitchovers(int candidates, long loadSeconds) {
        int causes = Cause.values().length;
        for (int faults = 0; faults < 1 << (causes * candidates); faults += candidates == 2 ? 1 : 61) {
            List<StepDownPolicy> nodes = IntStream.range(0, candidates)
                    .mapToObj(_ -> new StepDownPolicy(StepDownPolicy.DEFAULT_LIMITS))
                    .toList();
            long[] hotAt = new long[candidates];
            int leader = 0;
            int switchovers = 0;
            long since = 0;
            // Reports become rarer while nothing happens, which keeps the test fast.
            for (long now = 0; now < 30 * DAY; now += SECOND + (now - since) / 4) {
                int successor = (leader + 1) % candidates;
                for (int index = 0; index < causes; index++) {
                    Cause cause = List.of(Cause.values()).get(index);
                    if ((faults >> (leader * causes + index) & 1) != 0
                            && nodes.get(leader).onImpaired(cause, now - since, now >= hotAt[successor], now)
                                    instanceof Decision.SwitchOver) {
                        hotAt[leader] = now + loadSeconds * SECOND;
                        leader = successor;
                        since = now;
                        switchovers++;
                        break;
                    }
                }
            }
            assertThat(switchovers).as("faults %x", faults).isLessThanOrEqualTo(21 * Integer.bitCount(faults));
        }
    }
}
