package org.mfsha.moosefs.copies;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Decides which copies may have lost writes. A chunkserver is <em>watched</em> while it answers on one connection,
 * which proves that its host has kept running. If that connection ends, its copies of all recently written chunks are
 * suspect until they are cleared.
 *
 * <p>A chunkserver is named {@code ADDRESS:PORT}, as mfsmaster lists it. Times are nanoseconds on a monotonic clock.
 * Thread-safe.
 */
public final class SuspectCopies {
    /**
     * The time within which a host is assumed to store a write. By default, Linux starts to do so after at most 35 s
     * (vm.dirty_expire_centisecs and vm.dirty_writeback_centisecs). No request makes a chunkserver sync its files.
     */
    public static final Duration WRITEBACK_TIME = Duration.ofMinutes(2);

    /** Beyond this number of recent chunks, the oldest are forgotten early. Each takes about 100 bytes. */
    static final int MAX_RECENT = 1 << 17;

    /** Further chunks do not become suspect. Each takes about 70 bytes. */
    static final int MAX_SUSPECT = 1 << 18;

    /** Limits the effect of a leader whose clock is behind, so that its new entries seem to be old. */
    private static final long MAX_ENTRY_DELAY = Duration.ofSeconds(30).toNanos();

    private static final long NEVER = Long.MIN_VALUE / 2;
    private static final long OPEN = Long.MAX_VALUE / 2;

    private record Write(long seenAt, long lockedUntil) {}

    private static final class Server {
        boolean isWatched;
        long watchedSince = NEVER;
        long answeredAt = NEVER;

        /** The last answer before the oldest interruption that has left suspect copies. */
        long lostAt = NEVER;

        /** The writes up to this time may have reached it while it was not watched. */
        long exposedUntil = NEVER;

        int suspectCount;
    }

    /** The oldest first. */
    @GuardedBy("this")
    private final LinkedHashMap<Long, Write> recent = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<Long, Set<String>> suspects = new HashMap<>();

    /** For a chunk of which an unverified copy may have been replicated, the chunkservers that have no such replica. */
    @GuardedBy("this")
    private final Map<Long, Set<String>> sources = new HashMap<>();

    /** The last {@link #MAX_RECENT} chunks whose copies were left different. None of their copies is a source. */
    @GuardedBy("this")
    private final LinkedHashSet<Long> abandoned = new LinkedHashSet<>();

    /** Most chunks are suspect on the same chunkservers, and share that set. */
    @GuardedBy("this")
    private final Map<Set<String>, Set<String>> sharedSets = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, Server> servers = new TreeMap<>();

    /** The chunkservers for which a write that arrives now may be suspect. */
    @GuardedBy("this")
    private final Set<String> exposed = new HashSet<>();

    @GuardedBy("this")
    private long revision;

    /** Counts the results that this agent has found or adopted. */
    @GuardedBy("this")
    private long results;

    /** The chunks that are suspect on the same chunkservers. */
    public record Group(List<String> servers, List<Long> chunks) {}

    /**
     * All that an agent knows, as a reply to another one.
     *
     * @param watched the chunkservers that have answered since the request arrived
     * @param silent the other watched ones, which may have been interrupted
     */
    public record Knowledge(
            List<String> watched,
            List<String> silent,
            List<Long> unlocked,
            List<Long> locked,
            List<Group> suspects,
            List<Long> abandoned) {
        /** Returns the knowledge of an agent that has not watched anything since it stored these suspect copies. */
        public static Knowledge stored(List<Group> suspects) {
            return new Knowledge(List.of(), List.of(), List.of(), List.of(), suspects, List.of());
        }
    }

    /** The suspect chunks on each chunkserver at the time when a standby asks the leader about them. */
    public record Question(long askedAt, long results, Map<String, List<Long>> chunks) {}

    /**
     * Records the start or the end of a write.
     *
     * @param loggedAt when mfsmaster logged it; earlier than {@code now} if this node lags
     */
    public synchronized void written(long chunk, boolean locks, long loggedAt, long now) {
        remember(chunk, new Write(now, locks ? now + MooseConstants.CHUNK_LOCK_TIMEOUT.toNanos() : NEVER));
        for (String name : exposed) {
            if (loggedAt <= server(name).exposedUntil) {
                suspect(name, chunk);
            }
        }
    }

    @GuardedBy("this")
    private void remember(long chunk, Write write) {
        if (recent.putLast(chunk, write) == null && suspects.containsKey(chunk)) {
            revision++;
        }
        if (recent.size() > MAX_RECENT) {
            recent.pollFirstEntry();
        }
    }

