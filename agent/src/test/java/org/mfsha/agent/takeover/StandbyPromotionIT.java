package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.leader.sync.SyncReplication;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.PinnedProcess;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.Listeners;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.status.TakeoverRecord.Phase;
import org.mfsha.node.testing.Await;

/** Tests the promotion of a hot standby to a serving master with the real mfsmaster, gate and guard. */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StandbyPromotionIT {
    private static final String CREATE = "1700000000|CREATE(1,name,2,511,18,0,0,0):2";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Lineage BEFORE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("b"), 1, EpochRecord.Reason.FIRST_START)));
    private static final Lineage AFTER =
            BEFORE.followedBy(new EpochRecord(8, new NodeId("a"), 2, EpochRecord.Reason.LEASE_LOST));

    private final List<AutoCloseable> opened = new ArrayList<>();
    private PrivateHost host;

    @BeforeAll
    void createHost() throws IOException {
        host = new PrivateHost();
    }

    @AfterEach
    void closeResources() throws Exception {
        host.run(() -> {
            for (AutoCloseable resource : opened.reversed()) {
                resource.close();
            }
        });
        opened.clear();
    }

    @AfterAll
    void removeHost() throws IOException {
        host.close();
    }

    @Test
    void promotedStandbyServesAllEntriesAtVirtualIp() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            assertThat(Listeners.tcpPortsOf(standby.pid())).isEmpty();

            takeOver(standby, openVirtualIp(), lease(20_000));

            assertThat(Listeners.tcpPortsOf(standby.pid())).contains(clients().getPort());
            try (MasterProbe probe = MasterProbe.connect(clients(), TIMEOUT)) {
                assertThat(probe.info().metaVersion()).isGreaterThanOrEqualTo(standby.nextVersion());
            }
            assertThat(hasVirtualIp()).isTrue();
        });
    }

    @Test
    void localConnectionToVirtualIpUsesNodeAddressAsSource() throws Exception {
        host.run(() -> {
            takeOver(loadStandby(), openVirtualIp(), lease(20_000));

            try (var chunkserver = new Socket()) {
                chunkserver.connect(new InetSocketAddress(host.virtualIp().address(), 9420));
                assertThat(chunkserver.getLocalAddress()).isEqualTo(InetAddress.getByName("10.0.0.1"));
            }
        });
    }

    @Test
    void replayMayTakeLongerThanStartTimeout() throws Exception {
        host.run(() -> {
            var timer = new PhaseTimer();
            VirtualIp virtualIp = openVirtualIp();

            opened.add(Promotions.complete(new StandbyPromotion(virtualIp, Duration.ofMillis(300), LostTail.UNBOUNDED)
                    .prepare(
                            loadStandby(),
                            AFTER,
                            new FixedLease(lease(60_000)),
                            host.store().leaderLog(8),
                            timer)));
            virtualIp.announcements().stopAnnouncing();

            assertThat(timer.phases())
                    .filteredOn(phase -> phase.name().equals("open-gate-to-listening"))
                    .singleElement()
                    .satisfies(phase -> assertThat(phase.micros()).isGreaterThan(300_000));
        });
    }

    @Test
    void promotesReplicaWithEmptyChangelog() throws Exception {
        host.run(() -> {
            takeOver(loadStandby(), openVirtualIp(), lease(20_000));

            try (MasterProbe probe = MasterProbe.connect(clients(), TIMEOUT)) {
                assertThat(probe.version().toString()).isNotEmpty();
            }
        });
    }

    @Test
    void persistsEpochAndRecordsPhasesInOrder() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);

            PhaseTimer timer = takeOver(standby, openVirtualIp(), lease(20_000));

            assertThat(host.store().lineage(standby.replica().directory())).isEqualTo(AFTER);
            assertThat(timer.phases())
                    .extracting(Phase::name)
                    .containsExactly(
                            "enter-epoch",
                            "add-virtual-ip",
                            "append-takeover-entries",
                            "open-gate-to-listening",
                            "announce");
        });
    }

    @Test
    void servesInBumpedEpochIfBumpPrecedesTakeover() throws Exception {
        Lineage bumped = AFTER.followedBy(
                new EpochRecord(9, new NodeId("a"), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));
        host.run(() -> {
            Standby standby = loadStandby(CREATE);

            takeOver(standby, openVirtualIp(), bumped, lease(20_000));

            assertThat(standby.position().epoch()).isEqualTo(9);
            assertThat(hasVirtualIp()).isTrue();
        });
    }

    @Test
    void failsIfStandbyIsBehindElectedVersion() throws Exception {
        Lineage ahead = BEFORE.followedBy(new EpochRecord(8, new NodeId("a"), 1_000, EpochRecord.Reason.LEASE_LOST));
        host.run(() -> {
            Standby standby = loadStandby(CREATE);

            assertThatThrownBy(() -> takeOver(standby, openVirtualIp(), ahead, lease(20_000)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("elected with version 1000");
            assertThat(standby.lineage()).isEqualTo(BEFORE);
        });
    }

    @Test
    void appendsTakeoverEntryToPreserveExistingSessions() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby("1700000000|SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,167772161,%2Fmnt):1");

            takeOver(standby, openVirtualIp(), lease(20_000));

            assertThat(Files.readString(standby.replica().changelog(), StandardCharsets.ISO_8859_1))
                    .contains("|SESDISCONNECTED(1)");
        });
    }

    @Test
    void failsWithoutSideEffectsIfLeaseHasExpired() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            VirtualIp virtualIp = openVirtualIp();

            assertThatThrownBy(() -> takeOver(standby, virtualIp, BootClock.nanos() - 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("lease expired before the takeover could start");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(standby.lineage()).isEqualTo(BEFORE);
        });
    }

    @Test
    void doesNotAddVirtualIpWhileAnotherProgramListensOnMasterPort() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            VirtualIp virtualIp = openVirtualIp();
            try (var otherListener = new ServerSocket(9421)) {
                assertThatThrownBy(() -> takeOver(standby, virtualIp, lease(20_000)))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("[9421]");
                assertThat(otherListener.isBound()).isTrue();
            }
            assertThat(hasVirtualIp()).isFalse();
            assertThat(standby.lineage()).isEqualTo(BEFORE);

            takeOver(standby, virtualIp, lease(20_000));
            assertThat(hasVirtualIp()).isTrue();
        });
    }

    @Test
    void failsAndClosesLeaderLogIfAnotherProgramBindsPortFirst() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            StandbyPromotion.Lease lease = leaseWith(() -> {
                opened.add(listening(9421));
            });

            assertThatThrownBy(() ->
                            Promotions.complete(new StandbyPromotion(openVirtualIp(), TIMEOUT, LostTail.UNACKNOWLEDGED)
                                    .prepare(standby, AFTER, lease, host.store().leaderLog(8), new PhaseTimer())))
                    .hasMessageContaining("mfsmaster did not start listening");
            assertThat(openFiles()).noneMatch(file -> file.endsWith("leader-log/epoch-000008.mfs"));
        });
    }

    @Test
    void keepsEpochIfMasterWroteEntriesWithoutBeingSeenListening() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            StandbyPromotion.Lease lease = leaseWith(() -> {
                opened.add(listening(9421));
                // Simulates an entry that mfsmaster writes between two polls, just before it dies.
                try {
                    Files.writeString(
                            standby.replica().changelog(),
                            standby.nextVersion() + ": 1|ACCESS(1)\n",
                            StandardOpenOption.APPEND);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });

            Promotions.complete(new StandbyPromotion(openVirtualIp(), TIMEOUT, LostTail.NONE)
                            .prepare(standby, AFTER, lease, host.store().leaderLog(8), new PhaseTimer()))
                    .close();

            assertThat(standby.lineage()).isEqualTo(AFTER);
        });
    }

    @Test
    void killsHungMasterBeforeItConcludesThatNoClientWasServed() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            GateOpening gate = new StandbyPromotion(openVirtualIp(), Duration.ofMillis(300), LostTail.NONE)
                    .prepare(
                            standby,
                            AFTER,
                            new FixedLease(lease(60_000)),
                            host.store().leaderLog(8),
                            new PhaseTimer());
            ProcessHandle master = ProcessHandle.of(standby.pid()).orElseThrow();
            try (PinnedProcess pinned = PinnedProcess.of(master.pid()).orElseThrow()) {
                pinned.stop();
            }

            assertThat(gate.open()).isInstanceOf(GateOpening.NeverServed.class);
            assertThat(master.isAlive()).isFalse();
        });
    }

    private static ServerSocket listening(int port) {
        try {
            return new ServerSocket(port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> openFiles() throws IOException {
        List<String> files = new ArrayList<>();
        try (DirectoryStream<Path> links = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path link : links) {
                try {
                    files.add(Files.readSymbolicLink(link).toString());
                } catch (NoSuchFileException _) {
                    // The descriptor of the directory stream or of another test, which has been closed.
                }
            }
        }
        return files;
    }

    @Test
    void guardSuspendsMasterOnLeaseExpiryAndResumesItOnRenewal() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            var suspended = new CountDownLatch(1);
            standby.master().onGuardSuspended(suspended::countDown);
            takeOver(standby, openVirtualIp(), lease(60_000));

            standby.master().shorten(lease(100)).get(20, TimeUnit.SECONDS);
            assertThat(suspended.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(hasVirtualIp()).isFalse();

            standby.master().resume(lease(20_000));
            // The guard resumes asynchronously, and without the virtual IP a connection attempt would leave this host.
            Await.until("the virtual IP to be restored", this::hasVirtualIp);
            try (MasterProbe probe = MasterProbe.connect(clients(), TIMEOUT)) {
                assertThat(probe.version().toString()).isNotEmpty();
            }
            assertThat(standby.exited()).isNotDone();
        });
    }

    @Test
    void succeedsIfMasterListensWithoutLoggingIt() throws Exception {
        host.run(() -> {
            Standby standby =
                    Standby.load(host.createReplica(CREATE), BEFORE, host.store(), host.silentLauncher(), _ -> {});
            opened.add(standby);

            // Longer than the test may run, because a takeover can also succeed after this timeout.
            takeOver(standby, openVirtualIp(), AFTER, lease(40_000), Duration.ofMinutes(10));

            try (MasterProbe probe = MasterProbe.connect(clients(), TIMEOUT)) {
                assertThat(probe.version().toString()).isNotEmpty();
            }
        });
    }

    @Test
    void removesVirtualIpBeforeReportingKilledMaster() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(CREATE);
            takeOver(standby, openVirtualIp(), lease(20_000));

            standby.master().kill();

            assertThat(standby.exited().get(10, TimeUnit.SECONDS)).contains("signal 9");
            assertThat(hasVirtualIp()).isFalse();
        });
    }

    private Standby loadStandby(String... entries) throws IOException, InterruptedException {
        ReplicaDir replica = host.createReplica(entries);
        Standby standby = Standby.load(replica, BEFORE, host.store(), host.launcher(), _ -> {});
        opened.add(standby);
        return standby;
    }

    private VirtualIp openVirtualIp() throws IOException {
        var virtualIp = VirtualIp.open(List.of(host.virtualIp()), MasterPorts.DEFAULT, new KnownConnections());
        opened.add(virtualIp);
        return virtualIp;
    }

    private PhaseTimer takeOver(Standby standby, VirtualIp virtualIp, long leaseUntilNanos)
            throws IOException, InterruptedException {
        return takeOver(standby, virtualIp, AFTER, leaseUntilNanos);
    }

    private PhaseTimer takeOver(Standby standby, VirtualIp virtualIp, Lineage lineage, long leaseUntilNanos)
            throws IOException, InterruptedException {
        return takeOver(standby, virtualIp, lineage, leaseUntilNanos, TIMEOUT);
    }

    private PhaseTimer takeOver(
            Standby standby, VirtualIp virtualIp, Lineage lineage, long leaseUntilNanos, Duration startTimeout)
            throws IOException, InterruptedException {
        var timer = new PhaseTimer();
        SyncReplication.prepareTakeover(Mode.OFF, standby.master().interposer());
        opened.add(Promotions.complete(new StandbyPromotion(virtualIp, startTimeout, LostTail.UNACKNOWLEDGED)
                .prepare(
                        standby,
                        lineage,
                        new FixedLease(leaseUntilNanos),
                        host.store().leaderLog(lineage.epoch()),
                        timer)));
        // Repeated announcements would be sent from a thread outside the namespace.
        virtualIp.announcements().stopAnnouncing();
        return timer;
    }

    /** A lease that is never renewed. */
    private record FixedLease(long expiryNanos) implements StandbyPromotion.Lease {
        @Override
        public void onGuardArmed() {
            // There are no renewals to forward to the guard.
        }
    }

    private static long lease(long millis) {
        return BootClock.nanos() + millis * 1_000_000;
    }

    private InetSocketAddress clients() {
        return new InetSocketAddress(host.virtualIp().address(), 9421);
    }

    private boolean hasVirtualIp() throws IOException {
        return InterfaceAddresses.has(
                host.virtualIp().interfaceName(), host.virtualIp().address());
    }

    /** Returns a long lease that runs an action as soon as the guard is armed. */
    private StandbyPromotion.Lease leaseWith(Runnable onArmed) {
        return new StandbyPromotion.Lease() {
            @Override
            public long expiryNanos() {
                return lease(20_000);
            }

            @Override
            public void onGuardArmed() {
                onArmed.run();
            }
        };
    }
}
