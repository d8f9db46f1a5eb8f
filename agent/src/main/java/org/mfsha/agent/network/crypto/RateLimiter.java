package org.mfsha.agent.network.crypto;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Rate-limits datagrams from unknown incarnations. Each one requires a key derivation, which an unauthenticated sender
 * could use to exhaust the CPU.
 *
 * <p>Each cluster node's address has its own token bucket, and all other addresses share one. Datagrams that echo the
 * salt of this node's current incarnation use separate buckets: a restarted node learns that salt from the first
 * datagram it receives, but an attacker who only spoofs its address does not. Buckets refill continuously, so an
 * attacker cannot take all tokens with a well-timed burst.
 */
final class RateLimiter {
    /** A restarted node needs only one token. The rest improves its chances during a flood of forged datagrams. */
    static final int PER_SECOND = 100;

    private static final long INTERVAL_NANOS = 1_000_000_000L / PER_SECOND;

    /** The key of a token bucket. */
    private record Bucket(Optional<InetAddress> nodeAddress, boolean echoesSalt) {}

    /**
     * The time at which each bucket will be full again. Holds up to two entries for each node address ever seen, and
     * two for all other addresses.
     */
    private final Map<Bucket, Long> fullAtNanos = new HashMap<>();

    /**
     * Takes a token from the datagram's bucket. Returns false if the bucket is empty.
     *
     * @param nodeAddress the datagram's source address, if it belongs to a cluster node
     * @param echoesSalt whether the datagram echoes the salt of this node's current incarnation
     */
    boolean tryAcquire(Optional<InetAddress> nodeAddress, boolean echoesSalt, long nowNanos) {
        Bucket bucket = new Bucket(nodeAddress, echoesSalt);
        long refillNanos = Math.max(0, fullAtNanos.getOrDefault(bucket, nowNanos) - nowNanos);
        if (refillNanos > (PER_SECOND - 1) * INTERVAL_NANOS) {
            return false;
        }
        fullAtNanos.put(bucket, nowNanos + refillNanos + INTERVAL_NANOS);
        return true;
    }
}
