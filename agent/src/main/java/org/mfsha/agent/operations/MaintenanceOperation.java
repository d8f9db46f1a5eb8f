package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.hooks.HookService;
import org.mfsha.agent.hooks.HookType;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.storage.Dissolution;
import org.mfsha.node.storage.Maintenance;

/**
 * Implements {@code mfsha maintenance}. It is executed on the affected node, which stores the state. A leader performs
 * a switchover first. {@code mfsha leave} sends the same request for a dissolution, which is passed to
 * {@link DissolveOperation}.
 */
public final class MaintenanceOperation implements RoutedOperation<Api.SetMaintenance, Outcome> {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Supplier<ClusterConfig> cluster;
    private final Optional<Maintenance> maintenance;
    private final Optional<Dissolution> dissolution;
    private final CoreClient core;
    private final SwitchoverOperation switchover;
    private final Optional<HookService> hooks;

    /**
     * Creates the operation that turns this node's maintenance mode on or off.
     *
     * @param maintenance this node's stored maintenance mode; empty on a witness
     * @param dissolution this node's record of a dissolution by {@code mfsha leave --master}; empty on a witness
     * @param hooks the operator's hooks, which can veto maintenance mode
     */
    public MaintenanceOperation(
            Supplier<ClusterConfig> cluster,
            Optional<Maintenance> maintenance,
            Optional<Dissolution> dissolution,
            CoreClient core,
            SwitchoverOperation switchover,
            Optional<HookService> hooks) {
        this.cluster = cluster;
        this.maintenance = maintenance;
        this.dissolution = dissolution;
        this.core = core;
        this.switchover = switchover;
        this.hooks = hooks;
    }

    @Override
    public NodeId targetNode(Api.SetMaintenance request) throws OperationException {
        return RoutedOperation.candidate(
                cluster.get(), request.node(), "it never becomes the leader, so maintenance mode does not apply");
    }

    @Override
    public Outcome onUnreachable(NodeId node, String reason) throws OperationException {
        throw new OperationException(node + " did not respond (" + reason
                + "). Maintenance mode is stored on that node: start its agent, then try again");
    }

    @Override
    public Outcome run(Api.SetMaintenance request, Caller caller) throws OperationException, InterruptedException {
        if (request.isDissolution()) {
            return new DissolveOperation(dissolution.orElseThrow(), core).run(request, caller);
        }
        Optional<String> dissolved = dissolution.orElseThrow().blocker();
        if (dissolved.isPresent()) {
            throw new OperationException(dissolved.get());
        }
        Maintenance local = maintenance.orElseThrow();
        try {
            return Outcome.of(
                    request.enabled()
                            ? enable(
                                    local,
                                    PauseOperation.note(request.user(), caller.origin(), request.reason()),
                                    caller)
                            : disable(local));
        } catch (IOException e) {
            throw new OperationException(
                    "could not persist the maintenance state, so nothing was changed: " + e.getMessage());
        }
    }

    private String enable(Maintenance local, String note, Caller caller)
            throws IOException, OperationException, InterruptedException {
        SwitchoverOperation.runVetoHooks(
                hooks, HookType.BEFORE_MAINTENANCE, core.view().leaderEpoch(), "", "maintenance mode refused: ");
        String switchoverResult = "";
        if (core.view().leading().isPresent()) {
            try {
                switchoverResult = switchover.switchToAnyStandby(caller::progress) + "; ";
            } catch (OperationException e) {
                if (core.view().leading().isPresent() || core.view().leader().isEmpty()) {
                    throw e;
                }
                // Another node is the leader despite the error, so this one must not take the role back.
                local.enable(note);
                core.notifySelfChanged();
                throw new OperationException(self() + " is in maintenance mode, but " + e.getMessage());
            }
        }
        local.enable(note);
        core.notifySelfChanged();
        core.await(view -> !view.localStatus().hot(), TIMEOUT);
        return switchoverResult + self()
                + " is in maintenance mode: it still replicates and votes, but will "
                + "not become the leader until you run `mfsha maintenance "
                + self() + " off`";
    }

    private String disable(Maintenance local) throws IOException {
        boolean wasEnabled = local.blocker().isPresent();
        local.disable();
        core.notifySelfChanged();
        return wasEnabled
                ? self() + " has left maintenance mode and can become the leader once it is a hot standby"
                : self() + " was not in maintenance mode";
    }

    private String self() {
        return cluster.get().self().name();
    }
}
