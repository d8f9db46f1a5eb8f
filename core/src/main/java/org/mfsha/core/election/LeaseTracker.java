package org.mfsha.core.election;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;

/**
 * Tracks which voter has granted which lease request, and computes the expiry of the lease. Immutable.
 *
 * @param sentAt the send time of each recent round, on the leader's clock
 * @param granted for each voter, the send time of the latest round that it has granted
 */
record LeaseTracker(Map<Long, Long> sentAt, Map<NodeId, Long> granted) {
    private static final int MAX_TRACKED_ROUNDS = 16;

    static final LeaseTracker EMPTY = new LeaseTracker(Map.of(), Map.of());

    LeaseTracker {
        sentAt = Map.copyOf(sentAt);
        granted = Map.copyOf(granted);
    }

    /** Records that a round is being sent. Old rounds are dropped, so grants for them no longer count. */
    LeaseTracker sent(long round, long now) {
        var rounds = new HashMap<>(sentAt);
        rounds.put(round, now);
        rounds.keySet().removeIf(old -> old <= round - MAX_TRACKED_ROUNDS);
        return new LeaseTracker(rounds, granted);
    }

    /** Records a voter's grant for a round. A late or duplicate grant has no effect. */
    LeaseTracker granted(NodeId voter, long round) {
        Optional<Long> sent = Optional.ofNullable(sentAt.get(round));
        if (sent.isEmpty()) {
            return this;
        }
        var updated = new HashMap<>(granted);
        updated.merge(voter, sent.get(), Math::max);
        return new LeaseTracker(sentAt, updated);
    }

    /** Returns a tracker with only the grants of the given voters. */
    LeaseTracker restrictedTo(Membership voters) {
        if (granted.keySet().stream().allMatch(voters::contains)) {
            return this;
        }
        var updated = new HashMap<>(granted);
        updated.keySet().removeIf(voter -> !voters.contains(voter));
        return new LeaseTracker(sentAt, updated);
    }

    /** Returns whether the voter has granted a round that was sent at or after the given time. */
    boolean isGrantedBy(NodeId voter, long since) {
        return Optional.ofNullable(granted.get(voter))
                .filter(sent -> sent >= since)
                .isPresent();
    }

    /** Returns the number of voters that have granted at least one round. */
    int voters() {
        return granted.size();
    }

    /** Returns the expiry time of the lease, or empty if no quorum has granted it. */
    Optional<Long> until(int quorum, long leaseNanos) {
        return granted.values().stream()
                .sorted(Comparator.reverseOrder())
                .skip(quorum - 1L)
                .findFirst()
                .map(oldest -> oldest + leaseNanos);
    }
}
