package org.mfsha.agent.serving;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Key;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.proxy.Recovery;
import org.mfsha.agent.serving.vip.MasterEndpoint;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.deletions.DeletionCheck;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;

/** The leader's tasks that protect chunk copies. The recovery consults them, and they outlast it. Thread-safe. */
record ChunkTasks(
        Placeholders placeholders,
        ChunkMonitor monitor,
        DeletionVerifier verifier,
        UnverifiedChunks unverified,
        MovingChunkservers moving,
        HostNames hostNames)
        implements Recovery.ChunkJobs {
    /** Creates the tasks without starting them. The latch is released when this node stops serving. */
    static ChunkTasks of(
            Standby promoted,
            ChunkResolution resolution,
            Config settings,
            LeaderContext context,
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
        var unverified = new UnverifiedChunks(
                endpoint, resolution.unverified(), cluster.history().hasRecentUnverifiedChunks());
        InetSocketAddress chunkserverPort = endpoint.at(endpoint.ports().chunkservers());
        var placeholders = new Placeholders(chunkserverPort, launcher::authCode, ChunkMonitor.REQUEST_TIMEOUT);
        HostNames hostNames = HostNames.using(cluster.members());
        var moving = new MovingChunkservers(
                settings.virtualIpAddresses(), settings.cluster().self().name(), hostNames::of);
        var monitor = new ChunkMonitor(
                endpoint,
                virtualIp.firewall(),
                context.chunkservers(),
                placeholders,
                unverified,
                moving,
                new ChunkHealth(hostNames::of),
                () -> {
                    launcher.allowReplication(promoted.replica().directory());
                    promoted.master().reload();
                });
        return new ChunkTasks(placeholders, monitor, verifier, unverified, moving, hostNames);
    }

    @Override
    public void beforeClients() {
        monitor.pollNow();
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
