package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.testing.StepCounter;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;

/** Tests that no client makes the policy fail, keep unbounded state, or work for long on one small request. */
final class HostileClientsTest {
    private static final int SEEDS = 100;
    private static final int STEPS = 400;

    @ParameterizedTest
    @ValueSource(longs = {0, -1, Long.MIN_VALUE})
    void forwardsWriteEndWithoutIndexUnchangedForAnyChunk(long chunk) {
        var scenario = new Scenario(Map.of(1L, Set.of(1L)));
        scenario.startHandover();
        Scenario.Mount late = scenario.new Mount(1);
        var payload = ByteBuffer.allocate(25).putInt(1).putLong(chunk).putInt(1);
        var end = new Packet(Messages.WRITE_CHUNK_END, payload.array());

        late.clientSends(end);
        List<Packet> forwarded = new ArrayList<>();
        for (int round = 0; round < 10; round++) {
            List.copyOf(late.toMaster).forEach(request -> {
                forwarded.add(late.toMaster.removeFirst());
                late.masterSends(ClientPackets.status(request.type(), Messages.id(request), Messages.EIO));
            });
            scenario.advance(500);
        }

        assertThat(forwarded).filteredOn(request -> Messages.id(request) == 1).containsExactly(end);
    }

    @Test
    void generatedClientsCauseNoExceptionAndLeaveNoRequest() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            assertThatCode(new Generator(seed)::run).as("seed %d", seed).doesNotThrowAnyException();
        }
    }

    @Test
    void workForOneRequestDoesNotGrowWithTheStateThatClientsHaveChosen() throws Exception {
        Method measure = new StepCounter().loadClass(Floods.class.getName()).getDeclaredMethod("measure", int.class);
        measure.setAccessible(true);

        var small = (Map<?, ?>) measure.invoke(null, 64);
        var large = (Map<?, ?>) measure.invoke(null, 512);

        // A search in a tree takes about 1.4 times as long in the larger state, and a scan 8 times.
        assertThat(large)
                .isNotEmpty()
                .allSatisfy((event, steps) ->
                        assertThat((long) steps).as("steps for %s", event).isBetween(1L, 2 * (long) small.get(event)));
    }

    /** No tick runs while the clients cannot get replies, so only a tick must not be needed to free a request. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void keepsNoRequestWhoseIdTheClientHasReused(int inode) {
        var scenario = new Scenario(Map.of(1L, Set.of(1L, 2L)), Scenario.openWrite(1, 1, true));
        Scenario.Mount mount = scenario.reconnect(1);
        mount.clientSends(ClientPackets.read(1, inode)); // It is delayed for inode 1, and forwarded for inode 2.
        var first = new WeakReference<>(mount.client.request(1).orElseThrow());

        mount.clientSends(ClientPackets.read(1, inode));
        System.gc();

        assertThat(first.refersTo(null)).isTrue();
        assertThat(scenario.policy.delayedRequests()).isEqualTo(2 - inode);
    }

    @Test
    void countsTheTableOfAConnectionWhoseRequestsHaveBeenAnswered() {
        Scenario.Mount mount = new Scenario(Map.of()).reconnect(1);
        int count = 5_000;

        IntStream.rangeClosed(1, count).forEach(id -> mount.clientSends(ClientPackets.other(Messages.GETATTR, id)));
        IntStream.rangeClosed(1, count).forEach(id -> mount.masterSends(ClientPackets.status(Messages.GETATTR, id, 0)));

        assertThat(mount.client.requests()).isEmpty();
        assertThat(mount.retainedBytes()).isGreaterThan(count * Integer.BYTES);
    }

    @Test
    void listsNoMoreOvertakenFilesOfAbsentMountsThanAStandbyCanReceive() {
        Scenario scenario = withAllFilesOpen(1_000);
        scenario.advance(20_000);
        Scenario.Mount appender =
                scenario.new Mount(new ClientSession(5_000, ClientPackets.NEW_SESSION, new MooseVersion(4, 59, 2), 0));
        for (int inode = 1; inode <= 1_000; inode++) {
            appender.assertForwarded(ClientPackets.reserve(1, inode));
        }

        List<AbsentMounts.Mount> mounts =
                scenario.policy.absentMounts(scenario.now).mounts();

        assertThat(mounts.stream()
                        .mapToInt(mount -> mount.overtakenFiles().size())
                        .sum())
                .isBetween(500_000, AbsentMounts.MAX_FILES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mountThatIsRecoveredDuringTheHandoverDoesNotProlongIt(boolean arrivesLater) {
        var scenario = new Scenario(
                new InheritedState(List.of(), List.of(), Set.of(1L), (_, _) -> false, UnansweredChanges.NONE, Map.of()),
                true,
                Duration.ZERO);
        if (arrivesLater) {
            scenario.startHandover();
        }
        Scenario.Mount late = scenario.new Mount(1);
        if (!arrivesLater) {
            scenario.startHandover();
        }

        late.clientSends(ClientPackets.read(-1_000, 1)); // The proxy awaits the reply to such an id.
        scenario.advance(5_000);

        assertThat(scenario.policy.needsLoan(1))
                .as("the session is not recovered")
                .isFalse();
        assertThat(late.handedOver).isFalse();
        assertThat(scenario.policy.isHandedOver()).isTrue();
    }

    /** Any client can cause this state, by listing more open files than a standby tracks. */
    private static Scenario withAllFilesOpen(int sessions, OpenWrite... writes) {
        Set<Long> ids = LongStream.rangeClosed(1, sessions).boxed().collect(Collectors.toSet());
        var inherited =
                new InheritedState(List.of(writes), List.of(), ids, (_, _) -> true, UnansweredChanges.NONE, Map.of());
        return new Scenario(inherited, true, Duration.ZERO);
    }

    /** Counts the steps for each request of a flood. The size of the flood is also that of the state. */
    static final class Floods {
        private final Map<String, Long> steps = new LinkedHashMap<>();
        private final int size;

        private Floods(int size) {
            this.size = size;
        }

        static Map<String, Long> measure(int size) {
            var floods = new Floods(size);
            floods.send("a read of one chunk", id -> ClientPackets.read(id, 100_000));
            floods.send("a write to one file", id -> {
                Packet write = ClientPackets.write(id, 100_000);
                ByteBuffer.wrap(write.payload()).putInt(8, id);
                return write;
            });
            floods.send("the end of the session", _ -> {
                var payload = ByteBuffer.allocate(69).put(64, (byte) 6);
                return new Packet(Messages.REGISTER, payload.array());
            });
            floods.refuseReads();
            floods.sendSnapshots();
            floods.sendAppends();
            return floods.steps;
        }

        private Scenario withLocks() {
            return withAllFilesOpen(
                    2,
                    IntStream.rangeClosed(1, size)
                            .mapToObj(id -> Scenario.openWrite(id, id, false))
                            .toArray(OpenWrite[]::new));
        }

        private void send(String event, IntFunction<Packet> request) {
            Scenario.Mount mount = withLocks().new Mount(1);
            each(event, id -> mount.clientSends(request.apply(id)));
        }

        private void refuseReads() {
            Scenario.Mount mount = withLocks().new Mount(1);
            IntStream.rangeClosed(1, size).forEach(id -> mount.clientSends(ClientPackets.read(id, 100_000)));
            each(
                    "a premature reply for one chunk",
                    id -> mount.masterSends(ClientPackets.chunkLocationReply(Messages.READ_CHUNK, id, 100_000, 0)));
        }

        private void sendSnapshots() {
            Scenario scenario = withLocks();
            Scenario.Mount mount = scenario.new Mount(1);
            scenario.advance(4_000);
            each("a snapshot", id -> mount.clientSends(ClientPackets.onSourceAndName(Messages.SNAPSHOT, id, 1, "a")));
            assertThat(mount.toMaster).hasSize(size);
        }

        private void sendAppends() {
            Scenario scenario = withAllFilesOpen(2);
            Scenario.Mount mount = scenario.new Mount(1);
            IntStream.rangeClosed(1, size).forEach(id -> mount.clientSends(ClientPackets.reserve(id, 1)));
            steps.put(
                    "an append that overtakes",
                    StepCounter.count(() -> {
                                scenario.now += Duration.ofSeconds(4).toNanos();
                                IntStream.rangeClosed(1, size)
                                        .forEach(id -> mount.clientSends(ClientPackets.reserve(id, 1 + id)));
                            })
                            / size);
            assertThat(mount.toMaster).hasSize(size - 7); // Seven appends of a mount may wait.
        }

        private void each(String event, IntConsumer action) {
            steps.put(
                    event,
                    StepCounter.count(() -> IntStream.rangeClosed(1, size).forEach(action)) / size);
        }
    }

    /**
     * Sends valid requests whose lengths and fields are changed to extreme values, in all phases of a recovery. The
     * replies have the right type and id, but any content, because a client can reuse an id for another request.
     */
    private static final class Generator {
        private static final List<Packet> REQUESTS = List.of(
                ClientPackets.read(1, 1),
                ClientPackets.write(1, 1),
                ClientPackets.write(1, 2, Messages.CONTINUE_OPERATION),
                ClientPackets.writeEnd(1, 1, 1),
                ClientPackets.writeEnd(1, 2, 0),
                ClientPackets.writeEnd(1, 5, -1),
                ClientPackets.reserve(1, 1),
                ClientPackets.truncate(1, 1, 0, 5),
                ClientPackets.create(1, "a"),
                ClientPackets.lookup(1, "a"),
                ClientPackets.rename(1, "a", "b", 1),
                ClientPackets.onName(420, 1, "a"),
                ClientPackets.onSourceAndName(Messages.SNAPSHOT, 1, 1, "a"),
                ClientPackets.appendChunks(1, 1, 2, true),
                ClientPackets.flock(1, 4),
                ClientPackets.posixLock(1, 1, 1),
                ClientPackets.other(Messages.STATFS, 1),
                ClientPackets.other(Messages.CHECK, 1),
                ClientPackets.other(Messages.REPAIR, 1),
                ClientPackets.other(Messages.TRASH_LOOKUP, 1),
                ClientPackets.other(428, 1));
        private static final List<Integer> IDS = List.of(1, 2, 3, 4, 5, 6, 0, -1, -2, -3, Integer.MIN_VALUE);
        private static final List<Integer> VALUES = List.of(0, 1, 2, -1, Integer.MIN_VALUE, Integer.MAX_VALUE);
        private static final List<Integer> STATUSES = List.of(0, 0, 3, 5, 8, 11, 12, 13, 21, 22, 33, 43, 45);
        private static final List<Registration.Progress> PROGRESS =
                List.of(Scenario.NO_CHUNKSERVER, Scenario.REGISTERING, Scenario.FINISHED, Scenario.CHUNKSERVER_ABSENT);

        private final Scenario scenario = new Scenario(
                Map.of(1L, Set.of(1L, 2L, 3L), 2L, Set.of(1L, 2L, 3L), 5L, Set.of(2L, 3L)),
                Scenario.openWrite(1, 1, false),
                Scenario.openWrite(2, 2, true));
        private final List<Scenario.Mount> mounts = new ArrayList<>();
        private final SplittableRandom random;

        Generator(long seed) {
            this.random = new SplittableRandom(seed);
        }

        void run() {
            int handoverAt = random.nextInt(STEPS);
            for (int step = 0; step < STEPS; step++) {
                if (step == handoverAt) {
                    scenario.startHandover();
                }
                mounts.removeIf(mount -> mount.handedOver);
                act();
            }
            mounts.removeIf(mount -> mount.handedOver);
            mounts.forEach(mount -> scenario.policy.close(mount.client, scenario.now));
            assertThat(scenario.policy.delayedRequests()).isZero();
        }

        private void act() {
            int action = random.nextInt(100);
            if (mounts.isEmpty() || action < 2) {
                mounts.add(scenario.new Mount(random.nextInt(1, 5)));
            } else if (action < 4) {
                scenario.policy.close(mounts.remove(random.nextInt(mounts.size())).client, scenario.now);
            } else if (action < 6) {
                scenario.registration(pick(PROGRESS));
            } else if (action < 14) {
                scenario.advance(random.nextInt(300));
                assertThat(scenario.policy.pendingWork(scenario.now)).doesNotContain("");
            } else if (action < 55) {
                pick(mounts).clientSends(mutate(pick(REQUESTS), pick(IDS)));
            } else {
                answer(pick(mounts));
            }
        }

        private void answer(Scenario.Mount mount) {
            if (!mount.toMaster.isEmpty()) {
                Packet request = mount.toMaster.removeFirst();
                int id = Messages.id(request);
                mount.masterSends(
                        random.nextBoolean()
                                ? ClientPackets.status(request.type(), id, pick(STATUSES))
                                : mutate(ClientPackets.chunkLocationReply(request.type(), id, 1, 2), id));
            }
        }

        private Packet mutate(Packet packet, int id) {
            int length = packet.payload().length;
            var payload = ByteBuffer.wrap(
                    Arrays.copyOf(packet.payload(), random.nextBoolean() ? length : random.nextInt(length + 4)));
            while (payload.capacity() >= 8 && random.nextInt(3) == 0) {
                payload.putInt(random.nextInt(payload.capacity() - 3), pick(VALUES));
            }
            if (payload.capacity() >= 4) {
                payload.putInt(0, id);
            }
            return new Packet(packet.type(), payload.array());
        }

        private <T> T pick(List<T> values) {
            return values.get(random.nextInt(values.size()));
        }
    }
}
