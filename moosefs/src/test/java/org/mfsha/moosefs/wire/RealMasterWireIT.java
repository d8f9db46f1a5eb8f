package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.RealMaster;

@Tag("moosefs")
class RealMasterWireIT {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(60);

    /** {@code CLTOMA_MLOG_LIST}, whose reply has the version and the address of each metalogger. */
    private static final int MLOG_LIST = 522;

    @TempDir
    Path directory;

    @Test
    void barrierFollowsAllAcknowledgedEntriesAndEntriesMatchMastersChangelog() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory);
                MetaloggerClient client = MetaloggerClient.connect(master.metaloggers())) {
            client.registerResume(1);
            Path mount = master.mount();
            List<ChangelogEntry> entries = new ArrayList<>();
            for (int round = 0; round < 20; round++) {
                for (int i = 0; i < 50; i++) {
                    Files.createDirectory(mount.resolve("d" + round + "-" + i));
                }
                entries.addAll(entriesUntil(client, client.barrier()));
                String last = ",d" + round + "-49,";
                assertThat(entries).anyMatch(entry -> entry.text().contains("CREATE(1" + last));
            }
            String file = Files.readString(master.data().resolve("changelog.0.mfs"));
            StringBuilder received = new StringBuilder();
            entries.forEach(entry -> received.append(entry.version() + ": " + entry.text() + "\n"));
            assertThat(file).contains(received);
        }
    }

    @Test
    void resumedConnectionReceivesOldEntriesStartingAtRequestedVersion() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            Path mount = master.mount();
            for (int i = 0; i < 100; i++) {
                Files.createDirectory(mount.resolve("d" + i));
            }
            try (MetaloggerClient client = MetaloggerClient.connect(master.metaloggers())) {
                client.registerResume(5);
                List<ChangelogEntry> entries = entriesUntil(client, client.barrier());
                assertThat(entries.getFirst().version()).isEqualTo(5);
                assertThat(entries).hasSizeGreaterThanOrEqualTo(97);
            }
        }
    }

    @Test
    void metaloggerThatAnnouncesMastersVersionIsListedWithItAndReceivesOldEntries() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            Files.createDirectory(master.mount().resolve("old"));
            try (MasterProbe probe = MasterProbe.connect(master.clients(), LONG_TIMEOUT);
                    PacketChannel page = PacketChannel.connect(master.clients(), LONG_TIMEOUT, 1_024);
                    MetaloggerClient client = MetaloggerClient.connect(master.metaloggers())) {
                client.announcing(Optional.of(probe.version())).registerResume(1);
                assertThat(entriesUntil(client, client.barrier()))
                        .anyMatch(entry -> entry.text().contains("CREATE(1,old,"));

                page.send(Packet.empty(MLOG_LIST));
                byte[] listed = page.expect(MLOG_LIST + 1, LONG_TIMEOUT).payload();
                assertThat(MooseVersion.ofWire(ByteBuffer.wrap(listed).getInt()))
                        .isEqualTo(probe.version());
            }
        }
    }

    @Test
    void barrierAfterLongResumeFollowsAllBatchesOfOldEntries() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            Path mount = master.mount();
            createDirectories(mount, 12_000); // more than one batch of 10,000 entries
            long masterVersion = versionOf(master);
            try (MetaloggerClient client = MetaloggerClient.connect(master.metaloggers())) {
                client.registerResume(1);
                List<ChangelogEntry> entries = entriesUntil(client, client.barrier());
                assertThat(entries.getFirst().version()).isEqualTo(1);
                assertThat(entries.getLast().version()).isGreaterThanOrEqualTo(masterVersion - 1);
            }
        }
    }

    /**
     * Queries the metadata version over a new connection, because mfsmaster closes a connection that has been idle for
     * ten seconds.
     */
    private static long versionOf(RealMaster master) throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), LONG_TIMEOUT)) {
            return probe.info().metaVersion();
        }
    }

    private static void createDirectories(Path mount, int count) throws InterruptedException {
        AtomicInteger next = new AtomicInteger();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            threads.add(Thread.ofPlatform().start(() -> {
                for (int n = next.getAndIncrement(); n < count; n = next.getAndIncrement()) {
                    assertThat(mount.resolve("d" + n).toFile().mkdir()).isTrue();
                }
            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
    }

    @Test
    void downloadReportsNeverSavedForNewMasterAndSucceedsAfterRestart() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            Path first = Files.createDirectory(directory.resolve("first"));
            assertThat(CheckpointDownload.into(first, master.metaloggers(), LONG_TIMEOUT))
                    .isEqualTo(new CheckpointDownload.Result.NeverSaved());
            assertThat(first).isEmptyDirectory();

            master.stop();
            master.start();
            Path mount = master.mount();
            Files.createDirectory(mount.resolve("after"));
            Path second = Files.createDirectory(directory.resolve("second"));
            CheckpointDownload.Result result = CheckpointDownload.into(second, master.metaloggers(), LONG_TIMEOUT);
            assertThat(result).isInstanceOfSatisfying(CheckpointDownload.Result.Complete.class, complete -> {
                assertThat(complete.checkpoint().version()).isEqualTo(2);
                assertThat(complete.checkpoint().metadataId()).isNotZero();
            });
            assertThat(second.resolve("changelog.0.mfs")).content().contains("CREATE(1,after,");
            assertThat(second).isDirectoryNotContaining("glob:**.part");
        }
    }

    @Test
    void probesAndDownloadsLatestCheckpointWithoutChangelogs() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            assertThat(CheckpointDownload.probe(Route.to(master.metaloggers()), LONG_TIMEOUT))
                    .isEmpty();

            master.stop();
            master.start();
            Path target = Files.createDirectory(directory.resolve("target"));
            MetadataFile checkpoint = CheckpointDownload.checkpointInto(
                    target, Route.to(master.metaloggers()), LONG_TIMEOUT, DownloadLimit.none());
            assertThat(CheckpointDownload.probe(Route.to(master.metaloggers()), LONG_TIMEOUT))
                    .contains(new CheckpointDownload.CheckpointInfo(
                            checkpoint.version(), checkpoint.metadataId(), checkpoint.sizeBytes()));
            assertThat(target.toFile().list()).containsExactly(CheckpointDownload.CHECKPOINT_NAME);
        }
    }

    @Test
    void probeReportsMooseFsVersionMetadataVersionClientsAndChunkservers() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory);
                MasterProbe probe = MasterProbe.connect(master.clients(), LONG_TIMEOUT)) {
            assertThat(probe.version().major()).isGreaterThanOrEqualTo(3);
            long before = probe.info().metaVersion();
            Path mount = master.mount();
            Files.createDirectory(mount.resolve("one"));
            assertThat(probe.info().metaVersion()).isGreaterThanOrEqualTo(before + 2);
            assertThat(probe.clients().clients()).singleElement().satisfies(client -> {
                assertThat(client.address()).isEqualTo("127.0.0.1");
                assertThat(client.version()).isEqualTo(probe.version());
            });
            assertThat(probe.chunkservers().servers()).isEmpty();
            assertThat(probe.chunkProgress().expectedCopies()).isZero();
        }
    }

    @Test
    void probeReportsSessionsAndStorageClasses() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory);
                MasterProbe probe = MasterProbe.connect(master.clients(), LONG_TIMEOUT)) {
            Path mount = master.mount();

            assertThat(probe.sessions().sessions()).singleElement().satisfies(session -> {
                assertThat(session.connected()).isTrue();
                assertThat(session.address()).isEqualTo("127.0.0.1");
                assertThat(session.mountPoint()).isEqualTo(mount.toString());
            });
            assertThat(probe.storageClasses().orElseThrow().classes())
                    .filteredOn(StorageClasses.StorageClass::assigned)
                    .extracting(each -> each.create().goal())
                    .containsExactly(2);
        }
    }

    @Test
    void frozenMasterAcceptsConnectionButProbeTimesOut() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            master.signal("STOP");
            try (MasterProbe probe = MasterProbe.connect(master.clients(), Duration.ofMillis(300))) {
                assertThatThrownBy(probe::version).isInstanceOf(SocketTimeoutException.class);
            } finally {
                master.signal("CONT");
            }
        }
    }

    @Test
    void downloadFromClosedPortFailsAndLeavesNoFiles() throws IOException {
        assertThatThrownBy(() -> CheckpointDownload.into(
                        directory, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), Duration.ofSeconds(2)))
                .isInstanceOf(IOException.class);
        assertThat(directory).isEmptyDirectory();
    }

    private static List<ChangelogEntry> entriesUntil(MetaloggerClient client, long barrier) throws IOException {
        List<ChangelogEntry> entries = new ArrayList<>();
        while (true) {
            MetaloggerEvent event = client.next(LONG_TIMEOUT).orElseThrow();
            switch (event) {
                case MetaloggerEvent.NewEntry newEntry -> entries.add(newEntry.entry());
                case MetaloggerEvent.Barrier(long id)
                when id == barrier -> {
                    return entries;
                }
                default -> throw new AssertionError("unexpected " + event);
            }
        }
    }
}
