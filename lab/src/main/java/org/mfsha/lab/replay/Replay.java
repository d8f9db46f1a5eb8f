package org.mfsha.lab.replay;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;
import org.mfsha.moosefs.wire.PacketChannel;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make replay}, which runs rounds of {@link RandomOperations} on a cluster. In each round the standby
 * must replay every changelog entry, and after the round its metadata must equal the leader's ({@code mfsha verify},
 * MooseFS 4 only). The standby then takes over, and clients must find the same files and locks.
 *
 * <p>With {@code --raw}, a {@link RequestFuzzer} sends the requests instead, also during each takeover. An ordinary
 * mount must then keep working, and the recovery must end.
 */
@Command(
        name = "replay",
        mixinStandardHelpOptions = true,
        description = "Performs random client operations and compares the standby with the leader. Requires root.")
public final class Replay extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);

    /** A write that the fuzzer has not ended keeps its lock for two minutes. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

    private static final Pattern REJECTION = Pattern.compile("cannot replay|could not load the replica");
    private static final int MAX_REPORTED_FINDINGS = 10;

    /** In a run this long, a kind of operation that has never succeeded is a defect of the tester. */
    private static final int OPERATIONS_FOR_COVERAGE = 50_000;

    @Option(names = "--minutes", defaultValue = "0", description = "repeat rounds for this long (default: one round)")
    private int minutes;

    @Option(
            names = "--operations",
            defaultValue = "5000",
            description = "number of operations per round (default: ${DEFAULT-VALUE})")
    private int operationsPerRound;

    @Option(names = "--seed", description = "random seed, to repeat the operations of an earlier run")
    private long seed = System.currentTimeMillis();

    @Option(names = "--raw", description = "send unusual requests from untrusted sessions, instead of using mounts")
    private boolean raw;

    private final List<String> divergences = new ArrayList<>();
    private final Map<String, Object> summary = new LinkedHashMap<>();
    private final Set<String> reported = new HashSet<>();
    private int partialVerifications;

    /** Runs the tester and exits the JVM. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Replay()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        print("Seed %d", seed);
        summary.put("seed", seed);
        withCluster(nextCluster(), this::configure, output().resolve("logs"), raw ? this::fuzz : this::run)
                .ifPresent(divergences::add);
        summary.put("divergences", divergences);
        writeJson(output().resolve("summary.json"), summary);
        print(
                "%s. The results are in %s.",
                divergences.isEmpty() ? "No divergence" : "FAILED", output().resolve("summary.json"));
        return divergences.isEmpty() ? 0 : 1;
    }

    private void configure(Lab lab) throws IOException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            Files.write(
                    host.etc("mfsexports.cfg"),
                    raw ? RequestFuzzer.EXPORTS : List.of("* / rw,alldirs,admin,maproot=0:0", "* . rw"));
            // The minimum, so that killed mounts lose their sessions and locks during the run.
            Files.writeString(host.etc("mfsmaster.cfg"), "SESSION_SUSTAIN_TIME = 60\n", StandardOpenOption.APPEND);
        }
    }

    private void run(Lab lab) throws IOException, InterruptedException, TimeoutException {
        var operations = new RandomOperations(lab, seed);
        summary.put("moosefs", lab.host("m1").moosefs().version().toString());
        long start = System.nanoTime();
        int rounds = 0;
        try {
            do {
                round(lab, operations, ++rounds);
                summary.put("rounds", rounds);
                summary.put(
                        "seconds", Duration.ofNanos(System.nanoTime() - start).toSeconds());
            } while (System.nanoTime() - start < Duration.ofMinutes(minutes).toNanos());
        } finally {
            operations.finish();
            summary.put("operations", operations.counts());
        }
        if ((long) rounds * operationsPerRound >= OPERATIONS_FOR_COVERAGE) {
            report(
                    "operation that never succeeded",
                    operations.counts().entrySet().stream()
                            .filter(kind -> kind.getValue().succeeded() == 0)
                            .map(Map.Entry::getKey)
                            .toList());
        }
    }

    private void round(Lab lab, RandomOperations operations, int round)
            throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, TIMEOUT);
        Host standby = awaitStandby(lab, leader);
        int logged = log(standby).size();
        for (int i = 0; i < operationsPerRound; i++) {
            operations.next();
        }
        operations.quiesce();
        lab.awaitHot(standby.name(), TIMEOUT);
        verify(lab, standby);
        Set<String> files = MasterState.files(lab);
        Set<MasterState.Lock> locks = MasterState.locks(lab);
        List<String> log = log(standby);
        report(
                "rejected entry",
                log.stream().skip(logged).filter(REJECTION.asPredicate()).toList());

        lab.awaitHot(standby.name(), TIMEOUT);
        if (round % 2 == 0) {
            lab.kill(leader.node(), ProcessSelector.MFSMASTER);
        } else {
            lab.switchover(Optional.of(standby.name()));
        }
        lab.awaitLeader(leader.epoch(), TIMEOUT);

        compareLocks(lab, locks);
        report("file", differences(files, MasterState.files(lab)));
        print(
                "Round %d: %d facts and %d locks compared; %d divergences so far",
                round, files.size(), locks.size(), divergences.size());
    }

    private void fuzz(Lab lab) throws IOException, InterruptedException, TimeoutException {
        summary.put("moosefs", lab.host("m1").moosefs().version().toString());
        Path mount = lab.mount("client1");
        Files.createDirectories(mount.resolve("." + RequestFuzzer.WRITABLE_EXPORT));
        var master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
        NetworkNamespace attacker = lab.host("client2").namespace();
        long start = System.nanoTime();
        try (var bystander = new Bystander(mount.resolve("bystander"));
                var fuzzer = new RequestFuzzer(
                        () -> attacker.call(() -> PacketChannel.connect(master, Duration.ofSeconds(1), 16 << 20)),
                        lab.host("m1").moosefs().version().toWire(),
                        bystander.inode(),
                        seed)) {
            int rounds = 0;
            do {
                fuzzRound(lab, fuzzer, ++rounds);
                bystander.check(lab.mount("client2"));
                summary.put("rounds", rounds);
                summary.put("accepted", fuzzer.accepted());
                summary.put("slowestWriteMillis", bystander.slowest().toMillis());
                print(
                        "Round %d: the slowest write of another mount took %d ms; %d divergences so far",
                        rounds, bystander.slowest().toMillis(), divergences.size());
            } while (System.nanoTime() - start < Duration.ofMinutes(minutes).toNanos());
            if ((long) rounds * operationsPerRound >= OPERATIONS_FOR_COVERAGE) {
                report(
                        "request that never succeeded",
                        fuzzer.accepted().entrySet().stream()
                                .filter(kind -> kind.getValue() == 0)
                                .map(Map.Entry::getKey)
                                .toList());
            }
        }
    }

    private void fuzzRound(Lab lab, RequestFuzzer fuzzer, int round)
            throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, TIMEOUT);
        Host standby = awaitStandby(lab, leader);
        for (int sent = 0; sent < operationsPerRound; sent += RequestFuzzer.BATCH) {
            fuzzer.step(true);
        }
        lab.awaitHot(standby.name(), TIMEOUT);
        verify(lab, standby);
        lab.awaitHot(standby.name(), TIMEOUT);
        lab.awaitSynchronous(TIMEOUT);

        during(() -> fuzzer.step(true), () -> {
            switch (round % 3) {
                case 1 -> lab.kill(leader.node(), ProcessSelector.MFSMASTER);
                case 2 -> lab.switchover(Optional.of(standby.name()));
                default -> lab.powerOff(leader.node());
            }
            return lab.awaitLeader(leader.epoch(), TIMEOUT);
        });
        Await.until("the writable sessions to unmount", TIMEOUT, fuzzer::unmountWriters);
        during(() -> fuzzer.step(false), () -> {
            RecoveryWait.awaitAgent(lab, RECOVERY_TIMEOUT);
            lab.powerOn(leader.node());
            lab.awaitHot(leader.node(), TIMEOUT);
            return true;
        });
        List<String> rejections = new ArrayList<>();
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            log(host).stream().filter(REJECTION.asPredicate()).forEach(rejections::add);
        }
        report("rejected entry", rejections.stream().filter(reported::add).toList());
    }

    private static Host awaitStandby(Lab lab, AgentStatus leader)
            throws IOException, InterruptedException, TimeoutException {
        Host standby = lab.host(lab.otherCandidate(leader.node()));
        lab.awaitHot(standby.name(), TIMEOUT);
        return standby;
    }

    /** Repeats a step while a task, which limits its own duration, runs on another thread. */
    private static void during(Await.Condition step, Callable<?> task)
            throws IOException, InterruptedException, TimeoutException {
        var running = new FutureTask<>(task);
        Thread.ofPlatform().daemon().name("takeover").start(running);
        // The pauses leave CPU time for the cluster.
        Await.until("the takeover", TIMEOUT.multipliedBy(2).plus(RECOVERY_TIMEOUT), () -> {
            boolean _ = step.holds();
            return running.isDone();
        });
        if (running.state() == Future.State.FAILED) {
            throw new IOException(running.exceptionNow().getMessage(), running.exceptionNow());
        }
    }

    private static List<String> log(Host host) throws IOException {
        return Files.readAllLines(host.logDirectory().resolve("agent.log"), StandardCharsets.ISO_8859_1);
    }

    private void verify(Lab lab, Host standby) throws IOException, InterruptedException {
        if (standby.moosefs().version().major() >= 4) {
            Commands.Result result = Commands.tryRun(List.of(
                    lab.spec().agentProgram().toString(),
                    "verify",
                    "-c",
                    standby.etc("mfsha.cfg").toString()));
            if (result.exit() != 0) {
                report("verification", List.of(result.output()));
            } else if (result.output().contains("not compared")) {
                summary.put("partialVerifications", ++partialVerifications);
            }
        }
    }

    /**
     * Waiting requests are granted and released again for a moment after a takeover, so only a lasting difference
     * counts.
     */
    private void compareLocks(Lab lab, Set<MasterState.Lock> before) throws IOException, InterruptedException {
        try {
            Await.until(
                    "the same locks as before the takeover",
                    LOCK_TIMEOUT,
                    () -> MasterState.locks(lab).equals(before));
        } catch (TimeoutException _) {
            report("lock", differences(before, MasterState.locks(lab)));
        }
    }

    private static List<String> differences(Collection<?> before, Collection<?> after) {
        return Stream.concat(
                        before.stream().filter(fact -> !after.contains(fact)).map(fact -> "only before: " + fact),
                        after.stream().filter(fact -> !before.contains(fact)).map(fact -> "only after: " + fact))
                .toList();
    }

    private void report(String kind, List<String> findings) {
        findings.stream().limit(MAX_REPORTED_FINDINGS).forEach(finding -> {
            divergences.add(kind + ": " + finding);
            print("DIVERGENCE %s: %s", kind, finding);
        });
    }
}
