package org.mfsha.moosefs.recovery.deletions;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;

/**
 * Verifies that the master does not count chunk copies which a chunkserver was still deleting when it reconnected.
 * Times are nanoseconds of a monotonic clock. Not thread-safe.
 *
 * <p>A chunkserver registers a copy that it is still deleting, and discards the result of a command from an earlier
 * connection (masterconn.c, masterconn_jobfinished). The new master would count that copy, and delete a real one as
 * surplus.
 *
 * <p>However, a chunkserver that is asked for a chunk which it lacks reports this to its master, which then forgets the
 * copy (hddspacemgr.c, hdd_chunk_get; 3.0.117 and 4.59.2). The caller therefore requests each such chunk from its
 * chunkserver until several replies in a row agree.
 */
public final class DeletionCheck {
    /**
     * The number of equal replies in a row that verify a deletion. The first request may have waited for the deletion
     * to finish, and the chunkserver then reports nothing to the master, so a second request is needed. The other two
     * add one second. In that time, the report reaches the master, and a deletion that had only just started locks its
     * chunk.
     */
    static final int EQUAL_REPLIES = 4;

    static final long INTERVAL = Duration.ofMillis(500).toNanos();

    /** After this time, an absent chunkserver is assumed to have finished its deletions. */
    static final long ABSENCE_TIMEOUT = Duration.ofMinutes(10).toNanos();

    private static final Duration MIN_TIMEOUT = Duration.ofMinutes(1);

    private final long timeout;
    private final long startedAt;
    private final Map<Copy, Replies> replies = new HashMap<>();
    private final Map<Deletion, Long> knownSince = new HashMap<>();
    private final Map<String, List<Chunkserver>> serversBySource = new HashMap<>();
    private List<Chunkserver> servers = List.of();
    private Set<String> sources = Set.of();
    private OptionalLong registeredAt = OptionalLong.empty();
    private boolean listIsComplete;
    private boolean everyConnectionIsListed;

    private record Copy(String endpoint, long chunk) {}

    private record Replies(Presence presence, int count, long lastAt) {}

    /**
     * Creates the check. Call this when the master starts listening.
     *
     * @param timeout how long the master's chunk replication and deletions wait for the check; a shorter value than one
     *     minute is raised to one minute
     */
    public DeletionCheck(Duration timeout, long now) {
        this.timeout = Math.max(timeout.toNanos(), MIN_TIMEOUT.toNanos());
        this.startedAt = now;
    }

    /**
     * Records that all awaited chunkservers have registered. Only a list of chunkservers that is requested after this
     * time is complete enough to show which of them may have received a deletion command from the previous master.
     */
    public void registrationFinished(long now) {
        if (registeredAt.isEmpty()) {
            registeredAt = OptionalLong.of(now);
        }
    }

    /**
     * Records the master's list of chunkservers.
     *
     * @param connectedFrom the dotted source address of each connection to the master's port for chunkservers
     * @param requestedAt when both were requested
     */
    public void observe(ChunkserverList list, Collection<String> connectedFrom, long requestedAt) {
        servers = list.servers();
        sources = Set.copyOf(connectedFrom);
        serversBySource.clear();
        everyConnectionIsListed = Stream.concat(servers.stream(), list.placeholders().stream())
                        .filter(Chunkserver::connected)
                        .count()
                >= connectedFrom.size();
        listIsComplete = registeredAt.isPresent() && requestedAt - registeredAt.getAsLong() >= 0;
    }

    /**
     * Returns the chunkservers that may have received this deletion command. A chunkserver can register with another
     * address than the one from which it connects (CSSERV_LISTEN_HOST, REMAP_BITS), and a host can have several.
     */
    private List<Chunkserver> receivers(Deletion deletion) {
        return serversBySource.computeIfAbsent(
                deletion.address(),
                source -> servers.stream().noneMatch(server -> server.address().equals(source))
                        ? receiversWithOtherAddress(source)
                        : servers.stream()
                                .filter(server -> server.address().equals(source)
                                        || (server.connected() && !sources.contains(server.address())))
                                .toList());
    }

