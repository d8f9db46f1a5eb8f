package org.mfsha.agent.standby.upkeep;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.node.workers.Workers;

/** Periodic background work that is needed only while this node has a hot standby. */
public interface HotStandbyTask {
    Duration INTERVAL = Duration.ofSeconds(15);

    /** Runs the task once. It may block, because each task has its own thread. */
    void run(Standby standby) throws InterruptedException;

    /** Returns a task that runs this one whenever there is a hot standby. */
    default Workers.PeriodicTask whileHot(ReplicaLifecycle lifecycle) {
        return () -> {
            Optional<Standby> standby = lifecycle.state().ifHot();
            if (standby.isPresent()) {
                run(standby.get());
            }
            return true;
        };
    }
}