    /** Records that a chunkserver has answered a request that was sent at the given time. */
    public synchronized void answered(String name, long sentAt) {
        Server server = server(name);
        if (!server.isWatched) {
            server.watchedSince = sentAt;
            server.exposedUntil = server.exposedUntil == OPEN ? sentAt : server.exposedUntil;
            revision += suspects.isEmpty() ? 0 : 1; // It may be new.
        }
        server.isWatched = true;
        server.answeredAt = sentAt;
    }

    /** Returns whether a chunkserver has answered on one connection from the first time to the second. */
    public synchronized boolean hasKeptRunning(String name, long from, long to) {
        Server server = servers.get(name);
        return server != null && server.isWatched && server.watchedSince <= from && server.answeredAt >= to;
    }

    /** Records that the connection to a chunkserver has ended. Call this before an answer on the next one. */
    public synchronized void interrupted(String name) {
        Server server = servers.get(name);
        if (server != null && server.isWatched) {
            server.isWatched = false;
            server.lostAt = server.suspectCount == 0 ? server.answeredAt : server.lostAt;
            server.exposedUntil = OPEN;
            exposed.add(name);
            suspectAll(name, recent.keySet());
        }
    }

    /** Records whether mfsmaster lists a chunkserver as disconnected. It then gets no new writes. */
    public synchronized void listed(String name, boolean isAbsent, long now) {
        Server server = servers.get(name);
        if (server != null && !server.isWatched) {
            server.exposedUntil = isAbsent ? Math.min(server.exposedUntil, now) : OPEN;
            exposed.add(name);
        }
    }

    /** Forgets the writes that every watched chunkserver had stored at its last answer. */
    public synchronized void expire(long now) {
        long horizon = servers.values().stream()
                .filter(server -> server.isWatched)
                .mapToLong(server -> server.answeredAt)
                .reduce(now, Math::min);
        while (!recent.isEmpty() && horizon - recent.firstEntry().getValue().seenAt > WRITEBACK_TIME.toNanos()) {
            revision += suspects.containsKey(recent.pollFirstEntry().getKey()) ? 1 : 0;
        }
        exposed.removeIf(name -> now - server(name).exposedUntil > MAX_ENTRY_DELAY);
        if (suspects.isEmpty()) {
            sharedSets.clear();
        }
    }

    /** Forgets a chunkserver that was removed from mfsmaster's list. */
    public synchronized void forget(String name) {
        chunksOn(name).forEach(chunk -> remove(name, chunk));
        exposed.remove(name);
        servers.remove(name);
    }

    /** Returns the chunkservers that were ever watched, or that have suspect copies. */
    public synchronized List<String> servers() {
        return List.copyOf(servers.keySet());
    }

    /** Returns the chunks of which a chunkserver may have a copy that has lost writes. */
    public synchronized List<Long> chunksOn(String name) {
        return count(name) == 0
                ? List.of()
                : suspects.keySet().stream()
                        .filter(chunk -> isSuspect(name, chunk))
                        .toList();
    }

    /** Returns the size of {@link #chunksOn}. */
    public synchronized int count(String name) {
        Server server = servers.get(name);
        return server == null ? 0 : server.suspectCount;
    }

    /** Returns whether a chunk is in {@link #chunksOn}. */
    public synchronized boolean isSuspect(String name, long chunk) {
        return suspects.getOrDefault(chunk, Set.of()).contains(name);
    }

    /** Returns whether any watched chunkserver could have a copy of the chunk that is not suspect. */
    public synchronized boolean mayHaveSource(long chunk) {
        return servers.entrySet().stream()
                .anyMatch(each -> each.getValue().isWatched && !isSuspect(each.getKey(), chunk));
    }

    /** Returns the other chunkservers, except those that were gone before a suspect chunk was written. */
    synchronized List<String> peersOf(String name, long chunk) {
        long writtenAfter = server(name).lostAt - WRITEBACK_TIME.toNanos();
        return servers.keySet().stream()
                .filter(other -> !other.equals(name))
                .filter(other -> server(other).answeredAt >= writtenAfter || isSuspect(other, chunk))
                .toList();
    }

    private synchronized boolean isRecent(long chunk) {
        return recent.containsKey(chunk);
    }

    synchronized boolean isLocked(long chunk, long now) {
        Write write = recent.get(chunk);
        return write != null && now < write.lockedUntil;
    }

    /**
     * Records that only some absent chunkservers can have a copy that is not suspect. mfsmaster may replicate a suspect
     * copy to any of the others.
     */
    synchronized void limitSources(long chunk, Set<String> absent) {
        if (suspects.containsKey(chunk) && sources.putIfAbsent(chunk, Set.copyOf(absent)) == null) {
            results++;
            revision++;
        }
    }

    /** Returns whether {@link #limitSources} would change nothing, because only its first call counts. */
    synchronized boolean hasLimitedSources(long chunk) {
        return sources.containsKey(chunk);
    }

