package org.mfsha.agent.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.mfsha.agent.config.SharedConfig;
import org.mfsha.agent.peer.PeerMessage.HealthReport;
import org.mfsha.agent.status.Degradation;
import org.mfsha.linux.BootClock;

/**
 * Holds the latest health report of each node, including this one, and the latest version of the MooseFS configuration that any
 * message has mentioned. Thread-safe.
 */
public final class HealthTable {
    private record Received(HealthReport report, long atNanos) {}

    private final Map<String, Received> reports = new TreeMap<>();
    private final AtomicLong knownConfigVersion = new AtomicLong();
    private volatile long installedConfigVersion;

    /** Stores a node's report. */
    public synchronized void accept(String node, HealthReport report) {
        configVersionExists(Math.max(report.knownConfigVersion(), report.configVersion()));
        reports.put(node, new Received(report, BootClock.nanos()));
        notifyAll();
    }

    /** The reports of the reachable nodes, by name. */
    public synchronized Map<String, HealthReport> current() {
        Map<String, HealthReport> current = new TreeMap<>();
        reports.forEach((node, received) -> {
            if (BootClock.nanos() - received.atNanos() < PeerBoard.SILENCE_NANOS) {
                current.put(node, received.report());
            }
        });
        return current;
    }

    /** What the reachable nodes report about one node. */
    public List<Degradation> degradationsOf(String node) {
        return current().values().stream()
                .flatMap(report -> report.degradations().stream())
                .filter(degradation -> degradation.node().equals(node))
                .toList();
    }

    /** The node that has ever reported an interface with this hardware address. */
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

    /** Notes that a configuration of this version has been applied somewhere. Does not block. */
    public void configVersionExists(long version) {
        knownConfigVersion.accumulateAndGet(version, Math::max);
    }

    /** The latest version that is known to exist; 0 if none has been applied. */
    public long knownConfigVersion() {
        return knownConfigVersion.get();
    }

    /** Notes the version with which an mfsmaster of this node would start serving now. */
    public void configInstalled(long version) {
        installedConfigVersion = version;
        configVersionExists(version);
    }

    /** Why this candidate must not take over; empty if it has the latest configuration. */
    public Optional<String> whyConfigIsOutdated() {
        long known = knownConfigVersion.get();
        return known <= installedConfigVersion
                ? Optional.empty()
                : Optional.of("it has yet to fetch MooseFS configuration " + SharedConfig.generation(known)
                        + " from another candidate; if none will return, update its files and run `mfsha apply` there");
    }
}
