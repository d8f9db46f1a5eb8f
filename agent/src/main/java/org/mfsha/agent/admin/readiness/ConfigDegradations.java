package org.mfsha.agent.admin.readiness;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.messages.PeerMessage.HealthReport;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemSource;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.core.NodeId;

/** Reports a candidate whose MooseFS configuration causes warnings, or differs from the leader's. Thread-safe. */
public final class ConfigDegradations implements ProblemSource {
    private final String self;
    private final ConfigSync sync;
    private final HealthTable health;
    private final CurrentView view;
    private final TakeoverHistory history;

    /** The latest other leader, and its last report. */
    private volatile Optional<Map.Entry<String, HealthReport>> reference = Optional.empty();

    /** Creates the source for the node with the given name. */
    public ConfigDegradations(
            String self, ConfigSync sync, HealthTable health, CurrentView view, TakeoverHistory history) {
        this.self = self;
        this.sync = sync;
        this.health = health;
        this.view = view;
        this.history = history;
    }

    /** Does not block. */
    @Override
    public List<Problem> problems() {
        ConfigSync.State state = sync.state();
        List<Problem> found = new ArrayList<>();
        ReadinessRules.configWarning(self, state.warnings()).ifPresent(found::add);
        // The comparison outlasts that leader, because a difference affects clients only after the takeover.
        otherLeader()
                .or(() -> reference.map(Map.Entry::getKey))
                .flatMap(name -> Optional.ofNullable(health.current().get(name)).map(latest -> Map.entry(name, latest)))
                .ifPresent(latest -> reference = Optional.of(latest));
        reference
                .flatMap(last -> ReadinessRules.drift(self, state, last.getKey(), last.getValue()))
                .ifPresent(found::add);
        return found;
    }

    /** Returns the latest leader; empty if that is this node. */
    private Optional<String> otherLeader() {
        // The history arrives over the stream, which may be blocked.
        return view.get()
                .leader()
                .map(NodeId::name)
                .or(() -> history.last().map(TakeoverRecord::leader))
                .filter(name -> !name.equals(self));
    }
}