    /** Returns whether a chunkserver's copy may replace a suspect one. A possible replica of that becomes suspect. */
    synchronized boolean confirmSource(String name, long chunk) {
        if (abandoned.contains(chunk)
                || !sources.getOrDefault(chunk, Set.of(name)).contains(name)) {
            suspect(name, chunk);
        }
        return !isSuspect(name, chunk);
    }

    /** Clears a copy that is absent, outdated or the only one. */
    synchronized void clear(String name, long chunk) {
        remove(name, chunk);
    }

    /** Clears a copy that has the right contents. They may not be on its disk yet, so the chunk counts as written. */
    synchronized void clearEqual(String name, long chunk, long now) {
        remember(chunk, new Write(now, recent.getOrDefault(chunk, new Write(now, NEVER)).lockedUntil));
        abandoned.remove(chunk);
        sources.computeIfPresent(
                chunk,
                (_, names) -> Set.copyOf(
                        Stream.concat(names.stream(), Stream.of(name)).toList()));
        remove(name, chunk);
    }

    /** Clears a chunk whose right copy is unknown. None of its copies replaces another until all are equal again. */
    synchronized void abandon(long chunk) {
        addAbandoned(chunk);
        recent.remove(chunk);
        suspects.getOrDefault(chunk, Set.of()).forEach(name -> remove(name, chunk));
    }

    private synchronized void addAbandoned(long chunk) {
        if (abandoned.add(chunk) && abandoned.size() > MAX_RECENT) {
            abandoned.removeFirst();
        }
    }

    private synchronized void suspect(String name, long chunk) {
        suspectAll(name, List.of(chunk));
    }

    /** Builds each new set once, because the changelog's thread waits for this object. */
    private synchronized void suspectAll(String name, Iterable<Long> chunks) {
        var extended = new IdentityHashMap<Set<String>, Set<String>>();
        int added = 0;
        for (Long chunk : chunks) {
            Set<String> names = suspects.getOrDefault(chunk, Set.of());
            if (!names.contains(name) && (!names.isEmpty() || suspects.size() < MAX_SUSPECT)) {
                Set<String> set = extended.get(names);
                if (set == null) {
                    set = shared(Stream.concat(names.stream(), Stream.of(name)));
                    extended.put(names, set);
                }
                suspects.put(chunk, set);
                added++;
            }
        }
        if (added > 0) {
            server(name).suspectCount += added;
            revision++;
        }
    }

    private synchronized Set<String> shared(Stream<String> names) {
        return sharedSets.computeIfAbsent(Set.copyOf(names.toList()), same -> same);
    }

    private synchronized void remove(String name, long chunk) {
        Set<String> names = suspects.getOrDefault(chunk, Set.of());
        if (names.contains(name)) {
            results++;
            put(chunk, names.stream().filter(other -> !other.equals(name)));
            server(name).suspectCount--;
        }
    }

    @GuardedBy("this")
    private void put(long chunk, Stream<String> names) {
        Set<String> set = shared(names);
        if (set.isEmpty()) {
            suspects.remove(chunk);
            sources.remove(chunk);
        } else {
            suspects.put(chunk, set);
        }
        revision++;
    }

    private synchronized Server server(String name) {
        return servers.computeIfAbsent(name, _ -> new Server());
    }

    /** Returns whether chunks that should be suspect may have been left out. */
    public synchronized boolean isFull() {
        return suspects.size() >= MAX_SUSPECT;
    }

    /** Returns a number that grows when {@link #toStore} changes. */
    public synchronized long revision() {
        return revision;
    }

    /**
     * Returns what an agent may assume after a time in which no agent ran. Any host can have lost power meanwhile, so a
     * recent chunk is suspect everywhere.
     */
    public synchronized List<Group> toStore() {
        return groups(Set.copyOf(servers.keySet()));
    }

    /** Returns the watched chunkservers that have not answered any request sent since the given time. */
    public synchronized List<String> silentSince(long time) {
        return servers.keySet().stream()
                .filter(name -> server(name).isWatched && server(name).answeredAt < time)
                .toList();
    }

    /** Returns this agent's reply to a request that has arrived at the first time. */
    public synchronized Knowledge knowledge(long askedAt, long now) {
        return new Knowledge(
                servers.keySet().stream()
                        .filter(name -> hasKeptRunning(name, now, askedAt))
                        .toList(),
                silentSince(askedAt),
                recent.keySet().stream().filter(chunk -> !isLocked(chunk, now)).toList(),
                recent.keySet().stream().filter(chunk -> isLocked(chunk, now)).toList(),
                groups(Set.of()),
                List.copyOf(abandoned));
    }