    /**
     * Returns the chunkservers that may have received a deletion command on a connection from the given address, if no
     * chunkserver has registered with that address. That is every chunkserver until the source has reconnected and
     * appears in the list. Afterwards, it is only those on hosts with a connected chunkserver.
     */
    private List<Chunkserver> receiversWithOtherAddress(String source) {
        if (!sources.contains(source) || !everyConnectionIsListed) {
            return servers;
        }
        Set<String> present = servers.stream()
                .filter(Chunkserver::connected)
                .map(Chunkserver::address)
                .collect(Collectors.toSet());
        return servers.stream()
                .filter(server -> present.contains(server.address()))
                .toList();
    }

    /**
     * Starts the timeout for each deletion that is new. Discards earlier replies about its chunk, and the replies about
     * chunks whose deletions are no longer listed.
     */
    private void track(Collection<Deletion> inherited, long now) {
        knownSince.keySet().retainAll(Set.copyOf(inherited));
        Set<Long> chunks =
                knownSince.keySet().stream().map(Deletion::chunk).collect(Collectors.toCollection(HashSet::new));
        for (Deletion deletion : inherited) {
            if (knownSince.putIfAbsent(deletion, now) == null) {
                chunks.remove(deletion.chunk());
            }
        }
        replies.keySet().removeIf(copy -> !chunks.contains(copy.chunk()));
    }

    private long age(Deletion deletion, long now) {
        return now - knownSince.getOrDefault(deletion, now);
    }

    private List<Chunkserver> unverified(Deletion deletion) {
        return receivers(deletion).stream()
                .filter(server -> {
                    Replies known = replies.get(new Copy(server.endpoint(), deletion.chunk()));
                    return known == null || known.count() < EQUAL_REPLIES;
                })
                .toList();
    }

    /**
     * Returns the chunks to request from each chunkserver now. A chunkserver that has not connected to this master is
     * left out, because it could still receive the deletion over its old connection.
     */
    public Map<Chunkserver, Set<Long>> due(Collection<Deletion> inherited, long now) {
        track(inherited, now);
        Map<Chunkserver, Set<Long>> due = new LinkedHashMap<>();
        for (Deletion deletion : inherited) {
            for (Chunkserver server : unverified(deletion)) {
                Replies known = replies.get(new Copy(server.endpoint(), deletion.chunk()));
                if (server.connected() && (known == null || now - known.lastAt() >= INTERVAL)) {
                    due.computeIfAbsent(server, _ -> new LinkedHashSet<>()).add(deletion.chunk());
                }
            }
        }
        return due;
    }

    /** Records a chunkserver's reply to a request that was {@link #due}. */
    public void replied(Chunkserver server, long chunk, Presence presence, long now) {
        replies.merge(
                new Copy(server.endpoint(), chunk),
                new Replies(presence, presence == Presence.UNKNOWN ? 0 : 1, now),
                (old, latest) ->
                        old.presence() == presence ? new Replies(presence, old.count() + latest.count(), now) : latest);
    }

    /** Returns the deletions whose outcome the master knows, so that they can be forgotten. */
    public List<Deletion> verified(Collection<Deletion> inherited, long now) {
        track(inherited, now);
        List<Deletion> verified = new ArrayList<>();
        for (Deletion deletion : inherited) {
            boolean awaitsAbsent = age(deletion, now) < ABSENCE_TIMEOUT;
            if (listIsComplete
                    && unverified(deletion).stream().noneMatch(server -> awaitsAbsent || server.connected())) {
                verified.add(deletion);
            }
        }
        return verified;
    }

    /**
     * Returns why the master must not start chunk replication and deletions yet, as the rest of the phrase "waiting for
     * ...". Returns empty once it may.
     *
     * @param collected whether the other nodes have reported the deletions that they have recorded
     */
    public Optional<String> blocker(boolean collected, Collection<Deletion> inherited, long now) {
        if (now - startedAt >= timeout || (collected && inherited.isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(
                collected
                        ? "chunkservers to finish " + inherited.size() + " deletions of the previous leader"
                        : "the other nodes to report the deletions of the previous leader");
    }

    /**
     * Returns the endpoints of the connected chunkservers that have not confirmed the previous master's deletions
     * within the timeout, in alphabetical order.
     */
    public Set<String> overdueChunkservers(Collection<Deletion> inherited, long now) {
        return inherited.stream()
                .filter(deletion -> age(deletion, now) >= timeout)
                .flatMap(deletion -> unverified(deletion).stream())
                .filter(Chunkserver::connected)
                .map(Chunkserver::endpoint)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
