package org.mfsha.agent.leader.connections;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.UnavailablePeer;
import org.mfsha.node.status.UnavailablePeer.State;

/**
 * Decides which mounts are absent or refused, from successive lists of mfsmaster's sessions. Uses no clock and performs
 * no I/O. Not thread-safe.
 *
 * <p>mfsmaster keeps a disconnected session for a day, even if its host has mounted the file system again. A new master
 * also does not know which sessions were unmounted just before the takeover. Neither kind counts as absent.
 */
final class MountHealth {
    /** The description of one list. */
    record Report(PeerCounts mounts, Set<Long> refused, Optional<Problem> problem) {}

    private record Disconnection(Instant since, long refusals) {}

    private record Place(String address, String mountPoint) {
        static Place of(Session session) {
            return new Place(session.address(), session.exactMountPoint());
        }
    }

    private final UnaryOperator<String> hostName;

    /** The addresses of the previous leader's clients, until the first list has been read. */
    private Set<String> formerClients;

    /** The sessions that are known to have been in use, and have not been replaced. */
    private final Set<Long> expected = new HashSet<>();

    private Map<Long, Disconnection> disconnections = Map.of();

    MountHealth(Set<String> formerClients, UnaryOperator<String> hostName) {
        this.formerClients = formerClients;
        this.hostName = hostName;
    }

    /**
     * Describes the next list. A mount must have had time for an attempt to reconnect since the previous one.
     *
     * @param refusals returns a session's counter of refused reconnections
     */
    Report update(List<Session> sessions, LongUnaryOperator refusals, Instant time) {
        updateExpected(sessions);
        Map<Long, Disconnection> earlier = disconnections;
        disconnections = new HashMap<>();
        List<UnavailablePeer> peers = new ArrayList<>();
        Set<Long> refused = new HashSet<>();
        for (Session session : sessions) {
            if (!session.connected()) {
                long count = refusals.applyAsLong(session.id());
                // After any change of the exports, each mount is refused once, and is then admitted at once.
                Disconnection before = earlier.getOrDefault(session.id(), new Disconnection(time, count));
                disconnections.put(session.id(), new Disconnection(before.since(), count));
                State state = count > before.refusals() ? State.REFUSED : State.ABSENT;
                if (state == State.REFUSED) {
                    refused.add(session.id());
                }
                if (state == State.REFUSED || expected.contains(session.id())) {
                    peers.add(new UnavailablePeer(
                            session.address(), session.address(), session.exactMountPoint(), state, before.since()));
                }
            }
        }
        PeerCounts mounts = PeerCounts.of(sessions.size() - disconnections.size(), peers, hostName);
        return new Report(mounts, refused, refused.isEmpty() ? Optional.empty() : Optional.of(refused(mounts)));
    }

    private void updateExpected(List<Session> sessions) {
        List<Session> connected = sessions.stream().filter(Session::connected).toList();
        Set<Place> places = connected.stream().map(Place::of).collect(Collectors.toSet());
        Set<String> hosts = connected.stream().map(Session::address).collect(Collectors.toSet());
        for (Session session : sessions) {
            if (session.connected()
                    || (formerClients.contains(session.address()) && !hosts.contains(session.address()))) {
                expected.add(session.id());
            } else if (places.contains(Place.of(session))) {
                expected.remove(session.id());
            }
        }
        expected.retainAll(sessions.stream().map(Session::id).collect(Collectors.toSet()));
        formerClients = Set.of();
    }

    private static Problem refused(PeerCounts mounts) {
        List<UnavailablePeer> peers = mounts.unavailable().stream()
                .filter(peer -> peer.state() == State.REFUSED)
                .toList();
        boolean oneHost =
                peers.stream().map(UnavailablePeer::address).distinct().count() == 1;
        boolean all = mounts.connected() == 0;
        return (all ? ProblemId.ALL_MOUNTS_REFUSED : ProblemId.MOUNTS_REFUSED)
                .problem(
                        oneHost ? peers.getFirst().host() : Problem.CLUSTER,
                        "mfsmaster refuses " + (all ? "all mounts: " : peers.size() == 1 ? "the mount " : "the mounts ")
                                + PeerCounts.firstOf(peers.stream().map(UnavailablePeer::name), mounts.refused()),
                        "correct mfsexports.cfg on any candidate and run `mfsha apply` there, or unmount them if this"
                                + " is intended");
    }
}
