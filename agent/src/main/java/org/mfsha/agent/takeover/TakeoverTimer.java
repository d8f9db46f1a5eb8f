package org.mfsha.agent.takeover;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.election.Coordinator;
import org.mfsha.linux.BootClock;

/** Measures the duration of each campaign stage by observing the core's view after each event. Not thread-safe. */
public final class TakeoverTimer {
    private Optional<String> stage = Optional.empty();
    private boolean isLeader;
    private long startedAtMillis;
    private PhaseTimer phases = new PhaseTimer();
    private final Duration detectionTime;
    private boolean following;
    private OptionalLong leaderLostAt = OptionalLong.empty();

    /** @param detectionTime how long this node follows a silent leader */
    public TakeoverTimer(Duration detectionTime) {
        this.detectionTime = detectionTime;
    }

    /** Records stage transitions. Called after the core has handled an event. */
    public void observe(Coordinator.View view) {
        if (following && view.leader().isEmpty()) {
            leaderLostAt = OptionalLong.of(BootClock.nanos());
        } else if (view.leader().isPresent()) {
            leaderLostAt = OptionalLong.empty();
        }
        following = view.leader().isPresent() && view.leading().isEmpty();
        // With external election, a promotion that does not have to wait has no campaign stages.
        if (view.leading().isPresent() && !isLeader && stage.isEmpty()) {
            start();
        }
        isLeader = view.leading().isPresent();
        if (!view.campaignStage().equals(stage)) {
            if (stage.isEmpty()) {
                start();
            } else {
                phases.endPhase(stage.get().toLowerCase(Locale.ROOT));
            }
            stage = view.campaignStage();
        }
    }

    private void start() {
        startedAtMillis = System.currentTimeMillis();
        phases = new PhaseTimer(BootClock.nanos());
        leaderLostAt.ifPresent(lostAt -> phases.detectedAfter(detectionTime.plusNanos(BootClock.nanos() - lostAt)));
    }

    /** Returns the wall-clock time at which the campaign started, in milliseconds since 1970. */
    public long startedAtMillis() {
        return startedAtMillis;
    }

    /** Returns the timer with the stages so far. The caller adds the remaining takeover phases to it. */
    public PhaseTimer phases() {
        return phases;
    }
}
