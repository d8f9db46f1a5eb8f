package org.mfsha.agent.network.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.agent.network.crypto.DropReason;

/** Tracks the {@value #MAX_ENTRIES} most recent source addresses of rejected traffic. Thread-safe. */
final class RejectedPeers {
    static final int MAX_ENTRIES = 64;

    @GuardedBy("this")
    private final Map<InetAddress, RejectedPeer> bySource = new LinkedHashMap<>();

    synchronized void add(InetAddress source, DropReason reason, long nowNanos) {
        RejectedPeer previous = bySource.remove(source);
        if (previous == null && bySource.size() >= MAX_ENTRIES) {
            bySource.remove(bySource.keySet().iterator().next());
        }
        bySource.put(source, new RejectedPeer(source, reason, previous == null ? 1 : previous.count() + 1, nowNanos));
    }

    synchronized List<RejectedPeer> list() {
        return List.copyOf(bySource.values());
    }
}
