package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.agent.backup.archive.ArchiveService;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.backup.verify.Verifier;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.cluster.copies.CopyVerifier;
import org.mfsha.agent.hooks.HookService;
import org.mfsha.agent.hooks.HookVariable;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.leader.metaloggers.MetaloggerMonitor;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.monitoring.readiness.ClientPathMonitor;
import org.mfsha.agent.monitoring.readiness.ClientPathResponder;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.RequestHandlers.StreamingHandler;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.requests.Requests.ControlLine;
import org.mfsha.agent.network.transport.RejectedPeer;
import org.mfsha.agent.network.transport.StreamServer;
import org.mfsha.agent.operations.AdoptOperation;
import org.mfsha.agent.operations.FailoverManagerOperations;
import org.mfsha.agent.operations.NewClusterOperation;
import org.mfsha.agent.operations.SkipEntryOperation;
import org.mfsha.agent.operations.mounts.HostProbe;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.agent.role.ChartsSync;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.role.ReplicaReport;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.upkeep.OutdatedFilesMonitor;
import org.mfsha.agent.takeover.TakeoverCheck;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.agent.vip.VirtualIpMonitor;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.status.NodeReport.Serving;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.ProblemSource;
import org.mfsha.node.storage.Dissolution;
import org.mfsha.node.storage.Maintenance;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * A candidate or a remote standby: a node that can become the leader. Groups its metadata, mfsmaster, the virtual IP
 * and the operator's hooks.
 */
final class Candidate implements LocalNode {
    private static final Logger LOG = System.getLogger(Candidate.class.getName());
    private static final Duration VIRTUAL_IP_CHECK_INTERVAL = Duration.ofSeconds(3);

    private final Config config;
    private final Cluster cluster;
    private final ReadinessMonitor readiness;
    private final VirtualIp virtualIp;
    private final ClientPathMonitor clientPaths;
    private final UnmanagedMaster unmanagedMaster;
    private final OutdatedFilesMonitor outdatedFiles;
    private final VirtualIpMonitor virtualIpMonitor;
    private final Maintenance maintenance;
    private final Dissolution dissolution;
    private final TakeoverCheck takeoverCheck;
    private final ReplicaController replica;
    private final ConfigSync configSync;
    private final ChartsSync charts;
    private final VerificationLog verifications;
    private final Verifier verifier;
    private final VerifyService verifyService;
    private final ArchiveService archiveService;
    private final CopyVerifier copies;
    private final MetaloggerMonitor metaloggers;
    private final HookService hooks;
    private final HeartbeatBuilder heartbeat;
    private volatile List<StreamServer> requestServers = List.of();

