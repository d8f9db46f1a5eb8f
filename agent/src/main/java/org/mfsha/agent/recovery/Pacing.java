package org.mfsha.agent.recovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.recovery.registration.RegistrationPacer;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Runs a {@link RegistrationPacer} for as long as pacing is useful. {@code DeferralLoop} drives it, and the proxy
 * supplies the clients' demand. Times are nanoseconds on {@code CLOCK_BOOTTIME}. Thread-safe.
 */
public final class Pacing {
    private static final Logger LOG = System.getLogger(Pacing.class.getName());

    /** For this long after a pause, registration counts as paced. It bridges a turn of the registration. */
    private static final Duration PACED_LIFETIME = Duration.ofMillis(200);

    private final LongConsumer startTurn;
    private final int formerChunkservers;

    @GuardedBy("this")
    private Optional<RegistrationPacer> pacer = Optional.empty();

    @GuardedBy("this")
    private boolean fullSpeed;

    private volatile RegistrationPacer.Demand demand = RegistrationPacer.Demand.NONE;
    private volatile long turn;
    private volatile long pacingUntil = BootClock.nanos();

    /**
     * @param startTurn see {@link org.mfsha.linux.net.Interposer#startRegistrationTurn}
     * @param formerChunkservers the number of chunkservers that the previous master had
     */
    Pacing(LongConsumer startTurn, int formerChunkservers) {
        this.startTurn = startTurn;
        this.formerChunkservers = formerChunkservers;
    }

    /** Starts or ends the pacing, according to the progress of the registration. */
    synchronized void onProgress(MooseVersion master, Registration.Progress progress) {
        fullSpeed = RegistrationPacer.hasLostChunkserver(progress, formerChunkservers);
        if (progress.finished() && pacer.isPresent()) {
            startTurn.accept(0);
            LOG.log(
                    Level.INFO,
                    "chunk registration was paused for {0} ms in total to serve clients",
                    pacer.get().heldTotal().toMillis());
            pacer = Optional.empty();
        } else if (!progress.finished()
                && pacer.isEmpty()
                && RegistrationPacer.isUseful(master, progress.copiesExpected())) {
            pacer = Optional.of(new RegistrationPacer(startTurn, BootClock.nanos()));
        }
    }

    /** See {@link RegistrationPacer#onStopped}. */
    public synchronized void onStopped(long connection, long turnEnd, long now) {
        pacer.ifPresent(running -> running.onStopped(connection, turnEnd, now));
    }

    /** See {@link RegistrationPacer#advance}. */
    public synchronized Optional<Duration> advance(long now) {
        if (pacer.isEmpty()) {
            return Optional.empty();
        }
        Optional<Duration> hold = pacer.get().advance(fullSpeed ? RegistrationPacer.Demand.NONE : demand, now);
        turn = pacer.get().turn();
        if (hold.isPresent()) {
            pacingUntil = now + PACED_LIFETIME.toNanos();
        }
        return hold;
    }

    void setDemand(RegistrationPacer.Demand latest) {
        demand = latest;
    }

    /** Returns the current {@link RegistrationPacer#turn}; empty unless registration is being paced. */
    OptionalLong turn() {
        return BootClock.nanos() - pacingUntil < 0 ? OptionalLong.of(turn) : OptionalLong.empty();
    }
}
