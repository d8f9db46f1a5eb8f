package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.mfsha.agent.network.messages.PeerMessage.Deletions;
import org.mfsha.agent.network.messages.PeerMessage.Deletions.Kind;
import org.mfsha.moosefs.recovery.deletions.Deletion;

/**
 * Records, in the memory of all nodes, the commands to delete chunk copies that chunkservers may still be executing. A
 * new leader needs them, because its mfsmaster could otherwise count a copy that is about to disappear. This class has
 * no I/O, clock or threads. Times are nanoseconds on {@code CLOCK_BOOTTIME}. Thread-safe.
 *
 * <p>The leader holds each command back until a quorum has recorded it. The next leader collects the records of a
 * quorum, so it learns of every command that has reached a chunkserver.
 *
 * <p>A deletion is <i>inherited</i> if the chunkserver's reply can no longer arrive, because an earlier leader sent the
 * command or because its connection has closed. It then stays in all records until a leader has verified its result. A
 * superfluous entry is harmless, so nodes do not confirm the removal of entries.
 */
public final class DeletionProtocol {
    /** The time after which a request to another node is repeated. */
    static final Duration RETRY = Duration.ofMillis(50);

    /**
     * The interval between calls of {@link #advance} while a leader has nothing to send or to repeat. It replaces the
     * shorter {@link #RETRY}.
     */
    private static final Duration IDLE_INTERVAL = Duration.ofMillis(250);

    /**
     * With external election, which needs no quorum, a command waits for the other nodes only for the duration of a
     * lease plus this margin.
     */
    static final long HOLD_MARGIN = Duration.ofMillis(200).toNanos();

    /** How long a new leader waits for more than a quorum, in case a node has restarted and lost its record. */
    static final long COLLECTION_GRACE = Duration.ofMillis(500).toNanos();

    /**
     * The pause before the leader sends its whole record to the other nodes again. This restores the record of a node
     * that has restarted or missed an update.
     */
    static final long REFRESH_INTERVAL = Duration.ofSeconds(1).toNanos();

    /**
     * An entry that is not inherited is removed if it has not been added again or repeated for this long. This cleans
     * up the entries whose removal a node has missed.
     */
    static final long LIFETIME = Duration.ofMinutes(10).toNanos();

    /**
     * The maximum number of recorded deletions. It is enough for 2,000 chunkservers with MooseFS's default
     * CHUNKS_HARD_DEL_LIMIT.
     */
    static final int MAX_ENTRIES = 50_000;

    private final Environment environment;
    private final long holdTimeout;

    /** When each entry was last added or repeated. */
    @GuardedBy("this")
    private final NavigableMap<Deletion, Long> entries = new TreeMap<>();

    @GuardedBy("this")
    private final Set<Deletion> inherited = new HashSet<>();

    /** The entries that are not inherited, oldest first. */
    @GuardedBy("this")
    private final SequencedSet<Deletion> evictable = new LinkedHashSet<>();

    @GuardedBy("this")
    private final List<Deletion> unsent = new ArrayList<>();

    @GuardedBy("this")
    private final Set<Deletion> unsentFinished = new LinkedHashSet<>();

    @GuardedBy("this")
    private final Deque<Update> unconfirmed = new ArrayDeque<>();

    /** The actions that release the latest commands, oldest first. */
    @GuardedBy("this")
    private final Deque<Runnable> held = new ArrayDeque<>();

    /**
     * With external election, the nodes that have not confirmed an update in time. Commands do not wait for them until
     * they reply again. A periodic report is no reply, because it does not show that the node receives messages.
     */
    @GuardedBy("this")
    private final Set<String> silent = new HashSet<>();

    @GuardedBy("this")
    private final Map<String, Query> queries = new HashMap<>();

    @GuardedBy("this")
    private final Set<String> collectedFrom = new HashSet<>();

    @GuardedBy("this")
    private boolean serving;

    @GuardedBy("this")
    private long servingSince;

    @GuardedBy("this")
    private long sweptAt;

    @GuardedBy("this")
    private long finishedSentAt;

    @GuardedBy("this")
    private long refreshAt;

    @GuardedBy("this")
    private Optional<Deletion> refreshedUpTo = Optional.empty();

    /**
     * The number of deletion commands that this node has queued for sending to the other nodes. The serial of an update
     * is the number of the last command in it.
     */
    @GuardedBy("this")
    private long commands;

