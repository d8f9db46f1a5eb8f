package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.fixture.SmallCluster.CHUNKS;
import static org.mfsha.lab.fixture.SmallCluster.IMAGES;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.Link;
import org.mfsha.lab.MixedGoals;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SmallCluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.MooseConstants;

/** Tests that outdated copies stay outdated during an absence that outlasts a whole pass of mfsmaster's chunk loop. */
@RequiresLab
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class OutdatedCopiesLabTest {
    private static final SmallSite PAIR = new SmallSite(2, 1, false, false, 0);
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");

    /** Stands for a repair that takes long, as it does with terabytes. The last limit is that for a waiting write. */
    private static final String SLOW_REPAIR = "CHUNKS_WRITE_REP_LIMIT = 0,0,0,0,4";

    private static long countOld(List<Long> values) {
        long count = values.stream().filter(value -> value != 2).count();
        System.out.println("RESULT " + count + " of " + values.size() + " chunks have old data");
        return count;
    }

    /** The control. It shows that the faults of this class revert data unless something prevents that. */
    @Test
    void plainPairRevertsData() throws Exception {
        try (SmallCluster site = SmallCluster.startPlain(Layout.PAIR, PAIR)) {
            site.outdateCopiesOfStandby("images");

            site.lab().kill("m1", CHUNKSERVER);
            site.awaitChunkLoopAfter(Instant.now());
            site.awaitRecovery();

            assertThat(countOld(site.read("images", IMAGES))).isPositive();
        }
    }

    @Test
    void pairWithADrainedChunkserverRevertsNoData() throws Exception {
        SmallSite old = PAIR.withHistory(new SiteHistory(true, true, false));
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, old)) {
            site.outdateCopiesOfStandby("images");
            AgentStatus leader = site.cluster().leader();

            site.lab().powerOff(leader.node());
            String successor = site.cluster().awaitLeaderAbove(leader.epoch()).node();
            site.write("other", 3);
            site.awaitChunkLoopAfter(Instant.now());
            String during = site.cluster().mfsha(successor, "status").output();
            site.awaitRecovery();

            assertThat(countOld(site.read("images", IMAGES))).isZero();
            assertThat(StoredChunk.findDefects(site.lab(), List.of("images"), Cluster.TIMEOUT))
                    .isEmpty();
            assertThat(during).contains("chunks wait for the chunkservers").doesNotContain("chunks-reverted");
        }
    }

    /**
     * The first loss puts the chunk into the repair queue. The end of the write then makes mfsmaster run the job for
     * that chunk at once, even if its other jobs are disabled (chunks.c, chunk_unlock; 4.57.5).
     */
    @Test
    void chunkThatIsBeingWrittenWhenItsCurrentCopiesStopIsNotReverted() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.TRIO, new SmallSite(3, 1, false, false, 0))) {
            Lab lab = site.lab();
            site.write("images", 1);
            Path path = lab.mount("client1").resolve("images/image0");
            lab.shutDown("m3");
            try (var file = new RandomAccessFile(path.toFile(), "rw")) {
                file.writeLong(2);
                file.getFD().sync();
                Await.until("the end of the first write", Cluster.TIMEOUT, () -> !isWriting(site));
                freezeClientDuringWrite(site, file);
                try {
                    site.awaitRecovery();
                    stopChunkserver(site, "m2");
                    stopChunkserver(site, "m1");
                    assertThat(isWriting(site)).as("the write is in progress").isTrue();
                } finally {
                    lab.thaw("client1", ProcessSelector.ALL);
                }
                Await.until("the end of the write", Cluster.TIMEOUT, () -> !isWriting(site));
                site.awaitRecovery();
            }

            assertThat(site.cluster().log("m1")).doesNotContain("accepted an outdated copy");
            assertThat(StoredChunk.findDefects(lab, List.of("images"), Cluster.TIMEOUT))
                    .isEmpty();
            try (var fresh = lab.mountTemporarily("client1");
                    var file = new RandomAccessFile(fresh.path() + "/images/image0", "r")) {
                assertThat(countOld(List.of(file.readLong()))).isZero();
            }
        }
    }

    /**
     * Freezes the client while it holds the lock of the file's chunk. A mount releases the lock 0.1 s after a completed
     * write, but waits 5 s for a chunkserver that does not reply (writedata.c, WORKER_IDLE_TIMEOUT and
     * CHUNKSERVER_ACTIVITY_TIMEOUT; 4.57.5). One chunkserver is therefore frozen until the client is.
     */
    private static void freezeClientDuringWrite(SmallCluster site, RandomAccessFile file) throws Exception {
        Lab lab = site.lab();
        lab.freeze("m2", CHUNKSERVER);
        try {
            file.write(new byte[1 << 16]); // The mount sends a full block at once.
            Await.until("the lock", Cluster.TIMEOUT, () -> isWriting(site));
            lab.freeze("client1", ProcessSelector.ALL);
        } finally {
            lab.thaw("m2", CHUNKSERVER);
        }
    }

    private static void stopChunkserver(SmallCluster site, String host) throws Exception {
        Lab lab = site.lab();
        String address = lab.host(host).address();
        lab.kill(host, CHUNKSERVER);
        Await.until(
                "mfsmaster to drop the copies on " + host,
                Cluster.TIMEOUT,
                () -> lab.queryMaster(
                        Cluster.TIMEOUT,
                        master -> master.chunkservers().unusable().stream()
                                        .anyMatch(server -> server.address().equals(address))
                                && !master.chunkProgress().disconnecting()));
    }

    /** Returns whether the last write has not unlocked its chunk, by the changelog of m1, which is the leader. */
    private static boolean isWriting(SmallCluster site) throws IOException {
        Path changelog = site.lab().host("m1").var("mfsha/replicas/000001/changelog.0.mfs");
        String entries = Files.readString(changelog);
        return entries.lastIndexOf("|WRITE(") > entries.lastIndexOf("|UNLOCK(");
    }

    @Test
    void versionThatReachedOnlyTheIsolatedLeaderOfAPairIsNotUsedAgain() throws Exception {
        try (SmallCluster site = SmallCluster.start(Layout.PAIR, new SmallSite(2, 1, false, true, 0))) {
            assertVersionOfIsolatedLeaderIsNotUsedAgain(site);
        }
    }

    @Test
    void versionThatReachedOnlyTheIsolatedLeaderOfATrioIsNotUsedAgain() throws Exception {
        SmallSite mixed = new SmallSite(2, 1, false, true, 0).withHistory(new SiteHistory(false, false, true));
        try (SmallCluster site = SmallCluster.start(Layout.TRIO, mixed)) {
            MixedGoals.createImageDirectory(
                    site.lab(), site.lab().mount("client1").resolve("images"));
            String leader = site.master();
            Files.writeString(
                    site.lab().host(leader).etc("mfsmaster.cfg"), SLOW_REPAIR + "\n", StandardOpenOption.APPEND);
            assertThat(site.cluster().mfsha(leader, "apply").exit()).isZero();

            assertVersionOfIsolatedLeaderIsNotUsedAgain(site);
        }
    }

    private static void assertVersionOfIsolatedLeaderIsNotUsedAgain(SmallCluster site) throws Exception {
        Lab lab = site.lab();
        Cluster cluster = site.cluster();
        site.write("images", 1);
        lab.switchover(Optional.empty()); // The next write to each chunk then increases its version.
        site.awaitRecovery();
        AgentStatus leader = cluster.leader();
        Path local = lab.mount(leader.node()).resolve("images");

        Link.of(lab.host(leader.node())).unplug();
        var _ = site.startWriting(local, Long.BYTES, 9);
        String successor = cluster.awaitLeaderAbove(leader.epoch()).node();
        lab.kill(leader.node(), new ProcessSelector.Named("mfsmount"));
        for (Host host : lab.hosts()) {
            // MooseFS would reuse its idle connections after the fault, and then wait for TCP's backoff.
            cluster.on(host.name(), "ss", "--kill", "--tcp", "dport", "=", "9422");
        }
        // The loop skips a chunk for as long as it is locked.
        site.awaitChunkLoopAfter(Instant.now().plus(MooseConstants.CHUNK_LOCK_TIMEOUT));
        List<Future<Long>> moved = site.startWriting(lab.mount("client1").resolve("images"), 0, 2);
        Thread.sleep(Duration.ofSeconds(10)); // The rest of the fault, in which these writes must not succeed.
        String during = cluster.mfsha(successor, "status").output();
        site.awaitRecovery();
        SmallCluster.join(moved);

        List<String> defects = StoredChunk.findDefects(lab, List.of("images"), Duration.ofSeconds(5));
        System.out.println("RESULT " + defects.size() + " of " + IMAGES * CHUNKS + " chunks have different copies");
        assertThat(defects).isEmpty();
        assertThat(countOld(site.read("images", IMAGES))).isZero();
        assertThat(during).contains(IMAGES + " chunks wait for the chunkservers");
    }
}
