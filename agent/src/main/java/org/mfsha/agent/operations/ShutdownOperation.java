package org.mfsha.agent.operations;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.moosefs.wire.SessionList;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.workers.Failures;

/**
 * Implements {@code mfsha shutdown} on the leader. It stops the other candidates first, so that none takes over. The
 * witnesses and the remote standbys keep running, because their hosts may be at another site.
 */
public final class ShutdownOperation implements RoutedOperation<Api.Shutdown, Api.SiteStop> {
    private final ClusterState cluster;
    private final Requester requester;
    private final Supplier<Optional<MasterSessions>> sessions;
    private final Runnable stopAgent;

    /**
     * Creates the operation.
     *
     * @param sessions supplies the sessions of this node's mfsmaster, while that is serving
     * @param stopAgent starts the stop of this agent, and returns at once
     */
    public ShutdownOperation(
            ClusterState cluster,
            Requester requester,
            Supplier<Optional<MasterSessions>> sessions,
            Runnable stopAgent) {
        this.cluster = cluster;
        this.requester = requester;
        this.sessions = sessions;
        this.stopAgent = stopAgent;
    }

    @Override
    public NodeId targetNode(Api.Shutdown request) throws OperationException {
        if (cluster.members().cluster().isExternal()) {
            throw new OperationException(
                    "with ELECTION = external, stop the failover manager on the standbys, and then on the leader");
        }
        return cluster.view().get().leader().orElseThrow(ShutdownOperation::noLeader);
    }

    private static OperationException noLeader() {
        return new OperationException(
                "no leader is serving, so there is nothing to stop: switch the hosts off with `systemctl poweroff`");
    }

    @Override
    public Api.SiteStop run(Api.Shutdown request, Caller caller) throws OperationException {
        List<Api.Mount> mounts = connectedMounts();
        ClusterConfig nodes = cluster.members().cluster();
        List<String> others = nodes.candidates().stream()
                .filter(node -> !node.equals(nodes.self()))
                .map(Node::name)
                .toList();
        List<String> reachable = others.stream()
                .filter(name -> cluster.peers().isReachable(new NodeId(name)))
                .toList();
        for (String name : reachable) {
            Optional<String> failure = requestStop(name, true);
            if (failure.isPresent()) {
                throw new OperationException(
                        "nothing was stopped, because " + name + " has not accepted the request: " + failure.get());
            }
        }
        List<String> stopping = new ArrayList<>(List.of(nodes.self().name()));
        for (String name : reachable) {
            if (request.dryRun() || requestStop(name, false).isEmpty()) {
                stopping.add(name);
            }
        }
        if (!request.dryRun()) {
            stopAgent.run();
        }
        return new Api.SiteStop(
                stopping,
                others.stream().filter(name -> !stopping.contains(name)).toList(),
                mounts);
    }

    private List<Api.Mount> connectedMounts() throws OperationException {
        MasterSessions master = sessions.get().orElseThrow(ShutdownOperation::noLeader);
        try {
            return master.list().stream()
                    .filter(SessionList.Session::connected)
                    .map(session ->
                            new Api.Mount(master.metadataId(), session.id(), session.address(), session.mountPoint()))
                    .toList();
        } catch (IOException e) {
            throw new OperationException("nothing was stopped: " + Failures.message(e) + "; check `mfsha status`");
        }
    }

    /** Returns the error if the node has not accepted the request. */
    private Optional<String> requestStop(String node, boolean dryRun) {
        try {
            var _ = requester.call(new NodeId(node), Requests.STOP_WITH_SITE, new Requests.SiteStop(dryRun));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(Failures.message(e));
        }
    }
}
