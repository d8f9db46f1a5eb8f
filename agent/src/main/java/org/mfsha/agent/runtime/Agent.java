package org.mfsha.agent.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.admin.doctor.Finding;
import org.mfsha.agent.admin.doctor.KernelCheck;
import org.mfsha.agent.admin.doctor.MasterConfigCheck;
import org.mfsha.agent.admin.doctor.Severity;
import org.mfsha.agent.admin.hooks.HookService;
import org.mfsha.agent.admin.hooks.HookVariable;
import org.mfsha.agent.admin.http.WebServer;
import org.mfsha.agent.admin.operations.AdoptOperation;
import org.mfsha.agent.admin.operations.FailoverManagerOperations;
import org.mfsha.agent.admin.operations.FailoverOperation;
import org.mfsha.agent.admin.operations.LostChangesOperation;
import org.mfsha.agent.admin.operations.MaintenanceOperation;
import org.mfsha.agent.admin.operations.MemberOperation;
import org.mfsha.agent.admin.operations.OperationRouter;
import org.mfsha.agent.admin.operations.PauseOperation;
import org.mfsha.agent.admin.operations.ReloadOperation;
import org.mfsha.agent.admin.operations.RestartPermitOperation;
import org.mfsha.agent.admin.operations.RestartPermits;
import org.mfsha.agent.admin.operations.ResumeOperation;
import org.mfsha.agent.admin.operations.SettingsOperation;
import org.mfsha.agent.admin.operations.SkipEntryOperation;
import org.mfsha.agent.admin.operations.SwitchoverOperation;
import org.mfsha.agent.admin.operations.VerifyOperation;
import org.mfsha.agent.admin.readiness.ClientPathProbe;
import org.mfsha.agent.admin.readiness.ReadinessMonitor;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.MessageDispatcher;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.PeerFilter;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.RecoveryTracker;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.codec.PauseNotice;
import org.mfsha.agent.cluster.codec.PeerMessage;
import org.mfsha.agent.cluster.codec.PeerMessage.RecoveryReport;
import org.mfsha.agent.cluster.codec.PeerStatus;
import org.mfsha.agent.cluster.crypto.ClusterKey;
import org.mfsha.agent.cluster.crypto.KeyException;
import org.mfsha.agent.cluster.crypto.KeyFile;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.rpc.ControlServer;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.rpc.OperationTable;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.cluster.transport.StreamLimits;
import org.mfsha.agent.cluster.transport.StreamServer;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.config.TimingConfig;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.agent.replication.ReplicaController;
import org.mfsha.agent.storage.ElectionSettings;
import org.mfsha.agent.storage.ElectionSettingsFile;
import org.mfsha.agent.storage.SessionNumber;
import org.mfsha.agent.storage.VoterStateFile;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.election.UnmanagedMasterVeto;
import org.mfsha.core.external.ExternalCoordinator;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.linux.ServiceManager;

/**
 * The mfsha daemon of one node. The constructor creates and connects all components in dependency order:
 *
 * <pre>
 * Cluster (network, event queue, shared state) --> Candidate (metadata, mfsmaster, virtual IP) --> CoreLoop --> operations, HTTP
 * </pre>
 */
