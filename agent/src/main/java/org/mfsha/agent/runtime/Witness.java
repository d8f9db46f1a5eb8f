package org.mfsha.agent.runtime;

import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.monitoring.ReportedState;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Config;

/** A node that only votes. It has no metadata, and executes no operations for other nodes. */
final class Witness implements LocalNode {
    private final ReadinessMonitor readiness;
    private final HeartbeatBuilder heartbeat;

    Witness(Config config, CurrentView view, ReadinessMonitor readiness) {
        this.readiness = readiness;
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
    public Optional<Candidate> candidate() {
        return Optional.empty();
    }

    @Override
    public void addHandlers(RequestHandlers handlers) {
        readiness.settings().addHandler(handlers);
        handlers.refuseOthers("this node is a witness, which only votes");
    }

    @Override
    public ReportedState state() {
        return heartbeat.build();
    }

    @Override
    public ReadinessMonitor.Results checks() {
        return readiness.results(Optional.empty(), List.of());
    }

    @Override
    public void onStopping() {
        heartbeat.onStopping();
    }
}
