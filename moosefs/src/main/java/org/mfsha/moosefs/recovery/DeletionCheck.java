package org.mfsha.moosefs.recovery;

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
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;

/**
 * Decides when the deletions of earlier masters or connections can no longer mislead a master. Times are nanoseconds of
 * a monotonic clock. Not thread-safe.
 *
 * <p>A chunkserver registers a copy that it is still deleting, and discards the result of a command from an earlier
 * connection (masterconn.c, masterconn_jobfinished). The new master would count that copy, and delete a real one as
 * surplus. But a chunkserver that is asked for a chunk which it lacks reports this to its master, which then forgets
 * the copy (hddspacemgr.c, hdd_chunk_get; 3.0.117 and 4.59.2). Each such chunk is therefore requested until the replies
 * agree. A chunkserver that cannot be asked is made to register again instead.
 */
public final class DeletionCheck {
    /**
     * A request that has waited for the deletion causes no report, so a second one is needed. The others leave a second
     * for that report to reach the master, or for a deletion whose thread has just started to lock the chunk.
     */
    static final int EQUAL_REPLIES = 4;

    static final long INTERVAL = Duration.ofMillis(500).toNanos();

    /** After this time, an absent chunkserver is assumed to have finished its deletions. */
    static final long ABSENCE_TIMEOUT = Duration.ofMinutes(10).toNanos();

    /** Lets a chunkserver return before the next one is disconnected. MASTER_RECONNECTION_DELAY is 5 s by default. */
    static final long RECONNECTION_INTERVAL = Duration.ofSeconds(10).toNanos();

    private static final Duration MIN_TIMEOUT = Duration.ofMinutes(1);

    private final long timeout;
    private final Map<Copy, Replies> replies = new HashMap<>();
    private final Map<Deletion, Long> knownSince = new HashMap<>();
    private final Map<String, List<Chunkserver>> serversBySource = new HashMap<>();
    private final Set<String> answered = new HashSet<>();
    private final Set<String> reconnected = new HashSet<>();
    private long reconnectAt;
    private boolean jobsStarted;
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
     * @param timeout how long chunk jobs wait for the check; raised to one minute
     */
    public DeletionCheck(Duration timeout, long now) {
        this.timeout = Math.max(timeout.toNanos(), MIN_TIMEOUT.toNanos());
        this.reconnectAt = now + this.timeout;
    }

    /**
     * Records that all awaited chunkservers have registered. Only a later list shows which ones a deletion concerns.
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
        everyConnectionIsListed =
                servers.stream().filter(Chunkserver::connected).count() >= connectedFrom.size();
        listIsComplete = registeredAt.isPresent() && requestedAt - registeredAt.getAsLong() >= 0;
    }

    /**
     * Returns the chunkservers that may have received a command. A chunkserver can register with another address than
     * the one from which it connects (CSSERV_LISTEN_HOST, REMAP_BITS), and a host can have several.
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

    /** Once the source has registered again, a host without a connected chunkserver cannot be the receiver. */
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

    /** Starts the timeouts of new deletions, and discards the replies that preceded them or are no longer needed. */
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
     * Returns the chunks to request from each chunkserver now. One that has not connected to this master is left out,
     * because it could still receive the command.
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
        answered.add(server.endpoint());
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
     * Completes the phrase "waiting for ..." while the master must not start its chunk jobs.
     *
     * @param collected whether the other nodes have contributed their records
     */
    public Optional<String> blocker(boolean collected, Collection<Deletion> inherited, long now) {
        // The second timeout applies if the caller cannot list the chunkservers, and therefore resets none.
        boolean timedOut =
                now - reconnectAt >= 0 && unreachableSource(inherited).isEmpty();
        boolean verified = collected && inherited.isEmpty() && reconnected.isEmpty();
        if (timedOut || now - reconnectAt >= timeout || verified) {
            jobsStarted = true;
            return Optional.empty();
        }
        if (!reconnected.isEmpty()) {
            return Optional.of("chunkservers that could not be asked about deletions to register again");
        }
        return Optional.of(
                collected
                        ? "chunkservers to finish " + inherited.size() + " deletions of the previous leader"
                        : "the other nodes to report the deletions of the previous leader");
    }

    /**
     * Returns a source address whose connections to the master the caller must reset now. Its chunkserver is connected
     * but has not answered any request within the timeout, usually because of a firewall. Its deletions have finished
     * by now, so its next registration lists no false copy. Each address is returned at most once, and only before
     * chunk jobs start, because a reset would interrupt their deletions too.
     */
    public Optional<String> nextToReconnect(Collection<Deletion> inherited, long now) {
        if (!listIsComplete || jobsStarted || now - reconnectAt < 0) {
            return Optional.empty();
        }
        Optional<String> source = unreachableSource(inherited);
        if (source.isPresent()) {
            reconnected.add(source.get());
            reconnectAt = now + RECONNECTION_INTERVAL;
        }
        return source;
    }

    private Optional<String> unreachableSource(Collection<Deletion> inherited) {
        return inherited.stream()
                .filter(deletion -> sources.contains(deletion.address()) && !reconnected.contains(deletion.address()))
                .filter(deletion -> unverified(deletion).stream()
                        .anyMatch(server -> server.connected() && !answered.contains(server.endpoint())))
                .map(Deletion::address)
                .findFirst();
    }

    /** Names the connected chunkservers that have not been verified within the timeout. */
    public Optional<String> problem(Collection<Deletion> inherited, long now) {
        Set<String> endpoints = inherited.stream()
                .filter(deletion -> age(deletion, now) >= timeout)
                .flatMap(deletion -> unverified(deletion).stream())
                .filter(Chunkserver::connected)
                .map(Chunkserver::endpoint)
                .collect(Collectors.toCollection(TreeSet::new));
        return endpoints.isEmpty()
                ? Optional.empty()
                : Optional.of("chunkservers " + String.join(", ", endpoints) + " have not confirmed interrupted"
                        + " deletions, so mfsmaster may count copies that do not exist: check their disks,"
                        + " and that this host can connect to them");
    }
}
