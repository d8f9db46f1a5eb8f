package org.mfsha.agent.standby.upkeep;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.installation.SaveRequest;

/**
 * Requests a new checkpoint and a reload of the standby if the standby's real sizes are outdated. The real size of a
 * file includes all its copies, and quotas can limit it. A standby cannot always derive it from the changelog. The
 * standby can take over meanwhile. Not thread-safe.
 */
public final class RealSizeRefresher implements HotStandbyTask {
    private static final Logger LOG = System.getLogger(RealSizeRefresher.class.getName());

    /**
     * The leader's recovery is assumed to have ended when the standby is this old. A node that was down at the time may
     * never learn of the end.
     */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(30);

    private final ReplicaLifecycle lifecycle;
    private final TakeoverHistory history;
    private final CurrentView view;
    private final SaveRequest saveRequest;
    private final UnmanagedMaster unmanagedMaster;
    private final ReloadLimit reloads = new ReloadLimit();

    public RealSizeRefresher(
            ReplicaLifecycle lifecycle,
            TakeoverHistory history,
            CurrentView view,
            SaveRequest saveRequest,
            UnmanagedMaster unmanagedMaster) {
        this.lifecycle = lifecycle;
        this.history = history;
        this.view = view;
        this.saveRequest = saveRequest;
        this.unmanagedMaster = unmanagedMaster;
    }

    @Override
    public void run(Standby standby) throws InterruptedException {
        OptionalLong version = standby.checkpointForRealSizes();
        if (version.isEmpty() || standby.isSuperseded() || !reloads.allows(BootClock.nanos()) || !maySave(standby)) {
            return;
        }
        try {
            Optional<Route> master = unmanagedMaster.sourceOf(standby).isPresent()
                    ? Optional.of(Route.to(unmanagedMaster.metaloggerAddress()))
                    : lifecycle.followedLeader().map(FollowedLeader::route);
            if (master.isPresent()
                    && saveRequest
                            .await(version.getAsLong(), master.get(), () -> maySave(standby))
                            .filter(saved -> saved.version() >= version.getAsLong())
                            .isPresent()) {
                LOG.log(
                        Level.INFO,
                        "the standby will be reloaded, because its sizes of files including all copies,"
                                + " which quotas use, differ from those of the leader");
                standby.markSuperseded();
                reloads.reloaded(BootClock.nanos());
            }
        } catch (IOException e) {
            // An unreachable master is reported as a problem, and the next round tries again.
            LOG.log(Level.DEBUG, "could not request a checkpoint for the real sizes: {0}", e.getMessage());
        }
    }

    /**
     * Returns whether the leader may be asked to save its metadata now. It may not during a recovery, which the fork
     * for the save would prolong, or during {@code mfsha pause}.
     */
    private boolean maySave(Standby standby) {
        boolean recovering = standby.age().compareTo(RECOVERY_TIMEOUT) < 0
                && history.last()
                        .filter(takeover -> takeover.recovery().isEmpty())
                        .isPresent();
        return !recovering && !view.isPaused() && lifecycle.state().ifHot().equals(Optional.of(standby));
    }
}
