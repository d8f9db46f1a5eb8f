package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.network.messages.PauseNotice;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.network.transport.Received;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Role;
import org.mfsha.node.storage.PeerIncarnations;

final class MessageDispatcherTest {
    private static final PeerMessage LEASE_DENIED = new PeerMessage.ElectionMessage(7, new Message.LeaseDenied(1, 2));

    private boolean senderIsMember = true;
    private final PeerTable peers = new PeerTable();
    private final KnownConnections connections = new KnownConnections();
    private final PauseTracker pauses = new PauseTracker(Optional::empty);
    private final List<Event> coreEvents = new ArrayList<>();
    private MessageDispatcher dispatcher;

    @TempDir
    private Path directory;

    @BeforeEach
    void listen() {
        var filter = new MessageDispatcher.SenderFilter() {
            @Override
            public boolean contains(NodeId node) {
                return senderIsMember;
            }

            @Override
            public boolean acceptsFrom(NodeId node, long settingsHash) {
                return settingsHash == 7;
            }
        };
        dispatcher = new MessageDispatcher(peers, pauses, connections, new PeerIncarnations(directory), filter);
        dispatcher.setElectionListener(coreEvents::add);
    }

    @Test
    void recordsPauseUpdateOnlyIfSettingsHashMatches() {
        var notice = new PauseNotice(PauseView.Phase.VOTER_PAUSED, new NodeId("c"), 60_000, "why", false, "");
        receive(PeerCodec.encode(new PeerMessage.PauseUpdate(8, notice)));
        assertThat(pauses.mostAuthoritative()).isEmpty();

        receive(PeerCodec.encode(new PeerMessage.PauseUpdate(7, notice)));
        assertThat(pauses.mostAuthoritative()).contains(notice);
    }

    @Test
    void passesElectionMessageToCoreWithSender() {
        receive(PeerCodec.encode(LEASE_DENIED));

        assertThat(coreEvents).containsExactly(new Event.Received(new NodeId("b"), new Message.LeaseDenied(1, 2)));
    }

    @Test
    void recordsHeartbeatInPeerTable() {
        var status = PeerStatuses.full(Role.LEADER, new Position(4, 9), 0, "");
        receive(PeerCodec.encode(heartbeat(7, status)));

        assertThat(peers.of(new NodeId("b")).orElseThrow().status()).isEqualTo(status);
    }

    @Test
    void ignoresElectionMessageWithOtherSettingsHashAndTracksMismatchedPeer() {
        receive(PeerCodec.encode(new PeerMessage.ElectionMessage(8, new Message.LeaseDenied(5, 6))));
        receive(PeerCodec.encode(heartbeat(8, PeerStatuses.of(Role.STANDBY, new Position(4, 9)))));
        receive(PeerCodec.encode(LEASE_DENIED));

        assertThat(coreEvents)
                .filteredOn(Event.Received.class::isInstance)
                .containsExactly(new Event.Received(new NodeId("b"), new Message.LeaseDenied(1, 2)));
        assertThat(peers.mismatchedPeers()).containsExactly(new NodeId("b"));

        receive(PeerCodec.encode(heartbeat(7, PeerStatuses.of(Role.STANDBY, new Position(4, 9)))));
        assertThat(peers.mismatchedPeers()).isEmpty();
    }

    @Test
    void fencesAcrossClustersDespiteOtherSettingsAndIgnoresTheirConfigurationVersion() {
        senderIsMember = false;
        receive(PeerCodec.encode(heartbeat(8, PeerStatuses.of(Role.STANDBY, new Position(4, 9)))));
        receive(PeerCodec.encode(new PeerMessage.ElectionMessage(8, 99, new Message.Superseded(5))));

        var sender = new NodeId("b");
        assertThat(coreEvents)
                .containsExactly(
                        new Event.HeartbeatReceived(sender), new Event.Received(sender, new Message.Superseded(5)));
        assertThat(dispatcher.health().knownConfigVersion()).isZero();
    }

    @Test
    void storesClientConnectionsSentByLeader() {
        var client = new ClientConnection(new InetSocketAddress("10.0.0.9", 4_000), 9421);
        receive(PeerCodec.encode(
                new PeerMessage.Connections(1, 1, 0, 1, List.of(client), Duration.ZERO, Optional.empty())));

        assertThat(connections.all()).containsExactly(client);
    }

    @Test
    void skipsInvalidMessagesAndHandlesNextMessage() {
        receive(new byte[] {2, 0, 9});
        receive(new byte[] {77});
        receive(new byte[0]);
        receive(PeerCodec.encode(LEASE_DENIED));

        assertThat(coreEvents).hasSize(1);
        assertThat(peers.of(new NodeId("b"))).isEmpty();
    }

    @Test
    void remembersAgentOfAnotherProtocolVersionUntilItIsUpgraded() {
        var self = new Node("a", Addresses.parse("127.0.0.1"), NodeKind.CANDIDATE);
        var sender = new Node("b", Addresses.parse("127.0.0.2"), NodeKind.CANDIDATE);
        var cluster = new ClusterConfig(self, List.of(self, sender), 9430, ElectionMode.EXTERNAL, 1_200);
        IncompatibleAgents incompatible = peers.incompatibleAgents();
        byte[] otherVersion = PeerCodec.encode(LEASE_DENIED);
        otherVersion[0]--;

        receive(otherVersion);
        assertThat(coreEvents).isEmpty();
        assertThat(incompatible.problems(cluster)).extracting(Problem::subject).containsExactly("b");
        assertThat(incompatible.dangerWithoutQuorum(cluster)).isPresent();

        receive(PeerCodec.encode(LEASE_DENIED));
        assertThat(incompatible.problems(cluster)).isEmpty();
        assertThat(incompatible.dangerWithoutQuorum(cluster)).isEmpty();
    }

    private static PeerMessage heartbeat(long settingsHash, PeerStatus status) {
        return new PeerMessage.Heartbeat(settingsHash, status, "53022ff9", Optional.empty());
    }

    private void receive(byte[] payload) {
        dispatcher.accept(new Received("b", 1, payload, System.nanoTime()));
    }

    @Test
    void recordsNewerConfigVersionOfVoteBeforePassingVoteToCore() {
        List<Boolean> outdatedAtVote = new ArrayList<>();
        dispatcher.setElectionListener(
                _ -> outdatedAtVote.add(dispatcher.health().knownConfigVersion() > 0));

        receive(PeerCodec.encode(LEASE_DENIED));
        receive(PeerCodec.encode(new PeerMessage.ElectionMessage(7, 1 << 24, new Message.LeaseDenied(1, 2))));

        assertThat(outdatedAtVote).containsExactly(false, true);
    }
}
