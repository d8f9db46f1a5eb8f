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
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.mfsha.agent.backup.archive.ArchiveService;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.backup.verify.Verifier;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.cluster.LastServedFile;
import org.mfsha.agent.cluster.copies.CopyVerifier;
import org.mfsha.agent.hooks.HookService;
import org.mfsha.agent.hooks.HookVariable;
import org.mfsha.agent.leader.metaloggers.MetaloggerMonitor;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.monitoring.ReportedState;
import org.mfsha.agent.monitoring.readiness.ClientPathMonitor;
import org.mfsha.agent.monitoring.readiness.ClientPathResponder;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.operations.FailoverOperation;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.agent.role.ChartsSync;
import org.mfsha.agent.role.ReplicaController;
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
import org.mfsha.node.status.NodeReport.Serving;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.ProblemSource;
import org.mfsha.node.storage.BootId;
import org.mfsha.node.storage.Dissolution;
import org.mfsha.node.storage.Maintenance;
import org.mfsha.node.storage.progress.Progress;

/**
 * A candidate or a remote standby: a node that can become the leader. Groups its metadata, mfsmaster, the virtual IP
 * and the operator's hooks. {@link AgentTasks} starts and stops these components, and {@link CandidateOperations}
 * offers their operations.
 */
final class Candidate implements LocalNode, FailoverOperation.Replica {
    private static final Logger LOG = System.getLogger(Candidate.class.getName());
    private static final Duration VIRTUAL_IP_CHECK_INTERVAL = Duration.ofSeconds(3);

    private final Cluster cluster;
    private final ReadinessMonitor readiness;
    final VirtualIp virtualIp;
    final UnmanagedMaster unmanagedMaster;
    final OutdatedFilesMonitor outdatedFiles;
    private final VirtualIpMonitor virtualIpMonitor;
    final Maintenance maintenance;
    final Dissolution dissolution;
    private final TakeoverCheck takeoverCheck;
    final ReplicaController replica;
    final ConfigSync configSync;
    final ChartsSync charts;
    final VerificationLog verifications;
    final Verifier verifier;
    final VerifyService verifyService;
    final ArchiveService archiveService;
    final CopyVerifier copies;
    final MetaloggerMonitor metaloggers;
    final HookService hooks;
    private final HeartbeatBuilder heartbeat;
    final LastServedFile lastServed;

