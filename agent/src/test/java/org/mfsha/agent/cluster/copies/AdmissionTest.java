package org.mfsha.agent.cluster.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.KnownChunkservers;
import org.mfsha.agent.requests.InMemoryRequester;
import org.mfsha.agent.requests.RequestHandlers;
import org.mfsha.agent.transport.Await;
import org.mfsha.core.NodeId;
import org.mfsha.moosefs.copies.SuspectCopies.Group;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;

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

    AdmissionTest() throws IOException {}

    @AfterEach
    void stopThreads() {
        stop.countDown();
    }

    @Test
    void returningChunkserverIsRepairedAfterItsScanAndOnlyItsLatestConnectionIsAdmitted() throws Exception {
        var admission = new Admission(agentThatSawAWrite(), this, stop);
        lost.isScanning = true;
        lost.reboot(OLD);
        admission.onHeld(lost.address(), 1, 1);
        admission.onHeld(survivor.address(), 2, 2);
        admission.onHeld(lost.address(), 3, 3);
        Await.until("the survivor's admission", () -> admitted.containsKey(2L));
        lost.isScanning = false;

        Await.until("the admission", () -> admitted.containsKey(3L));
        assertThat(admitted).isEqualTo(Map.of(2L, OLD, 3L, NEW));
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
        agentThatSawAWrite().addHandlers(peer, stop);
        lost.reboot(OLD);
        CopyVerifier started = start(List.of(new NodeId("m1")));

        new Admission(started, this, stop).onHeld(lost.address(), 1, 1);
        Await.asserted("the admission", () -> assertThat(admitted).containsEntry(1L, NEW));
    }

    @Test
    void leaderWithoutLeaseWritesNothing() throws Exception {
        CopyVerifier verifier = agentThatSawAWrite();
        hasLease = false;
        lost.reboot(OLD);
        assertThat(verifier.watch(lost.name()).confirm()).isTrue();

        assertThat(verifier.pass(lost.name(), List.of(7L), this::hasLease)).hasSize(1);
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
        Await.until("the removal of the file", () -> Files.notExists(directory.resolve("suspect-copies")));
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
        CopyVerifier verifier = start(List.of());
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
        var verifier = new CopyVerifier(directory, new KnownChunkservers(), new InMemoryRequester(peer), () -> peers);
        verifier.start(stop);
        assertThat(verifier.handoff().awaitLoaded(Duration.ofSeconds(30))).isTrue();
        return verifier;
    }

    @Override
    public void admit(long ticket) {
        admitted.put(ticket, lost.value);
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
        return new ChunkserverList(Stream.of(lost, survivor)
                .map(server -> new Chunkserver(
                        "127.0.0.1", server.address().getPort(), new MooseVersion(0, 0, 0), false, false, Disks.NONE))
                .toList());
    }
}
