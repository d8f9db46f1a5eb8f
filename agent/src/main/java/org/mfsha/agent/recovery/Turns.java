package org.mfsha.agent.recovery;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;

/**
 * Orders the proxy's pending work so that the hosts of the clients take turns. The work of a host therefore waits for
 * at most one piece of each other host, however many connections that one has. Not thread-safe.
 */
final class Turns {
    /** The host that is next comes first. No set is empty. */
    private final LinkedHashMap<InetAddress, SequencedSet<Runnable>> byHost = new LinkedHashMap<>();

    /** Adds a piece of work behind the others of its host, unless it is already waiting. */
    void add(InetAddress host, Runnable work) {
        byHost.computeIfAbsent(host, _ -> new LinkedHashSet<>()).add(work);
    }

    /** Removes a piece of work if it is waiting. */
    void remove(InetAddress host, Runnable work) {
        byHost.computeIfPresent(host, (_, waiting) -> waiting.remove(work) && waiting.isEmpty() ? null : waiting);
    }

    boolean isEmpty() {
        return byHost.isEmpty();
    }

    /** Removes and returns the next piece of work. There must be one. */
    Runnable next() {
        Map.Entry<InetAddress, SequencedSet<Runnable>> host = byHost.pollFirstEntry();
        Runnable work = host.getValue().removeFirst();
        if (!host.getValue().isEmpty()) {
            byHost.putLast(host.getKey(), host.getValue());
        }
        return work;
    }
}
