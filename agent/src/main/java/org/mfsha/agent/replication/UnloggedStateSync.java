package org.mfsha.agent.replication;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.SaveRequest;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TransparentProxy;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.Route;

/**
 * Obtains from the serving mfsmaster the state that a standby cannot derive from the changelog: a checkpoint for
 * correct real sizes, and with MooseFS 3 the list of connected sessions. The standby can take over without either.
 */
final class UnloggedStateSync {
    private static final Logger LOG = System.getLogger(UnloggedStateSync.class.getName());
    private static final long INTERVAL_SECONDS = 15;
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

    /** A node that was down may never learn that a recovery has ended. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(30);

    private final SharedState shared;
    private final Cluster cluster;
    private final SaveRequest saveRequest;
    private final UnmanagedMaster unmanagedMaster;
    private final ReloadLimit reloads = new ReloadLimit();

    UnloggedStateSync(SharedState shared, Cluster cluster, SaveRequest saveRequest, UnmanagedMaster unmanagedMaster) {
        this.shared = shared;
        this.cluster = cluster;
        this.saveRequest = saveRequest;
        this.unmanagedMaster = unmanagedMaster;
    }

    /** Runs until the agent fails. */
    void run() {
        try {
            while (!cluster.failed().await(INTERVAL_SECONDS, TimeUnit.SECONDS)) {
                Optional<Standby> standby = shared.state.ifHot();
                if (standby.isPresent()) {
                    listSessions(standby.get());
                    awaitCheckpoint(standby.get());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void listSessions(Standby standby) {
        if (!standby.needsConnectedSessions()) {
            return;
        }
        Config config = cluster.members().config();
        var master = new InetSocketAddress(
                config.virtualIp().orElseThrow().address(),
                config.master().ports().clients());
        long seconds = Instant.now().getEpochSecond();
        try (var socket = new Socket()) {
            socket.setSoLinger(true, 0); // The next query needs the same port.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(TransparentProxy.QUERY_PORT));
            socket.connect(master, (int) QUERY_TIMEOUT.toMillis());
            ClientList list = MasterProbe.over(socket, QUERY_TIMEOUT).clients();
            standby.onConnectedSessions(
                    list.clients().stream().map(ClientList.Client::session).collect(Collectors.toSet()), seconds);
        } catch (IOException e) {
            // An unreachable master is reported as a problem. Without a list, a takeover renews every session.
            LOG.log(Level.DEBUG, "could not list the sessions of mfsmaster at {0}: {1}", master, e.getMessage());
        }
    }

    private void awaitCheckpoint(Standby standby) throws InterruptedException {
        OptionalLong version = standby.checkpointForRealSizes();
        if (version.isEmpty() || standby.isSuperseded() || !reloads.allows(BootClock.nanos()) || !maySave(standby)) {
            return;
        }
        try {
            Optional<Route> master = unmanagedMaster.sourceOf(standby).isPresent()
                    ? Optional.of(Route.to(unmanagedMaster.metaloggerAddress()))
                    : shared.followedLeader.map(FollowedLeader::route);
            if (master.isPresent()
                    && saveRequest
                            .await(version.getAsLong(), master.get(), () -> maySave(standby))
                            .filter(saved -> saved.version() >= version.getAsLong())
                            .isPresent()) {
                LOG.log(Level.INFO, "the standby will be reloaded, because the real sizes of files have changed");
                standby.markSuperseded();
                reloads.reloaded(BootClock.nanos());
            }
        } catch (IOException e) {
            // An unreachable master is reported as a problem, and the next round tries again.
            LOG.log(Level.DEBUG, "could not request a checkpoint for the real sizes: {0}", e.getMessage());
        }
    }

    /** A save stops mfsmaster while it forks, which must not prolong a recovery. */
    private boolean maySave(Standby standby) {
        boolean recovering = standby.age().compareTo(RECOVERY_TIMEOUT) < 0
                && cluster.history()
                        .last()
                        .filter(takeover -> takeover.recovery().isEmpty())
                        .isPresent();
        return !recovering && !cluster.isPaused() && shared.state.ifHot().equals(Optional.of(standby));
    }
}
