package org.mfsha.agent.network.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.mfsha.agent.network.crypto.DropReason;

/**
 * Collects the statistics for {@link TransportHealth}. Thread-safe. Memory use is bounded regardless of the incoming
 * traffic.
 */
final class Counters {
    /** The drop reasons that need an operator's attention. All others are transient. */
    private static final Set<DropReason> PERSISTENT_REASONS =
            EnumSet.of(DropReason.UNDECRYPTABLE, DropReason.OLD_SESSION, DropReason.SESSION_CLASH);

    final AtomicLong sent = new AtomicLong();
    final AtomicLong sendFailures = new AtomicLong();
    final AtomicLong received = new AtomicLong();

    @GuardedBy("this")
    private final Map<DropReason, Long> rejected = new EnumMap<>(DropReason.class);

    private final RejectedPeers rejectedPeers = new RejectedPeers();

    synchronized void reject(DropReason reason, InetAddress source, long nowNanos) {
        rejected.merge(reason, 1L, Long::sum);
        if (PERSISTENT_REASONS.contains(reason)) {
            rejectedPeers.add(source, reason, nowNanos);
        }
    }

    synchronized TransportHealth snapshot(Optional<String> socketError) {
        return new TransportHealth(
                sent.get(), sendFailures.get(), received.get(), rejected, rejectedPeers.list(), socketError);
    }
}
