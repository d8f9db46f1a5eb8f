package org.mfsha.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.search.Search.Result;

/**
 * Checks that no reachable state of a three-node cluster violates a safety property, and logs the search statistics.
 * {@code make search} runs larger scenarios ({@code -Dmfsha.search=deep}), the largest of which stop at a maximum
 * number of states.
 */
final class ExhaustiveSearchTest {
    private static final long MAX_STATES = 400_000;
    private static final long MAX_STATES_DEEP = 4_000_000;
    private static final boolean DEEP = "deep".equals(System.getProperty("mfsha.search"));

    @ParameterizedTest(name = "{0}")
    @MethodSource("scenarios")
    void noReachableStateViolatesSafetyProperty(
            String name, Scenario scenario, long maxStates, Set<CoverageGoal> goals) {
        Result result = new Search(scenario).run(maxStates);

        log(name + ": " + result);
        assertThat(result.violation()).isEmpty();
        assertThat(result.complete() || DEEP).as("every state was visited").isTrue();
        assertThat(result.coverage())
                .as("coverage goals reached by the search")
                .containsKeys(goals.toArray(CoverageGoal[]::new));
    }

    static Stream<Arguments> scenarios() {
        return DEEP ? deep() : quick();
    }

    private static Stream<Arguments> quick() {
        return Stream.of(
                quickCase(
                        "lost messages",
                        Scenario.withLeaderA().with(Fault.MESSAGE_LOSS, 6),
                        CoverageGoal.LEASE_OF_EPOCH_2,
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.TWO_CAMPAIGNS_PAST_PRE_VOTE,
                        CoverageGoal.LEASE_EXPIRED,
                        CoverageGoal.EPOCH_BUMPED),
                quickCase(
                        "a delayed message, a stalled agent",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 0)
                                .with(Fault.MESSAGE_DELAY, 1)
                                .with(Fault.STALL, 1),
                        CoverageGoal.LEASE_OF_EPOCH_2,
                        CoverageGoal.TWO_LEADERS_ONE_SUSPENDED,
                        CoverageGoal.LEASE_EXPIRED),
                quickCase(
                        "a crash",
                        Scenario.withLeaderA().with(Fault.MESSAGE_LOSS, 2).with(Fault.CRASH, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.TWO_CAMPAIGNS_PAST_PRE_VOTE,
                        CoverageGoal.CAMPAIGN_IN_CATCH_UP,
                        CoverageGoal.RESTARTED,
                        CoverageGoal.MASTER_OUTLIVES_AGENT),
                quickCase(
                        "a stalled agent, clock drift",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.STALL, 1)
                                .with(Fault.CLOCK_DRIFT, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.TWO_LEADERS_ONE_SUSPENDED,
                        CoverageGoal.LEADER_STALLED_BEYOND_LEASE),
                quickCase(
                        "a crash, a write",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.WRITE, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.FETCH_IN_PROGRESS,
                        CoverageGoal.WRITE_IN_EPOCH_2,
                        CoverageGoal.RESTARTED),
                quickCase(
                        "a switchover",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.SWITCHOVER, 1)
                                .with(Fault.WRITE, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.RESIGNED,
                        CoverageGoal.WRITE_IN_EPOCH_2),
                quickCase(
                        "an mfsmaster failure",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.MASTER_LOST, 1)
                                .with(Fault.WRITE, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.RESIGNED,
                        CoverageGoal.FETCH_IN_PROGRESS,
                        CoverageGoal.WRITE_IN_EPOCH_2),
                quickCase(
                        "a pause that is ended early, an mfsmaster failure",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.OPERATOR_RESUME, 1)
                                .with(Fault.MASTER_LOST, 1),
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE,
                        CoverageGoal.RESIGNED,
                        CoverageGoal.PAUSED_VOTER_WITH_LATER_LEADER),
                quickCase(
                        "a pause, a crash",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.CRASH, 1),
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE,
                        CoverageGoal.PAUSED_VOTER_WITHOUT_LEADER,
                        CoverageGoal.RESTARTED,
                        CoverageGoal.LEASE_OF_EPOCH_3),
                quickCase(
                        "a pause, a stalled agent",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.STALL, 1),
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE,
                        CoverageGoal.LEASE_EXPIRED,
                        CoverageGoal.LEADER_STALLED_BEYOND_LEASE),
                quickCase(
                        "a pause, clock drift",
                        Scenario.withLeaderA()
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.CLOCK_DRIFT, 1),
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE,
                        CoverageGoal.LEASE_OF_EPOCH_2),
                quickCase(
                        "a node removed and added",
                        Scenario.withLeaderA()
                                .upToEpoch(5)
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.MEMBERSHIP_CHANGE, 2),
                        CoverageGoal.LEASE_OF_EPOCH_4,
                        CoverageGoal.EPOCH_BUMPED),
                quickCase(
                        "a synchronous standby, a crash",
                        synchronous().upToEpoch(2).with(Fault.CRASH, 1),
                        CoverageGoal.LEASE_OF_EPOCH_2,
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LOSSLESS_TAKEOVER,
                        CoverageGoal.RESTARTED),
                quickCase(
                        "a synchronous standby that is loading, a crash",
                        synchronous()
                                .upToEpoch(2)
                                .with(Fault.MESSAGE_LOSS, 0)
                                .with(Fault.CRASH, 1)
                                .with(Fault.LOADING, 1),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LOSSLESS_TAKEOVER),
                quickCase(
                        "a synchronous standby, an mfsmaster failure",
                        synchronous().with(Fault.MASTER_LOST, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LOSSLESS_TAKEOVER,
                        CoverageGoal.RESIGNED),
                quickCase(
                        "a synchronous standby, a switchover",
                        synchronous().with(Fault.SWITCHOVER, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.RESIGNED),
                quickCase(
                        "a leader that drops its standby, a slow disk, a crash",
                        synchronousPair()
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.SLOW_DISK, 1)
                                .with(Fault.CRASH, 1),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LOSSLESS_TAKEOVER),
                quickCase(
                        "a leader that drops its standby during a pause, a stalled agent",
                        synchronousPair()
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.STALL, 1),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE),
                quickCase(
                        "a synchronous standby, two power cuts",
                        synchronousPair().with(Fault.POWER_CUT, 2),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LOSSLESS_TAKEOVER),
                quickCase(
                        "three new nodes",
                        Scenario.firstStart().upToEpoch(3).with(Fault.MESSAGE_LOSS, 3),
                        CoverageGoal.LEASE_OF_EPOCH_2,
                        CoverageGoal.TWO_CAMPAIGNS_PAST_PRE_VOTE));
    }

    /** Returns a scenario with three candidates, a synchronous standby, one message loss and one client write. */
    private static Scenario synchronous() {
        return Scenario.ofThreeCandidates()
                .with(Fault.MESSAGE_LOSS, 1)
                .with(Fault.WRITE, 1)
                .with(Fault.SYNC_STANDBY, 0);
    }

    /** Returns a scenario with two candidates, a synchronous standby and one client write. */
    static Scenario synchronousPair() {
        return Scenario.withLeaderA()
                .upToEpoch(2)
                .with(Fault.MESSAGE_LOSS, 0)
                .with(Fault.WRITE, 1)
                .with(Fault.SYNC_STANDBY, 0);
    }

    private static Stream<Arguments> deep() {
        Scenario base = Scenario.withLeaderA();
        return Stream.of(
                deepCase("unlimited message loss", base.upToEpoch(2), CoverageGoal.LEASE_OF_EPOCH_2),
                deepCase("messages in any order", base.upToEpoch(2).inAnyOrder(), CoverageGoal.LEASE_OF_EPOCH_2),
                deepCase(
                        "delayed messages",
                        base.with(Fault.MESSAGE_LOSS, 2).with(Fault.STALL, 1).with(Fault.MESSAGE_DELAY, 2),
                        CoverageGoal.LEASE_OF_EPOCH_2),
                deepCase(
                        "every type of agent, clock and link fault",
                        base.with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.CRASH, 1)
                                .with(Fault.STALL, 1)
                                .with(Fault.MESSAGE_DELAY, 1)
                                .with(Fault.CLOCK_DRIFT, 1),
                        CoverageGoal.LEASE_OF_EPOCH_2,
                        CoverageGoal.RESTARTED,
                        CoverageGoal.LEADER_STALLED_BEYOND_LEASE),
                deepCase(
                        "crashes and writes",
                        base.with(Fault.MESSAGE_LOSS, 2).with(Fault.CRASH, 2).with(Fault.WRITE, 2),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.FETCH_IN_PROGRESS,
                        CoverageGoal.WRITE_IN_EPOCH_2),
                deepCase(
                        "a switchover, a crash",
                        base.with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.SWITCHOVER, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.WRITE, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.RESIGNED),
                deepCase(
                        "an mfsmaster failure, a crash",
                        base.with(Fault.MESSAGE_LOSS, 2)
                                .with(Fault.MASTER_LOST, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.WRITE, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.RESIGNED),
                deepCase(
                        "a pause that is ended early, a crash, a stalled agent",
                        base.with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 1)
                                .with(Fault.OPERATOR_RESUME, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.STALL, 1),
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE,
                        CoverageGoal.PAUSED_VOTER_WITHOUT_LEADER,
                        CoverageGoal.LEADER_STALLED_BEYOND_LEASE),
                deepCase(
                        "an extended pause, a delayed message, clock drift",
                        base.with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.OPERATOR_PAUSE, 2)
                                .with(Fault.MESSAGE_DELAY, 1)
                                .with(Fault.CLOCK_DRIFT, 1),
                        CoverageGoal.SERVING_ON_EXTENDED_LEASE),
                deepCase(
                        "nodes removed and added, a crash",
                        base.upToEpoch(5)
                                .with(Fault.MESSAGE_LOSS, 1)
                                .with(Fault.MEMBERSHIP_CHANGE, 2)
                                .with(Fault.CRASH, 1),
                        CoverageGoal.LEASE_OF_EPOCH_4,
                        CoverageGoal.CAMPAIGN_IN_CATCH_UP,
                        CoverageGoal.RESTARTED),
                deepCase(
                        "an excluded synchronous standby, a crash, a stalled agent",
                        synchronous()
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.CRASH, 1)
                                .with(Fault.STALL, 1),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LEASE_OF_EPOCH_2),
                deepCase(
                        "a synchronous standby, a delayed message, two crashes",
                        synchronous().with(Fault.CRASH, 2).with(Fault.MESSAGE_DELAY, 1),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LEASE_OF_EPOCH_2),
                deepCase(
                        "a leader that drops its standby, a removed node, a crash",
                        synchronousPair()
                                .upToEpoch(4)
                                .with(Fault.SYNC_STANDBY, 1)
                                .with(Fault.MEMBERSHIP_CHANGE, 1)
                                .with(Fault.CRASH, 1),
                        CoverageGoal.SYNCHRONOUS_WRITE,
                        CoverageGoal.LEASE_OF_EPOCH_4),
                deepCase(
                        "three new nodes, a crash",
                        Scenario.firstStart()
                                .upToEpoch(3)
                                .with(Fault.MESSAGE_LOSS, 3)
                                .with(Fault.CRASH, 1)
                                .with(Fault.MESSAGE_DELAY, 1),
                        CoverageGoal.LEASE_OF_EPOCH_3,
                        CoverageGoal.TWO_CAMPAIGNS_PAST_PRE_VOTE));
    }

    private static Arguments quickCase(String name, Scenario scenario, CoverageGoal... goals) {
        return Arguments.of(name, scenario, MAX_STATES, Set.of(goals));
    }

    private static Arguments deepCase(String name, Scenario scenario, CoverageGoal... goals) {
        return Arguments.of(name, scenario, MAX_STATES_DEEP, Set.of(goals));
    }

    private static void log(String text) {
        System.getLogger(ExhaustiveSearchTest.class.getName()).log(System.Logger.Level.INFO, text);
    }
}
