package org.mfsha.moosefs.recovery.registration;

import java.time.Duration;
import java.util.HashSet;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Derives the progress of chunk registration from periodic samples of the master's counters.
 *
 * <p>Each stage ends based on the state that the master reports. Timeouts apply only to a chunkserver that does not
 * reconnect or does not finish registering, and they restart with any progress. Not thread-safe.
 */
public final class Registration {
    /** A chunkserver sends its labels one round trip after it connects (masterconn.c, masterconn_master_ack). */
    private static final long LABELS_DELAY = Duration.ofMillis(5).toNanos();

    /**
     * Grace period for the chunkservers of a host that was wrongly presumed lost, so that they connect in the same
     * round as the others.
     */
    private static final long SAME_ROUND = Duration.ofMillis(200).toNanos();

    /** By this time, the master has added up the space again, even if {@link #observeSpace} cannot confirm that. */
    private static final long SPACE_DELAY =
            MooseConstants.SPACE_INTERVAL.plusMillis(100).toNanos();

    /**
     * The master empties its repair queue at 500 chunks per 5 ms (chunks.c, chunk_jobs_main) and does not report when.
     */
    private static final long REPAIR_QUEUE_DELAY = Duration.ofMillis(250).toNanos();

    /**
     * How long registration may continue without reducing the missing copies. The master reports it for as long as any
     * chunkserver scans a disk (hddspacemgr.c, hdd_sendingchunks), which can take hours, or never end on a failing
     * disk.
     */
    private static final long STALL_TIMEOUT = Duration.ofMinutes(1).toNanos();

    /** Without progress for this long, the rate so far does not predict the end. */
    private static final long ESTIMATE_LIFETIME = Duration.ofSeconds(6).toNanos();

    /**
     * The remaining time is estimated only if it is at most this multiple of the time for which the rate was measured.
     * The first copies arrive much more slowly than the others, and some of the missing ones may not exist.
     */
    private static final int MAX_EXTRAPOLATION = 4;

    /**
     * The chunkservers to wait for.
     *
     * @param count how many the previous master had, without those on the lost host; 0 if unknown, which means all that
     *     the metadata lists and that are not in maintenance
     * @param lostHost the dotted IPv4 addresses of the previous leader if its host may be down, and of evicted hosts
     * @param writeTimeout how long writes wait for a chunkserver that does not reconnect
     * @param replicationTimeout how long replication, and requests for chunks without a copy, wait for it
     */
    public record Expectation(int count, Set<String> lostHost, Duration writeTimeout, Duration replicationTimeout) {
        /** Copies the set. */
        public Expectation {
            lostHost = Set.copyOf(lostHost);
        }
    }

    /**
     * The state of registration. Immutable. The flags from {@code writable} on never return to false.
     *
     * @param chunkserverAbsent whether any known chunkserver is disconnected, even one that is not awaited because it
     *     is in maintenance or its host was lost, but not one that {@link Registration#wasLongAbsent}
     * @param copiesRegistered the chunk copies registered with the master, counted up to each chunk's goal
     * @param copiesExpected the sum of the goals of all chunks
     * @param remaining the time remaining, estimated from the rate so far; empty if that would be unreliable
     * @param writable whether new chunks can be placed with all their copies
     * @param spaceKnown whether the master's value for the available space is correct
     * @param finished whether the wait for chunkservers and their copies has ended, so that a chunk without a copy
     *     counts as missing
     * @param settled whether the master has been allowed to replicate, and again wakes requests that wait for a chunk
     *     lock. All other flags are then true, so the caller can stop sampling
     */
    public record Progress(
            int chunkserversConnected,
            int chunkserversExpected,
            boolean chunkserverAbsent,
            long copiesRegistered,
            long copiesExpected,
            Optional<Duration> remaining,
            boolean writable,
            boolean spaceKnown,
            boolean finished,
            boolean settled) {
        /** The state before the first sample. */
        public static final Progress NONE =
                new Progress(0, 0, true, 0, 0, Optional.empty(), false, false, false, false);
    }

