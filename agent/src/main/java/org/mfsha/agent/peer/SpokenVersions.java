package org.mfsha.agent.peer;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.mfsha.core.NodeId;

/**
 * In which version of the protocol each node is spoken to. An agent begins with the latest, and goes down to the former one for
 * whoever speaks that. Two that both know the latest could talk each other down when one of them is upgraded, so now and then news
 * go out in the latest anyway. Thread-safe.
 */
public final class SpokenVersions {
    private static final long MEMORY_NANOS = 15_000_000_000L;
    private static final int NEWS_BETWEEN = 10;

    /** What was heard last, and when the latest version was. */
    private record Heard(int version, long latestAt, int news) {}

    private final Map<NodeId, Heard> nodes = new ConcurrentHashMap<>();

    /** A node spoke. */
    public void heard(NodeId from, int version, long nowNanos) {
        nodes.compute(from, (_, before) -> {
            Heard known = before == null ? new Heard(version, nowNanos - MEMORY_NANOS, 0) : before;
            return new Heard(version, version == PeerCodec.VERSION ? nowNanos : known.latestAt(), known.news());
        });
    }

    /** The version for the next message to a node. */
    public int towards(NodeId to, PeerMessage message, long nowNanos) {
        Heard heard = nodes.computeIfPresent(
                to,
                (_, known) -> message instanceof PeerMessage.Heartbeat
                        ? new Heard(known.version(), known.latestAt(), (known.news() + 1) % NEWS_BETWEEN)
                        : known);
        boolean former = heard != null
                && heard.version() == PeerCodec.FORMER_VERSION
                && nowNanos - heard.latestAt() >= MEMORY_NANOS
                && !(message instanceof PeerMessage.Heartbeat && heard.news() == 0);
        return former ? PeerCodec.FORMER_VERSION : PeerCodec.VERSION;
    }
}
