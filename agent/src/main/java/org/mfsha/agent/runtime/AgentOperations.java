package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.PeerFilter;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.agent.leader.ReplayBarrier;
import org.mfsha.agent.monitoring.StatusCollector;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.operations.CrashMasterOperation;
import org.mfsha.agent.operations.FailoverManagerOperations;
import org.mfsha.agent.operations.FinishKeyRotationOperation;
import org.mfsha.agent.operations.LostChangesOperation;
import org.mfsha.agent.operations.MaintenanceOperation;
import org.mfsha.agent.operations.MemberOperation;
import org.mfsha.agent.operations.OperationRouter;
import org.mfsha.agent.operations.PauseOperation;
import org.mfsha.agent.operations.Protection;
import org.mfsha.agent.operations.ReloadOperation;
import org.mfsha.agent.operations.RestartPermitOperation;
import org.mfsha.agent.operations.RestartPermits;
import org.mfsha.agent.operations.ResumeOperation;
import org.mfsha.agent.operations.SetOperation;
import org.mfsha.agent.operations.SettingsOperation;
import org.mfsha.agent.operations.ShutdownOperation;
import org.mfsha.agent.operations.SwitchoverOperation;
import org.mfsha.agent.operations.VerifyOperation;
import org.mfsha.agent.operations.mounts.LocalMounts;
import org.mfsha.agent.operations.mounts.MountOperations;
import org.mfsha.agent.operations.settings.SettingsSync;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.storage.PeerIncarnations;

/**
 * Lists the operations that every agent offers to its clients and to other nodes. {@link CandidateOperations} adds
 * those of a candidate. Thread-safe.
 */
final class AgentOperations {
    private static final Logger LOG = System.getLogger(AgentOperations.class.getName());

    private final NodeId self;
    private final Cluster cluster;
    private final Optional<Candidate> candidate;
    private final StatusCollector status;
    private final OperationTable table = new OperationTable();
    private final OperationRouter router;
    private final SwitchoverOperation switchover;
    private final FailoverManagerOperations failoverManager;
    private final ReloadOperation reload;
    private final SetOperation set;
    private final SettingsOperation settings;
    private final RestartPermits permits;

    /**
     * Creates the operations that this node executes itself.
     *
     * @param settingsSync passes a reloaded configuration to all components
     */
    AgentOperations(Config config, Cluster cluster, LocalNode node, StatusCollector status, SettingsSync settingsSync) {
        this.self = new NodeId(config.cluster().self().name());
        this.cluster = cluster;
        this.candidate = node.candidate();
        this.status = status;
        this.router = new OperationRouter(self, cluster.network(), table);
        this.switchover = new SwitchoverOperation(
                self,
                cluster.core(),
                candidate.map(local -> local.hooks),
                cluster.history(),
                (standby, version, timeout) -> ReplayBarrier.await(cluster.network(), standby, version, timeout),
                cluster.health(),
                new Protection(cluster.view(), status::risks, cluster.stepDown()::loadTime));
        long promotionMillis = config.cluster().settleMillis() + config.value(Key.START_TIMEOUT_MILLIS);
        this.failoverManager = new FailoverManagerOperations(
                cluster.core(),
                () -> candidate.ifPresent(Candidate::pollVirtualIp),
                () -> candidate
                        .filter(local -> local.unmanagedMaster.isRunning())
                        .isPresent(),
                Duration.ofMillis(promotionMillis));
        this.reload =
                new ReloadOperation(cluster.members()::config, cluster.network().keys(), settingsSync);
        this.set = new SetOperation(cluster.members()::config, cluster.network(), reload);
        this.settings = new SettingsOperation(cluster.members()::config);
        this.permits = new RestartPermits(cluster.members()::cluster, cluster.peers());

        table.add(Api.STATUS, (_, _) -> status.collect());
        table.add(Api.HISTORY, (_, _) -> cluster.history().all());
        table.add(
                Api.VERIFICATIONS,
                (_, _) -> candidate.map(local -> local.verifications.all()).orElse(List.of()));
        table.add(Api.LOST, new LostChangesOperation(self.name(), cluster.history()));
        table.add(Api.ACKNOWLEDGE_LOSSES, (_, _) -> {
            try {
                return Outcome.of(cluster.history().acknowledgeLosses());
            } catch (IOException e) {
                throw new OperationException("could not store the acknowledgement: " + e.getMessage());
            }
        });

        table.add(Api.RELOAD, reload);
        table.add(Api.SET, set);
        table.add(
                Api.FINISH_KEY_ROTATION,
                new FinishKeyRotationOperation(
                        cluster.members()::config, cluster.network().keys()));
        failoverManager.addTo(table);
        candidate.ifPresentOrElse(
                local -> CandidateOperations.addTo(table, local, cluster, failoverManager),
                () -> table.refuseOthers(
                        "a witness has no metadata and no MooseFS configuration: run this command on a candidate"));
    }

