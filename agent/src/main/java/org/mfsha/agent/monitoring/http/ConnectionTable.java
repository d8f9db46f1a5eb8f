package org.mfsha.agent.monitoring.http;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.mfsha.agent.network.transport.ConnectionQuota;

/**
 * Bounds the number of HTTP connections and the memory of their responses. To make room, it closes a stalled
 * connection, which waits for its client to send the request or to read the response. Confined to the event loop.
 */
final class ConnectionTable {
    /** Applies to each node, and to all other peers combined. A single other peer may use a quarter of it. */
    private static final int MAX_CONNECTIONS = 64;

    /** Applies to all responses but the latest. */
    private static final long MAX_UNREAD_BYTES = 8 << 20;

    private final Predicate<InetAddress> isNode;
    private final ConnectionQuota quota;
    private final Map<Channel, InetAddress> sources = new HashMap<>();

    /** The size of each response, or 0 before the request, with the longest wait first. */
    private final Map<Channel, Integer> stalled = new LinkedHashMap<>();

    ConnectionTable(Predicate<InetAddress> isNode) {
        this.isNode = isNode;
        this.quota = new ConnectionQuota(MAX_CONNECTIONS, isNode);
    }

    /**
     * Admits a new connection if the quota allows it, until it is closed. If the quota is exhausted, first closes a
     * stalled connection: one from the same peer, or else one from any peer that is not a node.
     */
    boolean admit(Channel connection, InetAddress source) {
        if (!quota.tryAcquire(source)) {
            oldestStalled(source::equals)
                    .or(() -> oldestStalled(isNode.negate()))
                    .ifPresent(this::evict);
            if (!quota.tryAcquire(source)) {
                return false;
            }
        }
        sources.put(connection, source);
        stalled.put(connection, 0);
        connection.closeFuture().addListener(_ -> release(connection));
        return true;
    }

    /** Protects a connection whose request has arrived. */
    void awaitsResponse(Channel connection) {
        stalled.remove(connection);
    }

    /** Records that the client has yet to read a response of that size. Does nothing if the connection is closed. */
    void awaitsReader(Channel connection, int bytes) {
        if (!sources.containsKey(connection)) {
            return;
        }
        while (stalled.values().stream().mapToLong(Integer::longValue).sum() > MAX_UNREAD_BYTES) {
            evict(stalled.entrySet().stream()
                    .filter(entry -> entry.getValue() > 0)
                    .findFirst()
                    .orElseThrow()
                    .getKey());
        }
        stalled.put(connection, bytes);
    }

    private Optional<Channel> oldestStalled(Predicate<InetAddress> from) {
        return stalled.keySet().stream()
                .filter(connection -> from.test(sources.get(connection)))
                .findFirst();
    }

    private void evict(Channel connection) {
        release(connection);
        var _ = connection.close();
    }

    private void release(Channel connection) {
        stalled.remove(connection);
        Optional.ofNullable(sources.remove(connection)).ifPresent(quota::release);
    }
}
