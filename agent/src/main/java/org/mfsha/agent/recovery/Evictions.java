package org.mfsha.agent.recovery;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Chooses the connections that the proxy closes at its memory limit: the largest one, of the largest session, of the
 * largest host. The size of a connection alone would let a host with many small ones displace the mounts of others.
 */
final class Evictions {
    private Evictions() {}

    /** A connection that holds memory. */
    interface Holder {
        InetAddress host();

        long session();

        long retainedBytes();
    }

    /** One connection, or all those of a session, of a host or of the proxy. */
    private static final class Group<T extends Holder> {
        final List<T> connections;
        final PriorityQueue<Group<T>> parts = new PriorityQueue<>(1, Comparator.comparingLong(part -> -part.bytes));
        long bytes;

        /** @param keys what divides the group, then each of its parts, and so on */
        Group(List<T> connections, List<Function<T, Object>> keys) {
            this.connections = connections;
            this.bytes = connections.stream().mapToLong(Holder::retainedBytes).sum();
            if (!keys.isEmpty()) {
                connections.stream()
                        .collect(Collectors.groupingBy(keys.getFirst()))
                        .values()
                        .forEach(part -> parts.add(new Group<>(part, keys.subList(1, keys.size()))));
            }
        }

        T removeLargest() {
            Group<T> part = parts.poll();
            T largest = part == null ? connections.getFirst() : part.removeLargest();
            bytes -= largest.retainedBytes();
            if (part != null && part.bytes > 0) {
                parts.add(part);
            }
            return largest;
        }
    }

    /** Returns the connections without which the others hold at most so many bytes. Each must hold some. */
    static <T extends Holder> List<T> choose(Collection<T> connections, long maxBytes) {
        var all = new Group<T>(List.copyOf(connections), List.of(Holder::host, Holder::session, each -> each));
        List<T> chosen = new ArrayList<>();
        while (all.bytes > maxBytes) {
            chosen.add(all.removeLargest());
        }
        return chosen;
    }

    /**
     * Returns the connection to close if there is one too many. That is the newest, unless a host with more connections
     * than the newest one's has over an eighth of all. It is then that host's newest.
     *
     * @param open the connections, oldest first
     */
    static <H extends Holder> H surplus(List<H> open) {
        Map<InetAddress, Long> counts =
                open.stream().collect(Collectors.groupingBy(Holder::host, Collectors.counting()));
        long most = Collections.max(counts.values());
        return open.reversed().stream()
                .filter(each -> most <= open.size() / 8 || counts.getOrDefault(each.host(), 0L) == most)
                .findFirst()
                .orElseThrow();
    }
}
