package org.mfsha.agent.standby.loading;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.workers.Failures;

/**
 * Tracks the unmanaged mfsmaster: an mfsmaster that was already serving on this host before mfsha was set up. It must
 * not be disturbed until it is adopted, so the virtual IP stays in place, no packets are blocked, and this node votes
 * for no other node. Thread-safe.
 *
 * <p>Adoption is possible only while no leader of this cluster is known and this node has never had a leader's data. An
 * mfsmaster that is started outside mfsha after that is never adopted.
 */
public final class UnmanagedMaster {
    private static final Logger LOG = System.getLogger(UnmanagedMaster.class.getName());
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

    private final MasterConfig config;
    private final boolean requiresApproval;
    private final ImportPermit permit;
    private final PendingAdoption pending;
    private volatile boolean adoptable;
    private volatile boolean adoptionAllowed;
    private volatile String lastAdoptionFailure = "";

    @GuardedBy("this")
    private Optional<MasterProcess> lastFound = Optional.empty();

    private volatile String lastSearchError = "";
    private volatile Optional<AdoptionTarget> adoptionTarget = Optional.empty();

    /** A standby and the unmanaged mfsmaster from which its replica was built. */
    private record AdoptionTarget(Standby standby, MasterProcess master) {}

    public UnmanagedMaster(Config config) {
        this.config = config.master();
        this.permit = ImportPermit.of(config);
        this.pending = PendingAdoption.of(config);
        // With an external failover manager, its promotion request counts as approval.
        this.requiresApproval = !config.cluster().isExternal();
    }

    /**
     * Determines at startup whether this node may adopt an unmanaged mfsmaster, and logs it if one is running.
     *
     * @param newMember whether this node has never accepted an epoch
     */
    public void detect(ReplicaDirStore store, boolean newMember) throws IOException {
        Optional<Path> replicaDir = store.newestReplicaDir();
        // The replica's lineage takes precedence: an epoch may have been accepted without any leader serving in it.
        adoptable = replicaDir.isPresent() ? hasEmptyLineage(store, replicaDir.get()) : newMember;
        if (!adoptable) {
            revokePermit(); // The previous agent may have exited during the first takeover.
        } else if (!permit.isGranted()) {
            pending.delete(); // It was copied from another host, or restored from a backup.
        }
        master().ifPresent(found -> LOG.log(
                Level.INFO,
                "found unmanaged mfsmaster (pid {0}) serving from {1}; it "
                        + "keeps running until this node is allowed to adopt it",
                found.pid(),
                found.directory()));
    }

