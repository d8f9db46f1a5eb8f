package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.takeover.TakeoverTimer;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.linux.BootClock;
import org.mfsha.node.storage.VoterStateFile;
import org.mfsha.node.testing.Await;

/**
 * Tests the core loop with the real core. A single-node cluster elects itself; a two-node cluster makes no progress
 * unless the test replies for the other node.
 */
final class CoreLoopTest {
    private static final NodeId SELF = new NodeId("a");
    private static final NodeId OTHER = new NodeId("b");
    private static final ReplicaStatus HOT = new ReplicaStatus(new Position(0, 100), 7, true);

    @TempDir
    private Path directory;

    private final Queue<SentMessage> sent = new ConcurrentLinkedQueue<>();
    private final AtomicReference<Optional<View>> view = new AtomicReference<>(Optional.empty());
    private final AtomicInteger reports = new AtomicInteger();
    private final CountDownLatch failed = new CountDownLatch(1);
    private Optional<CoreLoop> started = Optional.empty();

    /** A sent message, with the promised epoch that was on disk when it was sent. */
    private record SentMessage(NodeId to, Message message, long promisedOnDisk) {}

    @AfterEach
    void stop() throws InterruptedException {
        if (started.isPresent()) {
            started.get().stop();
        }
    }

    @Test
    void singleHotNodeElectsItselfWithoutFurtherEvents() {
        EventQueue events = start(List.of(SELF), directory);
        events.selfChanged();

        awaitStage(LeaderStage.STARTING);
    }

    @Test
    void persistsElectedEpoch() {
        EventQueue events = start(List.of(SELF), directory);
        events.selfChanged();

        // The view is published shortly before the actions are executed.
        Await.until(
                "the accepted epoch is on disk",
                () -> accepted().filter(SELF::equals).isPresent());
    }

