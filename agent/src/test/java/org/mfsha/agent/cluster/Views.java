package org.mfsha.agent.cluster;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/** Creates {@link View} values, the core's view of the cluster, for tests. */
public final class Views {
    public static final NodeId SELF = new NodeId("self");
    public static final ReplicaStatus HOT = new ReplicaStatus(ReplicaStatus.EMPTY.position(), 1, true);

    private Views() {}

    public static View idle(ReplicaStatus self) {
        return view(Optional.empty(), Optional.empty(), Optional.empty(), self);
    }

    public static View following(String leader) {
        return view(Optional.of(new NodeId(leader)), Optional.empty(), Optional.empty(), HOT);
    }

    /** Returns the view of a hot standby whose leader has published the given in-sync set. */
    public static View following(String leader, InSyncSet inSync) {
        return view(Optional.of(new NodeId(leader)), Optional.empty(), Optional.empty(), HOT, inSync);
    }

    public static View following(String leader, ReplicaStatus self) {
        return view(Optional.of(new NodeId(leader)), Optional.empty(), Optional.empty(), self);
    }

    public static View campaigning(String stage) {
        return view(Optional.empty(), Optional.empty(), Optional.of(stage), HOT);
    }

    public static View leading(LeaderStage stage) {
        return view(Optional.of(SELF), Optional.of(stage), Optional.empty(), HOT);
    }

    private static View view(
            Optional<NodeId> leader,
            Optional<LeaderStage> leading,
            Optional<String> campaignStage,
            ReplicaStatus self) {
        return view(leader, leading, campaignStage, self, InSyncSet.UNKNOWN);
    }

    private static View view(
            Optional<NodeId> leader,
            Optional<LeaderStage> leading,
            Optional<String> campaignStage,
            ReplicaStatus self,
            InSyncSet inSync) {
        return new View(
                VoterState.INITIAL,
                leader,
                1,
                Optional.empty(),
                leading,
                campaignStage,
                self,
                1,
                Optional.empty(),
                inSync,
                Optional.empty());
    }
}