    /**
     * Adds the operations that can be requested on any node and are routed to the node that executes them.
     *
     * @param nonMembers the nodes that send heartbeats but are not cluster members
     */
    void addRouted(
            PauseTracker pauses,
            PeerFilter peerFilter,
            PeerTable nonMembers,
            VoterTable voters,
            PeerIncarnations incarnations) {
        CoreClient core = cluster.core();
        Members members = cluster.members();

        router.add(Api.SWITCHOVER, switchover);
        router.add(Api.PAUSE, new PauseOperation(self, core));
        router.add(Api.RESUME, new ResumeOperation(self, core, pauses));
        router.add(
                Api.MAINTENANCE,
                new MaintenanceOperation(
                        members::cluster,
                        candidate.map(local -> local.maintenance),
                        candidate.map(local -> local.dissolution),
                        core,
                        switchover,
                        candidate.map(local -> local.hooks)));
        var member = new MemberOperation(
                members, peerFilter, status::risks, nonMembers, core, voters, incarnations, cluster.network()::send);
        router.add(Api.MEMBER_ADD, member);
        router.add(Api.MEMBER_REMOVE, member);
        router.add(Api.MEMBER_PREFER, member);

        router.add(Api.RESTART_PERMIT, new RestartPermitOperation(self, cluster.view(), permits, status::risks));
        router.add(
                Api.CRASH_MASTER,
                new CrashMasterOperation(
                        status::risks,
                        () -> permits.isRestartPending(BootClock.nanos()),
                        () -> candidate
                                .map(local -> local.replica.leader().lease().crashMaster())
                                .orElse(false)));
        router.add(
                Api.VERIFY,
                new VerifyOperation(
                        members::cluster,
                        candidate.map(local -> local.verifyService),
                        () -> candidate.orElseThrow().notReadyReason()));
        router.add(Api.SETTINGS, settings);
    }

    /** Adds {@code mfsha shutdown}, which runs the given action to stop the leader's agent. */
    void addShutdown(Runnable stopAgent) {
        router.add(
                Api.SHUTDOWN,
                new ShutdownOperation(
                        cluster.state(),
                        cluster.network(),
                        () -> candidate.flatMap(local -> local.replica.leader().sessions()),
                        stopAgent));
    }

    /** Adds the operations that release the locks of ended mounts, and returns the task for those of this host. */
    LocalMounts addMountOperations(KnownConnections connections) throws IOException {
        LocalMounts mounts = new MountOperations(
                        cluster.state(),
                        cluster.network(),
                        router,
                        () -> candidate.flatMap(local -> local.replica.leader().sessions()))
                .newLocalMounts(connections);
        table.add(Api.FORMER_MOUNTS, (_, _) -> mounts.former());
        return mounts;
    }

    /** Adds the handlers through which operations on other nodes reach every node. */
    void addHandlers(RequestHandlers handlers) {
        handlers.add(Requests.CHANGE_SETTING, set::changeHere);
    }

    /** Returns the operations of the control socket. */
    OperationTable table() {
        return table;
    }

    /** Returns the router, which executes the operations that other nodes forward. */
    OperationRouter router() {
        return router;
    }

    /**
     * Starts a switchover to a candidate with a higher priority in the background. It is skipped during a recovery,
     * which a second takeover would prolong, and during a planned restart, because the target may have just stepped
     * down. The core repeats the request after the next delay.
     */
    void failBack(NodeId target) {
        if (candidate
                        .flatMap(Candidate::serving)
                        .filter(serving -> serving.recovery().active())
                        .isEmpty()
                && !permits.isRestartPending(BootClock.nanos())) {
            switchover.failBack(target, () -> requireSamePriorities(target), () -> {
                Optional<String> refusal =
                        cluster.stepDown().refusal(Cause.FAILBACK, Optional.of(target), Duration.ZERO);
                if (refusal.isPresent()) {
                    throw new OperationException(refusal.get());
                }
            });
        }
    }

    /** Two nodes that each consider the other preferred would switch over to each other forever. */
    private void requireSamePriorities(NodeId target) throws OperationException, InterruptedException {
        List<String> local = cluster.members().cluster().candidates().stream()
                .map(Node::name)
                .toList();
        List<String> remote = router.call(Api.SETTINGS, settings, new Api.ReadSettings(target.name()))
                .candidates();
        if (!local.equals(remote)) {
            throw new OperationException("the order of CANDIDATES is " + local + " on this node, but " + remote + " on "
                    + target + ": make it the same with `mfsha member prefer`");
        }
    }

    /** Reloads the configuration on SIGHUP. */
    void reloadOnSignal() {
        reload.onSignal();
    }

    /** Attempts a switchover before the agent exits, so that clients do not have to wait for the lease to expire. */
    void handOver() throws InterruptedException {
        var _ = switchover.switchOverBeforeShutdown();
    }

    /** Stops serving before the agent exits, with external election. */
    void demote() {
        try {
            failoverManager.demoteBeforeShutdown();
        } catch (OperationException e) {
            LOG.log(Level.WARNING, "shutting down although mfsmaster may still be serving: {0}", e.getMessage());
        }
    }
}
