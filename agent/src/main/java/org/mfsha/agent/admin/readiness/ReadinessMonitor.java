package org.mfsha.agent.admin.readiness;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClockRules;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.status.Degradation;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.TakeoverRecord;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.storage.DurableFile;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Runs this node's readiness checks and builds its health report.
 * Thread-safe.
 */
public final class ReadinessMonitor implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ReadinessMonitor.class.getName());
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

    /** A single failed probe may be caused by a lost packet or a busy host. */
    private static final int FAILED_PROBE_THRESHOLD = 2;

    private final Cluster cluster;
    private final SettingsSync settings;
    private final Path versionFile;
    private final Supplier<Duration> voteWriteTime;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Map<String, Degradation> unreachablePorts = new ConcurrentHashMap<>();
    private final Map<String, Integer> failedProbes = new HashMap<>();
    private final Map<String, Long> nextProbes = new HashMap<>();
    private volatile long persistedVersion;

    /**
     * @param voteWriteTime how long this node takes to persist a vote
     * @throws IOException if the file with the latest known configuration version is damaged
     */
    public ReadinessMonitor(Cluster cluster, SettingsSync settings, Supplier<Duration> voteWriteTime)
            throws IOException {
        this.cluster = cluster;
        this.settings = settings;
        this.voteWriteTime = voteWriteTime;
        this.versionFile = config().local().dataPath().resolve("moosefs-config-version");
        this.persistedVersion = SettingsSync.readVersion(versionFile);
        cluster.health().configVersionExists(Math.max(persistedVersion, settings.version()));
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

    /** Starts the checks, each in its own thread because each can block. {@code sync} is empty on a witness. */
    public void start(Optional<ConfigSync> sync) {
        repeat("config-version", this::persistKnownVersion);
        if (sync.isEmpty()) {
            repeat("config-fetch", settings::catchUp);
        }
        sync.ifPresent(configSync -> {
            repeat("config-fetch", configSync::catchUp);
            repeat("config-check", configSync::checkHost);
            repeat("path-probe", this::probeStandbys);
        });
    }

    private interface Check {
        void run() throws IOException, InterruptedException;
    }

    private void repeat(String name, Check check) {
        Workers.start(name, () -> {
            String lastFailure = "";
            try {
                do {
                    try {
                        check.run();
                    } catch (IOException e) {
                        boolean repeated = lastFailure.equals(e.toString());
                        LOG.log(
                                repeated ? Level.DEBUG : Level.WARNING,
                                "background task {0} failed; retrying: {1}",
                                name,
                                e);
                        lastFailure = e.toString();
                    }
                } while (!closed.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    private void persistKnownVersion() throws IOException {
        long known = cluster.health().knownConfigVersion();
        if (known > persistedVersion) {
            DurableFile.rewrite(versionFile, List.of(Long.toString(known)));
            persistedVersion = known;
        }
    }

    private void probeStandbys() {
        for (Node standby : config().cluster().candidates()) {
            String name = standby.name();
            Optional<Inet4Address> address =
                    config().virtualIp().flatMap(virtualIp -> virtualIp.addressInSubnet(standby));
            if (name.equals(self()) || !CoreClient.isServing(cluster.view().get()) || address.isEmpty()) {
                unreachablePorts.remove(name);
                nextProbes.remove(name);
            } else if (cluster.health().current().containsKey(name)
                    // Delay the first probe after a takeover, when the host has more urgent work.
                    && BootClock.nanos() - nextProbes.computeIfAbsent(name, _ -> after(INTERVAL.multipliedBy(4)))
                            >= 0) {
                probe(name, address.get());
            }
        }
    }

    private static long after(Duration time) {
        return BootClock.nanos() + time.toNanos();
    }

    private void probe(String standby, Inet4Address address) {
        nextProbes.put(standby, after(PROBE_INTERVAL));

        try (InputStream ready = cluster.network().request(new NodeId(standby), ClientPathProbe.REQUEST, new byte[0])) {
            if (ready.read() < 0) {
                return;
            }
            Optional<String> failure = ClientPathProbe.probe(address, probedPorts());
            if (failure.isEmpty()) {
                failedProbes.remove(standby);
                unreachablePorts.remove(standby);
            } else if (failedProbes.merge(standby, 1, Integer::sum) >= FAILED_PROBE_THRESHOLD) {
                unreachablePorts.put(standby, new Degradation(standby, ProblemId.CLIENT_PATH, failure.get()));
            } else {
                nextProbes.put(standby, after(INTERVAL));
            }
        } catch (IOException e) {
            // An unreachable agent and a port that is in use are reported by other checks.
            LOG.log(Level.DEBUG, "could not probe the client ports of {0}: {1}", standby, e.getMessage());
        }
    }

    /** With several virtual IPs, the client port is reserved on all addresses, and a listener could fail a takeover. */
    private List<Integer> probedPorts() {
        MasterPorts ports = config().master().ports();
        return config().virtualIps().size() > 1
                ? List.of(ports.chunkservers())
                : List.of(ports.clients(), ports.chunkservers());
    }

    /** Handles the leader's {@link ClientPathProbe#REQUEST}. */
    public void respondToProbe(OutputStream response) throws IOException {
        Config config = config();
        Inet4Address address = config.virtualIp()
                .flatMap(virtualIp -> virtualIp.addressInSubnet(config.cluster().self()))
                .orElseThrow(() -> new IOException(self() + " has no address in the client network"));

        try {
            ClientPathProbe.respond(address, probedPorts(), config.cluster()::hasNodeAt, response);
        } catch (BindException | SocketTimeoutException e) {
            // The leader reports a lasting failure. A short one is normal after a switchover, while the firewall of the
            // former leader still holds back its replies.
            LOG.log(Level.DEBUG, "the probe of the client ports did not complete: {0}", e.getMessage());
        }
    }

    /**
     * Builds this node's health report and stores it with those of the other nodes. Does not block.
     *
     * @param termination see {@link HealthReport#termination}
     */
    public HealthReport report(Optional<ConfigSync> sync, List<String> hardwareAddresses, String termination) {
        ConfigSync.State state =
                sync.map(ConfigSync::state).orElse(new ConfigSync.State(settings.version(), 0, 0, List.of()));
        List<Degradation> found = new ArrayList<>(unreachablePorts.values());
        Duration electionTimeout = Duration.ofMillis(
                Math.max(config().timing().leaseMillis(), config().timing().detectionMillis()));
        if (!config().cluster().isExternal()) {
            ReadinessRules.slowDisk(self(), voteWriteTime.get(), electionTimeout)
                    .ifPresent(found::add);
        }
        ReadinessRules.configWarning(self(), state.warnings()).ifPresent(found::add);
        Optional<String> leader = otherLeader().filter(_ -> sync.isPresent());
        ClockRules.degradation(self(), cluster.peers().clockOffsets(config().cluster())).ifPresent(found::add);
        leader.flatMap(name -> Optional.ofNullable(cluster.health().current().get(name))
                        .flatMap(leaderReport -> ReadinessRules.drift(self(), state, name, leaderReport)))
                .ifPresent(found::add);
        var report = new HealthReport(
                persistedVersion,
                state.version(),
                state.digest(),
                state.accountsDigest(),
                hardwareAddresses,
                found,
                termination);
        cluster.health().accept(self(), report);
        return report;
    }

    /** Returns the latest leader; empty if that is this node. */
    private Optional<String> otherLeader() {
        return cluster.history().last().map(TakeoverRecord::leader).filter(name -> !name.equals(self()));
    }


    /** Returns the results that may keep this candidate from taking over. Does not block. */
    public List<Condition> conditions() {
        List<Condition> found = new ArrayList<>();
        Reason.CONFIG_OUTDATED.addTo(found, cluster.outdatedConfigReason().filter(_ -> !cluster.health().isAdoptingConfig()));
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
