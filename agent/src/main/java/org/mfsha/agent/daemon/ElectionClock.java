package org.mfsha.agent.daemon;

import java.util.Locale;
import java.util.Optional;
import org.mfsha.agent.takeover.Phases;
import org.mfsha.core.election.Coordinator;
import org.mfsha.linux.BootClock;

/** Times the steps of an election from what the core believes after each event. Not thread-safe. */
final class ElectionClock {
    private Optional<String> stage = Optional.empty();
    private boolean leads;
    private long startedAtMillis;
    private Phases phases = new Phases();

    /** The core has handled an event. */
    void observe(Coordinator.View view) {
        // With external election, a promotion that has nothing to wait for passes through no stage.
        if (view.leading().isPresent() && !leads && stage.isEmpty()) {
            begin();
        }
        leads = view.leading().isPresent();
        if (!view.bidStage().equals(stage)) {
            if (stage.isEmpty()) {
                begin();
            } else {
                phases.lap(stage.get().toLowerCase(Locale.ROOT));
            }
            stage = view.bidStage();
        }
    }

    private void begin() {
        startedAtMillis = System.currentTimeMillis();
        phases = new Phases(BootClock.nanos());
    }

    /** When the bid began, wall clock, milliseconds since 1970. */
    long startedAtMillis() {
        return startedAtMillis;
    }

    /** The steps so far; whoever gets them goes on timing. */
    Phases phases() {
        return phases;
    }
}
