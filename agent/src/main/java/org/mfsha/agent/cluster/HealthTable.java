package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.network.messages.PeerMessage.Flag;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.core.history.Position;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Scope;

/**
 * Holds the latest health report of each node, including this one, and the latest version of the MooseFS configuration
 * that any message has mentioned. Thread-safe.
 */
public final class HealthTable {
    private record Received(HealthReport report, long atNanos) {}

    @GuardedBy("this")
    private final Map<String, Received> reports = new TreeMap<>();

    private final AtomicLong knownConfigVersion = new AtomicLong();

    private final ReportTable nodeReports = new ReportTable();
    private final VoterTable voters = new VoterTable();
    private volatile InstalledConfig installedConfig = InstalledConfig.NONE;
    private volatile boolean adoptingConfig;
    private volatile long reloadedAtNanos;

    /** Returns the peers' reports about their voter states. */
    public VoterTable voters() {
        return voters;
    }

    /** Returns the nodes' complete reports. */
    public ReportTable reports() {
        return nodeReports;
    }

    /** Stores a node's health report. */
    public synchronized void accept(String node, HealthReport report) {
        configVersionExists(Math.max(report.knownConfigVersion(), report.configVersion()));
        reports.put(node, new Received(report, BootClock.nanos()));
        notifyAll();
    }

    /** Returns the reports of the reachable nodes, by node name. */
    public synchronized Map<String, HealthReport> current() {
        Map<String, HealthReport> current = new TreeMap<>();
        reports.forEach((node, received) -> {
            if (BootClock.nanos() - received.atNanos() < PeerTable.HEARTBEAT_TIMEOUT_NANOS) {
                current.put(node, received.report());
            }
        });
        return current;
    }

    /** Returns the cluster-wide settings in the last reports of the reachable nodes, by node name. */
    public Map<String, Map<String, String>> settings() {
        Map<String, Map<String, String>> settings = new TreeMap<>();
        for (String node : current().keySet()) {
            nodeReports.latest(node).ifPresent(report -> settings.put(node, report.settingsByKey()));
        }
        return settings;
    }

    /** Returns the degradations that the reachable nodes report for the given node. */
    public List<Problem> degradationsOf(String node) {
        return current().entrySet().stream()
                .flatMap(entry -> degradations(entry.getKey(), entry.getValue()))
                .filter(degradation -> degradation.subject().equals(node))
                .toList();
    }

    /** Returns the degradations that one node reports; none if it is unreachable. */
    public List<Problem> degradationsFrom(String reporter) {
        return Stream.ofNullable(current().get(reporter))
                .flatMap(report -> degradations(reporter, report))
                .toList();
    }

    /** The flags alone determine which degradations exist. The complete report only adds their descriptions. */
    private Stream<Problem> degradations(String reporter, HealthReport report) {
        return report.flags().stream()
                .filter(flag -> flag.id().scope() == Scope.DEGRADATION)
                .flatMap(flag -> describe(reporter, flag).stream());
    }

    private List<Problem> describe(String reporter, Flag flag) {
        List<Problem> described = nodeReports.latest(reporter).stream()
                .flatMap(report -> report.problems().stream())
                .filter(problem -> flag.equals(new Flag(problem.subject(), problem.id())))
                .toList();
        if (!described.isEmpty()) {
            return described;
        }
        String summary = reporter + " has detected " + flag.id().label() + ", but its report has not arrived";
        return List.of(flag.id().problem(flag.node(), summary, "run `mfsha status` on " + reporter));
    }

    /**
     * Returns the degradations of a standby that would make it a worse leader than the current one. A configuration
     * warning of mfsmaster is left out if the leader has one too.
     */
    public List<Problem> disadvantagesOf(String standby, String leader) {
        boolean leaderWarns = degradationsOf(leader).stream().anyMatch(found -> found.id() == ProblemId.CONFIG_WARNING);
        return degradationsOf(standby).stream()
                .filter(found -> found.id() != ProblemId.CONFIG_WARNING || !leaderWarns)
                .toList();
    }

    /**
     * Returns whether a takeover by any candidate would presume the opens that the interposer lets pass early. This
     * uses each candidate's latest reports, even if it is now unreachable.
     */
    public synchronized boolean allCandidatesPresumeOpens(ClusterConfig cluster) {
        for (Node candidate : cluster.candidates()) {
            Received latest = reports.get(candidate.name());
            if (latest != null
                    && latest.report().flags().stream()
                            .anyMatch(found -> found.id() == ProblemId.STANDBY_TRACKING_INCOMPLETE)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the {@link HealthReport#finalPosition} in a node's latest report, even if it is now unreachable. */
    public synchronized Optional<Position> finalPositionOf(String node) {
        return Optional.ofNullable(reports.get(node))
                .flatMap(received -> received.report().finalPosition());
    }

    /** Returns the node whose latest report lists this hardware address, even if that node is now unreachable. */
    public synchronized Optional<String> ownerOf(String hardwareAddress) {
        return reports.entrySet().stream()
                .filter(entry -> entry.getValue().report().hardwareAddresses().contains(hardwareAddress))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /** Waits until a condition on the reports holds, and returns false on timeout. */
    public synchronized boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long deadline = BootClock.nanos() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            long leftMillis = (deadline - BootClock.nanos()) / 1_000_000;
            if (leftMillis <= 0) {
                return false;
            }
            wait(leftMillis);
        }
        return true;
    }

    /** Records that a configuration with this version exists on some node. Does not block. */
    public void configVersionExists(long version) {
        knownConfigVersion.accumulateAndGet(version, Math::max);
    }

    /** Returns the latest configuration version that is known to exist; 0 if there is none. */
    public long knownConfigVersion() {
        return knownConfigVersion.get();
    }

    /** Records the configuration with which this node's mfsmaster would start serving. */
    public void configInstalled(InstalledConfig config) {
        boolean isNewer = config.version() > installedConfig.version();
        installedConfig = config;
        configVersionExists(config.version());
        if (isNewer) {
            setAdoptingConfig(false);
        }
    }

    /** Returns the value of {@link #configInstalled}. Does not block. */
    public InstalledConfig installedConfig() {
        return installedConfig;
    }

    /** Records that this node's mfsmaster has been signalled to reload a new configuration. */
    public void configReloaded() {
        reloadedAtNanos = BootClock.nanos();
    }

    /** Returns the time since {@link #configReloaded}, or since the host's start if it was never called. */
    public Duration timeSinceReload() {
        return Duration.ofNanos(BootClock.nanos() - reloadedAtNanos);
    }

    /**
     * Records whether {@code mfsha force-new-cluster} is about to install the local files. Until then, an outdated
     * configuration does not keep this node from being elected, but it still keeps it from serving.
     */
    public synchronized void setAdoptingConfig(boolean adopting) {
        adoptingConfig = adopting;
        notifyAll();
    }

    /** Returns the value of {@link #setAdoptingConfig}. Does not block. */
    public boolean isAdoptingConfig() {
        return adoptingConfig;
    }

    /** Waits up to three seconds until {@link #isAdoptingConfig} is false. */
    public void awaitAdoptedConfig() throws InterruptedException {
        await(() -> !adoptingConfig, Duration.ofSeconds(3));
    }
}