    @GuardedBy("this")
    private long lastQuery;

    /** The cluster as this node sees it. The methods are called with the record's lock held, and must not block. */
    public interface Environment {
        /** Returns the names of the other nodes. */
        List<String> peers();

        boolean isVoter(String node);

        /** Returns the number of other voters that form a quorum with this node. */
        int othersInQuorum();

        /** Returns whether a leader can be chosen without a quorum. */
        boolean isExternal();

        boolean hasLease(long now);

        /** Sends a datagram, which may be lost. */
        void send(String node, Deletions message);
    }

    private record Query(long serial, List<Deletion> after, long sentAt) {}

    private static final class Update {
        final Deletions message;
        final Set<String> confirmedBy = new HashSet<>();
        long waitingSince;
        long sentAt;

        Update(Deletions message, long now) {
            this.message = message;
            this.waitingSince = now;
            this.sentAt = now;
        }
    }

    /** Creates an empty record. */
    public DeletionProtocol(Environment environment, Duration lease, long now) {
        this.environment = environment;
        this.holdTimeout = lease.toNanos() + HOLD_MARGIN;
        this.sweptAt = now;
    }

    /**
     * Marks all recorded deletions as inherited, and starts to collect the records of the other nodes. Call this when
     * the node becomes the leader, before chunkservers can register.
     */
    public synchronized void startServing(long now) {
        stopServing();
        sweep(now);
        serving = true;
        servingSince = now;
        finishedSentAt = now;
        refreshAt = now;
        entries.keySet().forEach(this::inherit);
    }

    @GuardedBy("this")
    private void inherit(Deletion deletion) {
        evictable.remove(deletion);
        inherited.add(deletion);
    }

    /** Returns whether this node awaits a chunkserver's reply to a deletion command of this node's own mfsmaster. */
    public synchronized boolean awaitsReplies() {
        return serving && !evictable.isEmpty();
    }

    /**
     * Inherits the deletions whose connection has closed, because the chunkserver will never report their results.
     *
     * @param open the established connections, as in {@link Deletion#connection}
     * @param listedAt a time before they were listed
     */
    public synchronized void connectionsListed(Set<Long> open, long listedAt) {
        entries.forEach((deletion, addedAt) -> {
            if (serving && listedAt - addedAt > 0 && !open.contains(deletion.connection())) {
                inherit(deletion);
            }
        });
    }

    /** Ends the leader's work. The commands that are still held are never released. */
    public synchronized void stopServing() {
        serving = false;
        refreshedUpTo = Optional.empty();
        evictable.addAll(inherited);
        Stream.of(held, unconfirmed, unsent, unsentFinished, inherited, collectedFrom, silent)
                .forEach(Collection::clear);
        queries.clear();
    }

    /**
     * Records a command of the leader's mfsmaster. Call {@link #advance} soon afterwards.
     *
     * @param release runs when the command may be sent, with this record's lock held; commands are released in order
     */
    public synchronized void offer(Deletion deletion, Runnable release, long now) {
        if (serving) {
            evictable.remove(deletion); // A repeated command counts as new.
            add(deletion, now);
            unsentFinished.remove(deletion);
            unsent.add(deletion);
            held.add(release);
            commands++;
        }
    }

    @GuardedBy("this")
    private void add(Deletion deletion, long now) {
        if (entries.size() >= MAX_ENTRIES && !entries.containsKey(deletion) && !evictable.isEmpty()) {
            finished(List.of(evictable.getFirst())); // The reply to the oldest command was most likely missed.
        }
        if (entries.size() < MAX_ENTRIES || entries.containsKey(deletion)) {
            entries.put(deletion, now);
            if (!inherited.contains(deletion)) {
                evictable.add(deletion);
            }
        }
    }

    /** Forgets deletions that a chunkserver has reported as finished, or that have been verified. */
    public synchronized void finished(Collection<Deletion> deletions) {
        for (Deletion deletion : deletions) {
            if (remove(deletion) && serving) {
                unsentFinished.add(deletion);
            }
        }
    }

    @GuardedBy("this")
    private boolean remove(Deletion deletion) {
        inherited.remove(deletion);
        evictable.remove(deletion);
        return entries.remove(deletion) != null;
    }

