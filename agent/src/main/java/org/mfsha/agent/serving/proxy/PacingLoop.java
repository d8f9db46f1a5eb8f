package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Failures;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.SegmentQueue;
import org.mfsha.moosefs.recovery.RegistrationPacer;

/**
 * Applies the decisions of {@link RegistrationPacer} to the chunkservers' segments. After a failure, registration runs
 * at full speed. {@link #run} needs a dedicated thread; the other methods may be called by any thread.
 */
final class PacingLoop {
    private static final Logger LOG = System.getLogger(PacingLoop.class.getName());
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** For this long after a pause, registration counts as paced. It bridges a turn of the registration. */
    private static final Duration PACED_LIFETIME = Duration.ofMillis(200);

    private volatile RegistrationPacer.Demand demand = RegistrationPacer.Demand.NONE;
    private volatile long turn;
    private volatile long pacingUntil = BootClock.nanos();

    /** Paces the registration until it is done, and then removes the queue. */
    void run(VirtualIp virtualIp, BooleanSupplier fullSpeed, BooleanSupplier done) {
        try (SegmentQueue queue = virtualIp.queueChunkserverSegments()) {
            var pacer = new RegistrationPacer(queue::release, BootClock.nanos());
            Optional<Duration> hold = Optional.empty();
            while (!done.getAsBoolean()) {
                Optional<SegmentQueue.Segment> received = queue.receive(hold.orElse(POLL_INTERVAL));
                long now = BootClock.nanos();
                received.ifPresent(segment -> pacer.offer(
                        segment.id(), segment.peer(), segment.sequence(), segment.length(), segment.head(), now));
                hold = pacer.advance(fullSpeed.getAsBoolean() ? RegistrationPacer.Demand.NONE : demand, now);
                turn = pacer.turn();
                if (hold.isPresent()) {
                    pacingUntil = now + PACED_LIFETIME.toNanos();
                }
            }
            pacer.releaseAll(BootClock.nanos());
            LOG.log(
                    Level.INFO,
                    "chunk registration was paused for {0} ms in total to serve clients",
                    pacer.heldTotal().toMillis());
        } catch (IOException | RuntimeException e) {
            LOG.log(
                    Level.WARNING,
                    "could not pace chunk registration, so clients are slow until it has finished: {0}",
                    Failures.message(e));
        }
    }

    void setDemand(RegistrationPacer.Demand latest) {
        demand = latest;
    }

    /** Returns the current {@link RegistrationPacer#turn}; empty unless registration is being paced. */
    OptionalLong turn() {
        return BootClock.nanos() - pacingUntil < 0 ? OptionalLong.of(turn) : OptionalLong.empty();
    }
}
