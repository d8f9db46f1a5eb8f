package org.mfsha.lab.containers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;

/** A cluster with the candidates m1 and m2, a witness, two chunkservers and two clients. */
abstract class Deployment {
    /** Longer than the 81 s for which a recovery may wait for a write that a client never ends. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    static final List<String> CANDIDATES = List.of("m1", "m2");

    private static final Duration LOAD_DELAY = Duration.ofMillis(5);
    private static final int OPERATIONS = 100;

    /** Acts on a node. */
    interface Step {
        void run(String node) throws Exception;
    }

    /**
     * Describes a takeover under load.
     *
     * @param millis the time from the end of the fault's injection until the new mfsmaster was listening
     */
    record Takeover(TakeoverInfo info, long millis, LoadStats metadata, LoadStats data) {}

    abstract AgentClient agent(String node) throws IOException;

    /** Returns the mount point of client 1 or 2. */
    abstract Path mount(int client) throws IOException, InterruptedException;

    /** Returns the processes in the node's network namespace, with the PIDs that they have on this machine. */
    abstract List<HostProcess> processes(String node) throws IOException, InterruptedException;

    /** Takes the node's network link down. */
    abstract void disconnect(String node) throws IOException, InterruptedException;

    /** Kills all processes of the node and starts it again. */
    abstract void reset(String node) throws IOException, InterruptedException;

    /** Returns the PIDs of the node's processes that have one of these names; fails if there is none. */
    final List<Long> pids(String node, String... names) throws IOException, InterruptedException {
        List<Long> pids = processes(node).stream()
                .filter(process -> List.of(names).contains(process.name()))
                .map(HostProcess::pid)
                .toList();
        assertThat(pids).as("%s on %s", List.of(names), node).isNotEmpty();
        return pids;
    }

    static String other(String candidate) {
        return CANDIDATES.get(1 - CANDIDATES.indexOf(candidate));
    }

    /** Waits until the leader has completed its recovery and has a synchronous standby, and returns its status. */
    final AgentStatus awaitSteadyState() throws IOException, InterruptedException, TimeoutException {
        return awaitLeader(true);
    }

    /** Like {@link #awaitSteadyState}, but waits for the given replication mode. */
    final AgentStatus awaitLeader(boolean synchronous) throws IOException, InterruptedException, TimeoutException {
        return Await.value(
                "a leader with a hot standby",
                TIMEOUT,
                () -> pollCandidates().stream()
                        .filter(status ->
                                status.isLeader() && status.leaseRemainingMillis() > 0 && !status.recovering())
                        .filter(status -> status.synchronous().isEmpty() != synchronous)
                        .filter(status -> status.node(other(status.node()))
                                .filter(standby -> standby.reachable() && standby.hot())
                                .isPresent())
                        .findFirst());
    }

    private List<AgentStatus> pollCandidates() throws IOException {
        List<AgentStatus> statuses = new ArrayList<>();
        for (String node : CANDIDATES) {
            agent(node).poll().ifPresent(statuses::add);
        }
        return statuses;
    }

    /** Waits until the other candidate has taken over from this leader. */
    final TakeoverInfo awaitTakeover(AgentStatus leader) throws IOException, InterruptedException, TimeoutException {
        AgentClient successor = agent(other(leader.node()));
        return Await.value("a takeover from " + leader.node(), TIMEOUT, () -> successor.takeoverSince(leader.epoch()));
    }

    /**
     * Loses the leader's host. Its processes are only stopped at first, so that no engine reacts during the takeover.
     */
    final Takeover loseHost() throws Exception {
        List<Long> pids = processes(awaitSteadyState().node()).stream()
                .map(HostProcess::pid)
                .toList();
        return takeOver(this::disconnect, _ -> Signals.STOP.send(pids), this::reset);
    }

    final Takeover killMaster() throws Exception {
        List<Long> pids = pids(awaitSteadyState().node(), "mfsmaster");
        return takeOver(_ -> Signals.KILL.send(pids), _ -> {});
    }

    /** Runs {@link #takeOver(Step, Step, Step)} with a fault that consists of one step. */
    final Takeover takeOver(Step fault, Step repair) throws Exception {
        return takeOver(fault, _ -> {}, repair);
    }

    /**
     * Injects a fault into the leader under load, and repairs it when the clients work with the new leader. Asserts
     * that the former leader becomes a standby, that no operation has failed, and that no acknowledged operation is
     * lost.
     *
     * @param afterFault runs immediately after the fault, when the measured time has started
     */
    final Takeover takeOver(Step fault, Step afterFault, Step repair) throws Exception {
        AgentStatus leader = awaitSteadyState();
        try (var workload = new Workload(mount(1), mount(2), TestLabs.uniqueName(), 1, LOAD_DELAY)) {
            long startNanos = System.nanoTime();
            workload.awaitWarmup(startNanos, OPERATIONS, Duration.ofSeconds(1), TIMEOUT);
            assertThat(agent(leader.node()).status().epoch())
                    .as("the epoch before the fault")
                    .isEqualTo(leader.epoch());

            long faultNanos = System.nanoTime();
            fault.run(leader.node());
            long faultMillis = System.currentTimeMillis();
            TakeoverInfo info;
            long resumedNanos;
            try {
                afterFault.run(leader.node());
                info = awaitTakeover(leader);
                workload.awaitProgress(System.nanoTime(), OPERATIONS, TIMEOUT);
                resumedNanos = System.nanoTime();
            } finally {
                repair.run(leader.node());
            }
            assertThat(awaitSteadyState().node()).isEqualTo(info.leader());
            workload.awaitProgress(System.nanoTime(), OPERATIONS, TIMEOUT);

            long endNanos = System.nanoTime();
            assertThat(workload.verify()).isEmpty();
            LoadStats total =
                    workload.metadataStats(startNanos, endNanos).merge(workload.dataStats(startNanos, endNanos));
            System.out.printf(
                    "%s took over (%s); %d operations in %d s, the slowest took %d ms%n",
                    info.leader(),
                    info.reason(),
                    total.acknowledged(),
                    TimeUnit.NANOSECONDS.toSeconds(endNanos - startNanos),
                    TimeUnit.NANOSECONDS.toMillis(total.slowestNanos()));
            assertThat(total.errors()).isEmpty();
            assertThat(total.repeated()).as("false errors").isZero();
            return new Takeover(
                    info,
                    info.listeningAtEpochMillis() - faultMillis,
                    workload.metadataStats(faultNanos, resumedNanos),
                    workload.dataStats(faultNanos, resumedNanos));
        }
    }
}
