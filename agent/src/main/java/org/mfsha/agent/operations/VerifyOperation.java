package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.backup.verify.VerifyTarget;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.Verification;
import org.mfsha.node.status.VerificationRun;
import org.mfsha.node.workers.Failures;

/**
 * Implements {@code mfsha verify}. It is executed on the node whose replica is verified. A verification can take a long
 * time, so the reply is either the result or a run ID with which the client polls.
 */
public final class VerifyOperation implements RoutedOperation<Api.Verify, VerificationRun> {
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(2);
    private static final String NOTHING_TO_VERIFY = "it has no metadata to verify";

    private final Supplier<ClusterConfig> cluster;
    private final Optional<VerifyService> verifyService;
    private final Supplier<String> notReadyReason;

    /**
     * @param verifyService this node's verification service; empty on a witness
     * @param notReadyReason supplies the reason why this node is not a hot standby; an empty string if it is the leader
     */
    public VerifyOperation(
            Supplier<ClusterConfig> cluster, Optional<VerifyService> verifyService, Supplier<String> notReadyReason) {
        this.cluster = cluster;
        this.verifyService = verifyService;
        this.notReadyReason = notReadyReason;
    }

    @Override
    public NodeId targetNode(Api.Verify request) throws OperationException {
        String name = request.node().orElse("");
        ClusterConfig nodes = cluster.get();
        return RoutedOperation.candidate(nodes, name.isEmpty() ? nodes.self().name() : name, NOTHING_TO_VERIFY);
    }

    @Override
    public VerificationRun run(Api.Verify request, Caller caller) throws OperationException, InterruptedException {
        VerifyService service = verifyService.orElseThrow(() -> new OperationException(NOTHING_TO_VERIFY));
        try {
            long runId = request.run().isPresent() ? request.run().get() : start(service);
            Optional<Verification> outcome = service.await(runId, REPLY_TIMEOUT);
            Optional<String> progress = outcome.isPresent() ? Optional.empty() : service.progress();
            return new VerificationRun(cluster.get().self().name(), runId, progress, outcome);
        } catch (IOException e) {
            throw new OperationException(Failures.message(e));
        }
    }

    private long start(VerifyService service) throws OperationException {
        Optional<VerifyTarget> target = service.verifyTarget();
        if (target.isEmpty()) {
            String reason = notReadyReason.get();
            throw new OperationException(cluster.get().self().name() + " is not a hot standby of the current leader"
                    + (reason.isEmpty() ? "" : " (" + reason + ")")
                    + ": only the replica of a hot standby can be compared with the leader's metadata");
        }
        return service.trigger();
    }
}