    /** Handles a message from another node. */
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    public synchronized void accept(String node, Deletions message, long now) {
        sweep(now); // An idle leader sends nothing, so its successor's query may be the first message for days.
        if (message.kind() == Kind.CONFIRMATION || message.kind() == Kind.PAGE) {
            silent.remove(node);
        }
        switch (message.kind()) {
            case UPDATE -> {
                // A late message from an earlier leader must not end a verification.
                message.finished().stream()
                        .filter(deletion -> !inherited.contains(deletion))
                        .forEach(this::remove);
                learn(message.running(), now);
                if (message.serial() > 0) {
                    environment.send(node, Deletions.of(Kind.CONFIRMATION, message.serial(), List.of()));
                }
            }
            case CONFIRMATION -> {
                unconfirmed.stream()
                        .filter(update -> update.message.serial() == message.serial() && environment.isVoter(node))
                        .forEach(update -> update.confirmedBy.add(node));
                releaseConfirmed(now);
            }
            case QUERY ->
                environment.send(
                        node,
                        Deletions.of(
                                Kind.PAGE,
                                message.serial(),
                                pageAfter(message.running().stream().findFirst())));
            case PAGE -> acceptPage(node, message, now);
        }
    }

    @GuardedBy("this")
    private void learn(List<Deletion> deletions, long now) {
        for (Deletion deletion : deletions) {
            boolean known = entries.containsKey(deletion);
            add(deletion, now);
            if (serving && !known && entries.containsKey(deletion)) {
                inherit(deletion);
            }
        }
    }

    @GuardedBy("this")
    private List<Deletion> pageAfter(Optional<Deletion> last) {
        return last.map(key -> entries.tailMap(key, false)).orElse(entries).keySet().stream()
                .limit(Deletions.MAX_ENTRIES)
                .toList();
    }

    @GuardedBy("this")
    private void acceptPage(String node, Deletions page, long now) {
        Query query = queries.get(node);
        if (query != null && query.serial() == page.serial()) {
            learn(page.running(), now);
            if (page.running().size() == Deletions.MAX_ENTRIES) {
                ask(node, new Query(++lastQuery, List.of(page.running().getLast()), now));
            } else {
                queries.remove(node);
                collectedFrom.add(node);
            }
        }
    }

    @GuardedBy("this")
    private void ask(String node, Query query) {
        queries.put(node, query);
        environment.send(node, Deletions.of(Kind.QUERY, query.serial(), query.after()));
    }

    /** Returns whether so many commands are held that the caller should offer no more for the moment. */
    public synchronized boolean isBacklogged() {
        return held.size() >= MAX_ENTRIES;
    }

    /** Returns whether a command has waited for longer than a lease lasts, although this leader has its lease. */
    public synchronized boolean isStalled(long now) {
        return !unconfirmed.isEmpty() && now - unconfirmed.getFirst().waitingSince >= holdTimeout;
    }

    /** Returns the longest time until the next call of {@link #advance}. It is longer while the leader is idle. */
    public synchronized Duration advanceInterval() {
        boolean idle = entries.isEmpty()
                && Stream.of(held, unconfirmed, unsent, unsentFinished).allMatch(Collection::isEmpty)
                && collectedFrom.containsAll(environment.peers());
        return idle ? IDLE_INTERVAL : RETRY;
    }

    /**
     * Sends the updates and queries that are due, releases the commands that need not wait any longer, and removes
     * expired deletions. The leader calls this after each {@link #advanceInterval}.
     */
    public synchronized void advance(long now) {
        if (serving) {
            sendUpdates(now);
            repeatUpdates(now);
            releaseConfirmed(now);
            collect(now);
            refresh(now);
            sweep(now);
        }
    }

    @GuardedBy("this")
    private void sendUpdates(long now) {
        while (!unsent.isEmpty() || (!unsentFinished.isEmpty() && now - finishedSentAt >= RETRY.toNanos())) {
            List<Deletion> running =
                    unsent.stream().limit(Deletions.MAX_ENTRIES).toList();
            List<Deletion> finished = unsentFinished.stream()
                    .limit(Deletions.MAX_ENTRIES - running.size())
                    .toList();
            unsent.subList(0, running.size()).clear();
            finished.forEach(unsentFinished::remove);
            finishedSentAt = unsentFinished.isEmpty() ? now : finishedSentAt;
            var message =
                    new Deletions(Kind.UPDATE, running.isEmpty() ? 0 : commands - unsent.size(), running, finished);
            if (!running.isEmpty()) {
                unconfirmed.add(new Update(message, now));
            }
            environment.peers().forEach(node -> environment.send(node, message));
        }
    }

