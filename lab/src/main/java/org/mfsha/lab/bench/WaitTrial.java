package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.load.CallTimes;
import org.mfsha.lab.load.TimedCalls;
import org.mfsha.lab.system.Await;

/**
 * Injects one fault under load, and measures the longest wait of every kind of call on two mounts that survive it. In a
 * trio, the host that the fault hits has a mount too, which shares their files.
 *
 * @param system the system under test; it must have a leader and standbys, and all chunks must be registered
 */
record WaitTrial(SystemUnderTest system, Layout layout, Fault fault) {
    /**
     * The calls are observed for at most this long, which covers MooseFS's timeouts of 10 s for a connection. Plain
     * MooseFS makes some wait for minutes, or for ever, so that most trials of another tool last this long.
     */
    private static final Duration LIMIT = Duration.ofSeconds(15);

    private static final Duration START_TIMEOUT = Duration.ofSeconds(45);

    /** The trial starts and ends when the calls have run for this long, and none has been {@link #SLOW}. */
    private static final Duration STEADY = Duration.ofSeconds(2);

    private static final Duration SLOW = Duration.ofSeconds(1);
    private static final long POLL_INTERVAL_MILLIS = 250;

    /**
     * The single faults, in the order of their trials. A hang does not follow a crash of mfsmaster, because mfsha
     * waits longer after consecutive failures.
     */
    enum Fault {
        SWITCHOVER,
        MASTER_CRASH,
        /** The leader's agent is killed, or the failover manager of another tool. */
        AGENT_CRASH,
        HANG,
        /** The leader's host loses power. */
        LEADER_LOSS,
        STANDBY_LOSS
    }

    /**
     * Runs the trial.
     *
     * @param name differs from that of all earlier trials in this cluster
     * @param run the number of this trial among those with the same fault, starting at 1
     */
    Result run(String name, int run) throws IOException, InterruptedException, TimeoutException {
        Lab lab = system.lab();
        String leader = system.leader().orElseThrow(() -> new IOException("no leader before the fault"));
        String victim = fault == Fault.STANDBY_LOSS ? lab.otherCandidate(leader) : leader;
        try (var load = new SequentialJobs();
                var calls = new TimedCalls(timedMounts(victim), name)) {
            load.startStandardJobs(lab.mount("client1"));
            if (layout.isSmall()) {
                calls.addGuest(lab.mount(victim));
            }
            CallTimes times = calls.times();
            TimeUnit.NANOSECONDS.sleep(STEADY.toNanos());
            Await.until(
                    "steady calls before the fault",
                    START_TIMEOUT,
                    () -> times.isSteady(STEADY, SLOW, System.nanoTime()));
            if (!system.leaders().equals(List.of(leader))) {
                throw new IOException("the leader has changed before the fault");
            }
            return measure(times, leader, victim, run);
        }
    }

    private SequencedMap<Host, Path> timedMounts(String victim) throws IOException, InterruptedException {
        Lab lab = system.lab();
        SequencedMap<Host, Path> mounts = new LinkedHashMap<>();
        for (Host host : lab.hosts(layout.isSmall() ? HostKind.CANDIDATE : HostKind.CLIENT)) {
            if (!List.of(victim, "client1").contains(host.name())) {
                mounts.put(host, lab.mount(host.name()));
            }
        }
        return mounts;
    }

    private Result measure(CallTimes times, String leader, String victim, int run)
            throws IOException, InterruptedException, TimeoutException {
        RecoveryTrial.awaitPhase(run);
        long faultAt = System.nanoTime();
        Map<String, Long> before = times.slowestMillis(faultAt - STEADY.toNanos(), faultAt);
        inject(victim);
        long now;
        do {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
            now = System.nanoTime();
        } while (now - faultAt < LIMIT.toNanos()
                && !(now - faultAt > STEADY.toNanos() && times.isSteady(STEADY, SLOW, now) && hasRecovered(leader)));

        List<String> waiting = times.waiting(SLOW, now);
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("fault", Trial.id(fault));
        result.put("observed_ms", TimeUnit.NANOSECONDS.toMillis(now - faultAt));
        result.put("slowest_before_fault_ms", Collections.max(before.values()));
        result.put("slowest_ms", times.slowestMillis(faultAt, now));
        result.put("unfinished", waiting);
        result.put("errors", times.errors());
        if (waiting.isEmpty() && fault != Fault.STANDBY_LOSS && !hasNewLeader(leader)) {
            return Result.failed("the calls continued although no other host has taken over: " + result);
        }
        return waiting.isEmpty()
                ? Result.ok(result)
                : new Result(Result.Outcome.TIMED_OUT, result, "calls did not return: " + waiting);
    }

    private void inject(String victim) throws IOException, InterruptedException, TimeoutException {
        Lab lab = system.lab();
        ProcessSelector master = ProcessSelector.MFSMASTER;
        switch (fault) {
            case SWITCHOVER -> system.switchOver(victim);
            case MASTER_CRASH -> Lab.requireMatch(lab.kill(victim, master), master, victim);
            case AGENT_CRASH -> Lab.requireMatch(lab.kill(victim, system.manager()), system.manager(), victim);
            case HANG -> Lab.requireMatch(lab.freeze(victim, master), master, victim);
            case LEADER_LOSS, STANDBY_LOSS -> lab.powerOff(victim);
        }
    }

    /** The end of mfsha's recovery belongs to the trial, because the handover could make calls wait again. */
    private boolean hasRecovered(String leader) throws IOException, InterruptedException {
        Lab lab = system.lab();
        return (fault == Fault.STANDBY_LOSS || hasNewLeader(leader))
                && (lab.spec().bare()
                        || !lab.leader().map(AgentStatus::recovering).orElse(true));
    }

    private boolean hasNewLeader(String previous) throws IOException, InterruptedException {
        return system.leaders().stream().anyMatch(host -> !host.equals(previous));
    }
}
