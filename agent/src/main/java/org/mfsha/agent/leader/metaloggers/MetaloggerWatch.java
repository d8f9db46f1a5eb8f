package org.mfsha.agent.leader.metaloggers;

import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.core.history.Position;
import org.mfsha.linux.net.TcpConnections.Delivery;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.status.MetaloggerStatus;
import org.mfsha.node.status.MetaloggerStatus.State;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Follows the metaloggers during one leadership. Times are nanoseconds of a monotonic clock. Not thread-safe.
 *
 * <p>A metalogger acknowledges nothing, but its kernel does. Whenever a connection has no unsent data, mfsmaster has no
 * backlog for it either. The watch then notes the leader's position and the length of the stream, and that position
 * counts as received once the stream is acknowledged up to there.
 */
final class MetaloggerWatch {
    /** Longer than a metalogger needs to return after a takeover: two reconnections, 5 s apart by default. */
    static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration TICKLE_INTERVAL = Duration.ofSeconds(5);

    private record Mark(long bytes, Position position) {}

    private final MetaloggerTable table;
    private final long startedAt;
    private final Map<InetSocketAddress, Mark> marks = new HashMap<>();
    private final Map<String, Long> receivedAt = new HashMap<>();
    private Set<InetSocketAddress> connected = Set.of();
    private long tickleDue;

    MetaloggerWatch(MetaloggerTable table, long now) {
        this.table = table;
        this.startedAt = now;
        this.tickleDue = now;
    }

    /**
     * Records the connections to the metalogger port.
     *
     * @param leader the leader's position just before they were listed
     */
    void observe(List<Delivery> deliveries, Position leader, long now, Instant wallTime) {
        connected = deliveries.stream().map(Delivery::peer).collect(Collectors.toSet());
        marks.keySet().retainAll(connected);
        Map<String, Position> received = new HashMap<>();
        Map<String, List<Integer>> ports = new HashMap<>();
        for (Delivery delivery : deliveries) {
            String address = addressOf(delivery.peer());
            ports.computeIfAbsent(address, _ -> new ArrayList<>())
                    .add(delivery.peer().getPort());
            Mark mark = marks.get(delivery.peer());
            if (mark != null && delivery.acknowledgedBytes() >= mark.bytes()) {
                marks.remove(delivery.peer());
                received.merge(address, mark.position(), (one, other) -> one.isBehind(other) ? other : one);
                receivedAt.put(address, now);
            }
            if (delivery.writtenBytes() > 0 && !delivery.hasUnsentData()) {
                marks.putIfAbsent(delivery.peer(), new Mark(delivery.writtenBytes(), leader));
            }
        }
        ports.forEach(
                (address, live) -> table.observe(address, live, Optional.ofNullable(received.get(address)), wallTime));
        receivedAt
                .keySet()
                .retainAll(table.all().stream().map(KnownMetalogger::address).toList());
    }

    /**
     * Returns the former connections that are due for a tickle: those of each absent host, for as long as it is
     * remembered. At first this includes the other hosts, because a host may run several metaloggers.
     */
    List<InetSocketAddress> takeTickles(long now) {
        if (now < tickleDue) {
            return List.of();
        }
        tickleDue = now + TICKLE_INTERVAL.toNanos();
        return table.all().stream()
                .filter(host -> !isConnected(host) || now - startedAt < STALL_TIMEOUT.toNanos())
                .flatMap(host -> host.ports().stream()
                        .map(port -> new InetSocketAddress(Inet4Address.ofLiteral(host.address()), port)))
                .filter(peer -> !connected.contains(peer))
                .toList();
    }

    List<MetaloggerStatus> statuses(long now) {
        return table.all().stream()
                .map(host -> new MetaloggerStatus(host.address(), stateOf(host, now), host.position(), host.updated()))
                .toList();
    }

    List<Problem> problems(long now) {
        return table.all().stream()
                .filter(host -> isOverdue(host, now))
                .map(host -> ProblemId.METALOGGER_STALLED.problem(
                        host.address(),
                        "the metalogger on " + host.address()
                                + (isConnected(host) ? " does not keep up" : " is not connected")
                                + ", and its backup ends at position " + host.position(),
                        "check its host and network, and restart it; if it is retired, remove it from METALOGGERS"))
                .toList();
    }

    private State stateOf(KnownMetalogger host, long now) {
        if (!isConnected(host)) {
            return State.ABSENT;
        }
        return isOverdue(host, now) ? State.STALLED : State.CONNECTED;
    }

    private boolean isOverdue(KnownMetalogger host, long now) {
        return now - receivedAt.getOrDefault(host.address(), startedAt) >= STALL_TIMEOUT.toNanos();
    }

    private boolean isConnected(KnownMetalogger host) {
        return connected.stream().anyMatch(peer -> addressOf(peer).equals(host.address()));
    }

    private static String addressOf(InetSocketAddress peer) {
        return peer.getAddress().getHostAddress();
    }
}
