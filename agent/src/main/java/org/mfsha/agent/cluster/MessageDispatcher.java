package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.transport.Received;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.linux.BootClock;
import org.mfsha.node.storage.PeerIncarnations;
import org.mfsha.node.workers.Workers;

/**
 * Decodes datagrams from other nodes and dispatches them to the responsible components. Runs in the receiving thread
 * and must not block.
 */
public final class MessageDispatcher implements Consumer<Received> {
    private static final Logger LOG = System.getLogger(MessageDispatcher.class.getName());
    private final PeerTable peers;
    private final PauseTracker pauses;
    private final KnownConnections connections;
    private final PeerIncarnations incarnations;
    private final SenderFilter filter;
    private final PeerTable nonMembers = new PeerTable();
    private final IncompatibleAgents incompatible;
    private final PredecessorVotes votes = new PredecessorVotes();
    private final HealthTable health = new HealthTable();
    private volatile Consumer<Event> electionListener = _ -> {};

    private volatile BiConsumer<String, String> keyListener = (_, _) -> {};
    private volatile BiConsumer<NodeId, Long> reportListener = (_, _) -> {};
    private volatile Optional<DeletionProtocol> deletions = Optional.empty();

    /** Decides from which nodes messages are accepted. */
    interface SenderFilter {
        boolean contains(NodeId node);

        /** Returns whether election messages are accepted from a node that sends this settings hash. */
        boolean acceptsFrom(NodeId node, long settingsHash);
    }

    public MessageDispatcher(
            PeerTable peers,
            PauseTracker pauses,
            KnownConnections connections,
            PeerIncarnations incarnations,
            SenderFilter filter) {
        this.peers = peers;
        this.incompatible = peers.incompatibleAgents();
        this.pauses = pauses;
        this.connections = connections;
        this.incarnations = incarnations;
        this.filter = filter;
    }

    /** Returns the table of received voter reports. */
    public VoterTable voters() {
        return health.voters();
    }

    /** Returns the table of received health reports. */
    public HealthTable health() {
        return health;
    }

    /**
     * Returns the heartbeats of nodes that have the cluster key but are not members, such as a node that is about to be
     * added.
     */
    public PeerTable nonMembers() {
        return nonMembers;
    }

    /**
     * Sets the receiver of election messages and of {@link Event.HeartbeatReceived}. Earlier messages are dropped,
     * which the protocol tolerates like any packet loss.
     */
    public void setElectionListener(Consumer<Event> listener) {
        electionListener = listener;
    }

    /**
     * Sets the receiver of the messages about deletions. Messages that arrive before this call are dropped, and their
     * senders repeat them.
     */
    public void setDeletionProtocol(DeletionProtocol record) {
        deletions = Optional.of(record);
    }

    /** Sets the receiver of each peer's name and the fingerprint of its newest key. */
    void setKeyListener(BiConsumer<String, String> listener) {
        keyListener = listener;
    }

    /** Sets the receiver of the versions of the peers' reports. */
    void setReportListener(BiConsumer<NodeId, Long> listener) {
        reportListener = listener;
    }

    @Override
    public void accept(Received received) {
        var from = new NodeId(received.sender());

        try {
            PeerMessage decoded = PeerCodec.decode(received.payload());
            incompatible.remove(from);
            switch (decoded) {
                case PeerMessage.ElectionMessage(long settingsHash, long configVersion, var message) -> {
                    // A node with a different quorum or lease duration must neither vote for this node nor receive its
                    // vote.
                    if (filter.acceptsFrom(from, settingsHash) || message instanceof Message.Superseded) {
                        // Record it before the core can count a vote. A superseded cluster has its own configuration
                        // versions.
                        if (filter.contains(from) || message instanceof Message.Promise) {
                            health.configVersionExists(configVersion);
                        }
                        if (votes.admits(from, received.incarnation(), message)) {
                            electionListener.accept(new Event.Received(from, message));
                        }
                    }
                }
                case PeerMessage.Heartbeat heartbeat -> onHeartbeat(from, received.incarnation(), heartbeat);
                case PeerMessage.PauseUpdate(long settingsHash, var notice) -> {
                    if (filter.contains(from) && filter.acceptsFrom(from, settingsHash)) {
                        pauses.accept(from, notice);
                    }
                }
                case PeerMessage.VoterReport report -> {
                    health.voters().accept(from.name(), report);
                    if (report.established() && incarnations.raise(from.name(), received.incarnation())) {
                        // A slow disk must not delay the renewals of the lease.
                        Workers.startWhenPossible("mfsha-peer-sessions", incarnations::save);
                    }
                }
                case PeerMessage.Deletions message -> {
                    if (filter.contains(from)) {
                        deletions.ifPresent(record -> record.accept(from.name(), message, BootClock.nanos()));
                    }
                }
                case PeerMessage.Connections message -> connections.accept(message);
            }
        } catch (PeerCodec.OtherVersionException e) {
            if (incompatible.add(from)) {
                LOG.log(Level.ERROR, "ignoring all messages from {0}: {1}", from, e.getMessage());
            }
        } catch (IOException | IllegalArgumentException e) { // For example, an invalid address.
            LOG.log(Level.WARNING, "ignoring invalid message from {0}: {1}", from, e.getMessage());
        }
    }

    private void onHeartbeat(NodeId from, long incarnation, PeerMessage.Heartbeat heartbeat) {
        keyListener.accept(from.name(), heartbeat.newestKey());
        if (filter.contains(from) && heartbeat.health().isPresent()) {
            reportListener.accept(from, heartbeat.health().get().reportVersion());
            health.accept(from.name(), heartbeat.health().get());
        }
        PeerTable table = filter.contains(from) ? peers : nonMembers;
        table.accept(from, incarnation, heartbeat.status(), filter.acceptsFrom(from, heartbeat.settingsHash()));
        electionListener.accept(new Event.HeartbeatReceived(from));
    }
}
