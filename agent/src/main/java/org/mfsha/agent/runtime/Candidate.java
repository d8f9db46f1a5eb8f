package org.mfsha.agent.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.agent.admin.operations.Maintenance;
import org.mfsha.agent.admin.readiness.ConfigSync;
import org.mfsha.agent.admin.readiness.ReadinessMonitor;
import org.mfsha.agent.backup.archive.ArchiveService;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.backup.verify.Verifier;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.replication.ReplicaController;
import org.mfsha.agent.replication.UnmanagedMaster;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.ReplicaDirStore;
import org.mfsha.agent.storage.progress.Progress;

/** Groups the components that exist on a candidate but not on a witness: the metadata, mfsmaster and the virtual IP. */
final class Candidate implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Candidate.class.getName());

    private final VirtualIp virtualIp;
    private final UnmanagedMaster unmanagedMaster;
    private final VirtualIpMonitor virtualIpMonitor;
    private final Maintenance maintenance;
    private final ReplicaController replica;
    private final ConfigSync configSync;
    private final VerificationLog verifications;
    private final VerifyService verifyService;
    private final ArchiveService archiveService;

    /**
     * Creates the components without starting them, and cleans up after the previous agent process.
     *
     * @param connections the known client connections of the leader
     * @param newMember whether this node has never accepted an epoch
     */
    Candidate(
            Config config, Cluster cluster, KnownConnections connections, ReadinessMonitor readiness, boolean newMember)
            throws IOException {
        Path dataPath = config.local().dataPath();
        VirtualIpConfig virtualIpConfig = config.virtualIp().orElseThrow();
        this.virtualIp = VirtualIp.open(virtualIpConfig, config.master().ports(), connections);
        this.maintenance = Maintenance.open(
                dataPath.resolve("maintenance"), config.cluster().self().name());
        this.unmanagedMaster = new UnmanagedMaster(config);
        var launcher = new MasterLauncher(
                config, dataPath.resolve("run"), unmanagedMaster::isRunning, MasterLauncher.Kernel.ofThisHost());
        this.virtualIpMonitor = new VirtualIpMonitor(
                virtualIpConfig,
                virtualIp,
                launcher::nodeAddress,
                cluster.peers(),
                cluster.health(),
                () -> leaseUntil(cluster),
                Duration.ofMillis(config.timing().leaseMillis()),
                unmanagedMaster);
        var store = new ReplicaDirStore(dataPath, launcher.ownership());
        unmanagedMaster.detect(store, newMember);
        cleanUpPreviousRun(launcher);
        this.replica = new ReplicaController(
                config,
                store,
                launcher,
                virtualIp,
                connections,
                unmanagedMaster,
                cluster,
                () -> maintenance
                        .blocker()
                        .or(virtualIpMonitor::blocker)
                        .or(() -> isolationReason(cluster))
                        .or(readiness::blocker));
        this.configSync = new ConfigSync(cluster, launcher, replicaManager()::reloadMaster);
        this.verifications = VerificationLog.open(dataPath.resolve("verifications.jsonl"));
        var progress = new Progress();
        var verifier = new Verifier(store, launcher, progress);
        verifier.deleteStaleWorkDirs();
        this.verifyService = new VerifyService(
                replicaManager(),
                verifier::verify,
                verifications,
                Duration.ofHours(config.master().verifyHours()),
                progress);
        this.archiveService = new ArchiveService(replicaManager(), store, config.archive());
    }

    /** Returns whether another host has a connection to the virtual IP on this node. */
    boolean hasClients() {
        try {
            return virtualIp.established().stream()
                    .anyMatch(connection ->
                            !Host.local().hasAddress(connection.client().getAddress()));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not list the TCP connections of this host: {0}", e.getMessage());
            return true; // Assume there are clients, so that no action is triggered.
        }
    }

    /** Announces the virtual IP again, because it may only now have become reachable for clients. */
    void announce() {
        virtualIp.announce();
    }

    /**
     * Returns a reason not to take over if this node appears to be cut off from the client network. Applies only until
     * two seconds after the last heartbeat of a leader whose link is up: a node that clients may not reach is better
     * than no leader, or than a leader that they certainly cannot reach.
     */
    private static Optional<String> isolationReason(Cluster cluster) {
        return cluster.network().isolationReason().filter(_ -> cluster.peers().hasLeaderWithVirtualIp());
    }

    /**
     * Returns the expiry of this node's lease, or 0. Also valid with external election: the node that receives the
     * virtual IP next waits until this node has stopped serving.
     */
    private static long leaseUntil(Cluster cluster) {
        return cluster.view().get().leaseUntil().orElse(0L);
    }

    /**
     * Cleans up after a crash. If only the agent died, its guard may still run for a moment. If both died, the virtual
     * IP may still be on the interface.
     */
    private static void cleanUpPreviousRun(MasterLauncher launcher) throws IOException {
        try {
            launcher.awaitOrphanExit();
            launcher.removeStaleVirtualIp();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted during startup", e);
        }
    }

    /** Starts the components. Returns when the state of the local metadata is known. */
    void start() throws IOException {
        replicaManager().start();
        verifyService.start();
        archiveService.start();
    }

    /** Returns whether {@link #handle} handles the named request from another agent. */
    boolean canHandle(String request) {
        return replica.canHandle(request) || ConfigSync.REQUESTS.contains(request);
    }

    /** Handles a request from another agent. */
    void handle(String request, InputStream body, OutputStream response) throws IOException {
        if (replica.canHandle(request)) {
            replica.handle(request, body, response);
        } else {
            configSync.handle(request, body, response);
        }
    }

    ConfigSync configSync() {
        return configSync;
    }

    void reconfigure(Config changed) {
        replicaManager().reconfigure(changed);
        verifyService.reconfigure(Duration.ofHours(changed.master().verifyHours()));
        archiveService.reconfigure(changed.archive());
    }

    ReplicaController replicaManager() {
        return replica;
    }

    VerifyService verifyService() {
        return verifyService;
    }

    /** Returns the problems with this node's data or the virtual IP that need the operator's attention. */
    List<Problem> problems() {
        return Stream.of(
                        virtualIpMonitor.problem().stream().toList(),
                        configSync.problem().stream().toList(),
                        replicaManager().problems(),
                        verifyService.problems(),
                        archiveService.problems())
                .flatMap(List::stream)
                .toList();
    }

    ArchiveService archiveService() {
        return archiveService;
    }

    VerificationLog verifications() {
        return verifications;
    }

    /** Returns the unmanaged mfsmaster, which served on this host before mfsha was set up. */
    UnmanagedMaster unmanagedMaster() {
        return unmanagedMaster;
    }

    VirtualIpMonitor virtualIpMonitor() {
        return virtualIpMonitor;
    }

    Maintenance maintenance() {
        return maintenance;
    }

    @Override
    public void close() throws IOException {
        verifyService.close();
        archiveService.close();
        replicaManager().close();
        virtualIp.close();
    }
}
