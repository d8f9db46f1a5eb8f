package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.upkeep.OutdatedFilesMonitor;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.checks.BootEdit;
import org.mfsha.node.checks.FailoverManagerCheck;
import org.mfsha.node.checks.MovingAddressCheck;
import org.mfsha.node.checks.StrandedPeersCheck;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Guide;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.Problem;
import org.mfsha.node.workers.Failures;

/**
 * Implements {@code mfsha adopt}, which permits this node to take over from the unmanaged mfsmaster on its host. The
 * permission is valid for one attempt, so that mfsmaster is never stopped at a time that the operator did not choose.
 */
public final class AdoptOperation implements Operation<Api.Adopt, Outcome> {
    /** The error message on a host that has no mfsmaster to adopt. */
    private static final String NO_UNMANAGED_MASTER =
            "no unmanaged mfsmaster is running on this host: run this command on the host of the "
                    + "existing master. If that master was stopped before `mfsha init`, "
                    + "its files are adopted automatically";

    /** Covers an election with all nodes reachable, and the adoption itself. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final Supplier<Config> currentConfig;
    private final ClusterConfig cluster;
    private final CoreClient core;
    private final PeerTable peers;
    private final UnmanagedMaster master;
    private final OutdatedFilesMonitor outdatedFiles;
    private final Supplier<List<Condition>> blockers;
    private final ConfigSync configSync;
    private final FailoverManagerOperations failoverManager;

    /**
     * Creates the operation for a candidate.
     *
     * @param blockers supplies the reasons why this node cannot serve immediately
     * @param failoverManager performs the adoption with external election
     */
    public AdoptOperation(
            Config config,
            Members members,
            CoreClient core,
            PeerTable peers,
            UnmanagedMaster master,
            OutdatedFilesMonitor outdatedFiles,
            Supplier<List<Condition>> blockers,
            ConfigSync configSync,
            FailoverManagerOperations failoverManager) {
        this.currentConfig = members::config;
        this.cluster = config.cluster();
        this.core = core;
        this.peers = peers;
        this.master = master;
        this.outdatedFiles = outdatedFiles;
        this.blockers = blockers;
        this.configSync = configSync;
        this.failoverManager = failoverManager;
    }

    /** Adopts the unmanaged mfsmaster. Returns when this node is serving. */
    @Override
    public Outcome run(Api.Adopt request, Caller caller) throws OperationException, InterruptedException {
        requireSameConfig(request.force());
        Optional<Problem> problem = master.problem();
        if (problem.isPresent()) {
            throw new OperationException(
                    "could not adopt mfsmaster: " + problem.get().message());
        }
        boolean running = master.isRunning();
        if (running) {
            requireStationaryChunkservers(caller);
            requireNoFailoverManager();
        }
        String result =
                cluster.isExternal() ? adoptByPromotion(request.force()) : adoptByElection(request.force(), caller);
        if (running) {
            caller.progress("Taking the old metadata out of use");
        }
        return Outcome.of(running ? result + "\n" + backupNotice() : result);
    }

    /** The option --force does not skip this check, because the new mfsmaster would refuse such a chunkserver. */
    private void requireStationaryChunkservers(Caller caller) throws OperationException {
        MovingAddressCheck check;
        try {
            check = MovingAddressCheck.of(currentConfig.get(), true);
        } catch (IOException e) {
            throw new OperationException(
                    "could not adopt mfsmaster: checking the chunkservers failed: " + Failures.message(e));
        }
        Optional<String> refusal = check.refusal();
        if (refusal.isPresent()) {
            throw new OperationException("could not adopt mfsmaster: " + refusal.get());
        }
        check.warning().ifPresent(text -> caller.progress("Warning: " + text));
    }

    /** The option --force does not skip this check, because two masters could then serve. */
    private void requireNoFailoverManager() throws OperationException {
        try {
            Optional<String> refusal =
                    FailoverManagerCheck.of(currentConfig.get()).refusal();
            if (refusal.isPresent()) {
                throw new OperationException("could not adopt mfsmaster: " + refusal.get());
            }
        } catch (IOException e) {
            throw new OperationException(
                    "could not adopt mfsmaster: the search for other failover managers failed: " + Failures.message(e));
        }
    }

    private String adoptByPromotion(boolean force) throws OperationException {
        if (!force && master.isRunning()) {
            requireNoStrandedPeers();
        }
        return failoverManager.promote();
    }

