package org.mfsha.agent.replication;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.ReplicaDirStore;

/**
 * The entry point of this package: wires together the components that manage a candidate's metadata, and dispatches
 * replication requests from other agents to them.
 */
public final class ReplicaModule {
    private final ReplicaController replicaController;
    private final LogFetchHandler logFetchHandler;

    /**
     * @param blocker supplies the reason why this node must not become leader even though its data is ready, or empty
     *     if there is none
     */
    public ReplicaModule(
            Config config,
            ReplicaDirStore store,
            MasterLauncher launcher,
            VirtualIp virtualIp,
            KnownConnections knownConnections,
            UnmanagedMaster unmanagedMaster,
            Cluster cluster,
            Supplier<Optional<String>> blocker) {
        var logFetchClient = new LogFetchClient(cluster.network()::request);
        var builder = new ReplicaBuilder(store, launcher, logFetchClient);
        var leaderServices = new LeaderServices(config, store, launcher, virtualIp, knownConnections, cluster);
        this.replicaController = new ReplicaController(
                config, store, builder, logFetchClient, leaderServices, unmanagedMaster, cluster, blocker);
        this.logFetchHandler = new LogFetchHandler(replicaController::availableLog);
    }

    /** Returns the controller that owns this node's metadata. */
    public ReplicaController replicaController() {
        return replicaController;
    }

    /** Returns whether {@link #handle} handles requests with this name. */
    public boolean canHandle(String request) {
        return request.equals(LogFetchHandler.REQUEST) || request.equals(AckService.REQUEST);
    }

    /** Handles another agent's request to fetch changelog entries or to subscribe to acknowledgements. */
    public void handle(String request, InputStream body, OutputStream response) throws IOException {
        if (request.equals(AckService.REQUEST)) {
            replicaController.ackService().handle(body, response);
        } else {
            logFetchHandler.handle(body, response);
        }
    }
}
