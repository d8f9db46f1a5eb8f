package org.mfsha.agent.hooks;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/** Creates {@link View} values for node m2, which took over from the first leader, m1. */
final class Views {
    private static final NodeId M1 = new NodeId("m1");
    private static final NodeId M2 = new NodeId("m2");
    private static final List<EpochRecord> TAKEN_OVER =
            List.of(new EpochRecord(3, M1, 1, Reason.FIRST_START), new EpochRecord(4, M2, 900, Reason.LEASE_LOST));

    private Views() {}

    static View following() {
        return view(Optional.of(M1), Optional.empty(), new Lineage(TAKEN_OVER));
    }

    static View leading(LeaderStage stage) {
        return view(Optional.of(M2), Optional.of(stage), new Lineage(TAKEN_OVER));
    }

    /** Returns the view of the same serving leader after an epoch bump. */
    static View afterEpochBump() {
        Lineage bumped =
                new Lineage(TAKEN_OVER).followedBy(new EpochRecord(6, M2, EpochRecord.SAME_LOG, Reason.EPOCH_BUMP));
        return view(Optional.of(M2), Optional.of(LeaderStage.SERVING), bumped);
    }

    private static View view(Optional<NodeId> leader, Optional<LeaderStage> leading, Lineage lineage) {
        return new View(
                new VoterState(lineage.epoch(), lineage),
                leader,
                lineage.epoch(),
                Optional.empty(),
                leading,
                Optional.empty(),
                ReplicaStatus.EMPTY,
                lineage.epoch(),
                Optional.empty(),
                InSyncSet.UNKNOWN,
                Optional.empty());
    }
}
