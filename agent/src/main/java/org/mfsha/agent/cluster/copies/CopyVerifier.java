package org.mfsha.agent.cluster.copies;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.CopyCheck;
import org.mfsha.moosefs.copies.CopyCheck.Outcome;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Workers;

/**
 * Maintains a candidate's {@link SuspectCopies} in every role: follows the changelog, watches the chunkservers, and
 * checks their suspect copies in the background. A standby adopts the leader's results instead. Thread-safe.
 */
public final class CopyVerifier {
    static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = System.getLogger(CopyVerifier.class.getName());

    /**
     * While copies stay suspect and the same number of chunkservers answers, the pause between two passes doubles up to
     * this many intervals. From then on, these copies are reported.
     */
    private static final int MAX_PAUSE_ROUNDS = 16;

    static final Duration REPLY_TIMEOUT = Duration.ofSeconds(10);

    /** Each worker has a buffer of 64 KiB for every chunkserver. Admissions never wait for the background. */
    private final Semaphore admissionWorkers = new Semaphore(8);

    private final Semaphore backgroundWorkers = new Semaphore(2);

    private final KnownChunkservers known;
    private final SuspectCopies suspects = new SuspectCopies();
    private final CopyCheck check = new CopyCheck(suspects);
    private final Candidates candidates;
    private final Handoff handoff;
    private final LeaderResults results;
    private final Map<String, Watch> watches = new ConcurrentHashMap<>();
    private final Set<String> followed = ConcurrentHashMap.newKeySet();
    private final Set<String> held = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> unverified = new ConcurrentHashMap<>();
    private final long startedAt = BootClock.nanos();

    public CopyVerifier(Path dataPath, KnownChunkservers known, Requester requester, Candidates candidates) {
        this.known = known;
        this.candidates = candidates;
        this.handoff = new Handoff(suspects, SuspectFile.in(dataPath), requester, candidates);
        this.results = new LeaderResults(suspects, requester, candidates);
    }

    /** Registers the handlers of {@link Requests#SUSPECT_COPIES} and {@link Requests#ADOPT_CHECK}. */
    public void addHandlers(RequestHandlers handlers) {
        handlers.addSlow(Requests.SUSPECT_COPIES, REPLY_TIMEOUT, _ -> handoff.reply(this::watch));
        handlers.addSlow(Requests.ADOPT_CHECK, REPLY_TIMEOUT, checked -> {
            if (suspects.count(checked.server()) > 0) {
                var _ = watch(checked.server()).confirm(); // It may have returned since the last attempt.
            }
            results.adopt(BootClock.nanos());
            return Requests.EMPTY;
        });
    }

    /** Starts the threads, which run until the latch is released. */
    public void start(CountDownLatch stop) {
        Workers.startVirtual("suspect-copies", () -> handoff.run(stop));
        Workers.startPeriodic("watch-chunkservers", INTERVAL, stop, () -> Workers.runOptional(() -> update(stop)));
    }

    /** Records an entry of the leader's changelog, unless it neither starts nor ends a write. Does not block. */
    public void observe(ChangelogEntry entry) {
        handoff.setCurrent();
        ChangelogOperation operation = entry.operation().orElse(ChangelogOperation.IDLE);
        boolean locks = operation == ChangelogOperation.WRITE || operation == ChangelogOperation.TRUNC;
        if (!locks && operation != ChangelogOperation.UNLOCK) {
            return;
        }
        try {
            ParsedEntry parsed = ParsedEntry.parse(entry);
            long now = BootClock.nanos();
            long ageSeconds = Math.max(0, Instant.now().getEpochSecond() - parsed.timestampSeconds() - 1);
            long loggedAt = now - TimeUnit.SECONDS.toNanos(ageSeconds);
            // Only another agent knows which hosts have kept running since an earlier write. The second condition
            // limits the effect of a wrong clock.
            if (loggedAt >= startedAt || now - startedAt > SuspectCopies.WRITEBACK_TIME.toNanos()) {
                suspects.written(locks ? parsed.numericResult() : parsed.number(0), locks, loggedAt, now);
            }
        } catch (MetadataException e) {
            LOG.log(Level.DEBUG, "could not read a write: {0}", e.getMessage()); // The standby reports such an entry.
        }
    }

    private void update(CountDownLatch stop) {
        long now = BootClock.nanos();
        List<Chunkserver> list = known.all();
        Set<String> listed = list.stream().map(Chunkserver::endpoint).collect(Collectors.toSet());
        for (Chunkserver server : list) {
            handoff.setCurrent();
            suspects.listed(server.endpoint(), !server.connected(), now);
        }
        suspects.expire(now);
        for (String server : suspects.servers()) {
            if (!list.isEmpty() && !listed.contains(server) && !held.contains(server)) {
                followed.remove(server);
                watches.remove(server);
                suspects.forget(server);
            } else {
                follow(server, stop);
            }
        }
        list.stream().filter(Chunkserver::connected).forEach(server -> follow(server.endpoint(), stop));
    }

