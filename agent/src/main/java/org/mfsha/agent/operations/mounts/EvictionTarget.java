package org.mfsha.agent.operations.mounts;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api.Evict;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Eviction;
import org.mfsha.node.status.PeerCounts;

/**
 * Decides which sessions an eviction concerns. Immutable.
 *
 * @param name the host, as the operator has named it
 * @param node the member that has this name or one of the given addresses
 * @param addresses the given addresses, and all those of that member
 * @param sessions the sessions that the operator has named; empty for all those of the host
 */
record EvictionTarget(String name, Optional<Node> node, List<InetAddress> addresses, Set<Long> sessions) {
    /** @throws OperationException if the request names no address and no member, or has an invalid address */
    static EvictionTarget of(Evict request, ClusterConfig cluster) throws OperationException {
        List<InetAddress> given = new ArrayList<>();
        for (String literal : request.addresses()) {
            given.add(Addresses.parseLiteral(literal)
                    .orElseThrow(() -> new OperationException("'" + literal + "' is not an IP address")));
        }
        Optional<Node> node = cluster.node(request.host())
                .or(() -> cluster.nodes().stream()
                        .filter(member -> given.stream().anyMatch(member::hasAddress))
                        .findFirst());
        List<InetAddress> addresses = Stream.concat(
                        given.stream(), node.stream().flatMap(member -> member.addresses().all().stream()))
                .distinct()
                .toList();
        if (addresses.isEmpty()) {
            throw new OperationException(request.host() + " is not a node of the cluster: give its IP address");
        }
        return new EvictionTarget(request.host(), node, addresses, Set.copyOf(request.sessions()));
    }

    /** Returns whether the operator states that the host is off, and not only that some of its mounts have ended. */
    boolean isWholeHost() {
        return sessions.isEmpty();
    }

    /** Returns the addresses that MooseFS can use, in dotted form. */
    Set<String> ipv4() {
        return addresses.stream()
                .filter(Inet4Address.class::isInstance)
                .map(InetAddress::getHostAddress)
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Returns the sessions to remove. A named one that no longer exists is ignored, so that a request can be repeated.
     *
     * @param hasKnownHost tests whether a session's address identifies its host. Any other session may be named
     * @throws OperationException if a named session belongs to another host
     */
    List<Session> select(List<Session> all, Predicate<Session> hasKnownHost) throws OperationException {
        Set<String> own = ipv4();
        List<Session> selected = all.stream()
                .filter(session -> isWholeHost() ? own.contains(session.address()) : sessions.contains(session.id()))
                .toList();
        for (Session session : selected) {
            if (!own.contains(session.address()) && hasKnownHost.test(session)) {
                throw new OperationException("session " + session.id() + " is a mount of " + session.address()
                        + ", and not of " + name + ": `mfsha evict " + name + " --dry-run` lists its sessions");
            }
        }
        return selected;
    }

    /** Returns the absent sessions that {@link #select} omits, although they may belong to this host. */
    List<Session> doubtful(List<Session> all, Predicate<Session> hasKnownHost) {
        Set<String> own = ipv4();
        return all.stream()
                .filter(session -> isWholeHost() && !own.contains(session.address()) && !hasKnownHost.test(session))
                .toList();
    }

    /** Describes those of the {@link #doubtful} mounts that may hold locks, and the remedy; empty if there is none. */
    Optional<String> describeDoubts(List<Eviction.Mount> doubtful) {
        List<Eviction.Mount> holders = doubtful.stream()
                .filter(mount -> !mount.lockedFiles().isEmpty() || !mount.complete())
                .toList();
        if (holders.isEmpty()) {
            return Optional.empty();
        }
        String names = PeerCounts.firstOf(
                holders.stream()
                        .map(mount -> "session " + mount.session() + " (" + mount.address() + ":"
                                + Printable.of(mount.mountPoint()) + ")"),
                holders.size());
        return Optional.of("these absent mounts keep their locks, because their host is unknown: " + names
                + ". They were connected from the virtual IP, or may have changed their address. `mfsha evict " + name
                + " --session " + holders.getFirst().session()
                + "` shows the locked files, and releases them if you confirm");
    }

    /**
     * Describes the selected sessions that show a running mount. A host that has just failed still has connected
     * sessions, so for a whole host, {@link SignsOfLife} examines their connections instead.
     */
    List<String> signsIn(List<Session> selected, Predicate<Session> isRefused) {
        return selected.stream()
                .filter(session -> session.connected() ? !isWholeHost() : isRefused.test(session))
                .map(session -> "the mount " + session.mountPoint() + " (session " + session.id() + ") "
                        + (session.connected() ? "is connected" : "tries to reconnect"))
                .toList();
    }
}
