package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.peer.ClientConnection;
import org.mfsha.agent.peer.PauseNotice;
import org.mfsha.agent.peer.PeerCodec;
import org.mfsha.agent.peer.PeerMessage;
import org.mfsha.agent.transport.Received;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Report;

final class InboxTest {
    private static final PeerMessage REFUSAL = new PeerMessage.Decision(7, new Message.Refusal(1, 2));

    private final PeerBoard peers = new PeerBoard();
    private final KnownConnections connections = new KnownConnections();
    private final PauseBoard pauses = new PauseBoard(Optional::empty);
    private final Inbox inbox = new Inbox(peers, pauses, connections, new RecoveryTracker(), new Inbox.Company() {
        @Override
        public boolean contains(NodeId node) {
            return true;
        }

        @Override
        public boolean heeds(NodeId node, long rules) {
            return rules == 7;
        }
    });
    private final List<Event> decisions = new ArrayList<>();

    @BeforeEach
    void listen() {
        inbox.decisionsGoTo(decisions::add);
    }

    @Test
    void newsOfAPauseGoToTheirBoardUnlessTheSenderGoesByOtherRules() {
        var notice = new PauseNotice(PauseView.Phase.HOLDING, new NodeId("c"), 60_000, "why", false, "");
        receive(PeerCodec.encode(new PeerMessage.PauseNews(8, notice)));
        assertThat(pauses.best()).isEmpty();

        receive(PeerCodec.encode(new PeerMessage.PauseNews(7, notice)));
        assertThat(pauses.best()).contains(notice);
    }

    @Test
    void electionMessagesGoToTheCoreWithTheirSender() {
        receive(PeerCodec.encode(REFUSAL));

        assertThat(decisions).containsExactly(new Event.Received(new NodeId("b"), new Message.Refusal(1, 2)));
    }

    @Test
    void whatANodeTellsOfItselfGoesToTheBoard() {
        var status = PeerStatuses.full(Role.LEADER, new Position(4, 9), 0, "", Optional.of("{}"));
        receive(PeerCodec.encode(new PeerMessage.Heartbeat(7, status)));

        assertThat(peers.of(new NodeId("b")).orElseThrow().status()).isEqualTo(status);
    }

    @Test
    void aVoteUnderOtherRulesIsNotHeededAndItsSenderIsKnownToDissent() {
        receive(PeerCodec.encode(new PeerMessage.Decision(8, new Message.Refusal(5, 6))));
        receive(PeerCodec.encode(new PeerMessage.Heartbeat(8, PeerStatuses.of(Role.STANDBY, new Position(4, 9)))));
        receive(PeerCodec.encode(REFUSAL));

        assertThat(decisions).containsExactly(new Event.Received(new NodeId("b"), new Message.Refusal(1, 2)));
        assertThat(peers.dissenters()).containsExactly(new NodeId("b"));

        receive(PeerCodec.encode(new PeerMessage.Heartbeat(7, PeerStatuses.of(Role.STANDBY, new Position(4, 9)))));
        assertThat(peers.dissenters()).isEmpty();
    }

    @Test
    void theLeadersConnectionsAreKept() {
        var client = new ClientConnection(new InetSocketAddress("10.0.0.9", 4_000), 9421);
        receive(PeerCodec.encode(new PeerMessage.Connections(1, 0, 1, List.of(client), Duration.ZERO)));

        assertThat(connections.all()).containsExactly(client);
    }

    @Test
    void nonsenseIsPassedOverAndTheNextMessageIsHandled() {
        receive(new byte[] {1, 9});
        receive(new byte[] {77});
        receive(new byte[0]);
        receive(PeerCodec.encode(REFUSAL));

        assertThat(decisions).hasSize(1);
        assertThat(peers.of(new NodeId("b"))).isEmpty();
    }

    private void receive(byte[] payload) {
        inbox.accept(new Received("b", 1, payload, System.nanoTime()));
    }

    @Test
    void aVoteRevealsANewerConfigurationBeforeTheCoreCountsIt() {
        List<Boolean> outdatedAtVote = new ArrayList<>();
        inbox.decisionsGoTo(
                _ -> outdatedAtVote.add(inbox.health().whyConfigIsOutdated().isPresent()));

        receive(PeerCodec.encode(REFUSAL));
        receive(PeerCodec.encode(new PeerMessage.Decision(7, 1 << 24, new Message.Refusal(1, 2))));

        assertThat(outdatedAtVote).containsExactly(false, true);
    }

    @Test
    void proposalOfTheFormerProtocolVersionIsDroppedOnceAConfigurationWasApplied() {
        byte[] proposal = PeerCodec.encode(
                new PeerMessage.Decision(7, new Message.Propose(5, false, Report.EMPTY)), PeerCodec.FORMER_VERSION);
        receive(proposal);
        assertThat(decisions).hasSize(1);

        inbox.health().configVersionExists(1 << 24);
        receive(proposal);

        assertThat(decisions).hasSize(1);
    }
}