    private void follow(String server, CountDownLatch stop) {
        if (followed.add(server)) {
            Watch watch = watch(server);
            BooleanSupplier isCurrent = () -> watch.equals(watches.get(server));
            Workers.startVirtual("watch-chunkserver", () -> {
                do {
                    var _ = watch.confirm();
                } while (!stop.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS) && isCurrent.getAsBoolean());
                watch.close();
            });
            Workers.startVirtual("verify-chunkserver", () -> verifyInBackground(server, isCurrent, stop));
        }
    }

    private void verifyInBackground(String server, BooleanSupplier isCurrent, CountDownLatch stop)
            throws InterruptedException {
        int rounds = 0;
        long answering = 0;
        boolean isLeader = false;
        while (!stop.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS) && isCurrent.getAsBoolean()) {
            long before = answering;
            Set<String> members = members(List.of());
            answering = members.stream().filter(this::answers).count();
            boolean wasLeader = isLeader;
            isLeader = candidates.isLeader();
            boolean isDue = answers(server)
                    && suspects.count(server) > 0
                    && (!isLeader || (members.contains(server) && !held.contains(server)));
            if (!isDue || answering != before || isLeader != wasLeader) {
                rounds = 0;
                unverified.remove(server);
            }
            if (!isDue || (Integer.bitCount(++rounds) > 1 && rounds % MAX_PAUSE_ROUNDS > 0)) {
                continue;
            }
            if (!isLeader) {
                results.adopt(BootClock.nanos() - INTERVAL.toNanos()); // One reply covers all chunkservers.
            } else {
                List<Long> chunks = suspects.chunksOn(server);
                Map<Long, Outcome> outcomes = pass(server, chunks, members, () -> false);
                long left = chunks.stream()
                        .filter(chunk -> outcomes.getOrDefault(chunk, Outcome.UNVERIFIED) == Outcome.UNVERIFIED)
                        .count();
                unverified.put(server, rounds < MAX_PAUSE_ROUNDS ? 0 : left);
            }
        }
    }

    /** Contacts those of the chunkservers that this agent has not tried yet, because it has just started. */
    void contact(List<String> servers) throws InterruptedException {
        List<Watch> untried = servers.stream()
                .map(this::watch)
                .filter(watch -> !watch.wasTried())
                .toList();
        Workers.runAll("contact-chunkserver", untried, REPLY_TIMEOUT, Watch::confirm);
    }

    /**
     * Returns the chunkservers that are held, or connected according to the given list or the known one. Any other may
     * have moved to another cluster, whose chunks have the same IDs.
     */
    Set<String> members(List<Chunkserver> listed) {
        Set<String> members = new HashSet<>(held);
        Stream.concat(listed.stream(), known.all().stream())
                .filter(Chunkserver::connected)
                .forEach(server -> members.add(server.endpoint()));
        return members;
    }

    /** Returns whether a chunkserver has answered the last request of its watch. Does not block. */
    boolean answers(String server) {
        Watch watch = watches.get(server);
        return watch != null && watch.isConnected();
    }

    /** Checks copies on a chunkserver. Uses only the given {@link #members}, and those that are held meanwhile. */
    Map<Long, Outcome> pass(String server, List<Long> chunks, Set<String> members, BooleanSupplier isUnregistered)
            throws InterruptedException {
        Function<String, Optional<Watch>> usable =
                name -> members.contains(name) || held.contains(name) ? Optional.of(watch(name)) : Optional.empty();
        return new Pass(server, check, usable, isUnregistered)
                .run(chunks, held.contains(server) ? admissionWorkers : backgroundWorkers);
    }

    /** Returns the number of copies on a chunkserver that the last pass in the background could not verify. */
    long unverified(String server) {
        return Math.min(unverified.getOrDefault(server, 0L), suspects.count(server));
    }

    /** Sets whether the {@link Admission} checks a chunkserver, so that no pass in the background is needed. */
    void setHeld(String server, boolean isHeld) {
        var _ = isHeld ? held.add(server) : held.remove(server);
    }

    Watch watch(String server) {
        return watches.computeIfAbsent(server, _ -> new Watch(server, known, suspects));
    }

    SuspectCopies suspects() {
        return suspects;
    }

    Handoff handoff() {
        return handoff;
    }

    LeaderResults results() {
        return results;
    }

    KnownChunkservers known() {
        return known;
    }
}
