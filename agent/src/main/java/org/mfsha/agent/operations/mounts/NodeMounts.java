package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.List;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.control.Api.IdentifiedMounts;
import org.mfsha.node.control.Api.IdentifyMounts;
import org.mfsha.node.control.Api.Mount;
import org.mfsha.node.control.Api.MountConnection;
import org.mfsha.node.control.Api.Mounts;
import org.mfsha.node.control.Caller;

/** Answers the requests of each node's {@link LocalMounts} on the leader. Thread-safe. */
final class NodeMounts {
    private final List<String> virtualIps;

    /** Creates the handler. Connections to other addresses belong to other file systems. */
    NodeMounts(List<Inet4Address> virtualIps) {
        this.virtualIps = virtualIps.stream().map(Inet4Address::getHostAddress).toList();
    }

    /** See {@link IdentifyMounts}. */
    IdentifiedMounts identify(IdentifyMounts request, MasterSessions sessions) throws IOException {
        List<Session> all = sessions.list();
        List<Mount> connected = all.stream()
                .filter(session -> sessions.peerOf(session)
                        .filter(peer -> isAmong(peer, request.connections()))
                        .isPresent())
                .map(session -> mountOf(session, sessions))
                .toList();
        List<Mount> known = all.stream()
                .map(session -> mountOf(session, sessions))
                .filter(request.known()::contains)
                .toList();
        return new IdentifiedMounts(connected, known);
    }

    private boolean isAmong(InetSocketAddress peer, List<MountConnection> connections) {
        return connections.stream()
                .anyMatch(connection -> connection.port() == peer.getPort()
                        && connection.address().equals(peer.getAddress().getHostAddress())
                        && virtualIps.contains(connection.master()));
    }

    /** Removes the sessions of mounts whose host has rebooted, and returns those that are still connected. */
    Mounts remove(Mounts former, MasterSessions sessions, Caller caller) throws IOException, InterruptedException {
        List<Session> found = sessions.list().stream()
                .filter(session -> former.mounts().contains(mountOf(session, sessions)))
                .toList();
        List<Session> ended =
                found.stream().filter(session -> !session.connected()).toList();
        List<Session> reconnected = sessions.remove(ended, caller.origin() + " has rebooted", caller::progress);
        return new Mounts(found.stream()
                .filter(session -> session.connected() || reconnected.contains(session))
                .map(session -> mountOf(session, sessions))
                .toList());
    }

    private static Mount mountOf(Session session, MasterSessions sessions) {
        return new Mount(sessions.metadataId(), session.id(), session.address(), session.mountPoint());
    }
}
