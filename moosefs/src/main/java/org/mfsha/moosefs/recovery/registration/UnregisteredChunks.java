package org.mfsha.moosefs.recovery.registration;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.wire.Packet;

/**
 * Delays or retries the requests whose replies are wrong while the chunkservers register their chunks. Not thread-safe.
 */
public final class UnregisteredChunks {
    /** A CHECK changes nothing, and an operator needs it to investigate a slow registration. */
    private static final long CHECK_TIMEOUT = Duration.ofMinutes(1).toNanos();

    private final Phase phase;

    /** Contains the unanswered requests that the master has refused at least once. */
    private final Map<Request, Attempts> refused = new HashMap<>();

    private Registration.Progress progress = Registration.Progress.NONE;
    private OptionalLong pacingTurn = OptionalLong.empty();
    private OptionalLong lastRequestAt = OptionalLong.empty();
    private long fullSpeedUntil;

    /** Creates the protection, for a master to which no chunkserver has connected yet. */
    public UnregisteredChunks(Phase phase, long now) {
        this.phase = phase;
        this.fullSpeedUntil = now;
    }

    /** Records that a client has sent a request, so that the registration should leave time for it. */
    public void requested(long now) {
        lastRequestAt = OptionalLong.of(now);
    }

    /** Returns whether a refused request must wait for the time of its next attempt. */
    public boolean delaysRetry(Request request, long now) {
        return hasAttempts(request, attempts -> !attempts.isDue(pacingTurn, now));
    }

    /** Returns whether a request must wait for further progress of the registration. */
    public boolean delays(Request request, long now) {
        return switch (request.type()) {
            // Only the connected chunkservers get a new chunk or a new version, and the reply is a success.
            case Messages.WRITE_CHUNK, Messages.TRUNCATE -> request.slot().isPresent() && !progress.writable();
            // Reports a full file system until the space of all chunkservers has been added up.
            case Messages.STATFS -> !progress.spaceKnown();
            // REPAIR erases unregistered chunks or accepts an outdated copy; CHECK reports them as missing.
            case Messages.REPAIR -> !progress.finished();
            case Messages.CHECK -> !progress.finished() && !hasAllCopies() && phase.sinceTakeover(now) < CHECK_TIMEOUT;
            default -> false;
        };
    }

    private boolean hasAllCopies() {
        return progress.copiesExpected() > 0 && progress.copiesRegistered() == progress.copiesExpected();
    }

    /** Returns the value of {@link Request#isFinal} for a request that is forwarded now. */
    public boolean areRepliesFinal() {
        return progress.finished() && progress.spaceKnown();
    }

    /**
     * Returns the message to send for a request. The available space is 0 until the whole second after the chunkservers
     * have connected (matocsserv.c, matocsserv_calculate_space), so a write that was denied space skips that test. The
     * choice of chunkservers for a new chunk still tests their actual space.
     */
    public Packet adaptRequest(Request request, Packet message) {
        boolean skipsTest = request.type() == Messages.WRITE_CHUNK
                && !progress.spaceKnown()
                && hasAttempts(request, Attempts::wasDeniedSpace);
        return skipsTest ? Messages.withWriteFlags(message, Messages.USE_RESERVED_SPACE) : message;
    }

    /** Returns the reply to deliver for a request without a {@link Request#slot}. */
    public Packet adaptReply(Request request, Packet reply) {
        return request.type() == Messages.LOOKUP ? Messages.withoutUnregisteredChunk(reply) : reply;
    }

    /** Schedules the retry of a request that the master has refused. */
    public void refused(Request request, Packet reply, long now) {
        refused.computeIfAbsent(request, _ -> new Attempts())
                .refused(Messages.status(reply), progress, pacingTurn, now);
    }

    /** Forgets a request that has been answered or abandoned. */
    public void remove(Request request) {
        refused.remove(request);
    }

    /**
     * Applies the latest progress. A newly connected chunkserver resets the backoff of all requests.
     *
     * @param delayed the requests that wait in the proxy
     */
    public void update(Registration.Progress latest, Collection<Request> delayed, long now) {
        if (latest.chunkserversConnected() > progress.chunkserversConnected()) {
            delayed.forEach(request -> Optional.ofNullable(refused.get(request)).ifPresent(Attempts::resetBackoff));
        }
        progress = latest;
        if (delayed.stream().anyMatch(this::awaitsEnd)) {
            fullSpeedUntil = now + Attempts.MAX_INTERVAL; // Also while its next attempt is in flight.
        }
        if (!progress.writable() && !delayed.isEmpty()) {
            // These wait for the remaining chunkservers, of which mfsmaster accepts one in each iteration of its loop.
            lastRequestAt = OptionalLong.of(now);
        }
    }

    /** Returns whether only the end of registration can help a delayed request. */
    private boolean awaitsEnd(Request request) {
        return hasAttempts(request, Attempts::awaitsRegistration)
                || request.type() == Messages.REPAIR
                || request.type() == Messages.CHECK;
    }

    /** Returns whether a delayed request may be waiting for a chunkserver. */
    public boolean awaitsChunkserver(Request request) {
        return !progress.writable() || hasAttempts(request, Attempts::wasRefused);
    }

    /** Returns whether the reply to a request in flight may have to be retried. */
    public boolean mayRetry(Request request) {
        return request.slot().isPresent() && !request.isFinal();
    }

    /** Returns whether the registration has {@linkplain Registration.Progress#settled settled}. */
    public boolean isSettled() {
        return progress.settled();
    }

    /** Sets the current {@link RegistrationPacer#turn}; empty while registration is not paced. */
    public void updatePacing(OptionalLong turn) {
        pacingTurn = turn;
    }

    /** Returns the input of {@link RegistrationPacer}. */
    public RegistrationPacer.Demand demand(long now) {
        return new RegistrationPacer.Demand(lastRequestAt, now - fullSpeedUntil < 0);
    }

    private boolean hasAttempts(Request request, Predicate<Attempts> condition) {
        Attempts attempts = refused.get(request);
        return attempts != null && condition.test(attempts);
    }
}
