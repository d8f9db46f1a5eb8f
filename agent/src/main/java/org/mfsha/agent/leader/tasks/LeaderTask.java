package org.mfsha.agent.leader.tasks;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemSource;

/**
 * Work that a {@link Leadership} repeats in rounds. It calls all methods except {@link #problems} on the task's own
 * thread.
 */
public interface LeaderTask extends ProblemSource {
    /** Returns the delay before the first round. Called again if the task is restarted after a failure. */
    Duration begin();

    /** Runs one round, which may block. Returns the delay before the next one, or empty if the task is complete. */
    Optional<Duration> runRound() throws InterruptedException;

    /** Called instead of the next round if the leadership has ended. */
    default void onLeadershipEnded() {}

    /** Releases what the rounds have acquired. Called whenever they stop, even after a failure. */
    default void release() {}

    /** Returns the problems that the task has found. They are listed until the leadership ends. */
    @Override
    default List<Problem> problems() {
        return List.of();
    }

    /** Returns a task that runs the action after each interval. */
    static LeaderTask every(Duration interval, Runnable action) {
        return new LeaderTask() {
            @Override
            public Duration begin() {
                return interval;
            }

            @Override
            public Optional<Duration> runRound() {
                action.run();
                return Optional.of(interval);
            }
        };
    }
}
