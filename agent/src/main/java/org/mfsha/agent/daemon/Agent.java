package org.mfsha.agent.daemon;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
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
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.ElectionPeers;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.History;
import org.mfsha.agent.cluster.Inbox;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PauseBoard;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.cluster.RecoveryTracker;
import org.mfsha.agent.cluster.ViewBoard;
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.config.TimingConfig;
import org.mfsha.agent.control.ControlServer;
import org.mfsha.agent.control.Verb;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.doctor.ClusterChecks;
import org.mfsha.agent.doctor.Finding;
import org.mfsha.agent.doctor.KernelCheck;
import org.mfsha.agent.doctor.MasterSettings;
import org.mfsha.agent.doctor.Severity;
import org.mfsha.agent.hooks.HookDuty;
import org.mfsha.agent.hooks.HookVariable;
import org.mfsha.agent.http.WebServer;
import org.mfsha.agent.operations.AdoptVerb;
import org.mfsha.agent.operations.ClusterVerb;
import org.mfsha.agent.operations.ElectorVerbs;
import org.mfsha.agent.operations.FailoverVerb;
import org.mfsha.agent.operations.LeaveVerb;
import org.mfsha.agent.operations.Leaves;
import org.mfsha.agent.operations.LostVerb;
import org.mfsha.agent.operations.MaintenanceVerb;
import org.mfsha.agent.operations.MemberVerb;
import org.mfsha.agent.operations.PauseVerb;
import org.mfsha.agent.operations.Relay;
import org.mfsha.agent.operations.ReloadVerb;
import org.mfsha.agent.operations.ResumeVerb;
import org.mfsha.agent.operations.SettingsVerb;
import org.mfsha.agent.operations.SkipEntryOperation;
import org.mfsha.agent.operations.Switchover;
import org.mfsha.agent.operations.VerifyVerb;
import org.mfsha.agent.peer.PauseNotice;
import org.mfsha.agent.peer.PeerMessage;
import org.mfsha.agent.peer.PeerMessage.RecoveryReport;
import org.mfsha.agent.peer.PeerStatus;
import org.mfsha.agent.readiness.ClientPathProbe;
import org.mfsha.agent.readiness.ReadinessMonitor;
import org.mfsha.agent.replica.ReplicaManager;
import org.mfsha.agent.security.ClusterKey;
import org.mfsha.agent.security.KeyException;
import org.mfsha.agent.security.KeyFile;
import org.mfsha.agent.status.RecordJson;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.agent.store.BallotFile;
import org.mfsha.agent.store.ElectionSettings;
import org.mfsha.agent.store.ElectionSettingsFile;
import org.mfsha.agent.store.SessionNumber;
import org.mfsha.agent.transport.StreamLimits;
import org.mfsha.agent.transport.StreamServer;
import org.mfsha.agent.verify.VerificationLog;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Decider;
import org.mfsha.core.external.ExternalCoordinator;
import org.mfsha.core.protocol.Action.Ballot;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Report;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.linux.ServiceManager;

/**
 * The daemon of one node. The constructor makes everything, each part after those that it needs:
 *
 * <pre>
 * Cluster (network, queue of events, what is known) --> Candidate (data, mfsmaster, address) --> CoreLoop --> operations, HTTP
 * </pre>
 */
