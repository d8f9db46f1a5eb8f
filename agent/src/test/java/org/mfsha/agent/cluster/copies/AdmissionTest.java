package org.mfsha.agent.cluster.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.SuspectCopies.Group;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.testing.Await;
import org.mfsha.node.workers.Workers;

final class AdmissionTest implements Admission.Master {
    private static final int OLD = 1;
    private static final int NEW = 2;

    @TempDir
    private Path directory;

    @AutoClose
    private final FakeChunkserver lost = new FakeChunkserver();

    @AutoClose
    private final FakeChunkserver survivor = new FakeChunkserver();

    private final CountDownLatch stop = new CountDownLatch(1);
    private final RequestHandlers peer = new RequestHandlers();

    /** The value on the lost chunkserver when each ticket was admitted. */
    private final Map<Long, Integer> admitted = new ConcurrentHashMap<>();

    private final Set<Long> resetConnections = ConcurrentHashMap.newKeySet();
    private volatile boolean hasLease = true;
    private volatile List<FakeChunkserver> connected = List.of(survivor);
    private volatile Runnable onList = () -> {};
    private volatile Runnable onAdmit = () -> {};

    AdmissionTest() throws IOException {}

    @AfterEach
    void stopThreads() {
        stop.countDown();
    }

    @Test
    void returningChunkserverIsRepairedAfterItsScan() throws Exception {
        var admission = new Admission(agentThatSawAWrite(), this, stop);
        lost.isScanning = true;
        lost.reboot(OLD);
        admission.onHeld(lost.address(), 1, 1);
        admission.onHeld(survivor.address(), 2, 2);
        admission.onHeld(lost.address(), 3, 3);
        Await.until("the survivor's admission", () -> admitted.containsKey(2L));
        lost.isScanning = false;

        Await.until("the admission", () -> admitted.containsKey(3L));
        assertThat(admitted).isEqualTo(Map.of(1L, NEW, 2L, OLD, 3L, NEW));
        assertThat(admission.problems()).isEmpty();
    }

    @Test
    void previousConnectionOfReturningChunkserverIsReset() throws Exception {
        var admission = new Admission(agentThatSawAWrite(), this, stop);
        admission.onHeld(lost.address(), 1, 1);
        admission.onHeld(survivor.address(), 2, 2);
        Await.until("the admissions", () -> admitted.size() == 2);
        lost.isScanning = true;
        lost.reboot(OLD);
        admission.onHeld(survivor.address(), (1L << Short.SIZE) | 3, 3);
        admission.onHeld(lost.address(), 4, 4);

        Await.asserted("the reset", () -> assertThat(resetConnections).containsExactly(1L));
    }

    @Test
    void agentThatStartsAfterThePowerFailureLearnsOfItFromItsPeer() throws Exception {
        agentThatSawAWrite().addHandlers(peer);
        lost.reboot(OLD);
        CopyVerifier started = start(List.of(new NodeId("m1")));

        new Admission(started, this, stop).onHeld(lost.address(), 1, 1);
        Await.asserted("the admission", () -> assertThat(admitted).containsEntry(1L, NEW));
    }

    @Test
    void standbyHasTheResultOfTheCheckBeforeTheChunkserverRegisters() throws Exception {
        var toLeader = new RequestHandlers();
        CopyVerifier standby = showWrite(start(toLeader, new Roles(List.of(), false)));
        standby.handoff().setCurrent();
        standby.addHandlers(peer);
        directory = Files.createDirectory(directory.resolve("leader"));
        CopyVerifier leader = showWrite(start(List.of(new NodeId("m2"))));
        leader.addHandlers(toLeader);
        lost.reboot(OLD);
        assertThat(standby.watch(lost.name()).confirm()).isTrue();
        assertThat(standby.suspects().chunksOn(lost.name())).containsExactly(7L);
        var suspectedAtAdmission = new CompletableFuture<List<Long>>();
        onAdmit = () -> suspectedAtAdmission.complete(standby.suspects().chunksOn(lost.name()));

        new Admission(leader, this, stop).onHeld(lost.address(), 1, 1);
        assertThat(suspectedAtAdmission.get(30, TimeUnit.SECONDS)).isEmpty();
        assertThat(admitted).containsEntry(1L, NEW);
    }

    @Test
    void leaderWithoutLeaseWritesNothing() throws Exception {
        CopyVerifier verifier = agentThatSawAWrite();
        hasLease = false;
        lost.reboot(OLD);
        assertThat(verifier.watch(lost.name()).confirm()).isTrue();
        verifier.setHeld(lost.name(), true);
        verifier.setHeld(survivor.name(), true);

        assertThat(verifier.pass(lost.name(), List.of(7L), verifier.members(List.of()), this::hasLease))
                .hasSize(1);
        assertThat(lost.value).isEqualTo(OLD);
        assertThat(verifier.suspects().chunksOn(lost.name())).containsExactly(7L);
    }