    private Optional<NodeId> accepted() {
        try {
            return voterStateFile(directory).load().accepted().last().map(EpochRecord::leader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void leaderServesWithLeaseOnceMasterIsListening() {
        serve();

        assertThat(view.get().orElseThrow().leaseUntil()).isPresent();
    }

    @Test
    void nodeWithoutHotStandbyDoesNotBecomeLeader() {
        var ticks = new AtomicInteger();
        start(List.of(SELF), directory, ReplicaStatus.EMPTY, _ -> ticks.incrementAndGet())
                .selfChanged();

        Await.until("the loop has run more than three times", () -> ticks.get() > 3);
        assertThat(view.get().orElseThrow().leading()).isEmpty();
    }

    @Test
    void persistsOwnPromiseBeforeSendingAccept() {
        EventQueue events = start(List.of(SELF, OTHER), directory);
        events.selfChanged();
        // The other node replies to every proposal with a promise.
        Await.until("an Accept message is sent", () -> {
            sent.stream()
                    .map(sentMessage -> sentMessage.message())
                    .filter(Message.Propose.class::isInstance)
                    .map(Message.Propose.class::cast)
                    .forEach(proposal -> events.post(new Event.Received(OTHER, promise(proposal))));
            return sent.stream().anyMatch(sentMessage -> sentMessage.message() instanceof Message.Accept);
        });

        assertThat(sent)
                .filteredOn(sentMessage -> sentMessage.message() instanceof Message.Accept)
                .allSatisfy(sentMessage -> assertThat(sentMessage.promisedOnDisk())
                        .isGreaterThanOrEqualTo(sentMessage.message().epoch()));
    }

    @Test
    void persistsPromiseBeforeSendingIt() {
        EventQueue events = start(List.of(SELF, OTHER), directory, ReplicaStatus.EMPTY, _ -> {});
        Await.until("a Promise message is sent", () -> {
            events.post(new Event.Received(OTHER, new Message.Propose(5, false, HOT)));
            return sent.stream().anyMatch(sentMessage -> sentMessage.message() instanceof Message.Promise);
        });

        assertThat(sent)
                .filteredOn(sentMessage -> sentMessage.message() instanceof Message.Promise)
                .allSatisfy(
                        sentMessage -> assertThat(sentMessage.promisedOnDisk()).isEqualTo(5));
    }

    @Test
    void exitsWhenVoterStateCannotBePersisted() throws InterruptedException {
        start(List.of(SELF), directory.resolve("gone")).selfChanged();

        assertThat(failed.await(10, TimeUnit.SECONDS)).isTrue();
        assertThat(view.get().orElseThrow().leading().filter(LeaderStage.SERVING::equals))
                .isEmpty();
    }

    @Test
    void exitsOnUnexpectedException() throws InterruptedException {
        start(List.of(SELF), directory, HOT, _ -> {
            throw new IllegalStateException("failure injected by the test");
        });

        assertThat(failed.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void nonLeaderRejectsSwitchoverWithReason() throws Exception {
        EventQueue events = start(List.of(SELF, OTHER), directory);

        Action.CommandResult result =
                events.submit(new Event.SwitchoverRequested(Optional.empty())).get(10, TimeUnit.SECONDS);

        assertThat(result.accepted()).isFalse();
        assertThat(result.text()).isNotBlank();
    }

    @Test
    void everyQueuedCommandGetsResult() throws Exception {
        EventQueue events = serve();
        var results = java.util.stream.IntStream.range(0, 20)
                .mapToObj(_ -> events.submit(new Event.SwitchoverRequested(Optional.of(OTHER))))
                .toList();

        for (var result : results) {
            assertThat(result.get(10, TimeUnit.SECONDS).accepted()).isFalse();
        }
    }

    @Test
    void coalescesLocalStatusChanges() {
        var release = new CountDownLatch(1);
        var blocked = new CountDownLatch(1);
        EventQueue events = start(List.of(SELF, OTHER), directory, ReplicaStatus.EMPTY, _ -> {
            blocked.countDown();
            await(release);
        });
        await(blocked);
        for (int i = 0; i < 1_000; i++) {
            events.selfChanged();
        }
        release.countDown();
        Await.until("the local status is read", () -> reports.get() > 0);
        events.selfChanged();
        Await.until("the local status is read again", () -> reports.get() > 1);

        assertThat(reports).hasValue(2);
    }

    @Test
    void ignoresEventsAfterStop() throws InterruptedException {
        EventQueue events = serve();
        started.orElseThrow().stop();
        Optional<View> last = view.get();
        events.post(new Event.MasterLost(1, "too late"));

        assertThat(failed.await(300, TimeUnit.MILLISECONDS)).isFalse();
        assertThat(view.get()).isSameAs(last);
    }

    private EventQueue serve() {
        EventQueue events = start(List.of(SELF), directory);
        events.selfChanged();
        awaitStage(LeaderStage.STARTING);
        events.post(new Event.MasterListening(view.get().orElseThrow().leaderEpoch()));
        awaitStage(LeaderStage.SERVING);
        return events;
    }

    private EventQueue start(List<NodeId> candidates, Path stateDirectory) {
        return start(candidates, stateDirectory, HOT, _ -> {});
    }

    private EventQueue start(
            List<NodeId> candidates, Path stateDirectory, ReplicaStatus report, Consumer<View> viewObserver) {
        VoterStateFile stateFile = voterStateFile(stateDirectory);
        if (Files.isDirectory(stateDirectory)) {
            initialize(stateFile);
        }
        var runner = new ActionRunner(
                stateFile::save,
                (to, message) -> sent.add(new SentMessage(to, message, promised(stateFile))),
                Optional.empty(),
                new TakeoverTimer(Duration.ZERO),
                _ -> {});
        var events = new EventQueue();
        var loop = new CoreLoop(
                events,
                new Coordinator(
                        new Membership(SELF, candidates, List.of()),
                        // No lease or election times out in a test, and the wait after a start is already over.
                        Timing.ofMillis(600_000, 100, 600_000, 30),
                        Action.VoterState.INITIAL,
                        BootClock.nanos() - TimeUnit.DAYS.toNanos(1)),
                () -> {
                    reports.incrementAndGet();
                    return report;
                },
                runner,
                published -> {
                    view.set(Optional.of(published));
                    viewObserver.accept(published);
                },
                failed::countDown);
        loop.start();
        started = Optional.of(loop);
        return events;
    }

    private static VoterStateFile voterStateFile(Path stateDirectory) {
        return new VoterStateFile(stateDirectory.resolve("voter-state"));
    }

    private static void initialize(VoterStateFile stateFile) {
        try {
            stateFile.initialize();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long promised(VoterStateFile stateFile) {
        try {
            return stateFile.load().promised();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Message promise(Message.Propose proposal) {
        return new Message.Promise(
                proposal.epoch(),
                proposal.preVote(),
                new Message.LastGrant(0, Long.MAX_VALUE),
                org.mfsha.core.history.Lineage.EMPTY,
                Optional.empty(),
                ReplicaStatus.EMPTY);
    }

    private void awaitStage(LeaderStage stage) {
        Await.until(
                stage.name(),
                () -> view.get().flatMap(View::leading).filter(stage::equals).isPresent());
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