    /** Connects the components without starting them. */
    Candidate(Config config, CandidateHost host, Cluster cluster, ReadinessMonitor readiness) throws IOException {
        this.config = config;
        this.cluster = cluster;
        this.readiness = readiness;
        Path dataPath = config.local().dataPath();
        VirtualIpConfig virtualIpConfig = config.virtualIp().orElseThrow();
        this.maintenance = Maintenance.in(dataPath, config.cluster().self().name());
        this.dissolution = new Dissolution(dataPath);
        this.takeoverCheck = new TakeoverCheck(dataPath);
        this.unmanagedMaster = host.unmanagedMaster();
        this.virtualIp = host.virtualIp();
        this.copies = host.copies();
        MasterLauncher launcher = host.launcher();
        this.outdatedFiles = new OutdatedFilesMonitor(
                config.master().dataPath(),
                unmanagedMaster::mayImportData,
                config.cluster().isExternal());
        this.clientPaths = new ClientPathMonitor(
                cluster.members(),
                cluster.health(),
                cluster.view(),
                cluster.network(),
                cluster.stepDown(),
                virtualIp.endpoint(),
                virtualIp.connections());
        this.virtualIpMonitor = new VirtualIpMonitor(
                config.virtualIps(),
                virtualIp,
                launcher::nodeAddress,
                cluster.members(),
                cluster.peers(),
                cluster.health(),
                () -> leaseUntil(cluster),
                Duration.ofMillis(config.value(Key.LEASE_MILLIS)),
                unmanagedMaster::isRunning);
        this.replica = cluster.newReplicaController(config, host, this::conditions);
        this.configSync = new ConfigSync(
                cluster.state(),
                cluster.network(),
                cluster.events(),
                readiness.settings(),
                launcher,
                replica.report()::lineage,
                replica::reloadMaster);
        this.charts = new ChartsSync(
                cluster.members(), cluster.view(), cluster.network(), launcher, replica, unmanagedMaster);
        this.verifications = VerificationLog.open(dataPath.resolve("verifications.jsonl"));
        var progress = new Progress();
        this.verifier = new Verifier(host.store(), launcher, progress, replica.downloadLimit());
        this.verifyService = new VerifyService(
                replica, verifier::verify, verifications, Duration.ofHours(config.value(Key.VERIFY_HOURS)), progress);
        this.archiveService = new ArchiveService(replica, host.store(), config);
        this.metaloggers = new MetaloggerMonitor(
                cluster.members(),
                cluster.health(),
                new InetSocketAddress(
                        virtualIpConfig.address(), config.master().ports().metaloggers()),
                this::servedPosition);
        this.hooks = new HookService(
                config.value(Key.HOOKS_PATH),
                Duration.ofSeconds(config.value(Key.HOOK_TIMEOUT_SECONDS)),
                Map.of(
                        HookVariable.MFSHA_NODE,
                        config.cluster().self().name(),
                        HookVariable.MFSHA_VIRTUAL_IP,
                        virtualIpConfig.address().getHostAddress(),
                        HookVariable.MFSHA_INTERFACE,
                        virtualIpConfig.interfaceName()),
                new ClusterHookContext());
        this.heartbeat = new HeartbeatBuilder(
                cluster.view(),
                config.cluster().self().name(),
                config.master().ports(),
                () -> cluster.members().cluster().self().kind(),
                Optional.of(replica),
                Optional.of(virtualIpMonitor),
                Optional.of(maintenance),
                dissolution::blocker);
        registerProblemSources(cluster.problems());
    }

    private void registerProblemSources(ProblemRegistry registry) {
        registry.register(configSync::problems, verifyService::problems, archiveService::problems, hooks::problems);
        registry.register(this::rejectedPeers, metaloggers);
        registry.registerImmediate(ProblemSource.of(configSync::warning));
        registry.registerSingle(virtualIpMonitor::problem);
        registry.registerSingle(unmanagedMaster::problem);
        registry.registerSingle(outdatedFiles::problem);
        registry.registerSingle(replica.leader().lease()::recentTermination);
    }

    private List<Condition> conditions() {
        List<Condition> found = new ArrayList<>(virtualIpMonitor.conditions());
        Reason.DISSOLVED.addTo(found, dissolution.blocker());
        Reason.MAINTENANCE.addTo(found, maintenance.blocker());
        Reason.ISOLATED.addTo(found, cluster.network().isolationReason());
        takeoverCheck.condition().ifPresent(found::add);
        found.addAll(readiness.conditions(replica.report().lineage()));
        return found;
    }

    /**
     * Returns the expiry of this node's lease, or 0. Also valid with external election: the node that receives the
     * virtual IP next waits until this node has stopped serving.
     */
    private static long leaseUntil(Cluster cluster) {
        return cluster.view().get().leaseUntil().orElse(0L);
    }

    @Override
    public void start(StreamingHandler<ControlLine, ControlLine> operations) throws IOException, InterruptedException {
        verifier.deleteStaleWorkDirs();
        charts.update(); // Before the first standby, which may take over at once.
        outdatedFiles.start();
        replica.start();
        verifyService.start();
        archiveService.start();
        var pathResponder = new ClientPathResponder(cluster.members(), virtualIp.endpoint(), virtualIp.standbyPorts());
        var handlers = new RequestHandlers()
                .addStreaming(Requests.OPERATION, operations)
                .add(Requests.TEST_DISK, _ -> cluster.stepDown().testDisk())
                .add(Requests.MERGE_EVICTIONS, cluster.evictions()::merge)
                .add(Requests.PROBE_HOST, HostProbe::probe)
                .addStreaming(Requests.PROBE_CLIENT_PATH, (_, replies) -> pathResponder.respondToProbe(replies))
                .addStreaming(Requests.FETCH_CHARTS, charts::send);
        replica.addHandlers(handlers);
        copies.addHandlers(handlers, cluster.failed());
        configSync.addHandlers(handlers);
        requestServers = cluster.network().serve(handlers);
    }

