package org.mfsha.agent.admin.operations;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.status.SynchronousStatus;
import org.mfsha.agent.cluster.status.TakeoverRecord;
import org.mfsha.core.replica.SynchronousStandbys;

/** Predicts and awaits the second copy of acknowledged changes around a switchover away from this node. Thread-safe. */
public final class Protection {
    /** Covers a former leader that has to copy its changelog. Short enough for the timeout of the command. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** The benchmarked bound, which applies until this node has measured a switchover. */
    private static final Duration USUAL_GAP = Duration.ofSeconds(2);

    private final CurrentView view;
    private final Supplier<SynchronousStandbys.Mode> mode;
    private final Supplier<Duration> loadTime;

    /** Creates an instance; {@code loadTime} supplies how long this node took to load the metadata. */
    public Protection(CurrentView view, Supplier<SynchronousStandbys.Mode> mode, Supplier<Duration> loadTime) {
        this.view = view;
        this.mode = mode;
        this.loadTime = loadTime;
    }

    boolean isActive() {
        return !view.synchronousNodes().isEmpty();
    }

    /** Returns the sentences that follow the result of a dry run. */
    String forecast() {
        Duration gap = view.protection().lastSwitchoverGap().orElse(USUAL_GAP);
        return (isActive()
                        ? ".\nFor up to " + seconds(gap) + " s afterwards, "
                                + SynchronousStatus.withoutStandby(mode.get())
                        : "")
                + ".\nThis node could take over again after about " + seconds(loadTime.get())
                + " s, as long as it last took to load the metadata.";
    }

    private static long seconds(Duration time) {
        return Math.max(1, Math.ceilDiv(time.toMillis(), 1_000));
    }

    /**
     * Waits until the new leader has a synchronous standby.
     *
     * @param electedAtNanos the time of its election, from {@link System#nanoTime}
     */
    void await(TakeoverRecord takeover, long electedAtNanos, Consumer<String> progress) throws OperationException {
        progress.accept(takeover.leader() + " is serving; waiting for a second copy of its changes");
        try {
            if (!view.await(latest -> latest.leaderEpoch() >= takeover.epoch() && isActive(), TIMEOUT)) {
                throw new OperationException(takeover.leader() + " is the leader, but has no synchronous standby after "
                        + TIMEOUT.toSeconds() + " s, so " + SynchronousStatus.withoutStandby(mode.get())
                        + ": see `mfsha status`");
            }
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
        view.protection().onSwitchover(Duration.ofNanos(System.nanoTime() - electedAtNanos));
    }
}
