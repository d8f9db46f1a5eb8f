package org.mfsha.agent.operations;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.mfsha.core.NodeId;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.PermitDecision;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Status;

/**
 * Kills the leader's mfsmaster for {@code mfsha test-failover}. The leader applies the {@link RiskRule} to its own
 * status immediately before, because the status of the requesting node can be seconds old. Thread-safe.
 */
public final class CrashMasterOperation implements RoutedOperation<Api.CrashMaster, PermitDecision> {
    private static final Logger LOG = System.getLogger(CrashMasterOperation.class.getName());

    private final Supplier<RiskRule> rules;
    private final BooleanSupplier restartPending;
    private final BooleanSupplier crash;

    /**
     * Creates the operation.
     *
     * @param rules returns the rule for this node's current status
     * @param restartPending returns whether a node has announced its restart with {@code mfsha step-down}
     * @param crash kills the serving mfsmaster, and returns whether there was one
     */
    public CrashMasterOperation(Supplier<RiskRule> rules, BooleanSupplier restartPending, BooleanSupplier crash) {
        this.rules = rules;
        this.restartPending = restartPending;
        this.crash = crash;
    }

    @Override
    public NodeId targetNode(Api.CrashMaster request) {
        Status status = rules.get().status();
        return new NodeId(status.leader().orElse(status.node()));
    }

    @Override
    public PermitDecision run(Api.CrashMaster request, Caller caller) throws OperationException {
        RiskRule rule = rules.get();
        Status status = rule.status();
        if (!status.leader().equals(Optional.of(status.node())) || status.epoch() != request.epoch()) {
            return PermitDecision.deferred(status.node() + " is not the leader in epoch " + request.epoch());
        }
        Optional<String> refusal = rule.whyCrashIsRefused();
        if (refusal.isPresent()) {
            throw new OperationException("refused, because " + refusal.get());
        }
        Optional<String> delay = rule.whyCrashMustWait();
        if (delay.isPresent()) {
            return PermitDecision.deferred(delay.get());
        }
        if (restartPending.getAsBoolean()) {
            return PermitDecision.deferred("a node has announced its restart with `mfsha step-down`");
        }
        if (request.dryRun()) {
            return PermitDecision.GRANTED;
        }
        LOG.log(Level.WARNING, "killing mfsmaster, because `mfsha test-failover` was run on {0}", caller.origin());
        if (!crash.getAsBoolean()) {
            throw new OperationException("could not kill mfsmaster, which may have just exited: check `mfsha status`");
        }
        return PermitDecision.GRANTED;
    }
}
