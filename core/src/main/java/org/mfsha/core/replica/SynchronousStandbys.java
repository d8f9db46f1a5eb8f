package org.mfsha.core.replica;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Selects the leader's synchronous standbys and computes the version up to which replies may be released to clients.
 * Pure and not thread-safe.
 *
 * <p>To add a standby that keeps up, the leader first waits for its acknowledgements and then notifies the core. To
 * remove a standby, the order is reversed: all replies are blocked until the core reports that a quorum has stored the
 * new set.
 *
 * <p>No other node can replace a leader that is alone. The leader therefore waits longer for its last standby if that
 * node's agent responds, and holds its first replies for a standby that is about to connect.
 */
public final class SynchronousStandbys {
    /** The part of the acknowledgement timeout for which a standby must keep up after a stall to be added again. */
    private static final int PROBATION_DIVISOR = 2;

    private final long timeoutNanos;
    private final long longTimeoutNanos;
    private final Map<NodeId, Standby> connected = new HashMap<>();

    /** The time of the last update at which each standby was late. */
    private final Map<NodeId, Long> stalledAt = new HashMap<>();

    private final SlowStandbys slow = new SlowStandbys();
    private Peers peers = new Peers(Set.of(), Set.of(), Set.of());
    private String removalCause = "";
    private Set<NodeId> awaited = Set.of();

    /** The synchronous standbys that the core has reported as stored by a quorum. */
    private Set<NodeId> agreedStandbys = Set.of();

    /** During a removal, the standbys that will remain once the core has responded. */
    private Optional<Set<NodeId>> pendingStandbys = Optional.empty();

    /** The latest request to the core; empty before the first one. */
    private Optional<SyncStandbys> request = Optional.empty();

    private boolean isRequestAgreed;

    /** Whether this leader holds its first replies for a standby that is about to connect. */
    private boolean isStarting = true;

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
     * What the heartbeats of the other candidates show.
     *
     * @param responsive the nodes whose agent responds
     * @param loaded the responsive nodes that have loaded the metadata, and therefore connect to a new leader at once
     * @param hot the nodes that could take over now; a slow standby is left out only in favour of such a one
     */
    public record Peers(Set<NodeId> responsive, Set<NodeId> loaded, Set<NodeId> hot) {
        public Peers {
            responsive = Set.copyOf(responsive);
            loaded = Set.copyOf(loaded);
            hot = Set.copyOf(hot);
        }
    }

