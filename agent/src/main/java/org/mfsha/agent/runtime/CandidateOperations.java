package org.mfsha.agent.runtime;

import java.io.IOException;
import org.mfsha.agent.operations.AdoptOperation;
import org.mfsha.agent.operations.FailoverManagerOperations;
import org.mfsha.agent.operations.FailoverOperation;
import org.mfsha.agent.operations.NewClusterOperation;
import org.mfsha.agent.operations.SkipEntryOperation;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.workers.Failures;

/** Lists the operations that need this node's metadata or MooseFS configuration. A witness refuses them. */
final class CandidateOperations {
    private CandidateOperations() {}

    /** Adds the operations of a candidate to those of the control socket. */
    static void addTo(
            OperationTable table, Candidate candidate, Cluster cluster, FailoverManagerOperations failoverManager) {
        Config config = cluster.members().config();
        ReplicaController replica = candidate.replica;
        var adopt = new AdoptOperation(
                config,
                cluster.members(),
                cluster.core(),
                cluster.peers(),
                candidate.unmanagedMaster,
                candidate.outdatedFiles,
                replica.report()::blockers,
                candidate.configSync,
                failoverManager);
        var failover = new FailoverOperation(new NodeId(config.cluster().self().name()), cluster.core(), candidate);
        var newCluster = new NewClusterOperation(
                cluster.members(),
                cluster.peers(),
                cluster.health(),
                cluster.core(),
                candidate.configSync,
                () -> candidate.lastEntryTimeSeconds(Long.MAX_VALUE),
                candidate::mounts);
        var skip = new SkipEntryOperation(replica.rejectedEntries());

        table.add(Api.ADOPT, adopt);
        table.add(Api.APPLY, (request, _) -> apply(candidate.configSync, request));
        table.add(Api.FAILOVER_PREVIEW, (_, _) -> failover.preview());
        table.add(Api.FAILOVER, failover);
        table.add(Api.NEW_CLUSTER_PREVIEW, (_, _) -> newCluster.preview());
        table.add(Api.NEW_CLUSTER, newCluster);
        table.add(Api.REINIT, (request, _) -> Outcome.of(replica.reinit().start(request.dryRun())));
        table.add(Api.REINIT_PROGRESS, (_, _) -> replica.reinit().progress());
        table.add(Api.ROLLBACK_PREVIEW, (_, _) -> replica.rollback().preview());
        table.add(Api.ROLLBACK, (request, _) -> replica.rollback().start(request));
        table.add(Api.ROLLBACK_STATE, (_, _) -> replica.rollback().state());
        table.add(Api.SKIP_ENTRY, skip);
        table.add(Api.SKIP_NEXT_ENTRY, skip::skipNext);
    }

    private static Outcome apply(ConfigSync sync, Api.Apply request) throws OperationException, InterruptedException {
        try {
            return Outcome.of(sync.apply(request));
        } catch (IOException e) {
            throw new OperationException(Failures.message(e));
        }
    }
}
