package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;

final class LeaderStateTest {
    private static final Lineage FIRST = lineage(record(1, A, 101));
    private static final MemberSet OTHER = new MemberSet(List.of(new MemberSet.Member(A, NodeKind.CANDIDATE, "")));

    private final Lease lease = new Lease(LeaseTracker.EMPTY, 0, 0, 0);
    private final LeaderState elected = LeaderState.elected(FIRST, MemberSet.CONFIGURED, new Position(0, 101), lease);

    @Test
    void rejectsTransitionFromSalvagingToStartingOrServing() {
        LeaderState lost = elected.withStage(new Stage.Starting())
                .withStage(new Stage.Serving())
                .withStage(new Stage.Salvaging(1));
        assertThatIllegalStateException().isThrownBy(() -> lost.withStage(new Stage.Serving()));
        assertThatIllegalStateException().isThrownBy(() -> lost.withStage(new Stage.Starting()));
    }

    @Test
    void rejectsDrainingBeforeServing() {
        assertThatIllegalStateException().isThrownBy(() -> elected.withStage(new Stage.Draining(B, 1)));
    }

    @Test
    void rejectsEpochBumpToSameEpoch() {
        assertThatIllegalStateException().isThrownBy(() -> elected.withEpochBump(FIRST, MemberSet.CONFIGURED, lease));
    }

    @Test
    void allowsOnePendingMembershipChangeAndClearsItOnEpochBump() {
        LeaderState pending = elected.withPendingMembership(OTHER).needingEpochBump();
        assertThatIllegalStateException().isThrownBy(() -> pending.withPendingMembership(OTHER));
        LeaderState bumped = pending.withEpochBump(FIRST.followedBy(record(2, A, 101)), OTHER, lease);
        assertThat(bumped.pendingMembership()).isEmpty();
        assertThat(bumped.needsEpochBump()).isFalse();
    }

    @Test
    void rejectsLeaderStateUpdateOnNodeThatIsNotLeader() {
        var members = new Membership(A, List.of(A, B), List.of(W));
        var state = new NodeState(new VoterState(1, FIRST), InSyncSet.UNKNOWN, 0);
        var context = new Context(members, ScriptedNode.TIMING, state, 0);
        assertThatIllegalStateException().isThrownBy(() -> context.updateLeadership(elected));
    }
}
