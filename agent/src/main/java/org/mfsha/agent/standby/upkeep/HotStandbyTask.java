package org.mfsha.agent.standby.upkeep;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.node.workers.Workers;

/** Periodic background work that is needed only while this node has a hot standby. */
public interface HotStandbyTask {
    Duration INTERVAL = Duration.ofSeconds(15);

    /** Runs the task once. It may block, because each task has its own thread. */
    void run(Standby standby) throws InterruptedException;

    /** Repeats the task until the agent fails. */
    default void start(String name, ReplicaLifecycle lifecycle, CountDownLatch failed) {
        Workers.startPeriodic(name, INTERVAL, failed, () -> {
            Optional<Standby> standby = lifecycle.state().ifHot();
            if (standby.isPresent()) {
                run(standby.get());
            }
            return true;
        });
    }
}
