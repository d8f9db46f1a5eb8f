package org.mfsha.core.replica;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.NodeId;

/**
 * Selects the leader's synchronous standbys and computes the version up to which replies may be released to clients.
 * Pure and not thread-safe.
 *
 * <p>To add a standby that keeps up, the leader first waits for its acknowledgements and then notifies the core. To
 * remove a standby, the order is reversed: all replies are blocked until the core reports that a quorum knows the new
 * set.
 */
public final class SynchronousStandbys {
    /**
     * The initial and maximum time for which a late standby is excluded, in multiples of the acknowledgement timeout.
     */
    private static final int INITIAL_BACKOFF_TIMEOUTS = 4;

    private static final int MAX_BACKOFF_TIMEOUTS = 128;

    /** The backoff is reset if a standby is not late again for this many times the length of its last exclusion. */
    private static final int RESET_AFTER_BACKOFFS = 8;

    private final long timeoutNanos;
    private final Map<NodeId, Standby> connected = new HashMap<>();
    private final Map<NodeId, Exclusion> exclusions = new HashMap<>();
    private Set<NodeId> awaited = Set.of();

    /** The synchronous standbys that the core has reported as known to a quorum. */
    private Set<NodeId> agreedStandbys = Set.of();

    /** During a removal, the standbys that will remain once the core has responded. */
    private Optional<Set<NodeId>> pendingStandbys = Optional.empty();

    private Mode mode;
    private long heldVersion;
    private long end;

    /** Cached, because it is read for every reply. */
    private long releaseLimit;

    /**
     * The synchronous replication mode, which determines what the leader does while no standby acknowledges entries.
     */
    public enum Mode {
        /** The leader never waits for acknowledgements. */
        OFF,
        /** The leader continues without acknowledgements if no standby keeps up. */
        ON,
        /** The leader blocks replies until a standby acknowledges the entries. */
        STRICT
    }

    /**
     * The progress of a standby.
     *
     * @param version the version of the first entry that the standby does not have
     * @param keptUpAt the last time at which the standby had all entries that the leader had at the previous update
     */
    private record Standby(long version, long keptUpAt) {}

    /** A period in which a standby is not synchronous, because clients had to wait for it until the timeout. */
    private record Exclusion(long until, long length) {}

    /**
     * The standbys whose acknowledgements the leader waits for.
     *
     * @param standbys the standbys; empty if no acknowledgements are required
     * @param clientAckedBefore only entries before this version may have been acknowledged to clients
     */
    public record Awaited(Set<NodeId> standbys, long clientAckedBefore) {
        public Awaited {
            standbys = Set.copyOf(standbys);
        }
    }

    /**
     * Creates an instance with no synchronous standbys.
     *
     * @param timeoutNanos how long a standby may take to acknowledge the leader's entries
     * @param end the version of the leader's next entry; all earlier entries may have been acknowledged to clients
     */
    public SynchronousStandbys(Mode mode, long timeoutNanos, long end) {
        this.mode = mode;
        this.timeoutNanos = timeoutNanos;
        this.heldVersion = end;
        this.end = end;
        this.releaseLimit = computeReleaseLimit();
    }

    /**
     * Changes the mode at the operator's request.
     *
     * @param newEnd the current version of the leader's next entry
     */
    public void setMode(Mode newMode, long newEnd) {
        heldVersion = clientAckedUpTo(newEnd);
        mode = newMode;
        releaseLimit = computeReleaseLimit();
    }

    /** Records that a standby has all entries before the given version. */
    public void onAck(NodeId standby, long version, long now) {
        connected.merge(
                standby,
                new Standby(version, now - timeoutNanos), // A new standby counts as late until it has kept up.
                (previous, _) -> new Standby(Math.max(previous.version(), version), previous.keptUpAt()));
        releaseLimit = computeReleaseLimit();
    }

    /** Records that a standby no longer sends acknowledgements. */
    public void onDisconnected(NodeId standby) {
        if (awaited.contains(standby)) {
            heldVersion = Math.max(heldVersion, releaseLimit); // Replies up to here may already have been released.
        }
        connected.remove(standby);
        releaseLimit = computeReleaseLimit();
    }

    /** Returns the release limit: all entries before this version may be acknowledged to clients. */
    public long releaseLimit() {
        return releaseLimit;
    }

    /**
     * Returns the standbys whose acknowledgements advance the release limit. The set is empty while the limit is frozen
     * or there is no limit.
     */
    public Set<NodeId> awaited() {
        return pendingStandbys.isPresent() ? Set.of() : awaited;
    }