    private final Set<String> diskless = new HashSet<>();
    private Expectation expectation;
    private Optional<ChunkProgress> chunks = Optional.empty();
    private int connected;
    private int expected;
    private boolean absent = true;
    private final Set<String> longAbsent = new HashSet<>();

    /**
     * Whether chunk copies are missing while a connected chunkserver reports no disks, which suggests that it is
     * scanning them. mfsmaster does not always report a scan, and may then delete copies
     * (docs/reference/moosefs-defects.md).
     */
    private boolean scanning;

    private int maxConnected;
    private long lastArrivalAt;
    private long fewestMissing = Long.MAX_VALUE;
    private long lastCopyAt;
    private boolean responding = true;
    private Optional<Long> completeAt = Optional.empty();
    private Optional<Long> writableAt = Optional.empty();
    private Optional<Long> replicatingAt = Optional.empty();
    private Optional<Sample> firstCopies = Optional.empty();
    private boolean finished;
    private boolean isSpaceCounted;
    private boolean spaceKnown;

    private record Sample(long copies, long at) {}

    /** Creates the tracker. Call this when the master starts listening. */
    public Registration(Expectation expectation, long now) {
        this.expectation = expectation;
        this.expected = expectation.count();
        this.lastArrivalAt = now;
        this.lastCopyAt = now;
    }

    /** Replaces the expectation, for example when a further host is known to be off. */
    public void expect(Expectation changed) {
        expectation = changed;
    }

    /**
     * Records a sample. The counters must have been read after the list, so that they cover every chunkserver in it.
     */
    public void observe(ChunkserverList list, ChunkProgress counters, long now) {
        chunks = Optional.of(counters);
        responding = true;
        // Neither new chunks nor a chunkserver that keeps reconnecting can lower this minimum.
        long missing = counters.expectedCopies() - counters.registeredCopies();
        if (missing < fewestMissing) {
            fewestMissing = missing;
            lastCopyAt = now;
        }
        connected = (int) list.servers().stream().filter(Chunkserver::connected).count();
        long survivors = list.servers().stream()
                .filter(server -> server.connected() && !expectation.lostHost().contains(server.address()))
                .count();
        expected = expectation.count() > 0
                ? (int) Math.max(connected, expectation.count() + connected - survivors)
                : (int) list.servers().stream()
                        .filter(server -> server.connected() || !server.maintenance())
                        .count();
        scanning = missing > 0
                && list.unusable().stream()
                        .anyMatch(server -> server.connected() && !diskless.contains(server.endpoint()));
        absent = list.servers().stream()
                .anyMatch(server -> !server.connected() && !longAbsent.contains(server.endpoint()));
        if (connected > maxConnected) {
            maxConnected = connected;
            lastArrivalAt = now;
        }
        boolean allSurvivors = expectation.count() > 0 && survivors >= expectation.count();
        boolean allListed = list.allConnected() && (connected > 0 || counters.expectedCopies() == 0);
        long sinceLastArrival = now - lastArrivalAt;
        if (completeAt.isEmpty()
                && (allListed ? sinceLastArrival >= LABELS_DELAY : allSurvivors && sinceLastArrival >= SAME_ROUND)) {
            completeAt = Optional.of(now);
        }
        if (firstCopies.isEmpty() && counters.registeredCopies() > 0) {
            firstCopies = Optional.of(new Sample(counters.registeredCopies(), now));
        }
    }

    /**
     * Records whether the master's total space includes every connected chunkserver. The master adds it up once per
     * second (matocsserv.c, matocsserv_calculate_space). The size of a shared disk changes all the time, so the total
     * may lack less than half of the smallest chunkserver.
     *
     * @param list the list of the latest sample
     */
    public void observeSpace(ChunkserverList list, long totalBytes) {
        LongSummaryStatistics sizes = list.servers().stream()
                .filter(Chunkserver::connected)
                .mapToLong(Chunkserver::totalBytes)
                .summaryStatistics();
        isSpaceCounted = sizes.getCount() > 0 && sizes.getMin() > 0 && sizes.getSum() - totalBytes < sizes.getMin() / 2;
    }