    @Test
    void agentWithoutPeersReadsTheFileOfThisRelease() throws Exception {
        DurableFile.write(directory.resolve("suspect-copies"), List.of("mfsha suspect copies 1", "127.0.0.1:0 7,2a"));
        assertThat(SuspectFile.in(directory).read())
                .containsExactly(new Group(List.of("127.0.0.1:0"), List.of(7L, 42L)));

        SuspectFile.in(directory).write(List.of(new Group(List.of(lost.name()), List.of(7L))));
        lost.value = OLD;
        survivor.value = NEW;
        CopyVerifier started = start(List.of());
        new Admission(started, this, stop).onHeld(lost.address(), 1, 1);
        Await.asserted("the admission", () -> assertThat(admitted).containsEntry(1L, NEW));
        started.known().accept(chunkservers(), 1, BootClock.nanos());
        Await.asserted(
                "the empty file",
                () -> assertThat(directory.resolve("suspect-copies")).content().doesNotContain(lost.name()));
    }

    @Test
    void chunkserverThatIsNotConnectedToThisMasterIsNoSource() throws Exception {
        CopyVerifier verifier = agentThatSawAWrite();
        lost.reboot(OLD);
        assertThat(verifier.watch(lost.name()).confirm()).isTrue();
        verifier.setHeld(lost.name(), true);

        assertThat(verifier.pass(lost.name(), List.of(7L), verifier.members(List.of()), this::hasLease))
                .hasSize(1);
        assertThat(lost.value).isEqualTo(OLD);
    }

    @Test
    void removedChunkserverIsForgottenAlthoughItAnswers() throws Exception {
        CopyVerifier verifier = agentThatSawAWrite();
        verifier.known().accept(new ChunkserverList(chunkservers().servers().subList(0, 1)), 1, BootClock.nanos());
        Await.asserted(
                "the removal", () -> assertThat(verifier.suspects().servers()).containsExactly(lost.name()));
    }

    @Test
    void admissionWaitsForSourceThatIsAboutToRegister() throws Exception {
        var admission = new Admission(agentThatSawAWrite(), this, stop);
        var lists = new Semaphore(0);
        onList = lists::release;
        connected = List.of();
        lost.reboot(OLD);
        admission.onHeld(lost.address(), 1, 1);
        Await.until("two attempts", () -> lists.availablePermits() > 1 || !admitted.isEmpty());
        connected = List.of(survivor);

        Await.asserted("the admission", () -> assertThat(admitted).containsEntry(1L, NEW));
    }

    @Test
    void filesOfAgentsThatStartLaterAreUsed() throws Exception {
        start(List.of()).addHandlers(peer);
        directory = Files.createDirectory(directory.resolve("later"));
        SuspectFile.in(directory).write(List.of(new Group(List.of(lost.name()), List.of(7L))));

        assertThat(start(List.of(new NodeId("m1"))).suspects().chunksOn(lost.name()))
                .containsExactly(7L);
    }

    @Test
    void outdatedFileNamesNoSource() throws Exception {
        SuspectFile.in(directory).write(List.of(new Group(List.of(lost.name()), List.of(7L))));
        Files.setLastModifiedTime(directory.resolve("suspect-copies"), FileTime.fromMillis(1_000));
        start(List.of()).addHandlers(peer);
        directory = Files.createDirectory(directory.resolve("later"));
        SuspectFile.in(directory).write(List.of(new Group(List.of(lost.name()), List.of(7L))));
        SuspectFile.in(directory).write(List.of());
        lost.value = NEW;
        survivor.value = OLD;

        new Admission(start(List.of(new NodeId("m1"))), this, stop).onHeld(lost.address(), 1, 1);
        Await.until("the admission", () -> admitted.containsKey(1L));
        assertThat(admitted).containsEntry(1L, NEW);
    }

