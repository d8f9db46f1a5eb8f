package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.PeerTable.LastSeen;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.NewClusterPreview;
import org.mfsha.node.status.Role;
import org.mfsha.node.workers.Failures;

/**
 * Implements {@code mfsha force-new-cluster}, which makes this node the only member and the leader. The client first
 * requests a description of the consequences, and then confirms the log position in that description.
 */
public final class NewClusterOperation implements Operation<Api.NewCluster, Outcome> {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String ERROR_PREFIX = "a new cluster was not forced: ";

    private final Members members;
    private final PeerTable peerTable;
    private final HealthTable health;
    private final CoreClient core;
    private final ConfigSync configSync;
    private final Supplier<OptionalLong> lastChangeSeconds;
    private final Supplier<List<String>> mounts;

    /** @param lastChangeSeconds supplies the timestamp of this node's last changelog entry, in seconds since 1970 */
    public NewClusterOperation(
            Members members,
            PeerTable peerTable,
            HealthTable health,
            CoreClient core,
            ConfigSync configSync,
            Supplier<OptionalLong> lastChangeSeconds,
            Supplier<List<String>> mounts) {
        this.members = members;
        this.peerTable = peerTable;
        this.health = health;
        this.core = core;
        this.configSync = configSync;
        this.lastChangeSeconds = lastChangeSeconds;
        this.mounts = mounts;
    }

    /** Returns the consequences of the command, or fails with the reason why it would be refused. */
    public NewClusterPreview preview() throws OperationException, InterruptedException {
        List<String> configChanges = submitWithLocalFiles(Optional.empty(), Caller.LOCAL);
        Config config = members.config();
        return new NewClusterPreview(
                config.cluster().self().name(),
                core.view().localStatus().position(),
                lastChangeSeconds.get().stream()
                        .mapToObj(Instant::ofEpochSecond)
                        .findFirst(),
                config.cluster().peers().stream().map(Node::name).toList(),
                config.virtualIps().stream().map(VirtualIpConfig::cidr).toList(),
                config.synchronous() == SynchronousStandbys.Mode.STRICT,
                configChanges,
                mounts.get());
    }

    @Override
    public Outcome run(Api.NewCluster request, Caller caller) throws OperationException, InterruptedException {
        Config old = members.config();
        submitWithLocalFiles(Optional.of(request.confirmed()), caller);
        try {
            SupersededNames.add(
                    old, old.cluster().peers().stream().map(Node::name).toList());
        } catch (IOException e) {
            caller.progress(
                    "warning: could not record the names of the old nodes; never reuse them: " + e.getMessage());
        }
        String self = members.cluster().self().name();
        caller.progress(self + " is now the only member, and is starting to serve");
        if (!core.await(CoreClient::isServing, TIMEOUT)) {
            throw new OperationException(self + " is the only member of a new cluster, but is not serving yet. It keeps"
                    + " trying; `mfsha status` and its log show the reason");
        }
        return Outcome.of(self + " is the leader in epoch " + core.view().leaderEpoch()
                + ". Add a candidate and a witness under new names with `mfsha member add`");
    }

    /** Submits the request, and returns the changes that this host's files make to the configuration. */
    private synchronized List<String> submitWithLocalFiles(Optional<Position> confirmed, Caller caller)
            throws OperationException, InterruptedException {
        try {
            List<String> changes = configSync.previewLocalFiles();
            health.setAdoptingConfig(true);
            core.notifySelfChanged();
            submit(confirmed);
            if (confirmed.isPresent()) {
                adoptLocalFiles(caller);
            }
            return changes;
        } catch (IOException e) {
            throw new OperationException(ERROR_PREFIX + Failures.message(e));
        } finally {
            health.setAdoptingConfig(false);
            core.notifySelfChanged();
        }
    }

    private void adoptLocalFiles(Caller caller) throws InterruptedException {
        try {
            configSync.adoptLocalFiles();
        } catch (IOException e) {
            caller.progress("warning: could not apply this host's configuration files; run `mfsha apply`: "
                    + Failures.message(e));
        }
    }

    private void submit(Optional<Position> confirmed) throws OperationException {
        Optional<String> danger = peerTable.incompatibleAgents().dangerWithoutQuorum(members.cluster());
        if (danger.isPresent()) {
            throw new OperationException(ERROR_PREFIX + danger.get());
        }
        Map<NodeId, ReplicaStatus> reachable = new HashMap<>();
        List<Node> peers = members.cluster().peers();
        for (Node node : peers) {
            var id = new NodeId(node.name());
            Optional<PeerStatus> peer =
                    peerTable.of(id).filter(LastSeen::isReachable).map(LastSeen::status);
            // The core receives nothing from a leader whose election settings differ.
            if (peer.filter(status -> status.role() == Role.LEADER).isPresent()) {
                throw new OperationException(ERROR_PREFIX + id + " is the leader");
            }
            peer.ifPresent(status ->
                    reachable.put(id, new ReplicaStatus(status.position(), status.metadataId(), status.hot())));
        }
        String address = members.cluster().self().addresses().toString();
        core.submitOrThrow(new Event.NewClusterRequested(address, reachable, confirmed), ERROR_PREFIX);
    }
}
