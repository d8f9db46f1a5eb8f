package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.DeletionEnvironment;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.MessageDispatcher;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.PeerFilter;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.agent.monitoring.ConfigFileChecks;
import org.mfsha.agent.monitoring.DiskMonitor;
import org.mfsha.agent.monitoring.MetricsCollector;
import org.mfsha.agent.monitoring.ProblemCollector;
import org.mfsha.agent.monitoring.StartMonitor;
import org.mfsha.agent.monitoring.StatusCollector;
import org.mfsha.agent.monitoring.http.WebServer;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.operations.mounts.HostProbe;
import org.mfsha.agent.operations.mounts.LocalMounts;
import org.mfsha.agent.operations.settings.SettingsSync;
import org.mfsha.agent.role.LeaderController;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.agent.takeover.TakeoverTimer;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.Timing;
import org.mfsha.core.election.BlankVoterFilter;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.election.UnmanagedMasterVeto;
import org.mfsha.core.external.ExternalCoordinator;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.ServiceManager;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.Role;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.ElectionSettingsFile;
import org.mfsha.node.storage.IncarnationNumber;
import org.mfsha.node.storage.InstanceLock;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.storage.PeerIncarnations;
import org.mfsha.node.storage.VoterStateFile;
import org.mfsha.node.workers.Workers;

/**
 * The mfsha daemon of one node. The constructor creates and connects all components in dependency order:
 *
 * <pre>
 * Cluster (network, event queue, shared state) --> LocalNode (Candidate or Witness) --> CoreLoop --> operations, HTTP
 * </pre>
 *
 * <p>{@link AgentTasks} starts and stops them.
 */