    /**
     * Creates an instance with no synchronous standbys. Its clock starts at 0.
     *
     * @param timeoutNanos how long a standby may take to acknowledge the leader's entries
     * @param longTimeoutNanos how long clients may wait for a responsive standby before the leader continues alone
     * @param end the version of the leader's next entry; all earlier entries may have been acknowledged to clients
     */
    public SynchronousStandbys(Mode mode, long timeoutNanos, long longTimeoutNanos, long end) {
        this.mode = mode;
        this.timeoutNanos = timeoutNanos;
        this.longTimeoutNanos = longTimeoutNanos;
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

    /** Sets the state of the other candidates for the next {@link #update}. */
    public void setPeers(Peers latest) {
        peers = latest;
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
        if (pendingStandbys.isPresent()
                || (awaited.isEmpty() && (mode == Mode.STRICT || (mode == Mode.ON && isStarting)))) {
            return heldVersion;
        }
        return awaited.stream()
                .mapToLong(standby -> Optional.ofNullable(connected.get(standby))
                        .map(Standby::version)
                        .orElse(heldVersion))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns whether this leader holds its first replies for a standby that is about to connect. */
    public boolean isStarting() {
        return isStarting;
    }

    /** Returns whether acknowledgements are needed: the mode is not off, or a standby is still awaited. */
    public boolean needsAcks() {
        return mode != Mode.OFF || !awaited.isEmpty();
    }

    /** Returns whether synchronous replication is off, and the core has confirmed this. */
    public boolean isDisabled() {
        return !needsAcks() && isRequestAgreed && !request.orElseThrow().synchronous();
    }

    /**
     * Returns the standbys that a quorum knows to have every entry acknowledged to clients. The set is empty while
     * there is no such guarantee.
     */
    public Set<NodeId> synchronous() {
        return pendingStandbys.isEmpty() && awaited.containsAll(agreedStandbys) ? agreedStandbys : Set.of();
    }

    /**
     * Re-evaluates which standbys keep up. Must be called every few tens of milliseconds while mfsmaster is working. A
     * leader that cannot reply to clients gains nothing from removing a standby, which may have to replace it.
     *
     * @param newEnd the current version of the leader's next entry
     * @param candidates the nodes that may be synchronous standbys, that is, the other candidates
     * @return the request to pass to the core in {@link org.mfsha.core.protocol.Event.SyncStandbysChanged}; it is
     *     returned repeatedly until the core responds
     */
    public Optional<SyncStandbys> update(long newEnd, long now, Set<NodeId> candidates) {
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
            isStarting &= mode != Mode.OFF
                    && awaited.isEmpty()
                    && now < longTimeoutNanos
                    && peers.loaded().stream().anyMatch(candidates::contains);
            releaseLimit = computeReleaseLimit();
        }
        return nextRequest();
    }

    private Optional<SyncStandbys> nextRequest() {
        boolean isCatchingUp = !agreedStandbys.containsAll(awaited)
                && (releaseLimit < heldVersion || !connected.keySet().containsAll(awaited));
        if (isStarting || (pendingStandbys.isEmpty() && isCatchingUp)) {
            return Optional.empty();
        }
        Set<NodeId> standbys = pendingStandbys.orElse(awaited);
        boolean synchronous = mode != Mode.OFF || !standbys.isEmpty();
        boolean isCurrent = request.filter(
                        last -> last.standbys().equals(standbys) && last.synchronous() == synchronous)
                .isPresent();
        if (!isCurrent) {
            request = Optional.of(
                    new SyncStandbys(request.map(SyncStandbys::serial).orElse(0L) + 1, standbys, synchronous));
            isRequestAgreed = false;
        }
        return isRequestAgreed && pendingStandbys.isEmpty() ? Optional.empty() : request;
    }

    /**
     * Returns an upper bound for the versions acknowledged to clients so far. A newly added standby may not have all of
     * them.
     */
    private long clientAckedUpTo(long newEnd) {
        return Math.max(heldVersion, Math.min(releaseLimit, newEnd));
    }

    private void recordStalls(long now) {
        connected.forEach((node, standby) -> {
            if (standby.hasKeptUp() && isLate(node, now)) {
                stalledAt.put(node, now);
            }
        });
    }

    private boolean isLate(NodeId standby, long now) {
        return isBehindFor(standby, timeoutNanos, now);
    }

    private boolean isBehindFor(NodeId standby, long nanos, long now) {
        return connected.containsKey(standby) && now - connected.get(standby).keptUpAt() >= nanos;
    }

    private boolean isOnProbation(NodeId standby, long now) {
        return mode == Mode.ON
                && !awaited.contains(standby)
                && stalledAt.containsKey(standby)
                && now - stalledAt.get(standby) < timeoutNanos / PROBATION_DIVISOR;
    }

    /** Returns whether the leader keeps waiting for a late standby, because it would otherwise be alone. */
    private boolean isWorthWaitingFor(NodeId standby, long now) {
        return mode == Mode.STRICT
                || (mode == Mode.ON
                        && connected.containsKey(standby)
                        && peers.responsive().contains(standby)
                        && !isBehindFor(standby, longTimeoutNanos, now));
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
                if (!isLate(node, now) && !isOnProbation(node, now)) {
                    desired.add(node);
                }
            });
        }
        if (desired.isEmpty()) {
            awaited.stream().filter(node -> isWorthWaitingFor(node, now)).forEach(desired::add);
        }
        desired.retainAll(candidates);
        if (desired.stream()
                .anyMatch(node -> agreedStandbys.contains(node) && peers.hot().contains(node) && !isOutpaced(node))) {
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

    /** Handles the core's response that a quorum has stored the in-sync set of a request. */
    public void onAgreed(SyncStandbys agreed) {
        if (!request.equals(Optional.of(agreed))) {
            return;
        }
        isRequestAgreed = true;
        Set<NodeId> standbys = agreed.standbys();
        if (pendingStandbys.filter(standbys::equals).isPresent()) {
            awaited = standbys;
            pendingStandbys = Optional.empty();
        }
        if (pendingStandbys.isEmpty()) {
            agreedStandbys = standbys;
        }
        releaseLimit = computeReleaseLimit();
    }
}
