package org.mfsha.agent.monitoring.readiness;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.network.messages.PeerMessage.Flag;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.agent.operations.settings.SettingsSync;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.CheckFailure;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.ProblemSource;
import org.mfsha.node.storage.FinalPositionFile;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.storage.VersionFiles;
import org.mfsha.node.workers.Failures;

/**
 * Runs this node's readiness checks and builds its health report.
 * Thread-safe.
 */
public final class ReadinessMonitor implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ReadinessMonitor.class.getName());
    private static final Duration INTERVAL = Duration.ofMillis(500);

    private final ClusterState cluster;
    private final KnownChunkservers chunkservers;
    private final ProblemRegistry registry;
    private final SettingsSync settings;
    private final Path versionFile;
    private final Optional<Position> finalPosition;
    private final LeaderProbe leaderProbe;
    private final ChunkserverPathMonitor chunkserverPaths = new ChunkserverPathMonitor();
    private final CheckFailure pathFailure = new CheckFailure("whether clients can reach the candidates");
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Optional<ClientPathMonitor> paths = Optional.empty();
    private volatile ProblemSample shared = new ProblemSample(List.of(), BootClock.nanos());
    private volatile long persistedVersion;

    /**
     * @param voteWriteTime how long this node takes to persist a vote
     * @throws IOException if the file with the latest known configuration version is damaged
     */
    public ReadinessMonitor(
            ClusterState cluster,
            KnownChunkservers chunkservers,
            ProblemRegistry registry,
            SettingsSync settings,
            Supplier<Duration> voteWriteTime)
            throws IOException {
        this.cluster = cluster;
        this.chunkservers = chunkservers;
        this.registry = registry;
        this.settings = settings;
        this.leaderProbe = new LeaderProbe(
                cluster,
                chunkservers,
                () -> paths.filter(ClientPathMonitor::wasUnreachable).isPresent());
        this.versionFile = config().local().dataPath().resolve(VersionFiles.MOOSEFS_CONFIG);
        this.finalPosition = new FinalPositionFile(config().local().dataPath()).read();
        this.persistedVersion = VersionFiles.read(versionFile);
        cluster.health().configVersionExists(Math.max(persistedVersion, settings.version()));
        registry.register(settings::problems);
        registry.registerSingle(leaderProbe::problem);
        registry.registerSingle(chunkserverPaths::problem);
        registry.registerSingle(pathFailure::problem);
        registry.registerImmediate(ProblemSource.of(() -> leaderProbe.finding().map(LeaderProbe.Silence::problem)));
        registry.registerImmediate(new ElectionChecks(cluster.members(), cluster.peers(), voteWriteTime));
    }

    /** Returns the component that installs the cluster-wide settings on this node. */
    public SettingsSync settings() {
        return settings;
    }

    private Config config() {
        return cluster.members().config();
    }

    private String self() {
        return config().cluster().self().name();
    }

    /** Stores the highest version of the configuration that this node has heard of, until {@link #close}. */
    public void persistConfigVersion() throws InterruptedException {
        repeat(INTERVAL, this::persistKnownVersion);
    }

    /** Tests whether the leader replies at the virtual IP, until {@link #close}. */
    public void probeLeader() throws InterruptedException {
        repeat(INTERVAL, leaderProbe::check);
    }

    /** Fetches newer settings for a witness, until {@link #close}. */
    public void fetchSettings() throws InterruptedException {
        repeat(INTERVAL, settings::catchUp);
    }

    /** Fetches a newer configuration for a candidate, until {@link #close}. */
    public void fetchConfig(ConfigSync sync) throws InterruptedException {
        repeat(INTERVAL, sync::catchUp);
    }

    /** Compares a candidate's files with the configuration in effect, until {@link #close}. */
    public void checkConfig(ConfigSync sync) throws InterruptedException {
        repeat(INTERVAL, sync::checkHost);
    }

    /** Tests whether this host reaches the chunkservers, until {@link #close}. */
    public void probeChunkservers() throws InterruptedException {
        repeat(ChunkserverPathMonitor.INTERVAL, () -> {
            chunkservers.configure(config().master().cfg());
            chunkserverPaths.check(chunkservers);
        });
    }

    /** Includes the findings of a candidate's monitor in the results. */
    public void watch(ClientPathMonitor monitor) {
        paths = Optional.of(monitor);
        registry.registerImmediate(monitor::degradations);
    }

    /** Runs the monitor that was passed to {@link #watch}, until {@link #close}. */
    public void probeClientPaths() throws InterruptedException {
        ClientPathMonitor monitor = paths.orElseThrow();
        repeat(INTERVAL, () -> {
            try {
                monitor.check();
                pathFailure.clear();
            } catch (IOException e) {
                pathFailure.failed(Failures.message(e), BootClock.nanos());
                throw e;
            }
        });
    }

    /** Starts to sample the problems that this node passes to the others; see {@link ProblemRegistry#listShared}. */
    public void shareProblems() throws InterruptedException {
        shared = new ProblemSample(List.of(), BootClock.nanos());
        repeat(INTERVAL.multipliedBy(4), () -> {
            List<Problem> found = registry.listShared();
            shared = new ProblemSample(found, BootClock.nanos());
        });
    }

    private interface Check {
        void run() throws IOException, InterruptedException;
    }

    private void repeat(Duration interval, Check check) throws InterruptedException {
        String lastFailure = "";
        do {
            try {
                check.run();
            } catch (IOException e) {
                boolean repeated = lastFailure.equals(e.toString());
                LOG.log(
                        repeated ? Level.DEBUG : Level.WARNING,
                        "background task {0} failed; retrying: {1}",
                        Thread.currentThread().getName(),
                        e);
                lastFailure = e.toString();
            }
        } while (!closed.await(interval.toMillis(), TimeUnit.MILLISECONDS));
    }

    private void persistKnownVersion() throws IOException {
        long known = cluster.health().knownConfigVersion();
        if (known > persistedVersion) {
            DurableFile.rewrite(versionFile, List.of(Long.toString(known)));
            persistedVersion = known;
        }
    }

    /**
     * The results of this node's checks.
     *
     * @param health the facts that a takeover needs; it announces no report yet
     * @param problems the problems for this node's report
     * @param silentEndpoints the leader's endpoints that do not reply
     */
    public record Results(HealthReport health, List<Problem> problems, List<String> silentEndpoints) {}

    /** Returns the latest results. Does not block. */
    public Results results(Optional<ConfigSync> sync, List<String> hardwareAddresses) {
        ConfigSync.State state =
                sync.map(ConfigSync::state).orElse(new ConfigSync.State(settings.version(), 0, 0, List.of()));
        List<Problem> found = new ArrayList<>(shared.reportedAt(self(), BootClock.nanos()));
        found.addAll(registry.listImmediate());

        var report = new HealthReport(
                persistedVersion,
                state.version(),
                state.digest(),
                state.accountsDigest(),
                hardwareAddresses,
                Flag.of(found),
                finalPosition,
                0);
        return new Results(
                report,
                found,
                leaderProbe.finding().map(LeaderProbe.Silence::endpoints).orElse(List.of()));
    }

    /** Returns the results that may keep a candidate whose log has this lineage from taking over. Does not block. */
    public List<Condition> conditions(Lineage log) {
        List<Condition> found = new ArrayList<>();
        Optional<String> outdated = cluster.outdatedConfigReason(log);
        if (outdated.isPresent() && !cluster.health().isAdoptingConfig()) {
            Reason.CONFIG_OUTDATED.addTo(found, outdated);
        }
        if (config().cluster().isExternal()) {
            Reason.RELEASE_INCOMPATIBLE.addTo(
                    found, cluster.peers().incompatibleAgents().dangerWithoutQuorum(config().cluster()));
        }
        Reason.CLOCK_WRONG.addTo(found, cluster.unsafeClockReason());
        Reason.DEGRADED.addTo(found, deferToHealthyStandby());
        return found;
    }

    /** Names a healthy hot standby if this node is degraded. */
    private Optional<String> deferToHealthyStandby() {
        if (config().cluster().isExternal() // The external failover manager ranks the nodes.
                || cluster.health().degradationsOf(self()).isEmpty()) {
            return Optional.empty();
        }
        return config().cluster().candidates().stream()
                .map(Node::name)
                .filter(name -> cluster.peers()
                                .of(new NodeId(name))
                                .filter(peer ->
                                        peer.isReachable() && peer.status().hot())
                                .isPresent()
                        && cluster.health().degradationsOf(name).isEmpty())
                .findFirst()
                .map(name -> "the node is degraded, so " + name + " would take over first");
    }

    /** Stops the checks. */
    @Override
    public void close() {
        closed.countDown();
    }
}
