package org.mfsha.agent.cluster.transport;

import java.util.concurrent.ScheduledThreadPoolExecutor;

/** Creates executors for timeouts. Each has one daemon thread, which starts when the first task is scheduled. */
final class Timers {
    private Timers() {}

    static ScheduledThreadPoolExecutor create(String name) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
                1, task -> Thread.ofPlatform().name(name).daemon().unstarted(task));
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }
}