    /** Connects the components without starting them. */
    Candidate(Config config, CandidateHost host, Cluster cluster, ReadinessMonitor readiness) throws IOException {
        this.cluster = cluster;
        this.readiness = readiness;
        Path dataPath = config.local().dataPath();
        VirtualIpConfig virtualIpConfig = config.virtualIp().orElseThrow();
        this.maintenance = Maintenance.in(dataPath, config.cluster().self().name());
        this.dissolution = new Dissolution(dataPath);
        this.takeoverCheck = new TakeoverCheck(dataPath);
        this.lastServed = new LastServedFile(dataPath, BootId.read(), host.connections());
        this.unmanagedMaster = host.unmanagedMaster();
        this.virtualIp = host.virtualIp();
        this.copies = host.copies();
        MasterLauncher launcher = host.launcher();
        this.outdatedFiles = new OutdatedFilesMonitor(
                config.master().dataPath(),
                unmanagedMaster::mayImportData,
                config.cluster().isExternal());
        var clientPaths = new ClientPathMonitor(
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
        readiness.watch(clientPaths);
        registerProblemSources(cluster.problems());
    }

    private void registerProblemSources(ProblemRegistry registry) {
        registry.register(configSync::problems, verifyService::problems, archiveService::problems, hooks::problems);
        registry.register(metaloggers);
        registry.registerImmediate(ProblemSource.of(configSync::warning));
        registry.registerSingle(virtualIpMonitor::problem);
        registry.registerSingle(unmanagedMaster::problem);
        registry.registerSingle(outdatedFiles::problem);
        registry.registerSingle(replica.leader().lease()::recentTermination);
    }

    private List<Condition> conditions() {
        List<Condition> found = new ArrayList<>(virtualIpMonitor.conditions());
        Reason.DISSOLVED.addTo(found, dissolution.blocker());
        Reason.STOPPING.addTo(found, heartbeat.stopping());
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
    public Optional<Candidate> candidate() {
        return Optional.of(this);
    }

    @Override
    public void addHandlers(RequestHandlers handlers) {
        var pathResponder = new ClientPathResponder(cluster.members(), virtualIp.endpoint(), virtualIp.standbyPorts());
        handlers.addStreaming(Requests.PROBE_CLIENT_PATH, (_, replies) -> pathResponder.respondToProbe(replies))
                .addStreaming(Requests.FETCH_CHARTS, charts::send);
        handlers.add(Requests.STORE_DRAIN, drain -> {
            replica.drains().store(drain);
            return Requests.EMPTY;
        });
        replica.addHandlers(handlers);
        copies.addHandlers(handlers);
        configSync.addHandlers(handlers);
    }

    void checkTakeover() throws InterruptedException {
        takeoverCheck.repeat(() -> cluster.view().get().leading().isPresent(), cluster.failed());
    }

    void monitorVirtualIp() throws InterruptedException {
        while (cluster.failed().getCount() > 0) {
            virtualIpMonitor.check(cluster.failed());
            cluster.events().selfChanged();
            virtualIpMonitor.listen(VIRTUAL_IP_CHECK_INTERVAL, cluster.failed());
        }
    }

    @Override
    public ReportedState state() {
        return heartbeat.build();
    }

    @Override
    public ReadinessMonitor.Results checks() {
        return readiness.results(Optional.of(configSync), virtualIpMonitor.hardwareAddresses());
    }

    @Override
    public void onStopping() {
        heartbeat.onStopping();
        cluster.events().selfChanged();
    }

    /** Reports to the core whether this host has the virtual IP. */
    void pollVirtualIp() {
        cluster.events().post(new Event.VirtualIpObserved(virtualIpMonitor.isAssigned()));
    }

    /** Applies a reloaded configuration. */
    void reconfigure(Config changed) {
        replica.reconfigure(changed);
        verifyService.reconfigure(Duration.ofHours(changed.value(Key.VERIFY_HOURS)));
        archiveService.reconfigure(changed);
        hooks.reconfigure(Duration.ofSeconds(changed.value(Key.HOOK_TIMEOUT_SECONDS)));
    }

    @Override
    public String notReadyReason() {
        return replica.report().blockers().stream().map(Condition::message).collect(Collectors.joining("; "));
    }

    @Override
    public List<String> mounts() {
        return replica.report().mounts();
    }

    @Override
    public OptionalLong lastEntryTimeSeconds(long beforeVersion) {
        return replica.report().lastEntryTimeSeconds(beforeVersion);
    }

    @Override
    public long checkpointVersion() {
        return replica.report().checkpointVersion();
    }

    /** Returns the leader's part of this node's report. */
    Optional<Serving> serving() {
        return replica.report().serving().map(serving -> serving.withMetaloggers(metaloggers.statuses()));
    }

    private Optional<Position> servedPosition() {
        return replica.report().serving().map(_ -> replica.status().position());
    }

    /**
     * Lets mfsmaster save its metadata and exit, if this node is the leader and {@code mfsha leave --master} is
     * stopping its agent. Does nothing otherwise. May take minutes.
     *
     * @param onStart runs before mfsmaster is stopped
     * @return whether the node is leaving in this way. The caller must then not hand the leadership to another node
     */
    boolean stopForPlainMaster(Runnable onStart) {
        if (!isLastLeader() || cluster.peers().hasHotStandby()) {
            return false;
        }
        onStart.run();
        // No stop hooks run: this host keeps the virtual IP, and a hook could hang while it accesses MooseFS.
        hooks.abandon();
        replica.leader().saveAndStop();
        return true;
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
