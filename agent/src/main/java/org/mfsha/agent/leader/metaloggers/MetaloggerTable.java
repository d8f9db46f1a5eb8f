package org.mfsha.agent.leader.metaloggers;

import java.net.Inet4Address;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.mfsha.core.history.Position;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.status.KnownMetalogger;

/**
 * Remembers the hosts that run a metalogger. All candidates merge each other's entries, and forget them by the same
 * rule, so the next leader also learns of a connection that was made while it was down. Not thread-safe.
 */
final class MetaloggerTable {
    /** The time after which an absent host is forgotten, unless {@code METALOGGERS} names it. */
    static final Duration MEMORY = Duration.ofDays(7);

    /** Limits how often a mere change of time or position is stored. */
    private static final Duration RENEWAL = Duration.ofHours(1);

    private static final int MAX_HOSTS = 100;
    private static final int MAX_PORTS = 4;

    private final Map<String, KnownMetalogger> hosts = new TreeMap<>();

    /** Returns the entries, sorted by address. */
    List<KnownMetalogger> all() {
        return List.copyOf(hosts.values());
    }

    /** Adds a stored entry, or that of another node. Of two entries for a host, the later one takes precedence. */
    void merge(KnownMetalogger other) {
        KnownMetalogger own = hosts.getOrDefault(other.address(), other);
        if (other.updated().isAfter(own.updated())) {
            put(other.address(), other.ports(), own.ports(), other.position(), other.updated());
        } else {
            put(own.address(), own.ports(), other.ports(), own.position(), own.updated());
        }
    }

    /**
     * Records the current connections of a host. An unknown host is added only once it has a position, so that short
     * connections, such as those of mfssupervisor, do not count.
     */
    void observe(String address, List<Integer> ports, Optional<Position> position, Instant now) {
        KnownMetalogger own = hosts.get(address);
        if (own == null) {
            position.ifPresent(first -> put(address, ports, List.of(), first, now));
            return;
        }
        Position latest = position.orElse(own.position());
        if (!own.ports().containsAll(ports) || !latest.equals(own.position()) || isOld(own, now)) {
            put(address, ports, own.ports(), latest, now);
        }
    }

    private void put(String address, List<Integer> newer, List<Integer> older, Position position, Instant updated) {
        if (hosts.size() < MAX_HOSTS || hosts.containsKey(address)) {
            List<Integer> ports = Stream.concat(newer.stream(), older.stream())
                    .distinct()
                    .limit(MAX_PORTS)
                    .toList();
            hosts.put(address, new KnownMetalogger(address, ports, position, updated));
        }
    }

    /**
     * Forgets the hosts that may no longer connect, and those that have been absent for {@link #MEMORY}.
     *
     * @param admitted all networks that may connect to the metalogger port
     * @param listed the value of {@code METALOGGERS}; a host that it names by its own address never expires
     */
    void forgetRetired(List<Subnet> admitted, List<Subnet> listed, Instant now) {
        hosts.values().removeIf(host -> {
            Inet4Address address = Inet4Address.ofLiteral(host.address());
            boolean hasExpired =
                    host.updated().plus(MEMORY).isBefore(now) && !listed.contains(new Subnet(address, Integer.SIZE));
            return hasExpired || admitted.stream().noneMatch(network -> network.contains(address));
        });
    }

    /** Returns whether an earlier result of {@link #all} is outdated enough to be replaced on the disk. */
    boolean supersedes(List<KnownMetalogger> stored) {
        return stored.size() != hosts.size()
                || stored.stream().anyMatch(old -> {
                    KnownMetalogger current = hosts.get(old.address());
                    return current == null
                            || !old.ports().containsAll(current.ports())
                            || isOld(old, current.updated());
                });
    }

    private static boolean isOld(KnownMetalogger host, Instant now) {
        return Duration.between(host.updated(), now).abs().compareTo(RENEWAL) >= 0;
    }
}
