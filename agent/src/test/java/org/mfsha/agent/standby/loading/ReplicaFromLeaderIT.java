package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.standby.state.AvailableLog;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.standby.stream.LogFetchClient;
import org.mfsha.agent.standby.stream.LogFetchHandler;
import org.mfsha.agent.standby.stream.TailFetch;
import org.mfsha.agent.takeover.PhaseTimer;
import org.mfsha.agent.takeover.Promotions;
import org.mfsha.agent.takeover.StandbyPromotion;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;
import org.mfsha.moosefs.wire.DownloadLimit;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.storage.AcknowledgedPositionFile;
import org.mfsha.node.storage.ColdStartMarker;
import org.mfsha.node.storage.RejectedEntries;

/**
 * Tests building a replica from a real serving mfsmaster. A stubbed leader agent reports the epoch in which it serves.
 */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReplicaFromLeaderIT {
    private static final NodeId LEADER = new NodeId("a");
    private static final NodeId OTHER = new NodeId("b");
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Lineage FIRST =
            new Lineage(List.of(new EpochRecord(7, LEADER, 1, EpochRecord.Reason.FIRST_START)));
    private static final Lineage REELECTED = FIRST.followedBy(
                    new EpochRecord(8, OTHER, 2, EpochRecord.Reason.LEASE_LOST))
            .followedBy(new EpochRecord(9, LEADER, 2, EpochRecord.Reason.LEASE_LOST));

    private final List<AutoCloseable> opened = new ArrayList<>();
    private PrivateHost host;

    @BeforeAll
    void startServingMaster() throws Exception {
        host = new PrivateHost();
        host.run(() -> {
            Standby standby = Standby.load(
                    host.createReplica("1700000000|CREATE(1,name,2,511,18,0,0,0):2"),
                    FIRST,
                    host.store(),
                    host.launcher(),
                    _ -> {});
            opened.add(standby);
            var virtualIp = VirtualIp.open(List.of(host.virtualIp()), MasterPorts.DEFAULT, new KnownConnections());
            opened.add(virtualIp);
            opened.add(Promotions.complete(new StandbyPromotion(virtualIp, TIMEOUT, LostTail.UNACKNOWLEDGED)
                    .prepare(standby, FIRST, new LongLease(), host.store().leaderLog(7), new PhaseTimer())));
            virtualIp.announcements().stopAnnouncing();
        });
    }

    @AfterAll
    void removeHost() throws Exception {
        host.run(() -> {
            for (AutoCloseable resource : opened.reversed()) {
                resource.close();
            }
        });
        host.close();
    }

    @Test
    void restartIgnoresBuiltReplicaThatHasNotCaughtUp() throws Exception {
        host.run(() -> {
            Path current = host.store().newestReplicaDir().orElseThrow();

            builder(serving(FIRST), serving(FIRST)).fromLeader(following(FIRST)).close();

            assertThat(host.store().newestReplicaDir()).contains(current);
        });
    }

    @Test
    void replicaGetsLineageOfServingLeader() throws Exception {
        host.run(() -> {
            try (Standby built = builder(serving(FIRST), serving(FIRST)).fromLeader(following(FIRST))) {
                assertThat(built.lineage()).isEqualTo(FIRST);
                assertThat(built.nextVersion()).isGreaterThan(1);
            }
        });
    }

    @Test
    void failsIfLeaderWasReplacedAndReelectedDuringDownload() throws Exception {
        host.run(() -> assertRefused(builder(serving(FIRST), serving(REELECTED))));
    }

    @Test
    void olderMfsmasterMayFollowAgainOnceTheEntryThatItRejectedIsSkipped() throws Exception {
        host.run(() -> {
            host.launcher().examineFormat();
            MasterRelease installed = host.launcher().installedRelease().orElseThrow();
            var newer = new MasterRelease(new MooseVersion(installed.version().major(), 99, 0), installed.format());
            var peers = new PeerTable();
            peers.accept(LEADER, 1, PeerStatuses.ofLeaderWith(newer), true);
            Path dataPath = host.config().local().dataPath();
            var lifecycle =
                    new ReplicaLifecycle(peers, ColdStartMarker.open(dataPath), new AcknowledgedPositionFile(dataPath));
            FollowedLeader leader = following(FIRST);
            new ReplicaThread(() -> {}).close(() -> lifecycle.follow(Optional.of(leader)));
            RejectedEntries rejections = host.store().rejectedEntries();
            try {
                rejections.rejected(new RejectedEntry(900, "1700000000|FLOCK", "error: 32 (Data mismatch)"));
                assertThat(builder().versions(lifecycle).installedTooOldReason())
                        .isPresent();

                rejections.skip(900);

                assertThat(builder().versions(lifecycle).installedTooOldReason())
                        .isEmpty();
            } finally {
                rejections.clear();
            }
        });
    }

    @Test
    void failsIfLeaderIsNotServingYet() throws Exception {
        host.run(() -> assertRefused(builder(new AvailableLog(FIRST, false, List.of()))));
    }

    @Test
    void fetchDoesNotMoveReplicaIntoEpochOfRollback() throws Exception {
        long restored = RollbackVersion.after(1);
        AvailableLog log =
                serving(FIRST.followedBy(new EpochRecord(8, LEADER, restored, EpochRecord.Reason.MASTER_LOST)));
        var fetch = new TailFetch(client(log, log), LEADER, new Position(8, restored + 5), _ -> {});
        host.run(() -> {
            try (Standby built = builder(serving(FIRST), serving(FIRST)).fromLeader(following(FIRST))) {
                assertThatThrownBy(() -> fetch.applyTo(built, () -> true)).isInstanceOf(IOException.class);
                assertThat(built.lineage()).isEqualTo(FIRST);
            }
        });
    }

    private void assertRefused(ReplicaBuilder builder) throws IOException {
        List<Path> before = host.store().replicaDirsExcept(List.of());
        assertThatThrownBy(() -> builder.fromLeader(following(FIRST)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("is not currently serving in epoch 7");
        assertThat(host.store().replicaDirsExcept(List.of())).isEqualTo(before);
    }

    private ReplicaBuilder builder(AvailableLog... replies) {
        return new ReplicaBuilder(host.store(), host.launcher(), client(replies), DownloadLimit.none());
    }

    private static LogFetchClient client(AvailableLog... replies) {
        Deque<AvailableLog> remaining = new ArrayDeque<>(List.of(replies));
        var handler = new LogFetchHandler(remaining::remove, new ReplyRecords());
        var handlers = new RequestHandlers().add(Requests.FETCH_LOG, handler::fetch);
        return new LogFetchClient(new InMemoryRequester(handlers), new ReplyRecords());
    }

    private static AvailableLog serving(Lineage lineage) {
        return new AvailableLog(lineage, true, List.of());
    }

    private static FollowedLeader following(Lineage lineage) {
        return new FollowedLeader(
                new KnownLeader(LEADER, lineage), Route.to(new InetSocketAddress("10.0.0.1", 9419)), false);
    }

    private record LongLease() implements StandbyPromotion.Lease {
        @Override
        public long expiryNanos() {
            return BootClock.nanos() + Duration.ofMinutes(5).toNanos();
        }

        @Override
        public void onGuardArmed() {
            // The lease outlasts the test and needs no renewal.
        }
    }
}
