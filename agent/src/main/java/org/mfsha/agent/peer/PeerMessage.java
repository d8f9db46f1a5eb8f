package org.mfsha.agent.peer;

import java.time.Duration;
import java.util.List;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.core.protocol.Message;

/** One datagram between agents. */
public sealed interface PeerMessage {
    /**
     * A message of the election.
     *
     * @param rules what its sender holds for the rules of the election, see {@code
     *     org.mfsha.agent.store.ElectionSettings}; who goes by other rules must not heed it
     */
    record Decision(long rules, Message message) implements PeerMessage {}

    /**
     * What a node tells about itself, every half second and when it changes.
     *
     * @param rules as in a {@link Decision}
     */
    record Heartbeat(long rules, PeerStatus status) implements PeerMessage {}

    /**
     * What a node tells of a pause.
     *
     * @param rules as in a {@link Decision}
     */
    record PauseNews(long rules, PauseNotice notice) implements PeerMessage {}

    /**
     * The state of the leader's recovery, sent with each of its heartbeats. Since protocol version 8.
     *
     * @param epoch of the takeover that started the recovery; a later epoch bump does not change it
     */
    record RecoveryReport(long epoch, RecoveryStatus status) implements PeerMessage {}

    /**
     * Some of the leader's established client connections, for the next leader's announcement.
     *
     * @param batch number of the collection, increasing, the epoch in its upper half; all parts of it together replace an older one
     * @param part 0 for the first part
     * @param parts how many there are
     * @param connections the clients' ends and the ports they are connected to
     * @param stall for how long the clients may already have been retrying their requests; zero while the master serves them. Sent in
     *     whole milliseconds, and not at all in {@link PeerCodec#FORMER_VERSION}
     */
    record Connections(long batch, int part, int parts, List<ClientConnection> connections, Duration stall)
            implements PeerMessage {
        public Connections {
            connections = List.copyOf(connections);
        }
    }
}
