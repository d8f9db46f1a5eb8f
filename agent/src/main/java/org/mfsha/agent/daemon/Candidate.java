package org.mfsha.agent.daemon;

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
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.archive.keeping.ArchiveDuty;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.operations.Maintenance;
import org.mfsha.agent.progress.Progress;
import org.mfsha.agent.readiness.ConfigSync;
import org.mfsha.agent.readiness.ReadinessMonitor;
import org.mfsha.agent.replica.ExistingMaster;
import org.mfsha.agent.replica.Replica;
import org.mfsha.agent.replica.ReplicaManager;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.verify.VerificationLog;
import org.mfsha.agent.verify.Verifier;
import org.mfsha.agent.verify.VerifyDuty;

/** What a candidate has and a witness has not: metadata, an mfsmaster, the shared address. */
final class Candidate implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Candidate.class.getName());

    private final SharedAddress address;
    private final ExistingMaster existingMaster;
    private final AddressWatch addressWatch;
    private final Maintenance maintenance;
    private final Replica replica;
    private final ConfigSync configSync;
    private final VerificationLog verifications;
    private final VerifyDuty verifyDuty;
    private final ArchiveDuty archiveDuty;

    /**
     * Begins nothing yet, but ends what an earlier agent has left.
     *
     * @param connections the leader's clients, as far as they are known
     * @param newMember whether this node never accepted an epoch
     */
    Candidate(
            Config config, Cluster cluster, KnownConnections connections, ReadinessMonitor readiness, boolean newMember)
            throws IOException {
        Path dataPath = config.local().dataPath();
        AddressConfig shared = config.address().orElseThrow();
        this.address = SharedAddress.open(shared, config.master().ports(), connections);
        this.maintenance = Maintenance.open(
                dataPath.resolve("maintenance"), config.cluster().self().name());
        this.existingMaster = new ExistingMaster(config);
        var launcher = new MasterLauncher(config, dataPath.resolve("run"), existingMaster::serves);
        this.addressWatch = new AddressWatch(
                shared,
                address,
                launcher::ownAddress,
                cluster.peers(),
                cluster.health(),
                () -> leaseUntil(cluster),
                Duration.ofMillis(config.timing().leaseMillis()),
                existingMaster);
        var store = new ImageStore(dataPath, launcher.ownership());
        existingMaster.recognise(store, newMember);
        removeLeftovers(launcher);
        this.replica = new Replica(
                config,
                store,
                launcher,
                address,
                connections,
                existingMaster,
                cluster,
                () -> maintenance
                        .obstacle()
                        .or(addressWatch::obstacle)
                        .or(() -> whyCutOff(cluster))
                        .or(readiness::blocker));
        this.configSync = new ConfigSync(cluster, launcher, replicaManager()::reloadMaster);
        this.verifications = VerificationLog.open(dataPath.resolve("verifications.jsonl"));
        var progress = new Progress();
        var verifier = new Verifier(store, launcher, progress);
        verifier.clearLeftovers();
        this.verifyDuty = new VerifyDuty(
                replicaManager(),
                verifier::verify,
                verifications,
                Duration.ofHours(config.master().verifyHours()),
                progress);
        this.archiveDuty = new ArchiveDuty(replicaManager(), store, config.archive());
    }

    /** Whether another host has a connection to the shared address here. */
    boolean isSomebodyConnected() {
        try {
            return address.established().stream()
                    .anyMatch(connection -> !Host.real().has(connection.client().getAddress()));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "this host''s connections cannot be seen: {0}", e.getMessage());
            return true; // Nothing that should be done about it.
        }
    }

    /** Clients may find the shared address here only now. */
    void announce() {
        address.announce();
    }

    /**
     * Only while a leader with a link is heard, and two seconds longer: a node that clients may not reach is better than no leader, and
     * than one that they surely do not reach.
     */
    private static Optional<String> whyCutOff(Cluster cluster) {
        return cluster.network().whyCutOff().filter(_ -> cluster.peers().hasLeaderWithAddress());
    }

    /** With an external elector too: whoever gets the address waits until this node stops. */
    private static long leaseUntil(Cluster cluster) {
        return cluster.view().get().leaseUntil().orElse(0L);
    }

    /** An agent that died together with its guard may have left the address on the interface; one alone, for a moment, a guard. */
    private static void removeLeftovers(MasterLauncher launcher) throws IOException {
        try {
            launcher.awaitEndOfLeftovers();
            launcher.removeLeftoverAddress();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted at the start", e);
        }
    }

    /** Returns when it knows what data is here. */
    void start() throws IOException {
        replicaManager().start();
        verifyDuty.start();
        archiveDuty.start();
    }

    /** Whether another agent asks for this with a request of that name. */
    boolean knows(String request) {
        return replica.knows(request) || ConfigSync.REQUESTS.contains(request);
    }

    /** Answers such a request. */
    void answer(String request, InputStream body, OutputStream response) throws IOException {
        if (replica.knows(request)) {
            replica.answer(request, body, response);
        } else {
            configSync.handle(request, body, response);
        }
    }

    ConfigSync configSync() {
        return configSync;
    }

    void reconfigure(Config changed) {
        replicaManager().reconfigure(changed);
        verifyDuty.reconfigure(Duration.ofHours(changed.master().verifyHours()));
        archiveDuty.reconfigure(changed.archive());
    }

    ReplicaManager replicaManager() {
        return replica.replicaManager();
    }

    VerifyDuty verifyDuty() {
        return verifyDuty;
    }

    /** What somebody should look at that concerns this node's data, or the shared address. */
    List<String> problems() {
        return Stream.of(
                        addressWatch.problem().stream().toList(),
                        configSync.problem().stream().toList(),
                        replicaManager().problems(),
                        verifyDuty.problems(),
                        archiveDuty.problems())
                .flatMap(List::stream)
                .toList();
    }

    ArchiveDuty archiveDuty() {
        return archiveDuty;
    }

    VerificationLog verifications() {
        return verifications;
    }

    /** The mfsmaster that served here before mfsha did. */
    ExistingMaster existingMaster() {
        return existingMaster;
    }

    AddressWatch addressWatch() {
        return addressWatch;
    }

    Maintenance maintenance() {
        return maintenance;
    }

    @Override
    public void close() throws IOException {
        verifyDuty.close();
        archiveDuty.close();
        replicaManager().close();
        address.close();
    }
}