public final class Agent implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Agent.class.getName());

    private static final long HEARTBEAT_MILLIS = 500;
    private static final long VIRTUAL_IP_POLL_MILLIS = 200;
    private static final long PING_MILLIS = 250;
    private static final long TRIM_MILLIS = 1_000;
    private static final Duration VIRTUAL_IP_CHECK_INTERVAL = Duration.ofSeconds(3);
    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(60);

    private final Config config;
    private final InstanceLock lock;
    private final UpgradeDetector upgradeDetector = UpgradeDetector.ofThisProcess();
    private final CountDownLatch failed = new CountDownLatch(1);
    private final ThreadFailures failures = new ThreadFailures(failed::countDown);
    private final InSyncWriter inSyncWriter;
    private final MessageDispatcher dispatcher;
    private final Cluster cluster;
    private final PauseTracker pauses;
    private final ReadinessMonitor readiness;
    private final RecoveryTracker recoveries = new RecoveryTracker();
    private final Optional<HookService> hooks;
    private final Optional<Candidate> candidate;
    private final SystemdNotifier systemd;
    private final CoreLoop core;
    private final HeartbeatBuilder heartbeat;
    private final StatusCollector status;
    private final SwitchoverOperation switchover;
    private final OperationTable operations = new OperationTable();
    private final OperationRouter router;
    private final FailoverManagerOperations failoverManagerOperations;
    private final ReloadOperation reload;
    private final WebServer web;
    private List<StreamServer> requestServers = List.of();
    private Optional<ControlServer> control = Optional.empty();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            task -> Thread.ofPlatform().daemon().name("timer").unstarted(task));

    private Agent(Config config, ClusterKey key, InstanceLock lock) throws IOException {
        this.config = config;
        this.lock = lock;
        Path dataPath = config.local().dataPath();
        Files.createDirectories(dataPath);
        var voterStateFile = new VoterStateFile(dataPath.resolve("voter-state"));
        VoterState voterState = voterStateFile.loadAtStartup(dataPath);
        this.inSyncWriter = new InSyncWriter(dataPath);
        long session = SessionNumber.next(dataPath);
        var settings = new ElectionSettings(
                config.cluster().nodes().stream().map(Node::name).toList(),
                config.timing().leaseMillis());
        ElectionSettingsChange settingsChange = checkSettingsChange(settings, voterState);

        ElectionStateMachine stateMachine = createStateMachine(voterState);
        var view = new CurrentView(stateMachine.view(BootClock.nanos()));
        this.pauses = new PauseTracker(() -> view.get().pause());
        var members = new Members(config, voterState.memberSet());
        var peerFilter = new PeerFilter(config, settings, members);
        var peers = new PeerTable();
        var connections = new KnownConnections();
        this.dispatcher = new MessageDispatcher(peers, pauses, connections, recoveries, peerFilter);
        this.cluster = new Cluster(
                members,
                new Network(members, peerFilter, key, session, dispatcher),
                peers,
                dispatcher.health(),
                new EventQueue(),
                view,
                TakeoverHistory.open(dataPath),
                failed);

        this.readiness = new ReadinessMonitor(cluster, inSyncWriter::writeTime);
        boolean isCandidate = config.cluster().self().kind() == NodeKind.CANDIDATE;
        this.candidate = isCandidate
                ? Optional.of(new Candidate(
                        config,
                        cluster,
                        connections,
                        readiness,
                        voterState.accepted().records().isEmpty()))
                : Optional.empty();
        this.hooks = candidate.map(this::createHooks);
        Optional<ReplicaController> replica = candidate.map(Candidate::replicaManager);
        this.systemd = new SystemdNotifier(ServiceManager.fromEnvironment(System.getenv()), isCandidate);
        var takeoverTimer = new TakeoverTimer();
        this.core = new CoreLoop(
                cluster.events(),
                candidate
                        .map(local -> (ElectionStateMachine) new UnmanagedMasterVeto(
                                stateMachine,
                                local.unmanagedMaster()::isRunning,
                                local.replicaManager()::isImportingInstallation))
                        .orElse(stateMachine),
                () -> replica.map(ReplicaController::status).orElse(ReplicaStatus.EMPTY),
                new ActionRunner(
                        changed -> {
                            voterStateFile.save(changed);
                            members.onEpochAccepted(changed.memberSet());
                            settingsChange.onEpochAccepted(changed.accepted().epoch());
                        },
                        cluster.network()::send,
                        replica,
                        takeoverTimer),
                latest -> {
                    takeoverTimer.observe(latest);
                    view.set(latest);
                    hooks.ifPresent(service -> service.observe(latest));
                    systemd.observe(latest);
                    inSyncWriter.observe(latest);
                },
                failed::countDown);

        this.heartbeat = new HeartbeatBuilder(
                view,
                config.cluster().self().name(),
                config.master().ports(),
                isCandidate,
                replica,
                candidate.map(Candidate::virtualIpMonitor),
                candidate.map(Candidate::maintenance),
                cluster.history());
        this.status = new StatusCollector(
                cluster,
                heartbeat,
                pauses,
                this::localProblems,
                () -> replica.flatMap(ReplicaController::meanReplyWaitMicros),
                this::recovery);
        this.switchover = new SwitchoverOperation(
                self(), cluster.core(), hooks, cluster.history(), cluster.health()::degradationsOf);
        this.router = new OperationRouter(self(), cluster.network()::request, operations);
        this.failoverManagerOperations = new FailoverManagerOperations(
                cluster.core(),
                this::pollVirtualIp,
                () -> candidate
                        .filter(local -> local.unmanagedMaster().isRunning())
                        .isPresent(),
                Duration.ofMillis(
                        config.cluster().settleMillis() + config.master().startTimeoutMillis()));
        this.reload = new ReloadOperation(members::config, this::reconfigure);
        this.web = new WebServer(config, new MetricsCollector(status, cluster, candidate, inSyncWriter)::collect);
        addRoutedOperations(peerFilter);
        addOperations();
        members.setListener(this::membersChanged);
    }

    /** Adds the operations that can be requested on any node and are routed to the node that executes them. */
    private void addRoutedOperations(PeerFilter peerFilter) {
        CoreClient client = cluster.core();
        Members members = cluster.members();
        router.add(Api.SWITCHOVER, switchover);
        router.add(Api.PAUSE, new PauseOperation(self(), client));
        router.add(Api.RESUME, new ResumeOperation(self(), client, pauses));
        router.add(
                Api.MAINTENANCE,
                new MaintenanceOperation(
                        members::cluster,
                        candidate.map(Candidate::maintenance),
                        client,
                        switchover,
                        hooks,
                        cluster.peers()::hasHotStandby));
        var member = new MemberOperation(members, peerFilter, cluster.peers(), dispatcher.nonMembers(), client);
        router.add(Api.MEMBER_ADD, member);
        router.add(Api.MEMBER_REMOVE, member);
        var permits = new RestartPermits(members::cluster, cluster.peers());
        router.add(Api.RESTART_PERMIT, new RestartPermitOperation(self(), cluster.view(), permits));
        router.add(
                Api.VERIFY,
                new VerifyOperation(members::cluster, candidate.map(Candidate::verifyService), this::notReadyReason));
        router.add(Api.SETTINGS, new SettingsOperation(members::config));
    }

    /** Adds the operations that this node executes itself. */
    private void addOperations() {
        var adopt = new AdoptOperation(
                config,
                cluster.core(),
                cluster.peers(),
                candidate.map(Candidate::unmanagedMaster),
                this::notReadyReason);
        Supplier<OptionalLong> lastChange = () -> candidate
                .map(local -> local.replicaManager().lastEntryTimeSeconds())
                .orElse(OptionalLong.empty());
        var failover = new FailoverOperation(self(), cluster.core(), lastChange);
        failoverManagerOperations.addTo(operations);
        operations.add(Api.STATUS, (_, _) -> status.collect());
        operations.add(Api.HISTORY, (_, _) -> cluster.history().all());
        operations.add(
                Api.VERIFICATIONS,
                (_, _) -> candidate.map(local -> local.verifications().all()).orElse(List.of()));
        operations.add(Api.LOST, new LostChangesOperation(self().name(), cluster.history()));
        operations.add(Api.ADOPT, (request, _) -> adopt(adopt, request.force()));
        operations.add(Api.FAILOVER_PREVIEW, (_, _) -> failover.preview());
        operations.add(Api.FAILOVER, failover);
        operations.add(Api.RELOAD, reload);
        operations.add(Api.APPLY, (_, _) -> applyConfig());
        operations.add(
                Api.SKIP_ENTRY,
                new SkipEntryOperation(
                        candidate.map(local -> local.replicaManager().rejectedEntries())));
    }

    /**
     * Runs {@code mfsha adopt}. Refuses if the MooseFS configuration files were edited after this agent read them,
     * because the unmanaged mfsmaster may have reloaded them.
     */
    private String adopt(AdoptOperation adopt, boolean force) throws OperationException {
        try {
            if (candidate.isPresent() && candidate.get().configSync().hasUnappliedEdits()) {
                throw new OperationException(
                        "could not adopt mfsmaster: the MooseFS configuration files were edited after this agent started; run `mfsha apply` first");
            }
        } catch (IOException e) {
            throw new OperationException("could not adopt mfsmaster: " + e.getMessage());
        }
        if (!config.cluster().isExternal()) {
            return adopt.run(force);
        }
        if (!force
                && candidate
                        .filter(local -> local.unmanagedMaster().isRunning())
                        .isPresent()) {
            adopt.requireNoStrandedPeers();
        }
        return failoverManagerOperations.promote();
    }

    private String applyConfig() throws OperationException {
        Candidate local = candidate.orElseThrow(() ->
                new OperationException("a witness has no MooseFS configuration: run this command on a candidate"));
        try {
            return local.configSync().apply();
        } catch (IOException e) {
            throw new OperationException(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }

    /**
     * Starts the agent.
     *
     * @throws IOException if it cannot start; the message states the cause and the remedy
     */
    public static Agent start(Config config) throws IOException {
        for (String failure : ProcessProtection.apply()) {
            LOG.log(Level.WARNING, "continuing without full process protection: {0}", failure);
        }
        checkHost(config);
        InstanceLock lock = InstanceLock.acquire(config.local().dataPath());
        try {
            ClusterKey key = KeyFile.read(config.local().keyFile());
            var agent = new Agent(config, key, lock);
            agent.run(key);
            return agent;
        } catch (KeyException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static void checkHost(Config config) throws IOException {
        if (config.cluster().self().kind() == NodeKind.CANDIDATE) {
            List<Finding> findings = new ArrayList<>(
                    KernelCheck.ofThisHost(config.local().dataPath()).findings());
            String blockers = findings.stream()
                    .filter(finding -> finding.severity() == Severity.CRITICAL)
                    .map(Finding::toMessage)
                    .collect(Collectors.joining("\n"));
            if (!blockers.isEmpty()) {
                throw new IOException(blockers);
            }
            findings.addAll(MasterConfigCheck.of(
                            config.master(), config.cluster().self().masterAddress())
                    .findings());
            findings.forEach(finding -> LOG.log(Level.WARNING, finding.toMessage()));
        }
    }

    private ElectionSettingsChange checkSettingsChange(ElectionSettings settings, VoterState voterState)
            throws IOException {
        try {
            return ElectionSettingsChange.check(
                    new ElectionSettingsFile(config.local().dataPath().resolve("election-settings")),
                    settings,
                    config.timing().driftMarginMillis(),
                    voterState,
                    Thread::sleep);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted during startup", e);
        }
    }

    private ElectionStateMachine createStateMachine(VoterState voterState) {
        Membership members = membership(config.cluster());
        Timing timing = timing(config.timing());
        long settleNanos = TimeUnit.MILLISECONDS.toNanos(config.cluster().settleMillis());
        return config.cluster().isExternal()
                ? new ExternalCoordinator(members, timing, settleNanos, voterState, BootClock.nanos())
                : new Coordinator(members, timing, voterState, inSyncWriter.latest(), BootClock.nanos());
    }

    private static Membership membership(ClusterConfig cluster) {
        Function<List<Node>, List<NodeId>> ids =
                nodes -> nodes.stream().map(node -> new NodeId(node.name())).toList();
        return new Membership(
                new NodeId(cluster.self().name()), ids.apply(cluster.candidates()), ids.apply(cluster.witnesses()));
    }

    private static Timing timing(TimingConfig config) {
        return Timing.ofMillis(
                config.leaseMillis(), config.renewMillis(), config.detectionMillis(), config.driftMarginMillis());
    }

    private HookService createHooks(Candidate local) {
        VirtualIpConfig virtualIp = config.virtualIp().orElseThrow();
        return new HookService(
                config.hooks().path(),
                Duration.ofSeconds(config.hooks().timeoutSeconds()),
                Map.of(
                        HookVariable.MFSHA_NODE,
                        self().name(),
                        HookVariable.MFSHA_VIRTUAL_IP,
                        virtualIp.address().getHostAddress(),
                        HookVariable.MFSHA_INTERFACE,
                        virtualIp.interfaceName()),
                new HookService.HookContext() {
                    @Override
                    public boolean hasHotStandby() {
                        return cluster.peers().hasHotStandby();
                    }

                    @Override
                    public Optional<Boolean> isSynchronous() {
                        return Optional.of(!cluster.view().synchronousNodes().isEmpty())
                                .filter(_ -> cluster.members().config().master().synchronous()
                                                != SynchronousStandbys.Mode.OFF
                                        && cluster.view().get().pause().isEmpty());
                    }

                    @Override
                    public boolean hasClients() {
                        return local.hasClients();
                    }

                    @Override
                    public void onStartHooksFinished() {
                        local.announce();
                    }
                });
    }

    private NodeId self() {
        return new NodeId(config.cluster().self().name());
    }

    private void run(ClusterKey key) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler(failures);
        // Determine the local log position before voting: a vote without it could elect a leader that lacks this node's
        // entries.
        if (candidate.isPresent()) {
            candidate.get().start();
            requestServers = cluster.network().listenAddresses().stream()
                    .map(local -> new StreamServer(
                            local,
                            self().name(),
                            key,
                            StreamLimits.DEFAULT,
                            source -> cluster.members().cluster().hasNodeAt(source),
                            this::handleRequest))
                    .toList();
        }
        inSyncWriter.start();
        core.start();
        hooks.ifPresent(HookService::start);
        dispatcher.setElectionListener(received -> {
            cluster.network().registerPeers(received.message());
            cluster.events().post(received);
        });
        readiness.start(candidate.map(Candidate::configSync));
        schedule(HEARTBEAT_MILLIS, this::sendHeartbeats);
        schedule(TRIM_MILLIS, HeapTrimmer.ofThisProcess()::collectIfNeeded);
        if (cluster.network().listenAddresses().size() > 1) {
            schedule(PING_MILLIS, cluster.network()::ping);
        }
        if (config.cluster().isExternal()) {
            schedule(VIRTUAL_IP_POLL_MILLIS, this::pollVirtualIp);
        }
        candidate.ifPresent(
                local -> Thread.ofPlatform().daemon().name("virtual-ip-monitor").start(() -> monitorVirtualIp(local)));
        control = Optional.of(new ControlServer(config.local().controlSocket(), operations, OPERATION_TIMEOUT));
        web.start();
        systemd.markStarted();
        SighupHandler.install(reload::onSignal);
        LOG.log(
                Level.INFO,
                "agent started on {0} as a {1}; cluster nodes: {2}",
                self(),
                config.cluster().self().kind().name().toLowerCase(Locale.ROOT),
                config.cluster().nodes());
    }

    /** Runs a task periodically and reports its exceptions, on which the executor would silently cancel the task. */
    private void schedule(long intervalMillis, Runnable task) {
        Runnable reported = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                failures.uncaughtException(Thread.currentThread(), e);
            }
        };
        var _ = timer.scheduleWithFixedDelay(reported, 0, intervalMillis, TimeUnit.MILLISECONDS);
    }

    /** Handles a request from another agent. */
    private void handleRequest(String request, InputStream body, OutputStream response) throws IOException {
        if (request.equals(ClientPathProbe.REQUEST)) {
            readiness.respondToProbe(response);
        } else if (candidate.filter(local -> local.canHandle(request)).isPresent()) {
            candidate.get().handle(request, body, response);
        } else {
            router.handle(request, body, response);
        }
    }

    private void sendHeartbeats() {
        try {
            PeerStatus now = heartbeat.build();
            PeerMessage health = readiness.report(
                    candidate.map(Candidate::configSync),
                    candidate
                            .map(local -> local.virtualIpMonitor().hardwareAddresses())
                            .orElse(List.of()),
                    candidate
                            .flatMap(local -> local.replicaManager().recentTermination())
                            .orElse(""));
            cluster.network().broadcast(_ -> health);
            Optional<PauseNotice> pause = pauses.localNotice();
            cluster.network().broadcast(settingsHash -> new PeerMessage.Heartbeat(settingsHash, now));
            pause.ifPresent(notice ->
                    cluster.network().broadcast(settingsHash -> new PeerMessage.PauseUpdate(settingsHash, notice)));
            localRecovery().ifPresent(report -> {
                recoveries.accept(report);
                cluster.network().broadcast(_ -> report);
            });
            // Not done on receipt: it writes to disk, which would block the thread that receives election messages.
            cluster.history()
                    .addSerialized(cluster.peers().reachable().stream()
                            .flatMap(peer -> peer.takeover().stream())
                            .toList());
            recoveries.recordIn(cluster.history());
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "could not send heartbeats", e); // Otherwise the periodic task would stop.
        }
    }

    private Optional<RecoveryReport> localRecovery() {
        return candidate.flatMap(local -> local.replicaManager().recovery());
    }

    /** Returns the local recovery state if this node is the leader, otherwise the leader's latest report. */
    private Optional<RecoveryStatus> recovery(String leader) {
        if (leader.equals(self().name())) {
            return localRecovery().map(RecoveryReport::status);
        }
        return cluster.history()
                .last()
                .filter(takeover -> takeover.leader().equals(leader))
                .flatMap(takeover -> recoveries.of(takeover.epoch()));
    }

    private void monitorVirtualIp(Candidate local) {
        try {
            while (failed.getCount() > 0) {
                local.virtualIpMonitor().check(failed);
                cluster.events().selfChanged();
                local.virtualIpMonitor().listen(VIRTUAL_IP_CHECK_INTERVAL, failed);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void pollVirtualIp() {
        candidate.ifPresent(local -> cluster.events()
                .post(new Event.VirtualIpObserved(local.virtualIpMonitor().isAssigned())));
    }

    /** Applies a reloaded configuration. */
    private void reconfigure(Config changed) {
        Logging.setLevel(changed.local().logLevel());
        cluster.members().reconfigure(changed);
        candidate.ifPresent(local -> local.reconfigure(cluster.members().config()));
        hooks.ifPresent(service ->
                service.reconfigure(Duration.ofSeconds(changed.hooks().timeoutSeconds())));
    }

    /**
     * Passes a membership change to the components, which need the new node addresses before they execute the next
     * action.
     */
    private void membersChanged(Config changed) {
        cluster.network().updatePeers();
        candidate.ifPresent(local -> local.replicaManager().reconfigure(changed));
        web.reconfigure(changed);
    }

    private String notReadyReason() {
        return candidate.map(local -> local.replicaManager().notReadyReason()).orElse("");
    }

    private List<Problem> localProblems() {
        return Stream.of(
                        candidate.stream().flatMap(local -> local.problems().stream()),
                        requestServers.stream()
                                .flatMap(server ->
                                        ProblemCollector.rejectedPeers(
                                                server.rejectedPeers(),
                                                cluster.members().cluster())
                                                .stream()),
                        hooks.stream().flatMap(service -> service.problems().stream()),
                        cluster.network().problems().stream(),
                        web.problems().stream(),
                        failures.problem().stream(),
                        upgradeDetector.problem().stream(),
                        cluster.members().problems().stream(),
                        inSyncWriter.problems())
                .flatMap(problems -> problems)
                .toList();
    }

    /** Waits until a fatal error requires the agent to exit. */
    public void awaitFailure() throws InterruptedException {
        failed.await();
    }

    /**
     * Gives up the leadership during an orderly shutdown, so that clients do not have to wait for the lease to expire.
     */
    private void resignBeforeShutdown() {
        try {
            if (config.cluster().isExternal()) {
                failoverManagerOperations.demoteBeforeShutdown();
            } else if (cluster.view().get().leading().isPresent() && !switchover.switchOverBeforeShutdown()) {
                LOG.log(
                        Level.WARNING,
                        cluster.isPaused()
                                ? "shutting down during a pause: mfsmaster stops too, and no node will take over; start this agent again, then run `mfsha resume` to end the pause"
                                : "shutting down without a new leader: no standby could take over");
            }
        } catch (OperationException e) {
            LOG.log(Level.WARNING, "shutting down although mfsmaster may still be serving: {0}", e.getMessage());
        }
    }

    /**
     * Stops the agent. A leader first attempts a switchover. Then mfsmaster is killed and the virtual IP is released;
     * the files are kept. The operator's hooks are notified last, when all this has happened.
     */
    @Override
    public void close() throws IOException {
        failures.shuttingDown();
        systemd.notifyStopping();
        readiness.close();
        resignBeforeShutdown();
        timer.shutdownNow();
        if (control.isPresent()) {
            control.get().close();
        }
        web.close();
        try {
            core.stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        requestServers.forEach(StreamServer::close);
        if (candidate.isPresent()) {
            candidate.get().close();
        }
        hooks.ifPresent(HookService::close);
        cluster.network().close();
        lock.close();
    }
}