    /** Records that the chunkserver with this {@link Chunkserver#endpoint} has no disk to scan. */
    public void hasLostAllDisks(String endpoint) {
        diskless.add(endpoint);
    }

    /** Records that the master did not respond. Chunkservers cannot connect then either, so the timeouts restart. */
    public void unreachable(long now) {
        responding = false;
        lastArrivalAt = now;
    }

    /** Records that the master has been allowed to replicate. */
    public void replicationAllowed(long now) {
        replicatingAt = replicatingAt.or(() -> Optional.of(now));
    }

    /**
     * Applies the timeouts and returns the current state. It advances even if the master's replies cannot be decoded.
     */
    public Progress progress(long now) {
        long sinceLastArrival = now - lastArrivalAt;
        boolean writeTimedOut = sinceLastArrival >= expectation.writeTimeout().toNanos();
        boolean timedOut = writeTimedOut
                && sinceLastArrival >= expectation.replicationTimeout().toNanos();
        boolean complete = completeAt.isPresent() || timedOut;
        if (writableAt.isEmpty() && (complete || (writeTimedOut && (connected > 0 || chunks.isEmpty())))) {

            writableAt = Optional.of(now);
        }
        finished |= complete && (!isRegistering() || stalledFor(now) >= stallTimeout());
        spaceKnown |= writableAt
                .filter(since -> isSpaceCounted || now - since >= SPACE_DELAY)
                .isPresent();
        return new Progress(
                connected,
                expected,
                absent,
                chunks.map(ChunkProgress::registeredCopies).orElse(0L),
                chunks.map(ChunkProgress::expectedCopies).orElse(0L),
                remaining(now),
                writableAt.isPresent(),
                spaceKnown,
                finished,
                spaceKnown
                        && replicatingAt
                                .filter(since -> now - since >= REPAIR_QUEUE_DELAY)
                                .isPresent());
    }

    private boolean isRegistering() {
        return scanning || chunks.map(ChunkProgress::registering).orElse(false);
    }

    private long stalledFor(long now) {
        return Math.min(now - lastCopyAt, now - lastArrivalAt);
    }

    private long stallTimeout() {
        return Math.max(STALL_TIMEOUT, expectation.replicationTimeout().toNanos());
    }

    /** Completes the phrase "waiting for ..." until the latest {@link #progress} is settled. */
    public String waitingFor(long now) {
        if (finished) {
            return "mfsmaster to start chunk replication";
        }
        if (!responding) {
            return "a reply from mfsmaster";
        }
        if (isRegistering() && stalledFor(now) >= ESTIMATE_LIFETIME) {
            return "a chunkserver that registers no missing copies and may be scanning a disk, for another "
                    + Duration.ofNanos(stallTimeout() - stalledFor(now)).toSeconds() + " s";
        }
        return completeAt.isEmpty() && !isRegistering()
                ? "chunkservers to reconnect"
                : "chunkservers to register their chunks";
    }

    private Optional<Duration> remaining(long now) {
        if (finished) {
            return Optional.of(Duration.ZERO);
        }
        // No estimate is possible while a chunkserver is absent: its copies count as expected, but will not be
        // registered.
        if (absent || !longAbsent.isEmpty() || stalledFor(now) >= ESTIMATE_LIFETIME) {
            return Optional.empty();
        }
        return firstCopies.flatMap(first -> chunks.filter(
                        latest -> latest.registering() && latest.registeredCopies() > first.copies())
                .filter(latest -> latest.expectedCopies() - latest.registeredCopies()
                        <= MAX_EXTRAPOLATION * (latest.registeredCopies() - first.copies()))
                .map(latest -> {
                    double nanosPerCopy = (double) (now - first.at()) / (latest.registeredCopies() - first.copies());
                    return Duration.ofNanos(
                            (long) (nanosPerCopy * (latest.expectedCopies() - latest.registeredCopies())));
                }));
    }

    /** Records a chunkserver that had left before any unfinished write began, and so cannot stall one. */
    public void wasLongAbsent(String endpoint) {
        longAbsent.add(endpoint);
    }
}
