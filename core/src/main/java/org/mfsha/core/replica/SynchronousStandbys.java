package org.mfsha.core.replica;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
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
     * How often the acknowledgement timeout of a standby that stalls repeatedly is halved. It gets a half of the
     * timeout, and then a quarter.
     */
    private static final int MAX_HALVINGS = 2;

    /** How long a standby must keep up after a stall before it is added again, in acknowledgement timeouts. */
    private static final double PROBATION_TIMEOUTS = 1.5;

    /** The time without a stall after which a standby gets the full timeout again, in acknowledgement timeouts. */
    private static final int RESET_TIMEOUTS = 100;

    private final long timeoutNanos;
    private final Map<NodeId, Standby> connected = new HashMap<>();
    private final Map<NodeId, Stalls> stalls = new HashMap<>();
    private final SlowStandbys slow = new SlowStandbys();
    private Set<NodeId> hot = Set.of();
    private String removalCause = "";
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
     * @param hasKeptUp whether the standby has ever had all entries that the leader had at the previous update
     */
    private record Standby(long version, long keptUpAt, boolean hasKeptUp) {}

    /**
     * The recent occasions on which a standby was behind for the full timeout.
     *
     * @param keptUpAt the {@link Standby#keptUpAt} during the latest stall, so that this stall is counted only once
     * @param seenAt the time of the last update at which the standby was still stalled
     */
    private record Stalls(int count, long keptUpAt, long seenAt) {}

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
                new Standby(version, now - timeoutNanos, false), // A new standby counts as late until it has kept up.
                (previous, _) ->
                        new Standby(Math.max(previous.version(), version), previous.keptUpAt(), previous.hasKeptUp()));
        releaseLimit = computeReleaseLimit();
    }

    /** Sets the standbys that could take over now. A slow standby is left out only in favour of such a one. */
    public void setHot(Set<NodeId> standbys) {
        hot = Set.copyOf(standbys);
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
        connected.replaceAll(
                (_, standby) -> standby.version() >= end ? new Standby(standby.version(), now, true) : standby);
        recordStalls(now);
        connected.forEach((node, standby) -> {
            if (!isLate(node, now)) {
                slow.sample(node, newEnd - standby.version());
            }
        });
        slow.advance(newEnd - end, now);
        end = newEnd;
        if (pendingStandbys.isEmpty()) {
            Set<NodeId> desired = desired(now, candidates);
            if (!desired.containsAll(awaited)) {
                heldVersion = clientAckedUpTo(end);
                removalCause = awaited.stream()
                        .filter(standby -> !desired.contains(standby))
                        .map(standby -> describeRemoval(standby, now, candidates))
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining("; "));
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

    private void recordStalls(long now) {
        stalls.values().removeIf(recent -> now - recent.seenAt() >= RESET_TIMEOUTS * timeoutNanos);
        connected.forEach((node, standby) -> {
            if (standby.hasKeptUp() && now - standby.keptUpAt() >= timeoutNanos) {
                stalls.merge(
                        node,
                        new Stalls(1, standby.keptUpAt(), now),
                        (earlier, latest) -> new Stalls(
                                earlier.count() + (earlier.keptUpAt() == latest.keptUpAt() ? 0 : 1),
                                latest.keptUpAt(),
                                now));
            }
        });
    }

    /**
     * Returns whether a standby has been behind for longer than its timeout. A standby that has stalled recently gets a
     * shorter timeout, so that clients hardly notice its next stall. Excluding it for a long time instead would leave
     * new changes on the leader only.
     */
    private boolean isLate(NodeId standby, long now) {
        int halvings =
                stalls.containsKey(standby) ? Math.min(stalls.get(standby).count(), MAX_HALVINGS) : 0;
        return connected.containsKey(standby) && now - connected.get(standby).keptUpAt() >= timeoutNanos >> halvings;
    }

    private boolean isOnProbation(NodeId standby, long now) {
        return stalls.containsKey(standby) && now - stalls.get(standby).seenAt() < PROBATION_TIMEOUTS * timeoutNanos;
    }

    private String describeRemoval(NodeId standby, long now, Set<NodeId> candidates) {
        Standby state = connected.get(standby);
        if (mode == Mode.OFF) {
            return "synchronous replication was turned off";
        }
        if (!candidates.contains(standby)) {
            return standby + " is no longer a candidate";
        }
        if (state != null && isOutpaced(standby)) {
            return standby + " is much slower than another standby";
        }
        return state == null
                ? standby + " has stopped replicating, or its connection has failed"
                : standby + " has not acknowledged entries for " + (now - state.keptUpAt()) / 1_000_000 + " ms";
    }

    /** Returns a text that describes why synchronous standbys were removed in the most recent removal. */
    public String removalCause() {
        return removalCause;
    }

    private Set<NodeId> desired(long now, Set<NodeId> candidates) {
        Set<NodeId> desired = new HashSet<>();
        if (mode != Mode.OFF) {
            connected.keySet().forEach(node -> {
                if (!isLate(node, now) && (mode == Mode.STRICT || !isOnProbation(node, now))) {
                    desired.add(node);
                }
            });
        }
        if (mode == Mode.STRICT && desired.isEmpty()) {
            desired.addAll(awaited);
        }
        desired.retainAll(candidates);
        if (desired.stream()
                .anyMatch(node -> agreedStandbys.contains(node) && hot.contains(node) && !isOutpaced(node))) {
            desired.removeIf(this::isOutpaced);
        }
        return desired;
    }

    private boolean isOutpaced(NodeId standby) {
        return slow.verdict(standby).filter(SlowStandbys.Verdict::outpaced).isPresent();
    }

    /** Returns the mean time that a connected standby has needed for an acknowledgement; empty unless it is slow. */
    public Optional<Long> slownessNanos(NodeId standby) {
        return connected.containsKey(standby)
                ? slow.verdict(standby).map(SlowStandbys.Verdict::latency)
                : Optional.empty();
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