    /** A chunkserver that is excluded as a source counts as suspect, because the next agent knows only the groups. */
    @GuardedBy("this")
    private List<Group> groups(Set<String> ifRecent) {
        Map<Set<String>, List<Long>> groups = new HashMap<>();
        Map<List<Set<String>>, Set<String>> widened = new HashMap<>();
        Set<String> all = Set.copyOf(servers.keySet());
        for (Map.Entry<Long, Set<String>> suspect : suspects.entrySet()) {
            Long chunk = suspect.getKey();
            Set<String> names = suspect.getValue();
            Set<String> allowed = abandoned.contains(chunk) ? Set.of() : sources.get(chunk);
            if (!ifRecent.isEmpty() && recent.containsKey(chunk)) {
                names = ifRecent;
            } else if (allowed != null) {
                names = widened.computeIfAbsent(List.of(names, allowed), key -> widen(key.get(0), key.get(1), all));
            }
            groups.computeIfAbsent(names, _ -> new ArrayList<>()).add(chunk);
        }
        return groups.entrySet().stream()
                .map(group -> new Group(List.copyOf(new TreeSet<>(group.getKey())), List.copyOf(group.getValue())))
                .toList();
    }

    private static Set<String> widen(Set<String> suspect, Set<String> allowed, Set<String> all) {
        return all.stream()
                .filter(name -> suspect.contains(name) || !allowed.contains(name))
                .collect(Collectors.toSet());
    }

    /**
     * Adds what agents have stored. A chunk that only older files list has no source, because any host can have lost a
     * later write to it.
     */
    public synchronized void mergeStored(List<Group> newest, List<Group> older, long now) {
        merge(Knowledge.stored(newest), now);
        merge(Knowledge.stored(older), now);
        Set<Long> confirmed =
                newest.stream().flatMap(group -> group.chunks().stream()).collect(Collectors.toSet());
        for (Group group : older) {
            for (Long chunk : group.chunks()) {
                if (!confirmed.contains(chunk) && suspects.containsKey(chunk)) {
                    sources.put(chunk, Set.of());
                    revision++;
                }
            }
        }
    }

    /**
     * Adds what another agent knows. A chunkserver that only it has watched counts as watched until now, and a silent
     * one as interrupted.
     */
    public synchronized void merge(Knowledge other, long now) {
        Stream.concat(other.watched().stream(), other.silent().stream())
                .filter(name -> server(name).answeredAt == NEVER)
                .forEach(name -> answered(name, now));
        addWritesAndSuspects(other, now);
        for (String name : other.silent()) {
            suspectAll(name, other.unlocked());
            suspectAll(name, other.locked());
        }
        other.abandoned().forEach(this::addAbandoned);
    }

    /** Returns the question to which {@link #adopt} takes the reply. Call this before the request is sent. */
    public synchronized Question question(long now) {
        return new Question(
                now,
                results,
                servers.keySet().stream()
                        .filter(name -> server(name).isWatched)
                        .collect(Collectors.toMap(name -> name, this::chunksOn)));
    }

    /**
     * Takes over the results of the leader's checks. A late reply is harmless. It is ignored after any newer result,
     * and clears copies only on a chunkserver that this agent has watched ever since the question, and that has
     * answered the leader after it.
     */
    public synchronized void adopt(Question question, Knowledge leader, long now) {
        if (question.results() != results) {
            return;
        }
        results++;
        Set<Long> written = new HashSet<>(leader.unlocked());
        written.addAll(leader.locked());
        Map<Long, List<String>> remaining = new HashMap<>();
        leader.suspects().forEach(group -> group.chunks().forEach(chunk -> remaining.put(chunk, group.servers())));
        addWritesAndSuspects(leader, now);
        for (String name : leader.watched()) {
            if (!hasKeptRunning(name, question.askedAt(), NEVER)) {
                continue;
            }
            for (long chunk : question.chunks().getOrDefault(name, List.of())) {
                if (remaining.getOrDefault(chunk, List.of()).contains(name)) {
                    continue;
                }
                if (written.contains(chunk)) {
                    clearEqual(name, chunk, now);
                } else {
                    clear(name, chunk);
                }
            }
        }
        abandoned.clear();
        leader.abandoned().forEach(this::addAbandoned);
    }

    @GuardedBy("this")
    private void addWritesAndSuspects(Knowledge other, long now) {
        other.unlocked().stream().filter(chunk -> !isRecent(chunk)).forEach(chunk -> written(chunk, false, now, now));
        other.locked().stream().filter(chunk -> !isRecent(chunk)).forEach(chunk -> written(chunk, true, now, now));
        for (Group group : other.suspects()) {
            group.servers().forEach(name -> suspectAll(name, group.chunks()));
        }
    }
}
