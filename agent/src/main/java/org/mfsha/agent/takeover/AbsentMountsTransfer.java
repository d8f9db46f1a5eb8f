package org.mfsha.agent.takeover;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.node.config.ClusterConfig;

/**
 * Keeps a copy of the leader's {@link AbsentMounts} on each candidate, for the next takeover. A standby cannot derive
 * them, because it may have started from a later checkpoint. A takeover never waits for this copy. Thread-safe.
 */
public final class AbsentMountsTransfer {
    /** The time between two calls of {@link #refresh}. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = System.getLogger(AbsentMountsTransfer.class.getName());

    /** A copy is ignored if the leader has served for longer than this since. Its mounts may have returned. */
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    /** @param finalIn the epoch whose leader will never have an absent mount again, if there is one */
    private record Copy(AbsentMounts mounts, long takenAt, OptionalLong finalIn) {}

    private final Members members;
    private final CurrentView currentView;
    private final Requester requester;
    private final Supplier<Optional<ActiveMaster>> serving;
    private volatile Copy copy = new Copy(AbsentMounts.NONE, 0, OptionalLong.empty());

    /** @param serving supplies this node's master while it is the leader */
    public AbsentMountsTransfer(
            Members members, CurrentView currentView, Requester requester, Supplier<Optional<ActiveMaster>> serving) {
        this.members = members;
        this.currentView = currentView;
        this.requester = requester;
        this.serving = serving;
    }

    /** Replies to a standby's {@link Requests#ABSENT_MOUNTS}. */
    public Requests.Absences reply() {
        Optional<ActiveMaster> master = serving.get();
        if (master.isEmpty()) {
            return new Requests.Absences(Optional.empty(), false);
        }
        boolean recovered = !master.get().recovery().active();
        AbsentMounts mounts = master.get().absentMounts();
        return new Requests.Absences(
                Optional.of(mounts), recovered && mounts.mounts().isEmpty());
    }

    /** Updates the copy. The leader keeps one too, because it may be its own successor. May block. */
    public void refresh() {
        long now = BootClock.nanos();
        Optional<ActiveMaster> own = serving.get();
        Coordinator.View view = currentView.get();
        ClusterConfig nodes = members.cluster();
        if (own.isPresent()) {
            copy = new Copy(own.get().absentMounts(), now, OptionalLong.empty());
        } else if (view.leader().isPresent()
                && view.leading().isEmpty()
                && nodes.self().kind().votes()
                && !copy.finalIn.equals(OptionalLong.of(view.leaderEpoch()))) {
            fetch(view.leader().get(), view.leaderEpoch(), now);
        }
    }

    private void fetch(NodeId leader, long epoch, long now) {
        try {
            Requests.Absences reply = requester.call(leader, Requests.ABSENT_MOUNTS, Requests.EMPTY);
            if (reply.mounts().isPresent()) {
                copy = new Copy(
                        reply.mounts().get(), now, reply.isFinal() ? OptionalLong.of(epoch) : OptionalLong.empty());
            }
        } catch (IOException e) {
            // Other checks report an agent that cannot be reached.
            LOG.log(Level.DEBUG, "could not fetch the absent mounts from {0}: {1}", leader, e.getMessage());
        }
    }

    /** Returns the previous leader's absent mounts, given an upper bound for the time since it last served. */
    public AbsentMounts before(Duration outage) {
        Copy last = copy;
        return BootClock.nanos() - last.takenAt <= outage.plus(MAX_AGE).toNanos() ? last.mounts : AbsentMounts.NONE;
    }
}
