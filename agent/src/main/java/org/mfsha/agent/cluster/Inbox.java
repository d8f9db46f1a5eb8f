package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.function.Consumer;
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.peer.PeerCodec;
import org.mfsha.agent.peer.PeerMessage;
import org.mfsha.agent.peer.SpokenVersions;
import org.mfsha.agent.transport.Received;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;

/** Hands what other nodes say to whom it concerns. For the thread that receives it, which must not wait here. */
public final class Inbox implements Consumer<Received> {
    private static final Logger LOG = System.getLogger(Inbox.class.getName());
    private final PeerBoard peers;
    private final PauseBoard pauses;
    private final KnownConnections connections;
    private final RecoveryTracker recoveries;
    private final Company company;
    private final PeerBoard strangers = new PeerBoard();
    private final HealthTable health = new HealthTable();
    private final SpokenVersions versions = new SpokenVersions();
    private volatile Consumer<Event.Received> decisions = _ -> {};

    /** Whom this node listens to. */
    interface Company {
        boolean contains(NodeId node);

        /** Whether a node that goes by these rules of the election is heeded. */
        boolean heeds(NodeId node, long rules);
    }

    public Inbox(
            PeerBoard peers,
            PauseBoard pauses,
            KnownConnections connections,
            RecoveryTracker recoveries,
            Company company) {
        this.peers = peers;
        this.pauses = pauses;
        this.connections = connections;
        this.recoveries = recoveries;
        this.company = company;
    }

    /** In which version of the protocol each node speaks. */
    public SpokenVersions versions() {
        return versions;
    }

    /** The health reports that have arrived. */
    public HealthTable health() {
        return health;
    }

    /** Nodes with the cluster's key that do not belong to it, or not yet. */
    public PeerBoard strangers() {
        return strangers;
    }

    /** Who hears from now on what the others' cores say; until then that is lost, as it may be on any network. */
    public void decisionsGoTo(Consumer<Event.Received> core) {
        decisions = core;
    }

    @Override
    public void accept(Received received) {
        var from = new NodeId(received.sender());
        versions.heard(from, PeerCodec.versionOf(received.payload()), System.nanoTime());
        try {
            switch (PeerCodec.decode(received.payload())) {
                case PeerMessage.Decision(long theirs, long configVersion, var message) -> {
                    // Whose majority is another, or whose leases are longer, must neither vote here nor be voted for.
                    // An agent of the former version cannot fetch an applied configuration, so it gets no vote.
                    boolean outdated = message instanceof Message.Propose
                            && health.knownConfigVersion() > 0
                            && PeerCodec.versionOf(received.payload()) == PeerCodec.FORMER_VERSION;
                    if (company.heeds(from, theirs) && !outdated) {
                        health.configVersionExists(configVersion); // Before the core can count a vote.
                        decisions.accept(new Event.Received(from, message));
                    }
                }
                case PeerMessage.Heartbeat(long theirs, var status) -> {
                    if (company.contains(from)) {
                        peers.accept(from, received.session(), status, company.heeds(from, theirs));
                    } else {
                        strangers.accept(from, received.session(), status, company.heeds(from, theirs));
                    }
                }
                case PeerMessage.PauseNews(long theirs, var notice) -> {
                    if (company.heeds(from, theirs)) {
                        pauses.accept(from, notice);
                    }
                }
                case PeerMessage.RecoveryReport report -> {
                    if (company.contains(from)) {
                        recoveries.accept(report);
                    }
                }
                case PeerMessage.HealthReport report -> {
                    if (company.contains(from)) {
                        health.accept(from.name(), report);
                    }
                }
                case PeerMessage.Connections message -> connections.accept(message);
            }
        } catch (IOException | IllegalArgumentException e) { // An address that is none, perhaps.
            LOG.log(Level.WARNING, "message from {0} not understood: {1}", from, e.getMessage());
        }
    }
}
