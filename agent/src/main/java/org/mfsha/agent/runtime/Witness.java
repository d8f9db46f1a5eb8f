package org.mfsha.agent.runtime;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.RequestHandlers.StreamingHandler;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.requests.Requests.ControlLine;
import org.mfsha.agent.network.transport.StreamServer;
import org.mfsha.agent.operations.AdoptOperation;
import org.mfsha.agent.operations.FailoverManagerOperations;
import org.mfsha.agent.operations.mounts.HostProbe;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;

/** A node that only votes. It has no metadata, and executes no operations for other nodes. */
final class Witness implements LocalNode {
    private final ReadinessMonitor readiness;
    private final HeartbeatBuilder heartbeat;
    private final Network network;
    private final StepDown stepDown;
    private final EvictionStore evictions;
    private volatile List<StreamServer> requestServers = List.of();

    Witness(
            Config config,
            CurrentView view,
            Network network,
            StepDown stepDown,
            EvictionStore evictions,
            ReadinessMonitor readiness) {
        this.readiness = readiness;
        this.network = network;
        this.stepDown = stepDown;
        this.evictions = evictions;
        this.heartbeat = new HeartbeatBuilder(
                view,
                config.cluster().self().name(),
                config.master().ports(),
                () -> NodeKind.WITNESS,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional::empty);
    }

    @Override
    public void start(StreamingHandler<ControlLine, ControlLine> operations) {
        var handlers = new RequestHandlers()
                .add(Requests.TEST_DISK, _ -> stepDown.testDisk())
                .add(Requests.MERGE_EVICTIONS, evictions::merge)
                .add(Requests.PROBE_HOST, HostProbe::probe);
        readiness.settings().addHandler(handlers);
        requestServers = network.serve(handlers.refuseOthers("this node is a witness, which only votes"));
    }

    @Override
    public void startBackgroundTasks() {
        readiness.start(Optional.empty());
    }

    @Override
    public void addOperations(OperationTable operations, FailoverManagerOperations failoverManager) {
        operations.add(Api.ADOPT, refusal(AdoptOperation.NO_UNMANAGED_MASTER));
        operations.add(Api.APPLY, refusal("a witness has no MooseFS configuration: run this command on a candidate"));
        operations.add(Api.NEW_CLUSTER_PREVIEW, refusal("a witness has no metadata: run this command on a candidate"));
        operations.add(Api.NEW_CLUSTER, refusal("a witness has no metadata"));
        operations.add(Api.SKIP_ENTRY, refusal("a witness has no changelog"));
        operations.add(Api.SKIP_NEXT_ENTRY, refusal("a witness has no changelog"));
        operations.add(Api.REINIT, refusal("a witness has no replica: run this command on a standby"));
        operations.add(Api.ROLLBACK_STATE, refusal("a witness has no archive: run this command on the leader"));
    }

    private static <R> Operation<Record, R> refusal(String reason) {
        return (_, _) -> {
            throw new OperationException(reason);
        };
    }

    @Override
    public HeartbeatBuilder.State state() {
        return heartbeat.build();
    }

    @Override
    public ReadinessMonitor.Results checks() {
        return readiness.results(Optional.empty(), List.of());
    }

    @Override
    public void close() {
        requestServers.forEach(StreamServer::close);
    }
}