public final class Agent implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Agent.class.getName());

    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(60);

    private final Config config;
    final InstanceLock lock;
    private final UpgradeDetector upgradeDetector = UpgradeDetector.ofThisProcess();
    private final CountDownLatch failed = new CountDownLatch(1);
    private final ThreadFailures failures = new ThreadFailures(failed::countDown);
    private final DiskMonitor disk;
    final InSyncWriter inSyncWriter;
    private final MessageDispatcher dispatcher;
    final Cluster cluster;
    private final KnownConnections connections = new KnownConnections();
    final ReadinessMonitor readiness;
    final LocalNode node;
    final SystemdNotifier systemd;
    final CoreLoop core;
    final HeartbeatSender heartbeats;
    private final StatusCollector status;
    final AgentOperations operations;
    final LocalMounts localMounts;
    final WebServer web;
    final RequestService requests;
    final StartMonitor nextStart;
    final HeapTrimmer heapTrimmer = HeapTrimmer.ofThisProcess();
    private final OrderlyStop stop;
    private final TaskTable tasks;
    private Optional<ControlServer> control = Optional.empty();
    final ScheduledExecutorService timer = Workers.scheduler("timer");

    private Agent(Config config, KeyRing keys, InstanceLock lock, VirtualIp.Opener virtualIp, Runnable exit)
            throws IOException, InterruptedException {
        this.config = config;
        this.lock = lock;
        Path dataPath = config.local().dataPath();
        var voterStateFile = VoterStateFile.in(dataPath);
        VoterState voterState = voterStateFile.loadAtStartup(dataPath);
        this.disk = new DiskMonitor(dataPath);
        this.inSyncWriter = new InSyncWriter(dataPath, disk);
        long incarnation = IncarnationNumber.next(dataPath);
        var settings = new ElectionSettings(
                config.cluster().voters().stream().map(Node::name).toList(), config.value(Key.LEASE_MILLIS));
        checkSettingsChange(settings, voterState);

        ElectionStateMachine stateMachine = createStateMachine(voterState);
        var view = new CurrentView(stateMachine.view(BootClock.nanos()));
        var pauses = new PauseTracker(() -> view.get().pause());
        var members = new Members(config, voterState.memberSet());
        var peerFilter = new PeerFilter(config, settings, members);
        var peers = new PeerTable();
        var incarnations = new PeerIncarnations(dataPath);
        this.dispatcher = new MessageDispatcher(peers, pauses, connections, incarnations, peerFilter);
        var network = new Network(members, peerFilter, keys, incarnation, dispatcher);
        var deletions = new DeletionProtocol(
                new DeletionEnvironment(members, view, network),
                Duration.ofMillis(config.value(Key.LEASE_MILLIS)),
                BootClock.nanos());
        dispatcher.setDeletionProtocol(deletions);
        var events = new EventQueue();
        this.cluster = new Cluster(
                members,
                network,
                peers,
                dispatcher.health(),
                events,
                view,
                TakeoverHistory.open(dataPath),
                new KnownChunkservers(),
                deletions,
                new EvictionStore(dataPath),
                new StepDown(members, network, peers, events, view),
                new ProblemRegistry(config.cluster().self().name()),
                failed);

        this.readiness = new ReadinessMonitor(
                cluster.state(),
                cluster.chunkservers(),
                cluster.problems(),
                new SettingsSync(members, cluster.health(), network, this::reconfigure),
                disk::writeTime);
        Optional<Candidate> candidate = Optional.empty();
        if (config.cluster().self().kind().hasReplica()) {
            Config current = members.config(); // The membership in the file may be outdated.
            var host = CandidateHost.open(
                    current,
                    virtualIp,
                    connections,
                    cluster.newCopyVerifier(dataPath),
                    voterState.accepted().records().isEmpty());
            candidate = Optional.of(new Candidate(current, host, cluster, readiness));
        }
        this.node = candidate.isPresent() ? candidate.get() : new Witness(config, view, readiness);
        Optional<ReplicaController> replica = candidate.map(local -> local.replica);
        this.systemd = new SystemdNotifier(
                ServiceManager.fromEnvironment(System.getenv()),
                current -> Role.of(
                        current,
                        members.cluster().self().kind(),
                        replica.filter(ReplicaController::isLoaded).isPresent()));
        this.status = new StatusCollector(
                cluster.state(),
                cluster.problems(),
                pauses,
                node::state,
                () -> node.candidate().flatMap(Candidate::serving),
                () -> replica.flatMap(local -> local.report().meanReplyWaitMicros()));
        var metrics = new MetricsCollector(
                status,
                view,
                cluster.history(),
                network,
                candidate.map(local -> local.archiveService),
                candidate.map(local -> local.verifications),
                disk);
        this.web = new WebServer(members.config(), metrics::collect);
        var takeoverTimer = new TakeoverTimer(Duration.ofMillis(config.value(Key.DETECTION_MILLIS)));
        ElectionStateMachine voter = VoterTable.isBlankVoter(members.cluster(), voterState)
                ? new BlankVoterFilter(
                        stateMachine, self(), () -> dispatcher.voters().isNew(members.cluster()))
                : stateMachine;
        this.core = new CoreLoop(
                cluster.events(),
                candidate
                        .map(local -> (ElectionStateMachine) new UnmanagedMasterVeto(
                                voter, local.unmanagedMaster::ownsVirtualIp, local.replica::isImportingInstallation))
                        .orElse(voter),
                () -> replica.map(ReplicaController::status).orElse(ReplicaStatus.EMPTY),
                new ActionRunner(
                        changed -> {
                            voterStateFile.save(changed);
                            members.onEpochAccepted(changed.memberSet());
                        },
                        cluster.network()::send,
                        replica,
                        takeoverTimer,
                        this::failBack),
                latest -> {
                    takeoverTimer.observe(latest);
                    view.set(latest);
                    view.countProtection(members.config().synchronous());
                    node.candidate().ifPresent(local -> local.hooks.observe(latest));
                    systemd.observe(latest);
                    web.observe(latest);
                    inSyncWriter.observe(latest);
                },
                failed::countDown);

        this.heartbeats = new HeartbeatSender(cluster.state(), network, node, pauses, dispatcher.voters());
        this.operations = new AgentOperations(config, cluster, node, status, readiness.settings());
        operations.addRouted(pauses, peerFilter, dispatcher.nonMembers(), dispatcher.voters(), incarnations);
        this.localMounts = operations.addMountOperations(connections);
        this.stop = new OrderlyStop(cluster.state(), network, replica, exit);
        operations.addShutdown(stop::stopWithSite);
        this.requests = new RequestService(network, requestHandlers());
        this.nextStart = new StartMonitor(config.source().file());
        members.setListener(this::membersChanged);
        registerProblemSources(cluster.problems(), pauses);
        this.tasks = AgentTasks.of(this);
    }

    private RequestHandlers requestHandlers() {
        var handlers = new RequestHandlers()
                .add(Requests.TEST_DISK, _ -> cluster.stepDown().testDisk())
                .add(Requests.MERGE_EVICTIONS, cluster.evictions()::merge)
                .add(Requests.FETCH_TAKEOVER, cluster.history()::reply)
                .add(Requests.PROBE_HOST, HostProbe::probe);
        if (node.candidate().isPresent()) {
            handlers.addStreaming(Requests.OPERATION, operations.router()::executeForwarded);
            handlers.add(Requests.STOP_WITH_SITE, request -> {
                if (!request.dryRun()) {
                    stop.stopWithSite();
                }
                return Requests.EMPTY;
            });
        }
        operations.addHandlers(handlers);
        node.addHandlers(handlers);
        return handlers;
    }

    /**
     * Starts the agent.
     *
     * @param exit closes the agent and ends the process, for {@code mfsha shutdown}
     * @throws IOException if it cannot start; the message states the cause and the remedy
     */
    public static Agent start(Config config, VirtualIp.Opener virtualIp, Runnable exit)
            throws IOException, InterruptedException {
        InstanceLock lock = InstanceLock.acquire(config.local().dataPath());
        try {
            var keys = new KeyRing(KeyFile.read(config.local().keyFile()));
            PendingAdoption.of(config).keepAddresses(ImportPermit.of(config));
            var agent = new Agent(config, keys, lock, virtualIp, exit);
            agent.run();
            return agent;
        } catch (KeyException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void checkSettingsChange(ElectionSettings settings, VoterState voterState)
            throws IOException, InterruptedException {
        ElectionSettingsChange.check(
                ElectionSettingsFile.in(config.local().dataPath()),
                settings,
                TimeUnit.NANOSECONDS.toMillis(timing(config).marginNanos()),
                voterState,
                config.cluster().isExternal(),
                Thread::sleep);
    }

    private ElectionStateMachine createStateMachine(VoterState voterState) {
        Membership members = membership(config.cluster());
        Timing timing = timing(config);
        long settleNanos = TimeUnit.MILLISECONDS.toNanos(config.cluster().settleMillis());
        return config.cluster().isExternal()
                ? new ExternalCoordinator(members, timing, settleNanos, voterState, BootClock.nanos())
                : new Coordinator(members, timing, voterState, inSyncWriter.latest(), BootClock.nanos());
    }

    private static Membership membership(ClusterConfig cluster) {
        Function<NodeKind, List<NodeId>> ids = kind -> cluster.nodes(kind).stream()
                .map(node -> new NodeId(node.name()))
                .toList();
        return new Membership(
                new NodeId(cluster.self().name()),
                ids.apply(NodeKind.CANDIDATE),
                ids.apply(NodeKind.WITNESS),
                ids.apply(NodeKind.REMOTE));
    }

    private static Timing timing(Config config) {
        return Timing.ofLease(config.value(Key.LEASE_MILLIS), config.value(Key.DETECTION_MILLIS));
    }

    private NodeId self() {
        return new NodeId(config.cluster().self().name());
    }

    private void run() throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler(failures);
        tasks.start();
        LOG.log(
                Level.INFO,
                "agent started on {0} as a {1}; cluster nodes: {2}",
                self(),
                config.cluster().self().kind().label(),
                config.cluster().nodes());
    }

    void startInSyncWriter() {
        inSyncWriter.start(stored -> cluster.events().post(new Event.InSyncStored(stored)));
    }

    /** Passes the other nodes' messages to the core from now on. */
    void joinElection() {
        configureFailback(config);
        dispatcher.setElectionListener(event -> {
            if (event instanceof Event.Received received) {
                cluster.network().registerPeers(received.message());
            }
            cluster.events().post(event);
        });
    }

    void resetLostHosts() throws InterruptedException {
        new LostHostReset(config.master().ports().chunkservers())
                .run(cluster.members(), cluster.peers(), cluster.chunkservers(), failed, connections);
    }

    void openControlSocket() throws IOException {
        control = Optional.of(new ControlServer(config.local().controlSocket(), operations.table(), OPERATION_TIMEOUT));
    }

    void closeControlSocket() throws IOException {
        control.orElseThrow().close();
    }

    /** Applies a reloaded configuration. */
    private void reconfigure(Config changed) {
        Logging.setLevel(changed.value(Key.LOG_LEVEL));
        cluster.members().reconfigure(changed);
        node.candidate().ifPresent(local -> local.reconfigure(cluster.members().config()));
        configureFailback(changed);
    }

    private void configureFailback(Config current) {
        cluster.events()
                .post(new Event.FailbackConfigured(TimeUnit.SECONDS.toNanos(current.value(Key.FAILBACK_SECONDS))));
    }

    private void failBack(NodeId target) {
        operations.failBack(target);
    }

    /**
     * Passes a membership change to the components, which need the new node addresses before they execute the next
     * action.
     */
    private void membersChanged(Config changed) {
        cluster.network().updatePeers();
        node.candidate().ifPresent(local -> local.replica.reconfigure(changed));
        web.reconfigure(changed);
    }

    private void registerProblemSources(ProblemRegistry registry, PauseTracker pauses) {
        registry.registerSingle(() -> pauses.problem(cluster.health().reports()));
        registry.register(() -> ProblemCollector.mismatchedPeers(cluster.peers().mismatchedPeers()));
        registry.register(cluster.history()::problems);
        registry.register(new ConfigFileChecks(cluster.members()::config, Path.of("/")));
        registry.register(() -> ProblemCollector.rejectedPeers(
                cluster.network().health().rejectedPeers(), cluster.members().cluster()));
        registry.register(cluster.network()::problems);
        registry.register(cluster.members()::problems);
        registry.register(() ->
                cluster.peers().incompatibleAgents().problems(cluster.members().cluster()));
        registry.register(web::problems);
        registry.register(() -> dispatcher
                .voters()
                .problems(cluster.members().cluster(), cluster.view().get().voterState()));
        registry.register(disk::problems);
        registry.registerSingle(failures::problem);
        registry.registerSingle(upgradeDetector::problem);
        registry.register(nextStart);
        if (node.candidate().isPresent()) {
            registry.register(() -> ProblemCollector.rejectedPeers(
                    requests.rejectedPeers(), cluster.members().cluster()));
        }
    }

    ProblemRegistry problems() {
        return cluster.problems();
    }

    /** Waits until a fatal error requires the agent to exit. */
    public void awaitFailure() throws InterruptedException {
        failed.await();
    }

    /**
     * Stops the agent. A leader first attempts a switchover. Then mfsmaster is killed and the virtual IP is released;
     * the files are kept. The operator's hooks are notified last, when all this has happened.
     */
    @Override
    public void close() {
        failures.shuttingDown();
        tasks.close();
    }

    /** Hands the leadership over, unless {@code mfsha leave --master} is stopping this agent. */
    void endLeadership() throws InterruptedException {
        Runnable extendTimeout = () -> systemd.extendTimeout(LeaderController.SAVE_TIMEOUT.plusMinutes(1));
        if (!node.candidate()
                .map(local -> local.stopForPlainMaster(extendTimeout))
                .orElse(false)) {
            handOver();
        }
    }

    private void handOver() throws InterruptedException {
        // This is checked before the switchover, because the successor's first list of connections is incomplete.
        boolean hasChunkserver =
                LocalChunkserver.exists(connections, config.master().ports().chunkservers());
        boolean external = config.cluster().isExternal();
        if (!external) {
            node.onStopping();
            timer.execute(heartbeats::send);
        }
        Workers.Task resign = external ? operations::demote : () -> stop.run(operations::handOver);
        resign.run();
        if (hasChunkserver && LocalChunkserver.awaitDispensable(cluster.view(), status::collect)) {
            resign.run(); // The other nodes' roles may have changed meanwhile.
        }
    }
}