    @Override
    public void startBackgroundTasks() {
        hooks.start();
        copies.start(cluster.failed());
        takeoverCheck.start(() -> cluster.view().get().leading().isPresent(), cluster.failed());
        Workers.startOptional("charts", Workers.Priority.NORMAL, () -> charts.run(cluster.failed()));
        Workers.startOptional("metaloggers", Workers.Priority.NORMAL, () -> metaloggers.run(cluster.failed()));
        readiness.start(Optional.of(configSync));
        readiness.watch(clientPaths);
        Workers.startOptional("virtual-ip-monitor", Workers.Priority.INHERITED, this::monitorVirtualIp);
    }

    private void monitorVirtualIp() throws InterruptedException {
        while (cluster.failed().getCount() > 0) {
            virtualIpMonitor.check(cluster.failed());
            cluster.events().selfChanged();
            virtualIpMonitor.listen(VIRTUAL_IP_CHECK_INTERVAL, cluster.failed());
        }
    }

    @Override
    public void addOperations(OperationTable operations, FailoverManagerOperations failoverManager) {
        operations.add(
                Api.ADOPT,
                new AdoptOperation(
                        config,
                        cluster.members(),
                        cluster.core(),
                        cluster.peers(),
                        unmanagedMaster,
                        outdatedFiles,
                        replica.report()::blockers,
                        configSync,
                        failoverManager));
        operations.add(Api.APPLY, (request, _) -> applyConfig(request));
        var newCluster = new NewClusterOperation(
                cluster.members(),
                cluster.peers(),
                cluster.health(),
                cluster.core(),
                configSync,
                () -> lastEntryTimeSeconds(Long.MAX_VALUE),
                this::mounts);
        operations.add(Api.NEW_CLUSTER_PREVIEW, (_, _) -> newCluster.preview());
        operations.add(Api.NEW_CLUSTER, newCluster);
        operations.add(Api.REINIT, (request, _) -> replica.reinit().start(request.dryRun()));
        operations.add(Api.REINIT_STATE, (_, _) -> replica.reinit().state());
        operations.add(Api.ROLLBACK_PREVIEW, (_, _) -> replica.rollback().preview());
        operations.add(Api.ROLLBACK, (request, _) -> replica.rollback().start(request));
        operations.add(Api.ROLLBACK_STATE, (_, _) -> replica.rollback().state());
        var skip = new SkipEntryOperation(replica.rejectedEntries());
        operations.add(Api.SKIP_ENTRY, skip);
        operations.add(Api.SKIP_NEXT_ENTRY, skip::skipNext);
    }

    private String applyConfig(Api.Apply request) throws OperationException, InterruptedException {
        try {
            return configSync.apply(request);
        } catch (IOException e) {
            throw new OperationException(Failures.message(e));
        }
    }

    @Override
    public HeartbeatBuilder.State state() {
        return heartbeat.build();
    }

    @Override
    public ReadinessMonitor.Results checks() {
        return readiness.results(Optional.of(configSync), virtualIpMonitor.hardwareAddresses());
    }

    @Override
    public void observe(Coordinator.View view) {
        hooks.observe(view);
    }

    @Override
    public void pollVirtualIp() {
        cluster.events().post(new Event.VirtualIpObserved(virtualIpMonitor.isAssigned()));
    }

    @Override
    public void reconfigure(Config changed) {
        replica.reconfigure(changed);
        verifyService.reconfigure(Duration.ofHours(changed.value(Key.VERIFY_HOURS)));
        archiveService.reconfigure(changed);
        hooks.reconfigure(Duration.ofSeconds(changed.value(Key.HOOK_TIMEOUT_SECONDS)));
    }

    @Override
    public void membersChanged(Config changed) {
        replica.reconfigure(changed);
    }

