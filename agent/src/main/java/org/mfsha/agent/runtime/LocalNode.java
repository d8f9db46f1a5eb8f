package org.mfsha.agent.runtime;

import java.util.Optional;
import org.mfsha.agent.monitoring.ReportedState;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.requests.RequestHandlers;

/** The parts of the agent that a candidate and a witness both have, each in its own way. Thread-safe. */
sealed interface LocalNode permits Candidate, Witness {
    /** Returns this node as a candidate, for everything that needs metadata, mfsmaster or the virtual IP. */
    Optional<Candidate> candidate();

    /** Adds the handlers of the requests that only this kind of node accepts. */
    void addHandlers(RequestHandlers handlers);

    /** Builds the state that this node reports to the others. */
    ReportedState state();

    /** Returns the results of this node's readiness checks. */
    ReadinessMonitor.Results checks();

    /** Announces in all further heartbeats that this agent is stopping, and keeps it from becoming the leader. */
    void onStopping();
}