    private long computeReleaseLimit() {
        if (pendingStandbys.isPresent() || (awaited.isEmpty() && mode == Mode.STRICT)) {
            return heldVersion;
        }
        return awaited.stream()
                .mapToLong(standby -> Optional.ofNullable(connected.get(standby))
                        .map(Standby::version)
                        .orElse(heldVersion))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * Returns whether synchronous replication is off, no acknowledgements are awaited, and the core has confirmed this.
     */
    public boolean isDisabled() {
        return mode == Mode.OFF && awaited.isEmpty() && agreedStandbys.isEmpty() && pendingStandbys.isEmpty();
    }

    /**
     * Returns the standbys that a quorum knows to have every entry acknowledged to clients. The set is empty while
     * there is no such guarantee.
     */
    public Set<NodeId> synchronous() {
        return pendingStandbys.isEmpty() && awaited.containsAll(agreedStandbys) ? agreedStandbys : Set.of();
    }

    /**
     * Re-evaluates which standbys keep up. Must be called every few tens of milliseconds, and whenever a standby has
     * disconnected.
     *
     * @param newEnd the current version of the leader's next entry
     * @param candidates the nodes that may be synchronous standbys, that is, the other candidates
     * @return the set to pass to the core in {@link org.mfsha.core.protocol.Event.SyncStandbysChanged}; it is returned
     *     repeatedly until the core responds
     */
    public Optional<Awaited> update(long newEnd, long now, Set<NodeId> candidates) {
        connected.replaceAll((_, standby) -> standby.version() >= end ? new Standby(standby.version(), now) : standby);
        end = newEnd;
        if (pendingStandbys.isEmpty()) {
            Set<NodeId> desired = desired(now, candidates);
            if (!desired.containsAll(awaited)) {
                heldVersion = clientAckedUpTo(end);
                awaited.stream().filter(standby -> isLate(standby, now)).forEach(late -> exclude(late, now));
                desired.retainAll(awaited);
                desired.retainAll(agreedStandbys); // A recently added standby may lack entries acknowledged earlier.
                pendingStandbys = Optional.of(Set.copyOf(desired));
            } else if (!awaited.containsAll(desired)) {
                heldVersion = clientAckedUpTo(end);
                awaited = Set.copyOf(desired);
            }
            releaseLimit = computeReleaseLimit();
        }
        boolean mustNotify =
                pendingStandbys.isPresent() || (!agreedStandbys.equals(awaited) && releaseLimit() >= heldVersion);
        return mustNotify
                ? Optional.of(new Awaited(pendingStandbys.orElse(awaited), clientAckedUpTo(end)))
                : Optional.empty();
    }

    /**
     * Returns an upper bound for the versions acknowledged to clients so far. A newly added standby may not have all of
     * them.
     */
    private long clientAckedUpTo(long newEnd) {
        return Math.max(heldVersion, Math.min(releaseLimit, newEnd));
    }

    private boolean isLate(NodeId standby, long now) {
        return connected.containsKey(standby) && now - connected.get(standby).keptUpAt() >= timeoutNanos;
    }

    /**
     * Excludes a late standby with exponential backoff. Otherwise a standby that stalls repeatedly would delay clients
     * by the full timeout each time.
     */
    private void exclude(NodeId late, long now) {
        long first = INITIAL_BACKOFF_TIMEOUTS * timeoutNanos;
        long length = Optional.ofNullable(exclusions.get(late))
                .filter(previous -> now - previous.until() < RESET_AFTER_BACKOFFS * previous.length())
                .map(previous -> Math.min(2 * previous.length(), MAX_BACKOFF_TIMEOUTS * timeoutNanos))
                .orElse(first);
        exclusions.put(late, new Exclusion(now + length, length));
    }

    private boolean isExcluded(NodeId standby, long now) {
        return exclusions.containsKey(standby) && now < exclusions.get(standby).until();
    }

    private Set<NodeId> desired(long now, Set<NodeId> candidates) {
        Set<NodeId> desired = new HashSet<>();
        if (mode != Mode.OFF) {
            connected.keySet().forEach(node -> {
                if (!isLate(node, now) && (mode == Mode.STRICT || !isExcluded(node, now))) {
                    desired.add(node);
                }
            });
        }
        if (mode == Mode.STRICT && desired.isEmpty()) {
            desired.addAll(awaited);
        }
        desired.retainAll(candidates);
        return desired;
    }

    /** Handles the core's response that a quorum knows the given set of synchronous standbys. */
    public void onAgreed(Set<NodeId> standbys) {
        if (pendingStandbys.filter(standbys::equals).isPresent()) {
            awaited = standbys;
            pendingStandbys = Optional.empty();
        }
        if (pendingStandbys.isEmpty() && awaited.equals(standbys)) {
            agreedStandbys = standbys;
        }
        releaseLimit = computeReleaseLimit();
    }
}
