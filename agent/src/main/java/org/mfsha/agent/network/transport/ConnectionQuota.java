package org.mfsha.agent.network.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Limits the number of concurrent unauthenticated connections. Each cluster node's address has its own quota, which
 * other hosts cannot use up. All other addresses share one quota of the same size, of which a single address may use at
 * most a quarter. Thread-safe.
 */
public final class ConnectionQuota {
    private static final int PER_ADDRESS_DIVISOR = 4;

    private final int maxConnections;
    private final Predicate<InetAddress> isNode;

    @GuardedBy("this")
    private final Map<InetAddress, Integer> connectionCounts = new HashMap<>();

    /**
     * @param maxConnections the connection limit for each node address, and for all other addresses together
     * @param isNode tests whether an address currently belongs to a cluster node
     */
    public ConnectionQuota(int maxConnections, Predicate<InetAddress> isNode) {
        this.maxConnections = maxConnections;
        this.isNode = isNode;
    }

    /** Acquires a connection slot and returns whether one was available. {@link #release} releases the slot. */
    public synchronized boolean tryAcquire(InetAddress source) {
        int count = connectionCounts.getOrDefault(source, 0);
        boolean allowed = isNode.test(source)
                ? count < maxConnections
                : count < Math.max(1, maxConnections / PER_ADDRESS_DIVISOR) && nonNodeConnections() < maxConnections;
        if (allowed) {
            connectionCounts.put(source, count + 1);
        }
        return allowed;
    }

    /** Releases a connection slot. */
    public synchronized void release(InetAddress source) {
        connectionCounts.computeIfPresent(source, (_, count) -> count > 1 ? count - 1 : null);
    }

    @GuardedBy("this")
    private int nonNodeConnections() {
        return connectionCounts.entrySet().stream()
                .filter(entry -> !isNode.test(entry.getKey()))
                .mapToInt(Map.Entry::getValue)
                .sum();
    }
}
