package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.SurplusCopies;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.MovingService.Departure;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Schedule.PlannedFault;
import org.mfsha.lab.experiment.Schedule.Round;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.OpenDescriptors;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Executes a fault schedule on a lab that {@link Chaos#prepare} has prepared. Not thread-safe. */
final class ChaosRun implements AutoCloseable {
    private static final Duration STEADY_STATE_TIMEOUT = Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS);

    /** The maximum number of rounds with violations whose logs and data are saved. */
    private static final int MAX_SAVED_VIOLATIONS = 3;

    /** After a violation of these rules, the applications of later rounds would hang. */
    private static final Set<Rule> FINAL_RULES = Set.of(Rule.STEADY_STATE_RETURNS, Rule.CHUNKS_ARE_INTACT);

    private static final Duration DESCRIPTOR_INTERVAL = Duration.ofMillis(25);

    private static final Duration METALOGGER_TIMEOUT = Duration.ofMinutes(1);

    private static final String VIOLATION_DIRECTORY_PREFIX = "violation-";

    private final Lab lab;
    private final Path output;
    private final boolean external;
    private final Observer observer;
    private final long startNanos;
    private final Set<String> incidents = new HashSet<>();
    private long replayMillis;
    private int roundsWithViolations;
    private long takeovers;
    private long roundsWithRefusals;

    /**
     * Starts the workload on the lab.
     *
     * @param output the directory for the recorded data; logs and violation directories of an earlier run are deleted
     * @param external whether keepalived elects the leader
     */
    ChaosRun(Lab lab, Path output, long seed, boolean external)
            throws IOException, InterruptedException, TimeoutException {
        this.external = external;
        this.lab = lab;
        this.output = Files.createDirectories(output);
        List<String> remove =
                new ArrayList<>(List.of("rm", "-rf", output.resolve("logs").toString()));
        try (Stream<Path> files = Files.list(output)) {
            files.filter(file -> file.getFileName().toString().startsWith(VIOLATION_DIRECTORY_PREFIX))
                    .forEach(file -> remove.add(file.toString()));
        }
        Commands.run(remove);
        Topology.awaitSteadyState(lab, STEADY_STATE_TIMEOUT);
        this.observer = new Observer(lab, output, seed);
        this.startNanos = System.nanoTime();
    }

    /** Follows the progress of a run. */
    interface Listener {
        /** Receives the result of each round as soon as the round ends. */
        void accept(RoundResult result) throws IOException;

        /** Returns whether a round that is due must still run. */
        default boolean needs(Round round) throws IOException {
            return true;
        }
    }

    /**
     * Runs the rounds until the schedule is finished, the time has elapsed, a chunk is damaged, or the cluster
     * fails to return to a steady state.
     */
    void run(Schedule schedule, Duration runTime, Listener listener)
            throws IOException, InterruptedException, TimeoutException {
        int number = 0;
        for (Round round : schedule.rounds()) {
            if (System.nanoTime() - startNanos > runTime.toNanos()) {
                return;
            }
            if (!listener.needs(round)) {
                continue;
            }
            RoundResult result = run(round, number);
            number++;
            listener.accept(result);
            if (!result.violations().isEmpty() && roundsWithViolations++ < MAX_SAVED_VIOLATIONS) {
                observer.flush();
                lab.copyLogs(output.resolve(VIOLATION_DIRECTORY_PREFIX + number));
                Experiment.copyData(lab, output.resolve(VIOLATION_DIRECTORY_PREFIX + number));
            }
            if (result.violations().stream().anyMatch(violation -> FINAL_RULES.contains(violation.rule()))) {
                return;
            }
            DiskFaults.clearArchives(lab);
        }
    }

    private RoundResult run(Round round, int number) throws IOException, InterruptedException, TimeoutException {
        long roundNanos = System.nanoTime();
        Topology topology = awaitStartOfRound();
        Instant startedAt = Instant.now();
        TimeUnit.MILLISECONDS.sleep(round.idleMillis()); // random, so that faults are not always back to back
        StringJoiner description = new StringJoiner("; next, ");
        List<String> kinds =
                round.faults().stream().map(planned -> planned.kind().label()).toList();
        try (var descriptors = new OpenDescriptors(lab.mount("client1"), lab.mount("client2"), "open-" + number)) {
            descriptors.start(1, DESCRIPTOR_INTERVAL);
            List<LockedService> locked =
                    new ArrayList<>(LockedService.start(topology, round.groups().getFirst(), number + "-first"));
            Optional<Departure> departure = round.faults().getFirst().kind().departure();
            Optional<MovingService> service = departure.isPresent()
                    ? Optional.of(new MovingService(topology, departure.get(), number))
                    : Optional.empty();
            Optional<RemoteJobs> remote = round.faults().getFirst().kind().cutsClient()
                    ? Optional.of(observer.startRemoteJobs(number))
                    : Optional.empty();
            List<InjectedFault> injected = new ArrayList<>();
            Map<String, Long> aloneBefore = unprotectedMillis();
            Set<String> killed = new HashSet<>();
            for (List<PlannedFault> faults : round.groups()) {
                Topology current = injected.isEmpty() ? topology : awaitSteadyState();
                if (!injected.isEmpty()) {
                    locked.addAll(LockedService.start(current, faults, number + "-next"));
                }
                description.add(describe(faults, current));
                killed.addAll(killedHosts(faults, current));
                // Only the first fault leaves outdated copies. A second write could hide the loss of the first.
                boolean overwrites = round.inTurn() && injected.isEmpty();
                Fault.FaultAction whileActive = _ -> {
                    if (overwrites) {
                        observer.overwriteIdleImages();
                    }
                    // In the other rounds, the node must release its locks itself.
                    if (number % 2 == 1) {
                        for (LockedService each : locked) {
                            each.evictIfOff();
                        }
                    }
                };
                awaitPreconditions(round);
                injected.addAll(new FaultInjector(current, whileActive).run(faults));
                Topology.restoreAllHosts(lab);
                if (external) {
                    Keepalived.start(lab);
                }
            }
            List<Anomaly> roundLosses = new ArrayList<>();
            if (service.isPresent()) {
                roundLosses.addAll(observer.move(service.get()));
            }
            if (remote.isPresent()) {
                roundLosses.addAll(remote.get().stopAndVerify());
            }
            Topology after = awaitSteadyState();
            Instant steadyAt = Instant.now();
            Observation observation =
                    observer.observe(injected, System.nanoTime(), topology, after.leader(), killed, roundLosses);
            long faultsAtLeader =
                    injected.stream().filter(OutageBounds::mayReplaceLeader).count();
            long keepalivedMillis = external ? OutageBounds.keepalivedMillis(injected) : 0;
            long entries = lab.agents().stream()
                    .flatMap(agent -> agent.nodes().stream())
                    .mapToLong(AgentStatus.Node::positionVersion)
                    .max()
                    .orElse(0);
            long coldStartMillis = OutageBounds.coldStartMillis(injected, entries);
            long isolationMillis =
                    PrivateNodeNetwork.has(topology.host(Role.LEADER)) ? OutageBounds.isolationMillis(injected) : 0;
            Verdict verdict = lab.spec().bare()
                    ? InvariantChecker.checkData(observation)
                    : InvariantChecker.check(
                            observation,
                            replayMillis + coldStartMillis + keepalivedMillis + isolationMillis,
                            hasSharedLock(round, startedAt, after),
                            lab.incidents().stream().filter(incidents::add).toList());
            takeovers += faultsAtLeader;
            if (verdict.permitted().containsKey(Permitted.REFUSED_REMOVAL)) {
                InvariantChecker.checkRefusals(++roundsWithRefusals, takeovers).ifPresent(verdict::reject);
            }
            for (LockedService each : locked) {
                each.verifyAndStop().forEach(verdict::reject);
            }
            descriptors.verify().violations().forEach(detail -> verdict.reject(Rule.IDS_ARE_UNIQUE, detail));
            new SurplusCopies(lab).verifyAndRemove().forEach(detail -> verdict.reject(Rule.COPIES_MATCH_DISKS, detail));
            for (Host metalogger : lab.hosts(HostKind.METALOGGER)) {
                if (!Await.lastValue(METALOGGER_TIMEOUT, () -> hasLoggedSince(metalogger, steadyAt), logs -> logs)) {
                    verdict.reject(Rule.METALOGGER_FOLLOWS, metalogger.name() + " has logged nothing since the fault");
                }
            }
            AppendCounts appends = observer.takeAppendCounts();
            verdict.count(Permitted.APPEND_GAPS, appends.holes());
            replayMillis +=
                    OutageBounds.replayMillis(observation); // Added last, so that a round cannot raise its own bound.
            return observation
                    .result(kinds, description + " -> " + after.leader() + " is the leader", verdict)
                    .with(appends)
                    .with(observer.mixedCounts())
                    .with("alone_ms", aloneMillisSince(aloneBefore))
                    .with("round_ms", (System.nanoTime() - roundNanos) / 1_000_000);
        } catch (TimeoutException timeout) {
            Violation violation =
                    new Violation(Rule.STEADY_STATE_RETURNS, timeout.getMessage() + describeAgentProblems());
            return new RoundResult(
                    kinds,
                    description.toString(),
                    LoadStats.NONE,
                    LoadStats.NONE,
                    LoadStats.NONE,
                    List.of(),
                    List.of(violation));
        }
    }

    /**
     * Waits for the state for which {@link Permitted} is written. A cluster that does not reach it fails the round, so
     * mfsha cannot excuse a loss by reporting that it had no synchronous standby.
     */
    private void awaitPreconditions(Round round) throws IOException, InterruptedException, TimeoutException {
        if (cutsAllNodes(round)) {
            // The files and locks that the round has just created must be synced, so that the cut cannot undo them.
            TimeUnit.NANOSECONDS.sleep(OutageBounds.UNSYNCED_WINDOW_NANOS);
        }
        if (Replication.of(lab).isSynchronous()) {
            lab.awaitSynchronous(STEADY_STATE_TIMEOUT);
        }
    }

    private Map<String, Long> unprotectedMillis() throws InterruptedException {
        return lab.agents().stream().collect(Collectors.toMap(AgentStatus::node, AgentStatus::unprotectedMillis));
    }

    /** Returns the time that leaders have served alone. An agent that has restarted counts from 0 again. */
    private long aloneMillisSince(Map<String, Long> before) throws InterruptedException {
        long sum = 0;
        for (var now : unprotectedMillis().entrySet()) {
            long earlier = before.getOrDefault(now.getKey(), 0L);
            sum += now.getValue() >= earlier ? now.getValue() - earlier : now.getValue();
        }
        return sum;
    }

    /** A metalogger has no changelog while it downloads the metadata, and a missing file has the time 0. */
    private static boolean hasLoggedSince(Host metalogger, Instant time) {
        return metalogger.var("mfs").resolve("changelog_ml.0.mfs").toFile().lastModified() > time.toEpochMilli();
    }

    private static boolean cutsAllNodes(Round round) {
        return round.faults().stream().anyMatch(planned -> planned.kind().cutsAllNodes());
    }

    /** Reads the leader's changelog, because a metalogger can delete its own after a takeover. */
    private static boolean hasSharedLock(Round round, Instant since, Topology after) throws IOException {
        Path replicas = after.host(Role.LEADER).var("mfsha").resolve("replicas");
        return OrphanedLocks.hasSharedLock(replicas, since.getEpochSecond() - 1, cutsAllNodes(round));
    }

    private String describe(List<PlannedFault> faults, Topology topology) throws IOException {
        StringJoiner description = new StringJoiner(" + ", topology.leader() + " is the leader; ", "");
        for (PlannedFault planned : faults) {
            String text = planned.fault().description();
            if (lab.spec().bare()) {
                text = text.replace(Fault.SWITCHOVER, "restart of mfsmaster on LEADER");
            }
            description.add(topology.substituteHostNames(text) + ", " + planned.durationMillis() + " ms");
        }
        return description.toString();
    }

    private static Set<String> killedHosts(List<PlannedFault> faults, Topology topology) throws IOException {
        Set<String> hosts = new HashSet<>();
        for (Role role : List.of(Role.LEADER, Role.STANDBY, Role.WITNESS)) {
            if (faults.stream().anyMatch(planned -> planned.kind().killsHost(role))) {
                hosts.add(topology.name(role));
            }
        }
        return hosts;
    }

    /** No fault is to blame for a timeout here, so it ends the run instead of counting as a round's violation. */
    private Topology awaitStartOfRound() throws IOException, InterruptedException {
        try {
            return awaitSteadyState();
        } catch (TimeoutException timeout) {
            throw new LabException(timeout.getMessage() + describeAgentProblems(), timeout);
        }
    }

    /** Waits for a steady state. The timeout allows both candidates to start from disk, one after the other. */
    private Topology awaitSteadyState() throws IOException, InterruptedException, TimeoutException {
        return Topology.awaitSteadyState(lab, STEADY_STATE_TIMEOUT.plusMillis(2 * replayMillis));
    }

    private String describeAgentProblems() throws InterruptedException {
        StringBuilder text = new StringBuilder();
        for (AgentStatus agent : lab.agents()) {
            text.append("; ").append(agent.node()).append(": ");
            agent.noLeaderReason().ifPresent(reason -> text.append("no leader: " + reason + " "));
            text.append(agent.problems());
        }
        return text.toString();
    }

    /**
     * Injects and reverts simultaneous faults at their scheduled times. Reverts all active faults even if a step
     * fails.
     */
    private static final class FaultInjector {
        private final Topology topology;
        private final Fault.FaultAction whileActive;
        private final Replication replication;
        private final long originNanos;
        private final List<ActiveFault> activeFaults = new ArrayList<>();
        private final List<InjectedFault> injected = new ArrayList<>();
        private final PriorityQueue<Step> steps = new PriorityQueue<>(Comparator.comparingLong(Step::atNanos));

        /** @param whileActive runs after the injection of each fault, and must not block */
        FaultInjector(Topology topology, Fault.FaultAction whileActive) throws IOException {
            this.whileActive = whileActive;
            this.topology = topology;
            this.replication = Replication.of(topology.lab());
            this.originNanos = System.nanoTime();
        }

        /** An action that is due {@code atNanos} after the start of the round. */
        private record Step(long atNanos, Fault.FaultAction action) {}

        private record ActiveFault(PlannedFault planned, long startNanos, long effectiveNanos) {}

        /** Blocks until all faults have been reverted, and returns them in order of their start times. */
        List<InjectedFault> run(List<PlannedFault> faults) throws IOException, InterruptedException, TimeoutException {
            for (PlannedFault planned : faults) {
                steps.add(new Step(TimeUnit.MILLISECONDS.toNanos(planned.delayMillis()), _ -> inject(planned)));
            }
            try {
                while (!steps.isEmpty()) {
                    Step step = steps.remove();
                    TimeUnit.NANOSECONDS.sleep(step.atNanos() - elapsed()); // wait until the step is due
                    step.action().apply(topology);
                }
            } finally {
                for (ActiveFault active : activeFaults.reversed()) {
                    active.planned().fault().revert().apply(topology);
                }
            }
            injected.sort(Comparator.comparingLong(InjectedFault::startNanos));
            return injected;
        }

        private void inject(PlannedFault planned) throws IOException, InterruptedException, TimeoutException {
            long startedAt = System.nanoTime();
            activeFaults.add(
                    new ActiveFault(planned, startedAt, startedAt)); // so that a partly injected fault is reverted too
            planned.fault().inject().apply(topology);
            ActiveFault active = new ActiveFault(planned, startedAt, System.nanoTime());
            activeFaults.set(activeFaults.size() - 1, active);
            whileActive.apply(topology);
            steps.add(
                    new Step(elapsed() + TimeUnit.MILLISECONDS.toNanos(planned.durationMillis()), _ -> revert(active)));
        }

        private void revert(ActiveFault active) throws IOException, InterruptedException, TimeoutException {
            activeFaults.remove(active);
            active.planned().fault().revert().apply(topology);
            List<Long> powerOffs = topology.lab().candidatePowerOffNanos().stream()
                    .filter(nanos -> nanos - active.startNanos() >= 0)
                    .toList();
            injected.add(new InjectedFault(
                    active.planned(),
                    active.startNanos(),
                    active.effectiveNanos(),
                    System.nanoTime(),
                    replication,
                    topology.name(active.planned().kind().role),
                    topology.lab()
                            .chunkserverHosts()
                            .contains(topology.host(active.planned().kind().role)),
                    topology.lab().chunkserverHosts().contains(topology.host(Role.LEADER)),
                    SlowPeers.slowsChunkservers(topology.lab()),
                    powerOffs));
        }

        private long elapsed() {
            return System.nanoTime() - originNanos;
        }
    }

    /** Stops the workload. The lab keeps running. */
    @Override
    public void close() throws IOException {
        observer.close();
    }
}