    ReplicaController replica() {
        return replica;
    }

    /** Returns the unmanaged mfsmaster, which served on this host before mfsha was set up. */
    UnmanagedMaster unmanagedMaster() {
        return unmanagedMaster;
    }

    private List<Problem> rejectedPeers() {
        List<RejectedPeer> rejected = requestServers.stream()
                .flatMap(server -> server.rejectedPeers().stream())
                .toList();
        return ProblemCollector.rejectedPeers(rejected, cluster.members().cluster());
    }

    @Override
    public String notReadyReason() {
        return replica.report().blockers().stream().map(Condition::message).collect(Collectors.joining("; "));
    }

    @Override
    public boolean hasUnmanagedMaster() {
        return unmanagedMaster.isRunning();
    }

    @Override
    public Optional<ReplicaReport> report() {
        return Optional.of(replica.report());
    }

    @Override
    public Optional<Serving> serving() {
        return replica.report().serving().map(serving -> serving.withMetaloggers(metaloggers.statuses()));
    }

    private Optional<Position> servedPosition() {
        return replica.report().serving().map(_ -> replica.status().position());
    }

    @Override
    public Optional<List<KnownMetalogger>> metaloggers() {
        return Optional.of(metaloggers.known());
    }

    @Override
    public Optional<ArchiveStatus> archiveStatus() {
        return archiveService.status();
    }

    @Override
    public Optional<VerificationLog> verifications() {
        return Optional.of(verifications);
    }

    @Override
    public Optional<VerifyService> verifyService() {
        return Optional.of(verifyService);
    }

    @Override
    public Optional<Maintenance> maintenance() {
        return Optional.of(maintenance);
    }

    @Override
    public Optional<Dissolution> dissolution() {
        return Optional.of(dissolution);
    }

    @Override
    public boolean stopForPlainMaster(Runnable onStart) {
        if (!isLastLeader() || cluster.peers().hasHotStandby()) {
            return false;
        }
        onStart.run();
        // No stop hooks run: this host keeps the virtual IP, and a hook could hang while it accesses MooseFS.
        hooks.abandon();
        replica.leader().saveAndStop();
        return true;
    }

    @Override
    public boolean crashMaster() {
        return replica.leader().lease().crashMaster();
    }

    @Override
    public Optional<MasterSessions> sessions() {
        return replica.leader().sessions();
    }

    private boolean isLastLeader() {
        Coordinator.View view = cluster.view().get();
        try {
            return view.leading().isPresent() && dissolution.lastLeaderEpoch().equals(Optional.of(view.leaderEpoch()));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not check whether this node is leaving the cluster: {0}", e.getMessage());
            return false;
        }
    }

    @Override
    public Optional<HookService> hooks() {
        return Optional.of(hooks);
    }

    /** Kills mfsmaster and releases the virtual IP. The operator's hooks are notified last. */
    @Override
    public void close() throws IOException {
        requestServers.forEach(StreamServer::close);
        verifyService.close();
        archiveService.close();
        outdatedFiles.close();
        replica.close();
        virtualIp.close();
        hooks.close();
    }

    /** Gives the hook service access to the state of this node and the cluster. */
    private final class ClusterHookContext implements HookService.HookContext {
        @Override
        public boolean hasHotStandby() {
            return cluster.peers().hasHotStandby();
        }

        @Override
        public Optional<Boolean> isSynchronous() {
            boolean enabled = cluster.members().config().synchronous() != SynchronousStandbys.Mode.OFF;
            return enabled && !cluster.view().isPaused()
                    ? Optional.of(!cluster.view().synchronousNodes().isEmpty())
                    : Optional.empty();
        }

        @Override
        public boolean hasClients() {
            try {
                return virtualIp.connections().recentlyEstablished().stream()
                        .anyMatch(connection ->
                                !Host.local().hasAddress(connection.client().getAddress()));
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not list the TCP connections of this host: {0}", e.getMessage());
                return true; // Assume there are clients, so that no action is triggered.
            }
        }

        @Override
        public void onStartHooksFinished() {
            virtualIp.announcements().announce(); // It may only now have become reachable for clients.
        }
    }
}
