package org.mfsha.lab.experiment;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.control.Agent;
import org.mfsha.lab.control.Takeover;
import org.mfsha.lab.experiment.Observation.Reign;
import org.mfsha.lab.experiment.Observation.Sighting;
import org.mfsha.lab.experiment.Observation.Strike;
import org.mfsha.lab.experiment.Scene.Role;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.LockContest;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.watch.Watch;

/** The applications, the wire, the agents' history: everything that a round of chaos is judged by. Not thread-safe. */
final class Observer implements AutoCloseable {
    private static final int WARM_OPERATIONS = 100;
    private static final int PROOF_OPERATIONS = 30;
    private static final Duration PROGRESS_LIMIT = Duration.ofMinutes(1);
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(30);
    private static final Duration HANGING = Duration.ofMillis(Bounds.HANGING_MILLIS);

    /** For waiting and reading. */
    private static final Duration VERIFY_LIMIT = HANGING.plusMinutes(1);

    /** The machine has few processors, and the speed of the work is not the point. */
    private static final Duration REST = Duration.ofMillis(12);

    private static final Duration LOOK_PAUSE = Duration.ofMillis(40);

    private final Lab lab;
    private final HistoryFile history;
    private final Watch watch;
    private final Workload workload;
    private final LockContest locks;
    private final Map<String, LocalClient> localClients = new TreeMap<>();
    private final List<String> localErrors = new ArrayList<>();
    private int togetherTold;
    private int serversTold;

    /**
     * Begins the work and waits until it goes well.
     *
     * @param output directory for what is recorded
     */
    Observer(Lab lab, Path output, long seed) throws IOException, InterruptedException, TimeoutException {
        this.lab = lab;
        Path first = lab.mount("client1");
        Path second = lab.mount("client2");
        history = new HistoryFile(output.resolve("history.tsv"));
        watch = Watch.begin(lab, output.resolve("wire.txt"), LOOK_PAUSE);
        workload = Workload.standard(lab, "chaos", seed, REST, history);
        locks = new LockContest(first, second, "chaos", history);
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            localClients.put(host.name(), new LocalClient(lab, host.name(), seed, history));
        }
        workload.awaitProgress(System.nanoTime(), WARM_OPERATIONS, PROGRESS_LIMIT);
    }

    /**
     * Waits until both applications get something done again, verifies everything and says what was seen since then.
     *
     * @param calmNanos when the cluster was calm again
     * @param before who led before the round
     * @param leader who leads now
     */
    Observation observe(List<Strike> strikes, long calmNanos, Scene before, String leader)
            throws IOException, InterruptedException, TimeoutException {
        workload.awaitProgress(System.nanoTime(), PROOF_OPERATIONS, PROGRESS_LIMIT);
        long begin = strikes.getFirst().beganNanos();
        long end = System.nanoTime();
        // What is read may hang.
        List<Missing> missing =
                new ArrayList<>(Await.within("verification", VERIFY_LIMIT, () -> workload.verify(HANGING)));
        for (Role role : List.of(Role.LEADER, Role.STANDBY)) {
            boolean killed =
                    strikes.stream().anyMatch(strike -> strike.planned().kind().killsHost(role));
            missing.addAll(
                    Objects.requireNonNull(localClients.get(before.name(role))).verify(killed, localErrors));
        }
        Observation seen = new Observation(
                strikes,
                calmNanos,
                workload.metadataFigures(begin, end),
                workload.dataFigures(begin, end),
                locks.figures(begin, end),
                missing,
                locks.takeOffences(),
                reign(before, leader),
                sighting());
        workload.forgetBefore(end);
        locks.forgetBefore(end);
        return seen;
    }

    /** All candidates must answer: one that was away may have missed takeovers, and only it knows what it had alone. */
    private Reign reign(Scene before, String leader) throws IOException, InterruptedException, TimeoutException {
        return Await.value("the candidates' history", ANSWER_LIMIT, () -> {
            try {
                return Optional.of(askCandidates(before, leader));
            } catch (IOException silent) {
                return Optional.empty();
            }
        });
    }

    private Reign askCandidates(Scene before, String leader) throws IOException {
        TreeMap<Long, Takeover> byEpoch = new TreeMap<>();
        Set<String> lostNames = new HashSet<>();
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            Agent agent = lab.agent(host.name());
            for (Takeover takeover : agent.history()) {
                if (takeover.epoch() > before.epoch()) {
                    byEpoch.merge(
                            takeover.epoch(), takeover, (one, other) -> one.listeningAtEpochMillis() > 0 ? one : other);
                    if (!takeover.lost().isEmpty()) {
                        lostNames.addAll(agent.lostNames(takeover.epoch()));
                    }
                }
            }
        }
        List<Takeover> served = byEpoch.values().stream()
                .filter(takeover -> takeover.listeningAtEpochMillis() > 0)
                .toList();
        Stream<String> since = byEpoch.values().stream().map(Takeover::leader);
        List<String> inTurn = Stream.concat(Stream.of(before.leader()), since).toList();
        return new Reign(leader, served, inTurn, lastListening(served), lostNames);
    }

    /** All hosts have this machine's clocks. */
    private static long lastListening(List<Takeover> served) {
        long last = served.stream()
                .mapToLong(Takeover::listeningAtEpochMillis)
                .max()
                .orElse(0);
        return last == 0 ? 0 : System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - last);
    }

    private Sighting sighting() throws IOException {
        List<String> together = watch.together();
        List<String> servers = watch.servers();
        Sighting sighting = new Sighting(
                servers.subList(Math.max(0, serversTold - 1), servers.size()),
                watch.takeSeenServing(),
                together.subList(togetherTold, together.size()));
        togetherTold = together.size();
        serversTold = servers.size();
        return sighting;
    }

    /** Returns the errors of the candidates' own mounts that were found since the previous call. */
    List<String> takeLocalErrors() {
        List<String> errors = List.copyOf(localErrors);
        localErrors.clear();
        return errors;
    }

    /** Returns the counts of appended lines that were verified since the previous call. */
    AppendCounts takeAppendCounts() {
        return workload.takeAppendCounts();
    }

    /** Makes what was recorded so far readable. */
    void flush() throws IOException {
        history.flush();
    }

    @Override
    public void close() throws IOException {
        localClients.values().forEach(LocalClient::close);
        locks.close();
        workload.close();
        watch.close();
        history.close();
    }

    /**
     * Every operation of every client as a line: begin and end in milliseconds since the file was begun, outcome, operation,
     * and what the application was told. Thread-safe.
     */
    private static final class HistoryFile implements Consumer<Completion>, AutoCloseable {
        private final BufferedWriter writer;
        private final long originNanos = System.nanoTime();
        private boolean closed;

        HistoryFile(Path file) throws IOException {
            writer = Files.newBufferedWriter(file);
        }

        @Override
        public synchronized void accept(Completion completion) {
            if (closed) {
                return;
            }
            try {
                writer.write(String.format(
                        Locale.ROOT,
                        "%.3f\t%.3f\t%s\t%s\t%s%n",
                        (completion.beginNanos() - originNanos) / 1e6,
                        (completion.endNanos() - originNanos) / 1e6,
                        completion.outcome(),
                        completion.operation(),
                        completion.detail()));
            } catch (IOException failed) {
                throw new UncheckedIOException("the history cannot be written", failed);
            }
        }

        /** Makes what was told so far readable. */
        synchronized void flush() throws IOException {
            writer.flush();
        }

        @Override
        public synchronized void close() throws IOException {
            closed = true;
            writer.close();
        }
    }
}
