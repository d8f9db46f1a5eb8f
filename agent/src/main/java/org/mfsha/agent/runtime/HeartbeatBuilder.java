package org.mfsha.agent.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.monitoring.ReportedState;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.vip.VirtualIpMonitor;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.LogComparison.Verdict.Ineligible;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Role;
import org.mfsha.node.storage.Maintenance;

/** Builds the status that this node sends to its peers in heartbeats. Thread-safe. */
final class HeartbeatBuilder {
    /** Reported between the moment at which the replica becomes ready and the core's next sample of its status. */
    private static final String BECOMING_READY = "the standby is becoming ready";

    private final CurrentView view;
    private final Supplier<NodeKind> kind;
    private final Optional<ReplicaController> replica;
    private final Optional<VirtualIpMonitor> virtualIpMonitor;
    private final Optional<Maintenance> maintenance;
    private final Supplier<Optional<String>> dissolved;
    private final String self;
    private final MasterPorts ports;
    private volatile Optional<String> stopping = Optional.empty();

    /**
     * Creates the builder of the status that this node reports in its heartbeats.
     *
     * @param view the core's current view, updated by the core thread
     * @param self this node's name
     * @param ports the ports on which this node's mfsmaster listens when it serves
     * @param kind supplies this node's kind, which changes if a new cluster is forced on a remote standby
     * @param dissolved supplies the explanation if another node has dissolved the cluster
     */
    HeartbeatBuilder(
            CurrentView view,
            String self,
            MasterPorts ports,
            Supplier<NodeKind> kind,
            Optional<ReplicaController> replica,
            Optional<VirtualIpMonitor> virtualIpMonitor,
            Optional<Maintenance> maintenance,
            Supplier<Optional<String>> dissolved) {
        this.view = view;
        this.self = self;
        this.ports = ports;
        this.kind = kind;
        this.replica = replica;
        this.virtualIpMonitor = virtualIpMonitor;
        this.maintenance = maintenance;
        this.dissolved = dissolved;
    }

    void onStopping() {
        stopping = Optional.of("its agent is stopping");
    }

    /** Returns the reason not to take over that {@link #onStopping} has set. */
    Optional<String> stopping() {
        return stopping;
    }

    ReportedState build() {
        Coordinator.View current = view.get();
        long now = BootClock.nanos();
        Role role = Role.of(
                current, kind.get(), replica.filter(ReplicaController::isLoaded).isPresent());
        // A dissolved node does not report its maintenance mode. The status would advise the operator
        // to end that mode, which does not help in a dissolved cluster.
        Optional<String> maintenanceReason =
                dissolved.get().isPresent() ? Optional.empty() : maintenance.flatMap(Maintenance::blocker);
        boolean inMaintenance =
                maintenanceReason.isPresent() && current.leading().isEmpty() && role != Role.SUPERSEDED;
        boolean mayTakeOver = kind.get() == NodeKind.CANDIDATE && role != Role.SUPERSEDED;
        Optional<String> ineligible = mayTakeOver ? ineligibleReason(current) : Optional.empty();
        // Until a new leader's first heartbeat, a standby is eligible although it has yet to catch up.
        // One whose log is in doubt would wait for the leader's host.
        boolean settled = current.leader().isEmpty()
                || (current.localStatus().caughtUp()
                        && current.localStatus().doubt().isEmpty());
        boolean hot = mayTakeOver
                && current.localStatus().hot()
                && settled
                && ineligible.isEmpty()
                && stopping.isEmpty()
                && dissolved.get().isEmpty();
        List<Condition> blockers = blockers(maintenanceReason, ineligible);
        if (mayTakeOver && !hot && blockers.isEmpty() && current.leading().isEmpty()) {
            blockers.add(new Condition(Reason.CATCHING_UP, BECOMING_READY));
        }
        var status = new PeerStatus(
                inMaintenance ? Role.MAINTENANCE : role,
                current.leader().isPresent() ? current.leaderEpoch() : 0,
                current.localStatus().position(),
                current.localStatus().metadataId(),
                current.voterState().accepted().records().isEmpty()
                        && replica.map(ReplicaController::isBlank).orElse(true),
                hot,
                virtualIpMonitor.map(VirtualIpMonitor::isAssignedWithLink).orElse(false),
                virtualIpMonitor.map(VirtualIpMonitor::hardwareAddress).orElse(""),
                replica.map(local -> local.report().masterVersion()).orElse(""),
                ports,
                System.currentTimeMillis(),
                current.leaseUntil()
                        .map(until -> Math.max(0, until - now) / 1_000_000)
                        .orElse(0L),
                replica.map(local -> local.report()
                                .unreplayedBefore(
                                        current.localStatus().position().version()))
                        .orElse(0L),
                blockers.isEmpty() ? "" : RecordJson.label(blockers.getFirst().reason()));
        return new ReportedState(
                status, blockers.stream().map(Condition::message).collect(Collectors.joining("; ")));
    }

    /** Returns the maintenance mode, if it is on, and the most important other reason not to take over. */
    private List<Condition> blockers(Optional<String> maintenanceReason, Optional<String> ineligible) {
        List<Condition> found = new ArrayList<>();
        Reason.DISSOLVED.addTo(found, dissolved.get());
        Reason.STOPPING.addTo(found, stopping);
        if (!found.isEmpty()) {
            return found; // No other reason is listed, because its remedy would mislead the operator.
        }
        Reason.MAINTENANCE.addTo(found, maintenanceReason);
        replica.stream()
                .flatMap(local -> local.report().blockers().stream())
                .filter(blocker -> blocker.reason() != Reason.MAINTENANCE)
                .findFirst()
                .ifPresentOrElse(found::add, () -> Reason.ENTRIES_MISSING.addTo(found, ineligible));
        return found;
    }

    /** Returns the reason why this node would not be elected even though its mfsmaster is ready. */
    private Optional<String> ineligibleReason(Coordinator.View current) {
        if (current.ineligible().isPresent()) {
            return current.ineligible().map(this::format);
        }
        // A leader that is alone can still switch over to this node. The status reports that state for the cluster.
        boolean isLeaderAlone = current.leader().isPresent()
                && current.inSync().synchronous()
                && !current.inSync().hasSynchronousStandby();
        return isLeaderAlone || current.inSync().mayContain(new NodeId(self))
                ? Optional.empty()
                : Optional.of("the node may be missing changelog entries; nodes that have all entries: "
                        + current.inSync().names());
    }

    private String format(Ineligible ineligible) {
        return ineligible.reason()
                + (ineligible.canBeForced()
                        ? " (or run `mfsha failover` on " + self + " to accept the data loss)"
                        : "");
    }
}
