package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;

final class PredecessorVotesTest {
    private static final NodeId REPLACED = new NodeId("m2");
    private static final NodeId INFORMED = new NodeId("m3");
    private static final MemberSet AFTER =
            new MemberSet(List.of(new MemberSet.Member(REPLACED, NodeKind.CANDIDATE, "10.0.0.2", 1_000)));

    private final PredecessorVotes votes = new PredecessorVotes();

    private static Message promise(long epoch, MemberSet members) {
        return new Message.Promise(
                epoch,
                false,
                new Message.LastGrant(0, 0),
                Lineage.EMPTY,
                Optional.empty(),
                ReplicaStatus.EMPTY,
                InSyncSet.UNKNOWN,
                members);
    }

    @Test
    void campaignWithTheOldNodesVoteDoesNotLearnTheNewMembership() {
        assertThat(votes.admits(REPLACED, 999, promise(8, MemberSet.CONFIGURED)))
                .isTrue();

        assertThat(votes.admits(INFORMED, 1, promise(8, AFTER))).isFalse();
        assertThat(votes.admits(INFORMED, 1, promise(9, AFTER))).isTrue();
    }

    @Test
    void voteOfTheReplacementCounts() {
        assertThat(votes.admits(REPLACED, 1_000, promise(8, AFTER))).isTrue();
        assertThat(votes.admits(INFORMED, 1, promise(8, AFTER))).isTrue();
    }
}