    private String backupNotice() throws OperationException, InterruptedException {
        return "The metadata and changelogs in "
                + currentConfig.get().master().dataPath()
                + " are no longer updated, and "
                + (outdatedFiles.awaitRenamed()
                        ? "were renamed to outdated-*."
                        : "could not be renamed yet; see `mfsha status`.")
                + "\nChange your backup jobs: see " + Guide.BACK_UP.reference();
    }

    /**
     * Fails if the MooseFS configuration files were edited after this agent read them, because the unmanaged mfsmaster
     * may have reloaded them. Also fails if an account has no IDs, because that mfsmaster may have resolved it earlier.
     */
    private void requireSameConfig(boolean force) throws OperationException {
        try {
            if (configSync.hasUnappliedEdits()) {
                throw new OperationException("could not adopt mfsmaster: the MooseFS configuration files were "
                        + "edited after this agent started; run `mfsha apply` first");
            }
            List<String> omitted = configSync.omittedExports();
            if (!force && master.isRunning() && !omitted.isEmpty()) {
                throw new OperationException("could not adopt mfsmaster: " + omitted.getFirst() + ". Repair the"
                        + " directory service or the file, or use --force to continue without that export");
            }
        } catch (IOException e) {
            throw new OperationException("could not adopt mfsmaster: " + e.getMessage());
        }
    }

    private String adoptByElection(boolean force, Caller caller) throws OperationException, InterruptedException {
        View before = core.view();
        if (CoreClient.isServing(before)) {
            return "this node is already the leader in epoch " + before.leaderEpoch();
        }
        if (!master.ownsVirtualIp()) {
            throw new OperationException(NO_UNMANAGED_MASTER);
        }
        requireEveryNode();
        requireReady();
        if (!force) {
            requireEditedBootConfiguration();
            requireNoStrandedPeers();
        }
        caller.progress("Replacing the unmanaged mfsmaster");
        try {
            SwitchoverOperation.awaitStartTime(List.of());
            master.setAdoptionAllowed(true);
            core.notifySelfChanged();
            core.await(view -> CoreClient.isServing(view) || !master.isAdoptionAllowed(), TIMEOUT);
        } finally {
            master.setAdoptionAllowed(false);
        }
        if (CoreClient.isServing(core.view())) {
            return "this node is the leader in epoch " + core.view().leaderEpoch()
                    + "; the unmanaged mfsmaster has stopped";
        }
        throw new OperationException(
                "could not adopt mfsmaster" + (master.isRunning() ? " (it is still serving): " : ": ")
                        + Optional.of(master.lastAdoptionFailure())
                                .filter(reason -> !reason.isEmpty())
                                .orElse("this node was not elected in time; see the agent's log for the reason"));
    }

    /**
     * Requires all nodes to be reachable: before the first epoch, any node may have metadata that the others do not
     * know about.
     */
    private void requireEveryNode() throws OperationException {
        List<String> missing = cluster.peers().stream()
                .map(Node::name)
                .filter(cluster::isVoter)
                .filter(name -> !peers.isReachable(new NodeId(name)))
                .toList();
        if (!missing.isEmpty()) {
            throw new OperationException(
                    "the first election requires all nodes; unreachable: " + String.join(", ", missing));
        }
    }

    /** Fails with a list of the clients and chunkservers that the adoption would disconnect, if there are any. */
    private void requireNoStrandedPeers() throws OperationException {
        try {
            List<Problem> findings = StrandedPeersCheck.of(currentConfig.get()).findings();
            if (!findings.isEmpty()) {
                throw new OperationException("could not adopt mfsmaster: "
                        + findings.getFirst().message() + ". `mfsha adopt --force` disconnects them");
            }
        } catch (IOException e) {
            throw new OperationException(
                    "could not adopt mfsmaster: listing its connections failed: " + e.getMessage());
        }
    }

    private void requireReady() throws OperationException {
        for (Condition blocker : blockers.get()) {
            if (blocker.reason() != Reason.AWAITING_ADOPTION) {
                throw new OperationException("this node is not ready to take over yet: " + blocker.message());
            }
        }
    }

    /** After the adoption, a reboot with the old boot configuration would give two hosts the virtual IP. */
    private void requireEditedBootConfiguration() throws OperationException {
        try {
            Optional<String> edit = BootEdit.required(currentConfig.get());
            if (edit.isPresent()) {
                throw new OperationException("could not adopt mfsmaster: this host would have the wrong address after"
                        + " a reboot.\n" + edit.get() + "\nThen run this command again. --force skips this check");
            }
        } catch (IOException e) {
            throw new OperationException("could not adopt mfsmaster: reading the network configuration failed ("
                    + Failures.message(e) + "); --force skips this check");
        }
    }
}