    @GuardedBy("this")
    private void repeatUpdates(long now) {
        for (Update update : unconfirmed) {
            List<String> missing = environment.peers().stream()
                    .filter(node -> !update.confirmedBy.contains(node))
                    .toList();
            if (!environment.hasLease(now)) {
                update.waitingSince = now;
            }
            if (environment.isExternal() && now - update.waitingSince >= holdTimeout) {
                silent.addAll(missing);
            } else if (now - update.sentAt >= RETRY.toNanos()) {
                update.sentAt = now;
                var repeated = Deletions.of(Kind.UPDATE, update.message.serial(), update.message.running());
                missing.forEach(node -> environment.send(node, repeated));
            }
        }
    }

    /**
     * Releases the commands that enough voters have confirmed. Nothing is released without the lease, because
     * a successor may already have collected the records and would not learn of these commands.
     */
    @GuardedBy("this")
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    private void releaseConfirmed(long now) {
        if (held.isEmpty() || !environment.hasLease(now)) {
            return;
        }
        long needed = Math.min(
                environment.othersInQuorum(),
                environment.peers().stream()
                        .filter(node -> environment.isVoter(node) && !silent.contains(node))
                        .count());
        while (!unconfirmed.isEmpty() && unconfirmed.getFirst().confirmedBy.size() >= needed) {
            unconfirmed.removeFirst();
        }
        Update first = unconfirmed.peekFirst();
        long confirmed = first == null
                ? commands - unsent.size()
                : first.message.serial() - first.message.running().size();
        while (commands - held.size() < confirmed) {
            held.removeFirst().run();
        }
    }

    /**
     * Requests the record of each node that has not sent it yet. This continues for as long as this node serves,
     * because a node that returns late may have the only record of a command.
     */
    @GuardedBy("this")
    private void collect(long now) {
        for (String node : environment.peers()) {
            Query query = queries.get(node);
            long interval = now - servingSince < COLLECTION_GRACE ? RETRY.toNanos() : COLLECTION_GRACE;
            if (query == null && !collectedFrom.contains(node)) {
                ask(node, new Query(++lastQuery, List.of(), now));
            } else if (query != null && now - query.sentAt() >= interval) {
                ask(node, new Query(query.serial(), query.after(), now));
            }
        }
    }

    /**
     * Sends the whole record to the other nodes periodically. It sends one page at a time, so that a large record does
     * not displace election messages.
     */
    @GuardedBy("this")
    private void refresh(long now) {
        if (now - refreshAt >= 0) {
            List<Deletion> page = pageAfter(refreshedUpTo);
            if (!page.isEmpty()) {
                environment.peers().forEach(node -> environment.send(node, Deletions.of(Kind.UPDATE, 0, page)));
            }
            // This query only tests whether the node replies again. It is not part of the collection of records.
            if (refreshedUpTo.isEmpty()) {
                silent.forEach(node -> environment.send(node, Deletions.of(Kind.QUERY, ++lastQuery, List.of())));
            }
            refreshedUpTo = page.size() < Deletions.MAX_ENTRIES ? Optional.empty() : Optional.of(page.getLast());
            refreshAt = now + (refreshedUpTo.isEmpty() ? REFRESH_INTERVAL : RETRY.toNanos());
        }
    }

    @GuardedBy("this")
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    private void sweep(long now) {
        if (now - sweptAt >= REFRESH_INTERVAL) {
            sweptAt = now;
            finished(entries.entrySet().stream()
                    .filter(entry -> now - entry.getValue() >= LIFETIME && !inherited.contains(entry.getKey()))
                    .map(Map.Entry::getKey)
                    .toList());
        }
    }

    /**
     * Returns whether this leader has collected the deletion records of enough voters for {@link #inherited} to be
     * complete.
     */
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    public synchronized boolean isCollected(long now) {
        List<String> voters =
                environment.peers().stream().filter(environment::isVoter).toList();
        long replies = voters.stream().filter(collectedFrom::contains).count();
        long needed = environment.isExternal() ? 0 : environment.othersInQuorum();
        return replies == voters.size() || (replies >= needed && now - servingSince >= COLLECTION_GRACE);
    }

    /** Returns the deletions of earlier leaders and closed connections that have not been verified yet. */
    public synchronized Set<Deletion> inherited() {
        return Set.copyOf(inherited);
    }
}
