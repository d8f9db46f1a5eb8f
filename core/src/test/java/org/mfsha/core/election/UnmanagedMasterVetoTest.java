package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;

final class UnmanagedMasterVetoTest {
    private static final NodeId SELF = new NodeId("a");
    private static final NodeId OTHER = new NodeId("b");
    private static final long LATER = 10_000_000_000L;

    private final AtomicBoolean unmanagedMasterServing = new AtomicBoolean(true);
    private final AtomicBoolean loadingMetadata = new AtomicBoolean();
    private final UnmanagedMasterVeto veto = new UnmanagedMasterVeto(
            new Coordinator(
                    new Membership(SELF, List.of(SELF, OTHER), List.of()), Timing.lan(), Action.VoterState.INITIAL, 0),
            unmanagedMasterServing::get,
            loadingMetadata::get);

    @Test
    void deniesVotesWhileUnmanagedMasterIsServingOnThisNode() {
        assertThat(repliesToProposal(true)).singleElement().isInstanceOfSatisfying(Message.VoteDenied.class, denial -> {
            assertThat(denial.liveLeader()).isTrue();
            assertThat(denial.retryNanos()).isPositive();
        });
        assertThat(repliesToProposal(false)).singleElement().isInstanceOf(Message.VoteDenied.class);
        assertThat(veto.view(LATER).voterState()).isEqualTo(Action.VoterState.INITIAL);
    }

    @Test
    void delegatesVoteToCoreWithoutUnmanagedMaster() {
        unmanagedMasterServing.set(false);

        assertThat(repliesToProposal(false)).singleElement().isInstanceOf(Message.Promise.class);
        assertThat(veto.view(LATER).voterState().promised()).isEqualTo(1);
    }

    @Test
    void deniesFirstElectionWhileThisNodeLoadsExistingMetadata() {
        unmanagedMasterServing.set(false);
        loadingMetadata.set(true);
        assertThat(repliesToProposal(false)).singleElement().isInstanceOf(Message.VoteDenied.class);

        loadingMetadata.set(false);
        assertThat(repliesToProposal(false)).singleElement().isInstanceOf(Message.Promise.class);
    }

    @Test
    void grantsVoteToNodeWithDataFromLeaderWhileLoadingMetadata() {
        unmanagedMasterServing.set(false);
        loadingMetadata.set(true);

        assertThat(repliesToProposal(false, 3)).singleElement().isInstanceOf(Message.Promise.class);
    }

    private List<Message> repliesToProposal(boolean preVote) {
        return repliesToProposal(preVote, 0);
    }

    private List<Message> repliesToProposal(boolean preVote, long dataEpoch) {
        var proposal =
                new Message.Propose(dataEpoch + 1, preVote, new ReplicaStatus(new Position(dataEpoch, 5), 7, true));
        return veto.handle(new Event.Received(OTHER, proposal), LATER).stream()
                .filter(Action.Send.class::isInstance)
                .map(action -> ((Action.Send) action).message())
                .toList();
    }
}
