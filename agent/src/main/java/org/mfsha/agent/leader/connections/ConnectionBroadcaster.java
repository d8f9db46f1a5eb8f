package org.mfsha.agent.leader.connections;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.network.messages.PeerMessage;

/** Sends the leader's connections to the other nodes, because the next leader must reset them. Not thread-safe. */
public final class ConnectionBroadcaster {
    /** The number of parts of an unchanged list that each broadcast repeats, for the nodes that have missed them. */
    private static final int REPEATED_PARTS = 3;

    private final KnownConnections knownConnections;
    private final HealthTable health;
    private final Network network;
    private Set<String> receivers = Set.of();
    private List<ClientConnection> broadcast = List.of();
    private long serial;
    private long sentParts;

    /** Creates the broadcaster for one leadership. */
    public ConnectionBroadcaster(KnownConnections knownConnections, HealthTable health, Network network) {
        this.knownConnections = knownConnections;
        this.health = health;
        this.network = network;
    }

    /** Returns the number of connections in the latest list, which may still be that of the previous leader. */
    int knownCount() {
        return knownConnections.all().size();
    }

    /**
     * Records the connections on this node, and sends them.
     *
     * @param stall the time for which their peers have not been served
     * @param unresponsive the time since mfsmaster's last reply; zero while it replies
     * @param recovering whether to send all parts, even if the list has not changed
     */
    void publish(
            long epoch, List<ClientConnection> expected, Duration stall, Duration unresponsive, boolean recovering) {
        knownConnections.replace(epoch, expected, stall);
        knownConnections.recordUnresponsive(unresponsive);
        boolean changed = !expected.equals(broadcast);
        Set<String> nodes = Set.copyOf(health.current().keySet());
        boolean sendsAll = changed || recovering || !receivers.containsAll(nodes);
        receivers = nodes;
        broadcast = expected;
        var parts = KnownConnections.toMessages(epoch, changed ? ++serial : serial, expected, stall, unresponsive);
        for (int count = 0; count < parts.size() && (sendsAll || count < REPEATED_PARTS); count++) {
            PeerMessage part = parts.get(Math.floorMod(sentParts++, parts.size()));
            network.broadcast(_ -> part);
            if (count >= REPEATED_PARTS) {
                LockSupport.parkNanos(1_000_000); // A burst would displace the heartbeats from the receiver's buffer.
            }
        }
    }
}
