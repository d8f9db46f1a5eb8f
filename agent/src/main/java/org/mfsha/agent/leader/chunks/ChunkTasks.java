package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.cluster.copies.Admission;
import org.mfsha.agent.leader.connections.AbandonedChunkLocks;
import org.mfsha.agent.leader.connections.HostNames;
import org.mfsha.agent.leader.health.ProtectionWatch;
import org.mfsha.agent.leader.tasks.LeaderContext;
import org.mfsha.agent.leader.tasks.Leadership.Entry;
import org.mfsha.agent.leader.tasks.Leadership.Kind;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.recovery.Pacing;
import org.mfsha.agent.recovery.Recovery;
import org.mfsha.agent.vip.MasterConnections;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.recovery.deletions.Deletion;
import org.mfsha.moosefs.recovery.deletions.DeletionCheck;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.PeerCounts;

/** The leader's tasks that protect chunk copies. The recovery consults them, and they outlast it. Thread-safe. */
public final class ChunkTasks implements Recovery.ChunkJobs {
    private final Placeholders placeholders;
    private final ChunkMonitor monitor;
    private final CensusTask census;
    private final ChunkUnlocker unlocker;
    private final DeletionVerifier verifier;
    private final UnverifiedChunks unverified;
    private final MovingChunkservers moving;
    private final DeletionProtocol deletions;
    private final Admission admission;
    private final StepDown stepDown;

    private ChunkTasks(
            Placeholders placeholders,
            ChunkMonitor monitor,
            CensusTask census,
            ChunkUnlocker unlocker,
            DeletionVerifier verifier,
            UnverifiedChunks unverified,
            MovingChunkservers moving,
            DeletionProtocol deletions,
            Admission admission,
            StepDown stepDown) {
        this.placeholders = placeholders;
        this.monitor = monitor;
        this.census = census;
        this.unlocker = unlocker;
        this.verifier = verifier;
        this.unverified = unverified;
        this.moving = moving;
        this.deletions = deletions;
        this.admission = admission;
        this.stepDown = stepDown;
    }

    /** Creates the tasks without starting them. The latch is released when this node stops serving. */
    public static ChunkTasks of(
            Standby promoted,
            ChunkResolution resolution,
            Config settings,
            LeaderContext context,
            HostNames hostNames,
            CountDownLatch closed) {
        ClusterState cluster = context.cluster();
        VirtualIp virtualIp = context.virtualIp();
        MasterEndpoint endpoint = virtualIp.endpoint();
        MasterLauncher launcher = context.launcher();
        Duration timeout = Duration.ofSeconds(settings.value(Key.REPLICATIONS_DELAY_SECONDS));
        var verifier = new DeletionVerifier(
                endpoint,
                virtualIp.connections(),
                context.deletions(),
                context.chunkservers(),
                new DeletionCheck(timeout, BootClock.nanos()),
                closed);
        var unverified =
                new UnverifiedChunks(resolution.unverified(), cluster.history().hasRecentUnverifiedChunks());
        InetSocketAddress chunkserverPort = endpoint.at(endpoint.ports().chunkservers());
        var placeholders = new Placeholders(chunkserverPort, launcher::authCode, ChunkMonitor.REQUEST_TIMEOUT);
        var moving = new MovingChunkservers(
                settings.virtualIpAddresses(), settings.cluster().self().name(), hostNames::of);
        var health = new ChunkHealth(hostNames::of);
        var monitor = new ChunkMonitor(
                endpoint,
                context.chunkservers(),
                placeholders,
                unverified,
                moving,
                new SiteReader(launcher.configStore(), hostNames::of),
                promoted.master().interposer(),
                health,
                () -> {
                    launcher.allowReplication(promoted.replica().directory());
                    promoted.master().reload();
                });
        var admission = new Admission(
                context.copies(),
                new AdmittingMaster(promoted.master().interposer(), endpoint, virtualIp.connections()),
                closed);
        return new ChunkTasks(
                placeholders,
                monitor,
                new CensusTask(health, endpoint, promoted.master().interposer(), launcher.configStore(), hostNames::of),
                new ChunkUnlocker(endpoint, promoted.master().interposer(), launcher.configStore(), placeholders),
                verifier,
                unverified,
                moving,
                context.deletions(),
                admission,
                context.stepDown());
    }

    private record AdmittingMaster(Interposer interposer, MasterEndpoint endpoint, MasterConnections connections)
            implements Admission.Master {
        @Override
        public void admit(long ticket) {
            interposer.admit(ticket);
        }

        @Override
        public boolean reset(long connection) throws IOException {
            for (TcpConnections.Connection open : connections.chunkserverConnections()) {
                InetSocketAddress peer = open.remote();
                if (Deletion.connectionOf(peer.getAddress().getAddress(), peer.getPort()) == connection) {
                    return TcpConnections.reset(open);
                }
            }
            return false;
        }

        @Override
        public boolean hasLease() {
            return interposer.hasLease(BootClock.nanos());
        }

        @Override
        public ChunkserverList chunkservers() throws IOException {
            try (MasterProbe master = endpoint.probeMaster(ChunkMonitor.REQUEST_TIMEOUT)) {
                return master.chunkservers();
            }
        }
    }

    /** Returns the tasks that the leadership must run. */
    public List<Entry> entries(Interposer interposer, Pacing pacing, AbandonedChunkLocks locks) {
        var deferrals = new DeferralLoop(interposer, deletions, pacing, moving, admission, locks);
        return List.of(
                new Entry("deferred-messages", Kind.OPTIONAL, deferrals),
                new Entry("poll-deletions", Kind.OPTIONAL, verifier),
                new Entry("chunk-monitor", Kind.VIRTUAL, monitor),
                new Entry("chunk-census", Kind.BACKGROUND, census),
                new Entry("unverified-chunks", Kind.VIRTUAL, unverified),
                new Entry("chunk-protections", Kind.VIRTUAL, ProtectionWatch.of(this::failure, stepDown)));
    }

    /** Returns the access to mfsmaster's chunk locks. */
    public AbandonedChunkLocks.Unlocker unlocker() {
        return unlocker;
    }

    private Optional<ProtectionWatch.Failure> failure() {
        return monitor.failure()
                .or(() -> deletions.isStalled(BootClock.nanos())
                        ? Optional.of(new ProtectionWatch.Failure("no quorum records the deletions of chunks", false))
                        : Optional.empty());
    }

    /** Returns the latest description of the file system, with the given mounts. Does not block. */
    public FileSystemStatus fileSystem(Optional<PeerCounts> mounts) {
        Optional<ChunkHealth.Report> report = monitor.report();
        return new FileSystemStatus(
                report.map(ChunkHealth.Report::chunkservers),
                mounts,
                report.map(ChunkHealth.Report::chunks),
                Optional.empty(),
                report.map(ChunkHealth.Report::hosts));
    }

    /** Disconnects the placeholders. Call this only when mfsmaster has stopped. */
    public void closePlaceholders() {
        placeholders.close();
    }

    @Override
    public boolean prepareForClients() {
        return monitor.prepareForClients();
    }

    @Override
    public Optional<String> blockerAfterRegistration() {
        return verifier.blockerAfterRegistration();
    }

    @Override
    public void onRegistered() {
        monitor.onRegistered();
    }
}
