package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.operations.OperationRouter;
import org.mfsha.agent.operations.RoutedOperation;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.IdentifiedMounts;
import org.mfsha.node.control.Api.IdentifyMounts;
import org.mfsha.node.control.Api.Mounts;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.workers.Failures;

/** Routes the operations of this package to the leader, which executes them on its mfsmaster. Thread-safe. */
public final class MountOperations {
    /** The part of an operation that runs on the leader. An {@link IOException} means that a query has failed. */
    interface Body<Q, R> {
        R run(Q request, MasterSessions sessions, Caller caller)
                throws IOException, OperationException, InterruptedException;
    }

    private final ClusterState cluster;
    private final OperationRouter router;
    private final Supplier<Optional<MasterSessions>> local;
    private final RoutedOperation<IdentifyMounts, IdentifiedMounts> identify;
    private final RoutedOperation<Mounts, Mounts> remove;

    /**
     * Adds the operations to the router.
     *
     * @param local supplies the sessions of this node's mfsmaster, while that is serving
     */
    public MountOperations(
            ClusterState cluster,
            Requester requester,
            OperationRouter router,
            Supplier<Optional<MasterSessions>> local) {
        this.cluster = cluster;
        this.router = router;
        this.local = local;
        var nodeMounts = new NodeMounts(cluster.members().config().virtualIpAddresses());
        this.identify = onLeader((request, sessions, _) -> nodeMounts.identify(request, sessions));
        this.remove = onLeader(nodeMounts::remove);
        var signs = new SignsOfLife(cluster.members(), cluster.peers(), requester);
        router.add(Api.IDENTIFY_MOUNTS, identify);
        router.add(Api.REMOVE_MOUNTS, remove);
        router.add(Api.EVICT, onLeader(new EvictOperation(cluster.members(), signs)));
    }

    /**
     * Creates the task that records this host's mounts.
     *
     * @param known the leader's connections, which show when this host has a new one
     * @throws IOException if the ID of this boot cannot be read
     */
    public LocalMounts newLocalMounts(KnownConnections known) throws IOException {
        Config config = cluster.members().config();
        return new LocalMounts(
                config.cluster().self(),
                config.local().dataPath(),
                config.master().ports().clients(),
                known,
                new RemoteLeader());
    }

    private final class RemoteLeader implements LocalMounts.Leader {
        @Override
        public boolean exists() {
            return CoreClient.hasActiveLeader(cluster.view().get());
        }

        @Override
        public IdentifiedMounts identify(IdentifyMounts request) throws OperationException, InterruptedException {
            return router.call(Api.IDENTIFY_MOUNTS, identify, request);
        }

        @Override
        public Mounts remove(Mounts former) throws OperationException, InterruptedException {
            return router.call(Api.REMOVE_MOUNTS, remove, former);
        }
    }

    private <Q, R> RoutedOperation<Q, R> onLeader(Body<Q, R> body) {
        return new RoutedOperation<>() {
            @Override
            public NodeId targetNode(Q request) throws OperationException {
                return cluster.view().get().leader().orElseThrow(MountOperations::noLeader);
            }

            @Override
            public R run(Q request, Caller caller) throws OperationException, InterruptedException {
                try {
                    return body.run(request, local.get().orElseThrow(MountOperations::noLeader), caller);
                } catch (IOException e) {
                    throw new OperationException(Failures.message(e) + ": check `mfsha status`, then try again");
                }
            }
        };
    }

    private static OperationException noLeader() {
        return new OperationException("no leader is serving: run `mfsha status --wait`, then try again");
    }
}
