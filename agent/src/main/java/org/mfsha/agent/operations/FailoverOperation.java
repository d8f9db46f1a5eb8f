package org.mfsha.agent.operations;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.election.LogComparison.Verdict.Ineligible;
import org.mfsha.core.protocol.Action.TruncateLog;
import org.mfsha.core.protocol.Event;
import org.mfsha.node.config.Guide;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.FailoverPreview;

/**
 * Implements {@code mfsha failover}, which makes this node the leader even though changelog entries will be lost.
 * The client first requests a description of the loss, and then accepts that exact description.
 */
public final class FailoverOperation implements Operation<Api.Failover, Outcome> {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(25);
    private static final String ERROR_PREFIX = "failover refused: ";

    private final NodeId self;
    private final CoreClient core;
    private final Replica replica;

    /** The facts about this node's replica that a failover needs. */
    public interface Replica {
        /** Returns the timestamp of the last changelog entry before a version in Unix seconds, if it is known. */
        OptionalLong lastEntryTimeSeconds(long beforeVersion);

        /** Returns the version of the standby's checkpoint, or 0 if there is no standby. */
        long checkpointVersion();

        /** Returns the address and mount point of each client session that the standby knows. */
        List<String> mounts();

        /** Returns why this node cannot take over immediately, or an empty string if it can. */
        String notReadyReason();
    }

    public FailoverOperation(NodeId self, CoreClient core, Replica replica) {
        this.self = self;
        this.core = core;
        this.replica = replica;
    }

    /** Returns a description of the changes that a failover would lose. */
    public FailoverPreview preview() throws OperationException {
        String blockers = replica.notReadyReason();
        if (!blockers.isEmpty() && core.view().leader().isEmpty()) {
            throw new OperationException(ERROR_PREFIX + self + " is not a hot standby: " + blockers);
        }
        Optional<Ineligible> ineligible = core.view().ineligible().filter(Ineligible::canBeForced);
        if (ineligible.isEmpty()) { // There is no loss to accept, so the core only returns the reason for refusing.
            throw new OperationException(
                    ERROR_PREFIX + core.submit(new Event.FailoverRequested("")).text());
        }
        long end = ineligible.get().truncation().map(TruncateLog::fromVersion).orElse(Long.MAX_VALUE);
        if (end < replica.checkpointVersion()) {
            throw new OperationException(ERROR_PREFIX + ineligible.get().reason()
                    + ", and its checkpoint contains the diverged entries: use another candidate, or see "
                    + Guide.LAST_RESORT.reference());
        }
        Optional<Instant> lastChange = replica.lastEntryTimeSeconds(end).stream()
                .mapToObj(Instant::ofEpochSecond)
                .findFirst();
        return new FailoverPreview(self.name(), ineligible.get().reason(), lastChange, replica.mounts());
    }

    @Override
    public Outcome run(Api.Failover request, Caller caller) throws OperationException {
        boolean truncates =
                core.view().ineligible().flatMap(Ineligible::truncation).isPresent();
        core.submitOrThrow(new Event.FailoverRequested(request.acceptedLoss()), ERROR_PREFIX);
        if (truncates) {
            caller.progress(self + " is reloading its metadata without the diverged entries");
            acceptRemainingLoss();
        }
        caller.progress(self + " is requesting votes and missing changelog entries from the other nodes");
        core.await(view -> CoreClient.hasActiveLeader(view) || view.ineligible().isPresent(), TIMEOUT);
        View view = core.view();
        if (!CoreClient.hasActiveLeader(view)) {
            throw new OperationException(view.ineligible()
                    .map(ineligible -> self + " is still not eligible to become the leader: " + ineligible.reason())
                    .orElse("there is no leader yet: `mfsha status` shows which nodes are unreachable"));
        }
        return Outcome.of(view.leader().orElse(self) + " is the leader in epoch " + view.leaderEpoch());
    }

    /**
     * Forces the failover after the standby has been rebuilt without its diverged entries. It does not ask the operator
     * again, who has already accepted the loss of everything after the point of divergence.
     */
    private void acceptRemainingLoss() throws OperationException {
        if (!core.await(view -> view.leader().isPresent() || lossOf(view).isPresent(), RELOAD_TIMEOUT)) {
            throw new OperationException(self + " is still loading its metadata: watch `mfsha status`, and run"
                    + " `mfsha failover` again if it asks for that");
        }
        Optional<String> loss = lossOf(core.view());
        if (loss.isPresent()) {
            core.submitOrThrow(new Event.FailoverRequested(loss.get()), ERROR_PREFIX);
        }
    }

    private static Optional<String> lossOf(View view) {
        return view.ineligible().filter(Ineligible::onlyDataLoss).map(Ineligible::reason);
    }
}
