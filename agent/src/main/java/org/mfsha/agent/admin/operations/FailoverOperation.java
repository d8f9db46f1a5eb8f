package org.mfsha.agent.admin.operations;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.rpc.Caller;
import org.mfsha.agent.cluster.rpc.Operation;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.status.FailoverPreview;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.election.LogComparison.Verdict.Ineligible;
import org.mfsha.core.protocol.Event;

/**
 * Implements {@code mfsha failover}, which makes this node the leader even though changelog entries will be lost.
 * The client first requests a description of the loss, and then accepts that exact description.
 */
public final class FailoverOperation implements Operation<Api.Failover, String> {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String ERROR_PREFIX = "failover refused: ";

    private final NodeId self;
    private final CoreClient core;
    private final Supplier<OptionalLong> lastChangeSeconds;
    private final Supplier<List<String>> mounts;
    private final Supplier<String> notReadyReason;

    /** @param lastChangeSeconds supplies the timestamp of this node's last changelog entry, in seconds since 1970 */
    public FailoverOperation(
            NodeId self,
            CoreClient core,
            Supplier<OptionalLong> lastChangeSeconds,
            Supplier<List<String>> mounts,
            Supplier<String> notReadyReason) {
        this.self = self;
        this.core = core;
        this.lastChangeSeconds = lastChangeSeconds;
        this.mounts = mounts;
        this.notReadyReason = notReadyReason;
    }

    /** Returns a description of the changes that a failover would lose. */
    public FailoverPreview preview() throws OperationException {
        String blockers = notReadyReason.get();
        if (!blockers.isEmpty() && core.view().leader().isEmpty()) {
            throw new OperationException(ERROR_PREFIX + self + " is not a hot standby: " + blockers);
        }
        Optional<Ineligible> ineligible = core.view().ineligible().filter(Ineligible::onlyDataLoss);
        if (ineligible.isEmpty()) { // There is no loss to accept, so the core only returns the reason for refusing.
            throw new OperationException(
                    ERROR_PREFIX + core.submit(new Event.FailoverRequested("")).text());
        }
        Optional<Instant> lastChange = lastChangeSeconds.get().stream()
                .mapToObj(Instant::ofEpochSecond)
                .findFirst();
        return new FailoverPreview(self.name(), ineligible.get().reason(), lastChange, mounts.get());
    }

    @Override
    public String run(Api.Failover request, Caller caller) throws OperationException {
        core.submitOrThrow(new Event.FailoverRequested(request.acceptedLoss()), ERROR_PREFIX);
        caller.progress(self + " is requesting votes and missing changelog entries from the other nodes");
        core.await(view -> CoreClient.hasActiveLeader(view) || view.ineligible().isPresent(), TIMEOUT);
        View view = core.view();
        if (!CoreClient.hasActiveLeader(view)) {
            throw new OperationException(view.ineligible()
                    .map(ineligible -> self + " is still not eligible to become the leader: " + ineligible.reason())
                    .orElse("there is no leader yet: `mfsha status` shows which nodes are unreachable"));
        }
        return view.leader().orElse(self) + " is the leader in epoch " + view.leaderEpoch();
    }
}
