package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.core.NodeId;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.storage.Dissolution;

/**
 * Records that the cluster is dissolved, which keeps this node from taking over. The request comes from another node
 * that runs {@code mfsha leave --master}. For {@code mfsha leave --cancel}, this class removes the record again. It
 * runs no hooks, because it must work during an outage. Thread-safe.
 *
 * <p>Only the node that has dissolved the cluster, or a leader, may cancel the dissolution. The request must come from
 * that node's agent. This proves that no plain mfsmaster serves there, because the agent can no longer start once one
 * does.
 */
public final class DissolveOperation implements Operation<Api.SetMaintenance, Outcome> {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Dissolution dissolution;
    private final CoreClient core;

    DissolveOperation(Dissolution dissolution, CoreClient core) {
        this.dissolution = dissolution;
        this.core = core;
    }

    @Override
    public Outcome run(Api.SetMaintenance request, Caller caller) throws OperationException {
        try {
            return Outcome.of(request.enabled() ? dissolve(caller.origin()) : cancel(request.node(), caller.origin()));
        } catch (IOException e) {
            throw new OperationException("could not persist whether the cluster is dissolved: " + e.getMessage());
        }
    }

    private String dissolve(String origin) throws IOException, OperationException {
        if (core.view().leading().isPresent()) {
            throw isLeader();
        }
        dissolution.recordDissolvedBy(origin);
        core.notifySelfChanged();
        if (!core.await(view -> !view.localStatus().hot(), TIMEOUT)) {
            throw new OperationException(
                    "this node has recorded the dissolution, but is still ready to take over: try again");
        }
        if (core.view().leading().isPresent()) { // This node has won an election meanwhile.
            dissolution.forgetDissolvedBy();
            throw isLeader();
        }
        return "this node will not become the leader, because " + origin + " has dissolved the cluster";
    }

    private static OperationException isLeader() {
        return new OperationException("this node is the leader: run `mfsha leave --master` there");
    }

    private String cancel(String self, String origin) throws IOException, OperationException {
        Optional<String> lastLeader = dissolution.dissolvedBy();
        if (lastLeader.isPresent()
                && !lastLeader.get().equals(origin)
                && !core.view().leader().map(NodeId::name).equals(Optional.of(origin))) {
            throw new OperationException("a plain mfsmaster may be serving on " + lastLeader.get()
                    + ", so `mfsha leave --cancel` must be run there");
        }
        dissolution.forgetDissolvedBy();
        core.notifySelfChanged();
        return self + " may become the leader again";
    }
}