    private static boolean hasEmptyLineage(ReplicaDirStore store, Path replicaDir) {
        try {
            return store.lineage(replicaDir).records().isEmpty();
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not read the lineage of the newest replica; "
                            + "assuming that it contains data from a leader: {0}",
                    e.getMessage());
            return false;
        }
    }

    /** Returns whether this node may import the metadata of an existing MooseFS installation into the cluster. */
    public boolean mayImportData() {
        return adoptable;
    }

    /** Returns whether the operator has chosen this node's installation as the source of the cluster's metadata. */
    public boolean hasImportPermit() {
        return permit.isGranted();
    }

    private void revokePermit() {
        try {
            permit.revoke();
            pending.delete();
        } catch (IOException e) {
            // While DATA_PATH exists, its replicas prevent another import. The next start of the agent tries again.
            LOG.log(Level.WARNING, "could not mark the metadata in {0} as outdated: {1}", installation(), e);
        }
    }

    /** Returns the data directory of the existing MooseFS installation. */
    Path installation() {
        return config.dataPath();
    }

    /**
     * Returns whether the installation has saved metadata to import, or a running mfsmaster, which may not have saved
     * any yet.
     */
    public boolean hasInstallation() {
        if (isRunning()) {
            return true;
        }
        Path installation = installation();
        try {
            return new OutdatedInstallation(installation).hasMetadata();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not list the MooseFS data directory {0}: {1}", installation, e.getMessage());
            return true; // Otherwise the cluster could start with an empty file system.
        }
    }

    /** Returns whether an unmanaged mfsmaster is running, or is expected to start again. */
    public boolean ownsVirtualIp() {
        return (adoptable && pending.exists()) || isRunning();
    }

    /** Returns whether the mfsmaster that the operator intends to adopt is not running, for example during a boot. */
    public boolean isAwaited() {
        return adoptable && pending.exists() && !isRunning();
    }

    /** Stops the unmanaged mfsmaster for the adoption. */
    public interface Replacement<T> {
        /** Returns when the process has been killed. */
        T run() throws IOException, InterruptedException;
    }

    /**
     * Keeps systemd from starting another mfsmaster, and then replaces the given one. If that fails before the
     * kill, the adoption is pending again. After the kill, only the standby is certain to have all entries.
     */
    public <T> T replace(MasterProcess source, Replacement<T> replacement) throws IOException, InterruptedException {
        if (!pending.exists()) {
            return replacement.run();
        }
        List<AssignedAddress> addresses = pending.addresses();
        pending.delete();
        try {
            if (!source.isAlive()) { // systemd may already be starting its successor.
                throw new IOException("the unmanaged mfsmaster has stopped: start it, and try again");
            }
            return replacement.run();
        } catch (IOException | InterruptedException | RuntimeException e) {
            if (!source.wasKilled()) {
                pending.write(addresses);
            }
            throw e;
        }
    }

    /** Returns whether an unmanaged mfsmaster that can be adopted is running. */
    public boolean isRunning() {
        return master().isPresent();
    }

    /**
     * Returns the process of the unmanaged mfsmaster, or empty if none is running or adoption is no longer possible.
     */
    synchronized Optional<MasterProcess> master() {
        if (!adoptable) {
            return Optional.empty();
        }
        if (lastFound.filter(MasterProcess::isAlive).isEmpty()) {
            lastFound = search();
        }
        return lastFound;
    }

    private Optional<MasterProcess> search() {
        try {
            Optional<MasterProcess> found = MasterProcess.find(config.dataPath());
            lastSearchError = "";
            return found;
        } catch (IOException e) {
            if (!lastSearchError.equals(e.getMessage())) {
                lastSearchError = Failures.message(e);
                LOG.log(
                        Level.WARNING,
                        "could not determine whether an mfsmaster is running in {0}: {1}",
                        config.dataPath(),
                        lastSearchError);
            }
            return Optional.empty();
        }
    }

    /**
     * Disables adoption permanently. Called when the cluster has a leader.
     *
     * @return the unmanaged mfsmaster, if it is still running
     */
    public Optional<MasterProcess> disableAdoption() {
        Optional<MasterProcess> running = master();
        if (adoptable) {
            revokePermit();
        }
        adoptable = false;
        adoptionTarget = Optional.empty();
        return running;
    }

    /** Builds a replica from the unmanaged mfsmaster and starts a standby on it. */
    Standby buildReplica(ReplicaBuilder builder, MasterProcess running) throws IOException, InterruptedException {
        Standby standby = builder.fromUnmanagedMaster(
                metaloggerAddress(), running.directory(), files -> requireServedHistory(running, files));
        adoptionTarget = Optional.of(new AdoptionTarget(standby, running));
        return standby;
    }

    /**
     * Fails if the files have entries that mfsmaster has not applied. Without {@code -a}, it ignores its changelogs at
     * the start, but still offers them for download (metadata.c, meta_loadall). After the operator has restored older
     * metadata, a standby would therefore repeat the changes that the restore has undone.
     */
    private void requireServedHistory(MasterProcess running, ReplicaDirSource files) throws IOException {
        if (running.portMismatch(config.ports()).isPresent()) {
            return; // That is reported as a problem, and prevents the adoption.
        }
        InetSocketAddress clients =
                listenAddress(MasterConfigFile.CLIENTS_HOST, config.ports().clients());
        long served;
        try (MasterProbe probe = MasterProbe.connect(clients, PROBE_TIMEOUT)) {
            served = probe.info().metaVersion();
        }
        long logged = ReplicaDirAssembler.extentOf(files).nextVersion();
        if (logged > served) {
            throw new IOException("the changelogs in " + running.directory() + " reach version " + logged
                    + ", but mfsmaster serves version " + served + ". If you have restored older metadata on purpose,"
                    + " stop mfsmaster, move changelog.*.mfs to another directory, and start it again");
        }
    }

    /** Returns the address of the unmanaged mfsmaster's metalogger port. */
    public InetSocketAddress metaloggerAddress() throws IOException {
        return listenAddress(MasterConfigFile.METALOGGERS_HOST, config.ports().metaloggers());
    }

    private InetSocketAddress listenAddress(String hostKey, int port) throws IOException {
        String host = MasterConfigFile.read(config.cfg()).value(hostKey).orElse("*");
        return new InetSocketAddress(host.equals("*") ? "127.0.0.1" : host, port);
    }

    /**
     * Returns the unmanaged mfsmaster from which the standby's replica was built, or empty if the replica has another
     * source. The process may have exited since.
     */
    public Optional<MasterProcess> sourceOf(Standby standby) {
        return adoptionTarget.filter(target -> target.standby() == standby).map(AdoptionTarget::master);
    }

    /** Returns whether an unmanaged mfsmaster is running and there is no standby that was built from it. */
    public boolean isRunningButNotSourceOf(Optional<Standby> standby) {
        Optional<MasterProcess> running = master();
        return running.isPresent() && !running.equals(standby.flatMap(this::sourceOf));
    }

    /** Grants or withdraws the operator's approval to adopt the unmanaged mfsmaster. */
    public void setAdoptionAllowed(boolean allow) {
        if (allow) {
            lastAdoptionFailure = "";
        }
        adoptionAllowed = allow;
    }

    /** Returns whether the operator's approval is still in effect. */
    public boolean isAdoptionAllowed() {
        return adoptionAllowed;
    }

    /** Records why the adoption failed, so that it can be reported to the operator, and withdraws the approval. */
    public void adoptionFailed(String reason) {
        lastAdoptionFailure = reason;
        adoptionAllowed = false;
    }

    /** Returns why the most recently approved adoption failed, or an empty string if no failure was recorded. */
    public String lastAdoptionFailure() {
        return lastAdoptionFailure;
    }

    /**
     * Returns a problem if the unmanaged mfsmaster listens on other ports than mfsha would use, or if that cannot be
     * determined.
     */
    public Optional<Problem> problem() {
        try {
            Optional<MasterProcess> running = master();
            if (running.isPresent()) {
                return running.get().portMismatch(config.ports());
            }
            if (adoptable && !lastSearchError.isEmpty()) {
                throw new IOException(lastSearchError);
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(ProblemId.CHECK_FAILED.local(
                    "could not check the unmanaged mfsmaster",
                    Failures.message(e),
                    "correct that before you adopt it"));
        }
    }

    /** Returns why this node may not adopt the unmanaged mfsmaster yet, or empty if nothing prevents it. */
    public Optional<String> blocker() {
        if (!requiresApproval || adoptionAllowed) {
            return Optional.empty();
        }
        return master().map(running -> "it replicates from the unmanaged mfsmaster (pid " + running.pid()
                        + ") on its host and is ready to adopt it: run `mfsha adopt` on that host")
                .or(() -> adoptable && pending.exists()
                        ? Optional.of("`mfsha adopt` has not been run yet")
                        : Optional.empty());
    }
}
