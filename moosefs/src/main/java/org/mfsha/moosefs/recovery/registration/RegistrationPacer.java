package org.mfsha.moosefs.recovery.registration;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Decides when the chunkservers may continue to register their chunks, so that clients are served first.
 *
 * <p>mfsmaster processes one packet from every chunkserver between two requests of a client (matocsserv.c,
 * matocsserv_serve), and a chunkserver sends its next packet only after the reply to the previous one (masterconn.c,
 * masterconn_master_ack; 4.59.2). The pacer divides mfsmaster's time into turns. During a turn of the registration, all
 * these replies pass. They are then held for as long as clients keep sending requests, but at most for
 * {@link #CLIENT_RATIO} times the length of that turn. The rate therefore follows the speed of the machine, and
 * registration always ends. Times are nanoseconds of a monotonic clock. Not thread-safe.
 */
public final class RegistrationPacer {
    /**
     * Clients and registering chunkservers take turns in using mfsmaster. This is the minimum length of the
     * chunkservers' turn, which lasts until mfsmaster has processed one packet of each chunkserver.
     */
    static final long MIN_TURN = Duration.ofMillis(5).toNanos();

    /** The time that clients can get for each unit of time that the registration had. */
    static final double CLIENT_RATIO = 3;

    /** Bounds the wait of a request whose chunk is registered in the next turn. */
    static final long MAX_HOLD = Duration.ofMillis(190).toNanos();

    /** How long the registration waits for a client's next request. */
    static final long IDLE_TIMEOUT = Duration.ofMillis(10).toNanos();

    /** Fewer copies are registered in about a tenth of a second. */
    private static final long MIN_COPIES = 100_000;

    /** The limit of mfsmaster (MAXCSCOUNT in chunks.h). It bounds the memory that peers can occupy. */
    private static final int MAX_CHUNKSERVERS = 10_000;

    private final LongConsumer startTurn;

    /** When each connection has stopped after the current turn, oldest first. */
    private final Map<Long, Long> stoppedAt = new LinkedHashMap<>();

    private int stoppedBefore;
    private long turnStartedAt;
    private long firstStopAt;
    private long turnEndedAt;
    private long heldTotal;
    private long turn;

    /**
     * What the clients need. Immutable.
     *
     * @param lastRequestAt when a client last sent a request; empty if none has
     * @param awaitsRegistration whether requests must wait for the end of registration
     */
    public record Demand(OptionalLong lastRequestAt, boolean awaitsRegistration) {
        /** Lets the registration run at full speed. */
        public static final Demand NONE = new Demand(OptionalLong.empty(), false);

        private boolean hasRequestSince(long time) {
            return !awaitsRegistration && lastRequestAt.isPresent() && lastRequestAt.getAsLong() - time > 0;
        }
    }

    /**
     * Starts the first turn of the registration.
     *
     * @param startTurn releases the replies that are held, and holds all those from the given time on
     */
    public RegistrationPacer(LongConsumer startTurn, long now) {
        this.startTurn = startTurn;
        this.turnStartedAt = now;
        startTurn.accept(now + MIN_TURN);
    }

    /** Returns whether pacing can help. With an older master, most reads and writes wait for the registration. */
    public static boolean isUseful(MooseVersion master, long expectedCopies) {
        return master.registersRequestedChunksFirst() && expectedCopies >= MIN_COPIES;
    }

    /**
     * Returns whether a chunkserver of the previous master is missing. Writes to its chunks then wait for the end of
     * registration (chunks.c, chunk_prepare_to_modify), so any pacing would delay them, even before they are requested.
     *
     * @param previous the number of chunkservers that the previous master had
     */
    public static boolean hasLostChunkserver(Registration.Progress progress, int previous) {
        return (progress.writable() ? progress.chunkserversConnected() : progress.chunkserversExpected()) < previous;
    }

    /**
     * Records that the reply to a chunkserver's packet is held. Call {@link #advance} afterwards.
     *
     * @param turnEnd the time from which replies were held; the report is ignored if it is that of an earlier turn
     */
    public void onStopped(long connection, long turnEnd, long now) {
        boolean isCurrent = turnEnd == turnStartedAt + MIN_TURN;
        if (isCurrent && stoppedAt.size() < MAX_CHUNKSERVERS && stoppedAt.putIfAbsent(connection, now) == null) {
            List<Long> times = List.copyOf(stoppedAt.values());
            firstStopAt = times.getFirst();
            // Not all, because a few slow chunkservers do not show that mfsmaster is still busy.
            int most = Math.max(1, Math.max(stoppedBefore, times.size()) * 3 / 4);
            turnEndedAt = times.size() >= most ? times.get(most - 1) : firstStopAt + MAX_HOLD;
        }
    }

    /**
     * Starts the next turn of the registration, unless mfsmaster's time is still reserved for the clients' requests.
     * Returns the time until this method must be called again, or empty if no chunkserver remains stopped.
     */
    public Optional<Duration> advance(Demand demand, long now) {
        if (stoppedAt.isEmpty()) {
            return Optional.empty();
        }
        if (demand.hasRequestSince(turnStartedAt - IDLE_TIMEOUT)) {
            long share = turnEndedAt + (long) (CLIENT_RATIO * (turnEndedAt - turnStartedAt)) - now;
            long idle = Math.max(demand.lastRequestAt().orElseThrow() - now, turnEndedAt - now) + IDLE_TIMEOUT;
            long remaining = Math.min(Math.min(share, idle), firstStopAt + MAX_HOLD - now);
            if (remaining > 0) {
                return Optional.of(Duration.ofNanos(remaining));
            }
        }
        startNextTurn(now);
        return Optional.empty();
    }

    private void startNextTurn(long now) {
        startTurn.accept(now + MIN_TURN);
        heldTotal += Math.max(0, now - turnEndedAt);
        stoppedBefore = stoppedAt.size();
        stoppedAt.clear();
        turn++;
        turnStartedAt = now;
    }

    /** Returns the number of turns that have started. */
    public long turn() {
        return turn;
    }

    /** Returns for how long the registration has been stopped in total. */
    public Duration heldTotal() {
        return Duration.ofNanos(heldTotal);
    }
}
