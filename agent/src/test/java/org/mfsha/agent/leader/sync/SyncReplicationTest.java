package org.mfsha.agent.leader.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.SyncStandbys;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.core.replica.SynchronousStandbys.Peers;
import org.mfsha.linux.net.AckKey;
import org.mfsha.linux.net.ReplyControl;
import org.mfsha.linux.net.ReplyControl.Observation;

class SyncReplicationTest {
    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");

    /** In the order of their subscriptions, and so of their numbers. */
    private static final List<NodeId> STANDBYS = List.of(A, B);

    private static final List<Mode> MODES = List.of(Mode.values());

    private static final long FIRST = 100;
    private static final Duration TICK = Duration.ofMillis(50);

    /** A serving node with two subscribed standbys, neither of which has acknowledged anything. */
    private static final class Leader {
        final FakeReplyControl replies = new FakeReplyControl();
        final SyncReplication sync;
        long now = Duration.ofHours(1).toNanos();

        Leader(Mode mode) throws IOException {
            SyncReplication.prepareTakeover(mode, replies);
            replies.writeUpTo(FIRST + 1); // mfsmaster can be faster than the agent.
            sync = new SyncReplication(mode, FIRST, replies, now);
            subscribe(A);
            subscribe(B);
        }

        /** Returns a leader whose quorum has recorded these standbys, which have all entries. */
        static Leader with(Mode mode, NodeId... standbys) throws IOException {
            var leader = new Leader(mode);
            Arrays.stream(standbys).forEach(leader::ack);
            SyncStandbys request = leader.check(TICK).orElseThrow();
            assertThat(request.standbys()).containsExactlyInAnyOrder(standbys);
            leader.sync.onInSyncSetAgreed(request);
            return leader;
        }

        void subscribe(NodeId standby) throws IOException {
            sync.subscribe(standby, new InetSocketAddress(1), new InetSocketAddress(2), new AckKey(1, 2));
        }

        long write() {
            replies.writeUpTo(replies.end + 1);
            return replies.end;
        }

        void ack(NodeId standby) {
            replies.receiveAck(STANDBYS.indexOf(standby), replies.end);
        }

        /** Checks the standbys after a time in which mfsmaster has returned to its main loop. */
        Optional<SyncStandbys> check(Duration after) {
            Observation old = replies.observation;
            replies.observation =
                    new Observation(now + after.toNanos(), old.heldSinceNanos(), old.waitedNanos(), old.waits());
            return checkWithoutPoll(after);
        }

