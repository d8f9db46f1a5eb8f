package org.mfsha.agent.operations;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.core.election.Coordinator;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.SynchronousStatus;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Determines which safeguards against failures the cluster loses through a switchover away from this node, and waits
 * afterwards until the new leader has a synchronous standby. The safeguards are those that {@link RiskRule} considers,
 * such as a standby that can take over, and a second copy of the metadata. Thread-safe.
 */
public final class Protection {
    /**
     * The longest wait for a synchronous standby after a switchover. It is long enough for a former leader that has to
     * copy its changelog first, and shorter than the timeout of the command.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /**
     * The longest interval between two checks of whether a standby stores the new leader's changes. Waiting for a
     * change of the core's view is not enough, because the result also depends on heartbeats.
     */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /**
     * The expected time without a synchronous standby after a switchover, from the benchmarks. It is used until this
     * node has measured a switchover of its own.
     */
    private static final Duration USUAL_GAP = Duration.ofSeconds(2);

    private final CurrentView view;
    private final Supplier<RiskRule> rule;
    private final Supplier<Duration> loadTime;

    /** Creates an instance; {@code loadTime} supplies how long this node took to load the metadata. */
    public Protection(CurrentView view, Supplier<RiskRule> rule, Supplier<Duration> loadTime) {
        this.view = view;
        this.rule = rule;
        this.loadTime = loadTime;
    }

    boolean isActive() {
        return !view.synchronousNodes().isEmpty();
    }

    /**
     * Returns the risks that a switchover to the successor would cause, and that would remain after this node has
     * loaded its standby. An example is that no node could take over from the successor.
     */
    List<Risk> lostBySwitchover(String successor) {
        return rule.get().risksOf(new Disruption.Switchover(successor)).stream()
                .filter(Risk::caused)
                .toList();
    }

    /**
     * Returns sentences for the dry run of a switchover. They state for how long no standby would store the new
     * leader's changes, and when this node could take over again.
     */
    String forecast(String successor) {
        Duration gap = view.protection().lastSwitchoverGap().orElse(USUAL_GAP);
        List<Risk> lost = lostBySwitchover(successor);
        return (isActive() ? ".\nFor up to " + seconds(gap) + " s afterwards, " + withoutStandby() : "")
                + (lost.isEmpty()
                        ? ".\nThis node could take over again after about " + seconds(loadTime.get())
                                + " s, which is how long it last took to load the metadata."
                        : ".\nWARNING: afterwards, " + Risk.describe(lost) + ".");
    }

    private String withoutStandby() {
        return SynchronousStatus.withoutStandby(rule.get().strict());
    }

    private static long seconds(Duration time) {
        return Math.max(1, Math.ceilDiv(time.toMillis(), 1_000));
    }

    /**
     * Waits until a standby stores the new leader's changes, and records how long that took.
     *
     * @param electedAtNanos the time of the new leader's election, from {@link System#nanoTime}
     */
    void await(TakeoverRecord takeover, long electedAtNanos, Consumer<String> progress)
            throws OperationException, InterruptedException {
        progress.accept(takeover.leader() + " is serving; waiting for a second copy of its changes");
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        Coordinator.View seen = view.get();
        while (!rule.get().hasSecondCopy(takeover.epoch())) {
            if (System.nanoTime() - deadline >= 0) {
                throw new OperationException(takeover.leader() + " is the leader, but has no synchronous standby"
                        + " after " + TIMEOUT.toSeconds() + " s, so " + withoutStandby() + ": see `mfsha status`");
            }
            var inSync = seen.inSync();
            view.await(latest -> !latest.inSync().equals(inSync), POLL_INTERVAL);
            seen = view.get();
        }
        view.protection().onSwitchover(Duration.ofNanos(System.nanoTime() - electedAtNanos));
    }
}
