package org.mfsha.agent.admin.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.admin.hooks.HookService;
import org.mfsha.agent.admin.hooks.HookType;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.core.NodeId;

/**
 * Implements {@code mfsha maintenance}. It is executed on the affected node, which stores the state. A leader performs
 * a switchover first.
 */
public final class MaintenanceOperation implements RoutedOperation {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final String ON = "on";
    private static final String OFF = "off";

    private final Supplier<ClusterConfig> cluster;
    private final Optional<Maintenance> maintenance;
    private final CoreClient core;
    private final SwitchoverOperation switchover;
    private final Optional<HookService> hooks;
    private final BooleanSupplier hasHotStandby;

    /**
     * @param maintenance empty on a witness
     * @param hooks the operator's hooks, which can veto maintenance mode
     * @param hasHotStandby returns whether another reachable node could take over
     */
    public MaintenanceOperation(
            Supplier<ClusterConfig> cluster,
            Optional<Maintenance> maintenance,
            CoreClient core,
            SwitchoverOperation switchover,
            Optional<HookService> hooks,
            BooleanSupplier hasHotStandby) {
        this.cluster = cluster;
        this.maintenance = maintenance;
        this.core = core;
        this.switchover = switchover;
        this.hooks = hooks;
        this.hasHotStandby = hasHotStandby;
    }

    @Override
    public NodeId targetNode(Map<String, Object> arguments) throws OperationException {
        return RoutedOperation.candidate(
                cluster.get(),
                RoutedOperation.stringArgument(arguments, "node"),
                "it never becomes the leader, so maintenance mode does not apply");
    }

    @Override
    public Object onUnreachable(NodeId node, String reason) throws OperationException {
        throw new OperationException(node + " did not respond (" + reason
                + "). Maintenance mode is stored on that node: start its agent, then try again");
    }

    @Override
    public Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
        Maintenance local = maintenance.orElseThrow();
        String state = RoutedOperation.stringArgument(arguments, "state");
        try {
            return switch (state) {
                case ON -> enable(local, PauseOperation.note(arguments), progress);
                case OFF -> disable(local);
                default ->
                    throw new OperationException("invalid maintenance state '" + state + "': expected on or off");
            };
        } catch (IOException e) {
            throw new OperationException(
                    "could not persist the maintenance state, so nothing was changed: " + e.getMessage());
        }
    }

    private String enable(Maintenance local, String note, Consumer<String> progress)
            throws IOException, OperationException {
        SwitchoverOperation.runVetoHooks(
                hooks,
                HookType.BEFORE_MAINTENANCE,
                core.view().leaderEpoch(),
                "",
                "maintenance mode refused: ",
                progress);
        String switchoverResult = "";
        if (core.view().leading().isPresent()) {
            switchoverResult = switchover.switchToAnyStandby(progress) + "; ";
        }
        local.enable(note);
        core.notifySelfChanged();
        core.await(view -> !view.localStatus().hot(), TIMEOUT);
        return switchoverResult + self()
                + " is in maintenance mode: it still replicates and votes, but will not become the leader until you run `mfsha maintenance "
                + self() + " off`"
                + (hasHotStandby.getAsBoolean() || !switchoverResult.isEmpty()
                        ? ""
                        : ". There is no other hot standby: if the leader fails now, no node can take over");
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