    @Test
    void passesShareFewWorkers() throws Exception {
        CopyVerifier verifier = agentThatSawAWrite();
        lost.reboot(OLD);
        assertThat(verifier.watch(lost.name()).confirm()).isTrue();
        verifier.setHeld(lost.name(), true);
        var working = new Semaphore(0);
        var mayEnd = new Semaphore(0);
        for (int pass = 0; pass < 12; pass++) {
            Workers.startVirtual(
                    "pass",
                    () -> verifier.pass(lost.name(), List.of(7L), verifier.members(List.of()), () -> {
                        working.release();
                        mayEnd.acquireUninterruptibly();
                        return false;
                    }));
        }

        assertThat(working.tryAcquire(8, 30, TimeUnit.SECONDS)).isTrue();
        assertThat(working.tryAcquire(1, TimeUnit.SECONDS)).isFalse();
        mayEnd.release(12);
        assertThat(working.tryAcquire(4, 30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void registrationsFromAnotherHostNeitherDelayTheAdmissionNorPreventTheReset() throws Exception {
        var admission = new Admission(agentThatSawAWrite(), this, stop);
        onList = () -> {
            onList = () -> {};
            admission.onHeld(lost.address(), 1L << Short.SIZE, 2);
        };
        lost.reboot(OLD);
        admission.onHeld(lost.address(), 1, 1);
        Await.until("the later admission", () -> admitted.containsKey(2L));
        assertThat(admitted).containsEntry(1L, NEW);

        lost.isScanning = true;
        lost.reboot(OLD);
        admission.onHeld(lost.address(), 3, 3);
        Await.asserted("the reset", () -> assertThat(resetConnections).containsExactly(1L));
    }

    @Test
    void secondPowerFailureDuringTheHoldIsRepairedToo() throws Exception {
        var admission = new Admission(agentThatSawAWrite(), this, stop);
        onList = () -> {
            onList = () -> {};
            admission.onHeld(lost.address(), 2, 2);
        };
        onAdmit = () -> assertThatCode(() -> lost.reboot(OLD)).doesNotThrowAnyException();
        lost.reboot(OLD);
        admission.onHeld(lost.address(), 1, 1);

        Await.until("the later admission", () -> admitted.containsKey(2L));
        assertThat(admitted).containsEntry(2L, NEW);
    }

    /** A chunkserver abandons its connection after the time for which its check may fail, and then opens another. */
    @Test
    void unreachableChunkserverIsNotHeldAgainOnItsNextConnection() throws Exception {
        CopyVerifier verifier = agentThatSawAWrite();
        var admission = new Admission(verifier, this, stop);
        lost.close();
        admission.onHeld(lost.address(), 1, 1);
        Await.until("the admission without a check", () -> admitted.containsKey(1L));
        long reconnectedAt = System.nanoTime();
        admission.onHeld(lost.address(), 2, 2);

        Await.until("the next admission", () -> admitted.containsKey(2L));
        assertThat(Duration.ofNanos(System.nanoTime() - reconnectedAt)).isLessThan(MooseConstants.SILENCE_TIMEOUT);
        assertThat(verifier.suspects().chunksOn(lost.name())).containsExactly(7L);
    }

    @Test
    void fileOfAnotherFormatIsRejected() throws IOException {
        for (List<String> lines :
                List.of(List.of("mfsha suspect copies 2"), List.of("mfsha suspect copies 1", "a x"))) {
            DurableFile.write(directory.resolve("suspect-copies"), lines);
            assertThatThrownBy(SuspectFile.in(directory)::read).hasMessageContaining("suspect-copies");
        }
    }

    private CopyVerifier agentThatSawAWrite() throws InterruptedException {
        return showWrite(start(List.of()));
    }

    private CopyVerifier showWrite(CopyVerifier verifier) {
        for (FakeChunkserver server : List.of(lost, survivor)) {
            server.value = NEW;
            assertThat(verifier.watch(server.name()).confirm()).isTrue();
        }
        long seconds = Instant.now().getEpochSecond();
        verifier.observe(new ChangelogEntry(1, seconds + "|WRITE(2,0,0,1):7"));
        verifier.observe(new ChangelogEntry(2, seconds + "|UNLOCK(7)"));
        return verifier;
    }

    private CopyVerifier start(List<NodeId> peers) throws InterruptedException {
        return start(peer, new Roles(peers, true));
    }

    private record Roles(List<NodeId> peers, boolean isLeader) implements Candidates {
        @Override
        public boolean isReachable(NodeId node) {
            return true;
        }

        @Override
        public Optional<NodeId> leader() {
            return Optional.of(new NodeId("m1"));
        }
    }

    private CopyVerifier start(RequestHandlers other, Roles roles) throws InterruptedException {
        var verifier = new CopyVerifier(directory, new KnownChunkservers(), new InMemoryRequester(other), roles);
        verifier.start(stop);
        assertThat(verifier.handoff().awaitLoaded(Duration.ofSeconds(30))).isTrue();
        return verifier;
    }

    @Override
    public void admit(long ticket) {
        admitted.put(ticket, lost.value);
        onAdmit.run();
    }

    @Override
    public boolean reset(long connection) {
        return resetConnections.add(connection);
    }

    @Override
    public boolean hasLease() {
        return hasLease;
    }

    @Override
    public ChunkserverList chunkservers() {
        onList.run();
        return new ChunkserverList(Stream.of(lost, survivor)
                .map(server -> new Chunkserver(
                        "127.0.0.1",
                        server.address().getPort(),
                        new MooseVersion(0, 0, 0),
                        connected.contains(server),
                        false,
                        Disks.NONE))
                .toList());
    }
}
