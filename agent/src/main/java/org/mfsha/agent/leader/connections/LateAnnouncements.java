package org.mfsha.agent.leader.connections;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.mfsha.agent.leader.tasks.LeaderTask;

/**
 * Keeps announcing the virtual IP while a known peer is absent. A host that was cut off during the takeover would
 * otherwise send to the previous leader until its ARP entry expires, which takes up to a minute (arp(7)).
 */
public record LateAnnouncements(Runnable announce, BooleanSupplier awaitsPeers) implements LeaderTask {
    /** The takeover's own announcements last this long. */
    private static final Duration FIRST_DELAY = Duration.ofSeconds(4);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    @Override
    public Duration begin() {
        return FIRST_DELAY.plus(INTERVAL);
    }

    @Override
    public Optional<Duration> runRound() {
        if (!awaitsPeers.getAsBoolean()) {
            return Optional.empty();
        }
        announce.run();
        return Optional.of(INTERVAL);
    }
}