        Optional<SyncStandbys> checkWithoutPoll(Duration after) {
            now += after.toNanos();
            return sync.check(Set.copyOf(STANDBYS), new Peers(Set.of(), Set.of(), Set.of()), now);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OFF", "ON"})
    void takeoverReleasesRepliesWithoutAStandbyUnlessStrict(Mode mode) throws IOException {
        var leader = new Leader(mode);

        assertThat(leader.replies.released).isEqualTo(mode == Mode.ON ? 0 : FIRST + 1);
        assertThat(leader.check(TICK)).contains(new SyncStandbys(1, Set.of(), mode == Mode.ON));
        assertThat(leader.write()).isEqualTo(leader.replies.released);
        assertThat(leader.sync.needsAcks()).isEqualTo(mode == Mode.ON);
    }

    @Test
    void strictTakeoverReleasesNoNewEntryUntilAStandbyHasIt() throws IOException {
        var leader = new Leader(Mode.STRICT);
        leader.check(Duration.ofMinutes(1));
        assertThat(leader.replies.released).isEqualTo(FIRST);

        leader.ack(B);
        leader.write();

        assertThat(leader.check(TICK)).contains(new SyncStandbys(2, Set.of(B), true));
        assertThat(leader.replies.released).isEqualTo(FIRST + 1);
    }

    @Test
    void newStandbyIsAwaitedAtOnceButProposedOnlyWhenItHasAllReleasedEntries() throws IOException {
        var leader = new Leader(Mode.ON);
        leader.sync.onInSyncSetAgreed(leader.check(TICK).orElseThrow());
        leader.ack(A);
        long released = leader.write();

        assertThat(leader.check(TICK)).isEmpty();
        leader.write();
        assertThat(leader.replies.released).isEqualTo(released);

        leader.ack(A);
        assertThat(leader.check(TICK)).contains(new SyncStandbys(2, Set.of(A), true));
    }

    @Test
    void lateStandbyFreezesRepliesUntilTheQuorumHasAgreedToItsRemoval() throws IOException {
        var leader = Leader.with(Mode.ON, A, B);
        long released = leader.replies.released;
        leader.write();
        leader.ack(B);
        assertThat(leader.check(TICK)).isEmpty();
        assertThat(leader.check(SyncReplication.ACK_TIMEOUT.minusNanos(1))).isEmpty();

        assertThat(leader.check(Duration.ofNanos(1))).contains(new SyncStandbys(2, Set.of(B), true));
        leader.ack(A);
        leader.sync.onInSyncSetAgreed(
                new SyncStandbys(1, Set.of(A, B), true)); // a late response to the earlier proposal
        assertThat(leader.replies.released).isEqualTo(released);

        leader.sync.onInSyncSetAgreed(new SyncStandbys(2, Set.of(B), true));
        leader.write();
        leader.ack(A);
        assertThat(leader.replies.released).isEqualTo(released + 1);
    }

    @Test
    void turningTheModeOffTakesEffectWhenTheQuorumHasAgreed() throws IOException {
        var leader = Leader.with(Mode.ON, A);
        long released = leader.replies.released;

        leader.sync.setMode(Mode.OFF);
        long end = leader.write();
        assertThat(leader.check(TICK)).contains(new SyncStandbys(2, Set.of(), false));
        assertThat(leader.replies.released).isEqualTo(released);
        assertThat(leader.sync.needsAcks()).isTrue();

        leader.sync.onInSyncSetAgreed(new SyncStandbys(2, Set.of(), false));
        assertThat(leader.replies.released).isEqualTo(end);
        assertThat(leader.sync.needsAcks()).isFalse();
    }

    @Test
    void changesToAndFromStrictTakeEffectAtOnce() throws IOException {
        var leader = new Leader(Mode.OFF);
        leader.check(TICK);
        long released = leader.write();

        leader.sync.setMode(Mode.STRICT);
        long end = leader.write();
        assertThat(leader.replies.released).isEqualTo(released);

        leader.sync.setMode(Mode.ON);
        assertThat(leader.replies.released).isEqualTo(end);
    }

    @Test
    void disconnectionVoidsAcknowledgementsUntilTheNextSubscription() throws IOException {
        var leader = Leader.with(Mode.STRICT, A);
        long released = leader.replies.released;
        leader.replies.receiveAck(0, released + 5);

        leader.sync.onDisconnected(A);
        leader.sync.onDisconnected(new NodeId("never-subscribed"));
        long end = leader.write();
        leader.ack(A);
        assertThat(leader.check(Duration.ofMinutes(1))).isEmpty();
        assertThat(leader.replies.released).isEqualTo(released);

        leader.subscribe(A);
        leader.ack(A);
        assertThat(leader.replies.released).isEqualTo(end);
    }

    @Test
    void disconnectedStandbyIsRemovedWithoutWaitingForTheTimeout() throws IOException {
        var leader = Leader.with(Mode.ON, A);
        leader.sync.onDisconnected(A);

        assertThat(leader.check(TICK)).contains(new SyncStandbys(2, Set.of(), true));
    }

    @Test
    void disconnectedStandbyStaysEligibleWhileMfsmasterDoesNotPoll() throws IOException {
        var leader = Leader.with(Mode.ON, A);
        leader.sync.onDisconnected(A);

        assertThat(leader.checkWithoutPoll(Duration.ofMinutes(1))).isEmpty();
    }

    @Test
    void standbyIsNotLateForTheTimeInWhichMfsmasterDoesNotPoll() throws IOException {
        var leader = Leader.with(Mode.ON, A);
        leader.write();
        assertThat(leader.check(TICK)).isEmpty();

        assertThat(leader.checkWithoutPoll(Duration.ofMinutes(1))).isEmpty();
        assertThat(leader.check(TICK)).isEmpty();

        assertThat(leader.check(SyncReplication.ACK_TIMEOUT).map(SyncStandbys::standbys))
                .contains(Set.of());
    }

    @Test
    void longWaitIsBlamedOnTheStandbysOnlyWhileMfsmasterPolls() throws IOException {
        var leader = new Leader(Mode.STRICT);
        long since = leader.now;
        long polled = since + SyncReplication.LONG_WAIT.toNanos();
        long hung = polled + SyncReplication.MAIN_LOOP_TIMEOUT.toNanos();
        leader.replies.observation = new Observation(polled, Optional.empty(), 0, 0);
        assertThat(leader.sync.waitForStandbys(polled)).isEmpty();

        leader.replies.observation = new Observation(polled, Optional.of(since), 0, 0);

        assertThat(leader.sync.waitForStandbys(polled)).contains(SyncReplication.LONG_WAIT);
        assertThat(leader.sync.problem(polled)).isEmpty();
        assertThat(leader.sync.problem(hung - 1)).isPresent();
        assertThat(leader.sync.problem(hung)).isEmpty();
        assertThat(leader.sync.waitForStandbys(hung)).isEmpty();
        assertThat(leader.sync.heldSinceNanos()).contains(since);
    }

    @Test
    void longWaitIsBlamedOnStrictModeOnlyInThatMode() throws IOException {
        var leader = new Leader(Mode.ON);
        long polled = leader.now + 2 * SyncReplication.LONG_WAIT.toNanos();
        leader.replies.observation = new Observation(polled, Optional.of(leader.now), 0, 0);
        assertThat(leader.sync.problem(polled).orElseThrow().message()).doesNotContain("SYNCHRONOUS");

        leader.sync.setMode(Mode.STRICT);

        assertThat(leader.sync.problem(polled).orElseThrow().message()).contains("SYNCHRONOUS is strict");
    }

    @Test
    void rejectsTheSeventeenthStandbyButStillRenewsTheOthers() throws IOException {
        var leader = new Leader(Mode.ON);
        for (int i = STANDBYS.size(); i < ReplyControl.MAX_STANDBYS; i++) {
            leader.subscribe(new NodeId("node" + i));
        }

        assertThatThrownBy(() -> leader.subscribe(new NodeId("last")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("at most 16 standbys");
        assertThatCode(() -> leader.subscribe(A)).doesNotThrowAnyException();
    }

    @Test
    void meanWaitCoversOnlyTheLastWindow() throws IOException {
        var leader = new Leader(Mode.ON);
        leader.replies.observation = new Observation(0, Optional.empty(), 900_000, 3);
        leader.check(TICK);
        assertThat(leader.sync.meanReplyWaitMicros()).isEmpty();
        leader.check(SyncReplication.STATS_WINDOW);
        assertThat(leader.sync.meanReplyWaitMicros()).contains(300L);

        leader.replies.observation = new Observation(0, Optional.empty(), 1_000_000, 5);
        leader.check(SyncReplication.STATS_WINDOW);
        assertThat(leader.sync.meanReplyWaitMicros()).contains(50L);

        leader.check(SyncReplication.STATS_WINDOW);
        assertThat(leader.sync.meanReplyWaitMicros()).isEmpty();
    }

    @Test
    void garbageInTheSharedMemoryCausesNoException() {
        long[] values = {Long.MIN_VALUE, -1, 0, 1, FIRST, FIRST + 7, Long.MAX_VALUE - 1, Long.MAX_VALUE};
        forSeeds(50, random -> {
            LongSupplier garbage = () -> values[random.nextInt(values.length)];
            var leader = new Leader(MODES.get(random.nextInt(MODES.size())));
            for (int step = 0; step < 50; step++) {
                leader.replies.end = garbage.getAsLong();
                Arrays.setAll(leader.replies.acked, _ -> garbage.getAsLong());
                leader.replies.observation = new Observation(
                        garbage.getAsLong(),
                        Optional.of(garbage.getAsLong()),
                        garbage.getAsLong(),
                        garbage.getAsLong());
                leader.checkWithoutPoll(Duration.ofMillis(random.nextInt(3_000)))
                        .ifPresent(leader.sync::onInSyncSetAgreed);
                leader.sync.problem(leader.now);
                leader.sync.onDisconnected(STANDBYS.get(random.nextInt(2)));
            }
        });
    }

    @Test
    void standbysThatAQuorumMayKnowHaveEveryReleasedEntry() {
        int[] protectedSteps = {0};
        forSeeds(200, random -> protectedSteps[0] += new RandomRun(random).run());

        assertThat(protectedSteps[0]).as("steps with a synchronous standby").isGreaterThan(5_000);
    }

    /** Performs random operations of mfsmaster, the standbys, the quorum and the operator. */
    private static final class RandomRun {
        private final Random random;
        private final Leader leader;
        private final long[] received = {FIRST, FIRST};
        private Set<NodeId> recorded = Set.of();
        private Optional<SyncStandbys> proposed = Optional.empty();

        RandomRun(Random random) throws IOException {
            this.random = random;
            this.leader = new Leader(MODES.get(random.nextInt(MODES.size())));
            leader.replies.concurrently = this::replicate;
        }

        /** Returns the number of steps after which a standby was synchronous. */
        int run() throws IOException {
            int protectedSteps = 0;
            for (int step = 0; step < 200; step++) {
                NodeId standby = STANDBYS.get(random.nextInt(2));
                switch (random.nextInt(20)) {
                    case 0 -> leader.sync.setMode(MODES.get(random.nextInt(MODES.size())));
                    case 1 -> leader.sync.onDisconnected(standby);
                    case 2, 3, 4 -> leader.subscribe(standby);
                    case 5, 6, 7, 8 -> check();
                    case 9, 10, 11 -> agree();
                    default -> replicate();
                }
                // The quorum may record a proposal at any moment, so its standbys must be complete too.
                recorded.forEach(this::assertHasEveryReleasedEntry);
                proposed.ifPresent(proposal -> proposal.standbys().forEach(this::assertHasEveryReleasedEntry));
                protectedSteps += recorded.isEmpty() ? 0 : 1;
            }
            return protectedSteps;
        }

        private void replicate() {
            int standby = random.nextInt(4);
            if (standby < received.length) {
                received[standby] = Math.max(received[standby], leader.replies.end - random.nextInt(2));
                leader.replies.receiveAck(standby, received[standby]);
            } else if (random.nextBoolean()) {
                leader.write();
            }
        }

        private void check() {
            leader.check(Duration.ofMillis(random.nextInt(400))).ifPresent(proposal -> {
                proposed = Optional.of(proposal);
            });
        }

        private void agree() {
            proposed.ifPresent(proposal -> {
                recorded = proposal.standbys();
                leader.sync.onInSyncSetAgreed(proposal);
            });
            proposed = Optional.empty();
        }

        private void assertHasEveryReleasedEntry(NodeId standby) {
            assertThat(received[STANDBYS.indexOf(standby)]).isGreaterThanOrEqualTo(leader.replies.released);
        }
    }

    private interface Seeded {
        void run(Random random) throws IOException;
    }

    /** Runs a test with fixed seeds, and without the thousands of log messages about the standbys. */
    private static void forSeeds(int count, Seeded test) {
        Logger log = Logger.getLogger(SyncReplication.class.getName());
        log.setLevel(Level.OFF);
        try {
            for (int seed = 0; seed < count; seed++) {
                var random = new Random(seed);
                assertThatCode(() -> test.run(random)).as("seed %d", seed).doesNotThrowAnyException();
            }
        } finally {
            log.setLevel(null);
        }
    }
}