public final class Agent implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Agent.class.getName());

    private static final long HEARTBEAT_MILLIS = 500;
    private static final long ADDRESS_MILLIS = 200;
    private static final long PING_MILLIS = 250;
    private static final long TRIM_MILLIS = 1_000;
    private static final Duration ADDRESS_LOOK = Duration.ofSeconds(3);
    private static final Duration OPERATION_LIMIT = Duration.ofSeconds(60);

    private final Config config;
    private final InstanceLock lock;
    private final Installation installation = Installation.ofThisProcess();
    private final CountDownLatch failed = new CountDownLatch(1);
    private final ThreadFailures failures = new ThreadFailures(failed::countDown);
    private final VoterMemory memory;
    private final Inbox inbox;
    private final Cluster cluster;
    private final PauseBoard pauses;
    private final ReadinessMonitor readiness;
    private final RecoveryTracker recoveries = new RecoveryTracker();
    private final Optional<HookDuty> hooks;
    private final Optional<Candidate> candidate;
    private final Supervision supervision;
    private final CoreLoop core;
    private final Heartbeat heartbeat;
    private final StatusBoard status;
    private final Switchover switchover;
    private final Relay relay;
    private final ElectorVerbs electorVerbs;
    private final ReloadVerb reload;
    private final WebServer web;
    private List<StreamServer> requests = List.of();
    private Optional<ControlServer> control = Optional.empty();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            task -> Thread.ofPlatform().daemon().name("timer").unstarted(task));

    private Agent(Config config, ClusterKey key, InstanceLock lock) throws IOException {
        this.config = config;
        this.lock = lock;
        Path dataPath = config.local().dataPath();
        Files.createDirectories(dataPath);
        var ballots = new BallotFile(dataPath.resolve("ballot"));
        Ballot ballot = ballots.atStart(dataPath);
        this.memory = new VoterMemory(dataPath);
        long session = SessionNumber.next(dataPath);
        var settings = new ElectionSettings(
                config.cluster().nodes().stream().map(Node::name).toList(),
                config.timing().leaseMillis());
        ElectionSettingsChange admission = admission(settings, ballot);

        Decider elected = decider(ballot);
        var view = new ViewBoard(elected.view(BootClock.nanos()));
        this.pauses = new PauseBoard(() -> view.get().pause());
        var members = new Members(config, ballot.roster());
        var rules = new ElectionPeers(config, settings, members);
        var peers = new PeerBoard();
        var connections = new KnownConnections();
        this.inbox = new Inbox(peers, pauses, connections, recoveries, rules);
        this.cluster = new Cluster(
                members,
                new Network(members, rules, key, session, inbox),
                peers,
                inbox.health(),
                new EventQueue(),
                view,
                History.open(dataPath),
                failed);

        this.readiness = new ReadinessMonitor(cluster, memory::writeTime);
        boolean leads = config.cluster().self().kind() == NodeKind.CANDIDATE;
        this.candidate = leads
                ? Optional.of(new Candidate(
                        config,
                        cluster,
                        connections,
                        readiness,
                        ballot.accepted().records().isEmpty()))
                : Optional.empty();
        this.hooks = candidate.map(this::hooks);
        Optional<ReplicaManager> replica = candidate.map(Candidate::replicaManager);
        this.supervision = new Supervision(ServiceManager.in(System.getenv()), leads);
        var clock = new ElectionClock();
        this.core = new CoreLoop(
                cluster.events(),
                candidate
                        .map(own -> (Decider) new ExistingMasterDecider(
                                elected, own.existingMaster()::serves, own.replicaManager()::isLoadingAnInstallation))
                        .orElse(elected),
                () -> replica.map(ReplicaManager::report).orElse(Report.EMPTY),
                new ActionRunner(
                        changed -> {
                            if (replica.isPresent() && leadsIn(changed)) {
                                // The epoch begins where this node's data ends, after a power cut too.
                                replica.get().secure();
                            }
                            ballots.save(changed);
                            members.follow(changed.roster());
                            admission.accepted(changed.accepted().epoch());
                        },
                        cluster.network()::send,
                        replica,
                        clock),
                seen -> {
                    clock.observe(seen);
                    view.set(seen);
                    hooks.ifPresent(duty -> duty.observe(seen));
                    supervision.observe(seen);
                    memory.observe(seen);
                },
                failed::countDown);

        this.heartbeat = new Heartbeat(
                view,
                config.cluster().self().name(),
                config.master().ports(),
                leads,
                replica,
                candidate.map(Candidate::addressWatch),
                candidate.map(Candidate::maintenance),
                cluster.history());
        this.status = new StatusBoard(
                cluster,
                heartbeat,
                pauses,
                this::ownProblems,
                () -> replica.flatMap(ReplicaManager::waitMicros),
                this::recovery);
        this.switchover =
                new Switchover(self(), cluster.core(), hooks, cluster.history(), cluster.health()::degradationsOf);
        this.relay = new Relay(self(), cluster.network()::ask, clusterVerbs(rules));
        this.electorVerbs = new ElectorVerbs(
                cluster.core(),
                this::lookForAddress,
                () -> candidate.filter(own -> own.existingMaster().serves()).isPresent(),
                Duration.ofMillis(
                        config.cluster().settleMillis() + config.master().startDeadlineMillis()));
        this.reload = new ReloadVerb(members::config, this::reconfigure);
        this.web = new WebServer(config, new Figures(status, cluster, candidate, memory)::now);
        members.tell(this::membersChanged);
    }

    /** What one node of the cluster does, wherever it is asked for, by name. */
    private Map<String, ClusterVerb> clusterVerbs(ElectionPeers rules) {
        CoreClient client = cluster.core();
        Members members = cluster.members();
        return Map.ofEntries(
                Map.entry("switchover", switchover),
                Map.entry("pause", new PauseVerb(self(), client)),
                Map.entry("resume", new ResumeVerb(self(), client, pauses)),
                Map.entry(
                        "maintenance",
                        new MaintenanceVerb(
                                members::cluster,
                                candidate.map(Candidate::maintenance),
                                client,
                                switchover,
                                hooks,
                                cluster.peers()::isSomebodyHot)),
                Map.entry("member", new MemberVerb(members, rules, cluster.peers(), inbox.strangers(), client)),
                Map.entry(
                        "leave", new LeaveVerb(self(), cluster.view(), new Leaves(members::cluster, cluster.peers()))),
                Map.entry(
                        "verify",
                        new VerifyVerb(members::cluster, candidate.map(Candidate::verifyDuty), this::whyNotHot)),
                Map.entry(ClusterChecks.SETTINGS, new SettingsVerb(members::config)));
    }

    /** Everything that this host's administrator can ask for, by name. */
    private Map<String, Verb> verbs() {
        var adopt = new AdoptVerb(
                config, cluster.core(), cluster.peers(), candidate.map(Candidate::existingMaster), this::whyNotHot);
        Supplier<OptionalLong> lastChange = () ->
                candidate.map(own -> own.replicaManager().lastChangeSeconds()).orElse(OptionalLong.empty());
        Map<String, Verb> verbs = new HashMap<>(relay.verbs());
        verbs.putAll(electorVerbs.verbs());
        verbs.put("status", _ -> RecordJson.toMap(status.now()));
        verbs.put("history", _ -> told(cluster.history().all()));
        verbs.put(
                "verifications",
                _ -> told(candidate
                        .map(Candidate::verifications)
                        .map(VerificationLog::all)
                        .orElse(List.of())));
        verbs.put("lost", new LostVerb(self().name(), cluster.history())::run);
        verbs.put("adopt", arguments -> adopt(adopt, arguments));
        verbs.put("failover", new FailoverVerb(self(), cluster.core(), lastChange));
        verbs.put("reload", reload);
        verbs.put("apply", _ -> applyConfig());
        verbs.put(
                "skip-entry",
                new SkipEntryOperation(candidate.map(own -> own.replicaManager().rejectedEntries())));
        return verbs;
    }

    /** The unmanaged master may have reloaded files that were edited after this agent had read them. */
    private String adopt(AdoptVerb adopt, Map<String, Object> arguments) throws VerbException {
        try {
            if (candidate.isPresent() && candidate.get().configSync().hasUnappliedEdits()) {
                throw new VerbException("not adopted: MooseFS's configuration files were edited after this agent had"
                        + " started; run `mfsha apply` first");
            }
        } catch (IOException e) {
            throw new VerbException("not adopted: " + e.getMessage());
        }
        boolean force = Boolean.TRUE.equals(arguments.get("force"));
        if (!config.cluster().isExternal()) {
            return adopt.run(force);
        }
        if (!force && candidate.filter(own -> own.existingMaster().serves()).isPresent()) {
            adopt.requireNoStrandedPeers();
        }
        return electorVerbs.promote();
    }

    private String applyConfig() throws VerbException {
        Candidate own = candidate.orElseThrow(
                () -> new VerbException("a witness has no MooseFS configuration: run this on a candidate"));
        try {
            return own.configSync().apply();
        } catch (IOException e) {
            throw new VerbException(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }

    private static List<Map<String, Object>> told(List<? extends Record> records) {
        return records.stream().map(RecordJson::toMap).toList();
    }

    /**
     * Starts the daemon.
     *
     * @throws IOException when it cannot start; the message says why and what to do
     */
    public static Agent start(Config config) throws IOException {
        for (String refused : ProcessProtection.apply()) {
            LOG.log(Level.WARNING, "going on without full protection: {0}", refused);
        }
        checkHost(config);
        InstanceLock lock = InstanceLock.take(config.local().dataPath());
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
            String obstacles = findings.stream()
                    .filter(finding -> finding.severity() == Severity.CRITICAL)
                    .map(Finding::sentence)
                    .collect(Collectors.joining("\n"));
            if (!obstacles.isEmpty()) {
                throw new IOException(obstacles);
            }
            findings.addAll(
                    MasterSettings.of(config.master(), config.cluster().self().masterAddress())
                            .findings());
            findings.forEach(finding -> LOG.log(Level.WARNING, finding.sentence()));
        }
    }

    private ElectionSettingsChange admission(ElectionSettings settings, Ballot ballot) throws IOException {
        try {
            return ElectionSettingsChange.ask(
                    new ElectionSettingsFile(config.local().dataPath().resolve("electorate")),
                    settings,
                    config.timing().driftMarginMillis(),
                    ballot,
                    Thread::sleep);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted at the start", e);
        }
    }

    private Decider decider(Ballot ballot) {
        Membership members = membership(config.cluster());
        Timing timing = timing(config.timing());
        long settleNanos = TimeUnit.MILLISECONDS.toNanos(config.cluster().settleMillis());
        return config.cluster().isExternal()
                ? new ExternalCoordinator(members, timing, settleNanos, ballot, BootClock.nanos())
                : new Coordinator(members, timing, ballot, memory.latest(), BootClock.nanos());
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

    private HookDuty hooks(Candidate own) {
        AddressConfig shared = config.address().orElseThrow();
        return new HookDuty(
                config.hooks().path(),
                Duration.ofSeconds(config.hooks().limitSeconds()),
                Map.of(
                        HookVariable.MFSHA_NODE,
                        self().name(),
                        HookVariable.MFSHA_SHARED_ADDRESS,
                        shared.address().getHostAddress(),
                        HookVariable.MFSHA_INTERFACE,
                        shared.interfaceName()),
                new HookDuty.Surroundings() {
                    @Override
                    public boolean isSomebodyHot() {
                        return cluster.peers().isSomebodyHot();
                    }

                    @Override
                    public Optional<Boolean> isSynchronous() {
                        return Optional.of(!cluster.view().synchronous().isEmpty())
                                .filter(_ -> cluster.members().config().master().synchronous()
                                                != SynchronousStandbys.Mode.OFF
                                        && cluster.view().get().pause().isEmpty());
                    }

                    @Override
                    public boolean isSomebodyConnected() {
                        return own.isSomebodyConnected();
                    }

                    @Override
                    public void started() {
                        own.announce();
                    }
                });
    }

    private NodeId self() {
        return new NodeId(config.cluster().self().name());
    }

    private boolean leadsIn(Ballot ballot) {
        return ballot.accepted()
                .last()
                .filter(last -> last.leader().equals(self()))
                .isPresent();
    }

    private void run(ClusterKey key) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler(failures);
        // What this node has comes first: a vote without it would let the others lead without it.
        if (candidate.isPresent()) {
            candidate.get().start();
            requests = cluster.network().listening().stream()
                    .map(own -> new StreamServer(
                            own,
                            self().name(),
                            key,
                            StreamLimits.DEFAULT,
                            source -> cluster.members().cluster().hasNodeAt(source),
                            this::answer))
                    .toList();
        }
        memory.start();
        core.start();
        hooks.ifPresent(HookDuty::start);
        inbox.decisionsGoTo(received -> {
            cluster.network().meet(received.message());
            cluster.events().post(received);
        });
        readiness.start(candidate.map(Candidate::configSync));
        every(HEARTBEAT_MILLIS, this::tellOthers);
        every(TRIM_MILLIS, HeapTrim.ofThisProcess()::look);
        if (cluster.network().listening().size() > 1) {
            every(PING_MILLIS, cluster.network()::ping);
        }
        if (config.cluster().isExternal()) {
            every(ADDRESS_MILLIS, this::lookForAddress);
        }
        candidate.ifPresent(
                own -> Thread.ofPlatform().daemon().name("address-watch").start(() -> watchAddress(own)));
        control = Optional.of(new ControlServer(config.local().controlSocket(), verbs(), OPERATION_LIMIT));
        web.start();
        supervision.complete();
        HangUp.means(reload::onSignal);
        LOG.log(
                Level.INFO,
                "{0} is up: {1} of {2}",
                self(),
                config.cluster().self().kind().name().toLowerCase(Locale.ROOT),
                config.cluster().nodes());
    }

    /** An executor would silently cancel a task that throws. */
    private void every(long intervalMillis, Runnable task) {
        Runnable reported = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                failures.uncaughtException(Thread.currentThread(), e);
            }
        };
        var _ = timer.scheduleWithFixedDelay(reported, 0, intervalMillis, TimeUnit.MILLISECONDS);
    }

    /** What another agent asks for. */
    private void answer(String request, InputStream body, OutputStream response) throws IOException {
        if (request.equals(ClientPathProbe.REQUEST)) {
            readiness.respondToProbe(response);
        } else if (candidate.filter(own -> own.knows(request)).isPresent()) {
            candidate.get().answer(request, body, response);
        } else {
            relay.answer(request, body, response);
        }
    }

    private void tellOthers() {
        try {
            PeerStatus now = heartbeat.now();
            PeerMessage health = readiness.report(
                    candidate.map(Candidate::configSync),
                    candidate.map(own -> own.addressWatch().hardwareAddresses()).orElse(List.of()),
                    candidate
                            .flatMap(own -> own.replicaManager().recentTermination())
                            .orElse(""));
            cluster.network().broadcast(_ -> health);
            Optional<PauseNotice> pause = pauses.own();
            cluster.network().broadcast(rules -> new PeerMessage.Heartbeat(rules, now));
            pause.ifPresent(notice -> cluster.network().broadcast(rules -> new PeerMessage.PauseNews(rules, notice)));
            ownRecovery().ifPresent(report -> {
                recoveries.accept(report);
                cluster.network().broadcast(_ -> report);
            });
            // Not where it arrives: it goes to the disk, and decisions come the same way.
            cluster.history()
                    .addTold(cluster.peers().reachable().stream()
                            .flatMap(peer -> peer.takeover().stream())
                            .toList());
            recoveries.recordIn(cluster.history());
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "cannot tell the others", e); // The timer would end silently otherwise.
        }
    }

    private Optional<RecoveryReport> ownRecovery() {
        return candidate.flatMap(own -> own.replicaManager().recovery());
    }

    /** The current state if this node is the leader, otherwise the leader's latest report. */
    private Optional<RecoveryStatus> recovery(String leader) {
        if (leader.equals(self().name())) {
            return ownRecovery().map(RecoveryReport::status);
        }
        return cluster.history()
                .last()
                .filter(takeover -> takeover.leader().equals(leader))
                .flatMap(takeover -> recoveries.of(takeover.epoch()));
    }

    private void watchAddress(Candidate own) {
        try {
            while (failed.getCount() > 0) {
                own.addressWatch().look(failed);
                cluster.events().selfChanged();
                own.addressWatch().listen(ADDRESS_LOOK, failed);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void lookForAddress() {
        candidate.ifPresent(own ->
                cluster.events().post(new Event.AddressSeen(own.addressWatch().isHere())));
    }

    /** An administrator has changed the configuration. */
    private void reconfigure(Config changed) {
        Logging.setLevel(changed.local().logLevel());
        cluster.members().reconfigure(changed);
        candidate.ifPresent(own -> own.reconfigure(cluster.members().config()));
        hooks.ifPresent(
                duty -> duty.reconfigure(Duration.ofSeconds(changed.hooks().limitSeconds())));
    }

    /** The list of nodes has changed; whoever is told what to do next must know where they are. */
    private void membersChanged(Config changed) {
        cluster.network().reachMembers();
        candidate.ifPresent(own -> own.replicaManager().reconfigure(changed));
        web.reach(changed);
    }

    private String whyNotHot() {
        return candidate.map(own -> own.replicaManager().whyNotHot()).orElse("");
    }

    private List<String> ownProblems() {
        return Stream.of(
                        candidate.stream().flatMap(own -> own.problems().stream()),
                        requests.stream()
                                .flatMap(server ->
                                        Problems.strangers(
                                                server.strangers(),
                                                cluster.members().cluster())
                                                .stream()),
                        hooks.stream().flatMap(duty -> duty.problems().stream()),
                        cluster.network().problems().stream(),
                        web.problems().stream(),
                        failures.problem().stream(),
                        installation.problem().stream(),
                        cluster.members().problems().stream(),
                        memory.problems())
                .flatMap(problems -> problems)
                .toList();
    }

    /** Waits until the daemon must end because it cannot go on. */
    public void awaitFailure() throws InterruptedException {
        failed.await();
    }

    /** A leader that ends in good order does not make its clients wait for its lease to run out. */
    private void handOver() {
        try {
            if (config.cluster().isExternal()) {
                electorVerbs.demoteBeforeTheEnd();
            } else if (cluster.view().get().leading().isPresent() && !switchover.handOverBeforeTheEnd()) {
                LOG.log(
                        Level.WARNING,
                        cluster.isPaused()
                                ? "ending in a pause: mfsmaster ends too, and nobody takes over. Start this agent again;"
                                        + " then `mfsha resume` ends the pause"
                                : "ending without a successor: no standby could take over");
            }
        } catch (VerbException e) {
            LOG.log(Level.WARNING, "ending while mfsmaster may serve: {0}", e.getMessage());
        }
    }

    /**
     * Stops: hands over if it leads, mfsmaster is killed, the shared address given up, the files stay. The administrator's
     * hooks learn it last, when it is true.
     */
    @Override
    public void close() throws IOException {
        failures.shuttingDown();
        supervision.ending();
        readiness.close();
        handOver();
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
        requests.forEach(StreamServer::close);
        if (candidate.isPresent()) {
            candidate.get().close();
        }
        hooks.ifPresent(HookDuty::close);
        cluster.network().close();
        lock.close();
    }
}
