package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.Lab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Observation.Strike;
import org.mfsha.lab.experiment.Schedule.Planned;
import org.mfsha.lab.experiment.Schedule.Round;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.system.Commands;

/** A schedule on a lab that {@link DiskFaults#mount} has prepared. Not thread-safe. */
final class ChaosRun implements AutoCloseable {
    private static final Duration CALM_LIMIT = Duration.ofMillis(Bounds.CALM_MILLIS);

    /** How often everything is kept after a violation. */
    private static final int EVIDENCE_KEPT = 3;

    private static final String EVIDENCE = "violation-";

    private final Lab lab;
    private final Path output;
    private final boolean external;
    private final Observer observer;
    private final long beginNanos;
    private long repeatsMillis;
    private int kept;

    /**
     * Begins the work of applications on the lab.
     *
     * @param output directory for what is recorded; what an earlier run kept there is removed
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
            files.filter(file -> file.getFileName().toString().startsWith(EVIDENCE))
                    .forEach(file -> remove.add(file.toString()));
        }
        Commands.run(remove);
        Scene.calm(lab, CALM_LIMIT);
        this.observer = new Observer(lab, output, seed);
        this.beginNanos = System.nanoTime();
    }

    /**
     * Goes through the schedule until it ends, the time is over or there is no calm any more.
     *
     * @param told gets what came of each round at once
     */
    void run(Schedule schedule, Duration length, Consumer<Result> told)
            throws IOException, InterruptedException, TimeoutException {
        int number = 0;
        for (Round round : schedule.rounds()) {
            if (System.nanoTime() - beginNanos > length.toNanos()) {
                return;
            }
            Result result = run(round);
            number++;
            told.accept(result);
            if (!result.violations().isEmpty() && kept++ < EVIDENCE_KEPT) {
                observer.flush();
                lab.copyLogs(output.resolve(EVIDENCE + number));
                Experiment.keepData(lab, output.resolve(EVIDENCE + number));
            }
            if (result.violations().stream().anyMatch(violation -> violation.rule() == Rule.CALM_RETURNS)) {
                return;
            }
            DiskFaults.tidy(lab);
        }
    }

    private Result run(Round round) throws IOException, InterruptedException, TimeoutException {
        Scene scene = calm();
        TimeUnit.MILLISECONDS.sleep(round.restMillis()); // drawn: not every fault comes right after the last one
        List<String> words = new ArrayList<>();
        for (Planned planned : round.faults()) {
            words.add(scene.named(planned.fault().words()) + ", " + planned.holdMillis() + " ms");
        }
        String what = scene.leader() + " leads; " + String.join(" + ", words);
        List<String> kinds =
                round.faults().stream().map(planned -> planned.kind().label()).toList();
        try {
            List<Strike> strikes = new Happening(scene).run(round);
            Scene.mend(lab);
            if (external) {
                Keepalived.start(lab);
            }
            Scene after = calm();
            Observation seen = observer.observe(strikes, System.nanoTime(), scene, after.leader());
            long electorMillis = external
                    ? Bounds.KEEPALIVED_MILLIS * seen.reign().takeovers().size()
                    : 0;
            List<Violation> violations =
                    Judge.violations(seen, repeatsMillis + electorMillis, observer.takeLocalErrors());
            repeatsMillis += Bounds.repeatsMillis(seen); // Not before: its own standstill would excuse a busy round's.
            return seen.result(kinds, what + " -> " + after.leader() + " leads", violations)
                    .with(observer.takeAppendCounts());
        } catch (TimeoutException late) {
            Violation violation = new Violation(Rule.CALM_RETURNS, late.getMessage() + why());
            return new Result(kinds, what, Figures.NONE, Figures.NONE, Figures.NONE, List.of(), List.of(violation));
        }
    }

    /** Each candidate may have to start from its disk, one after the other. */
    private Scene calm() throws IOException, InterruptedException, TimeoutException {
        return Scene.calm(lab, CALM_LIMIT.plusMillis(2 * repeatsMillis));
    }

    private String why() throws InterruptedException {
        StringBuilder why = new StringBuilder();
        for (AgentStatus agent : lab.agents()) {
            why.append("; ").append(agent.node()).append(": ");
            agent.whyNoLeader().ifPresent(words -> why.append("no leader: " + words + " "));
            why.append(agent.problems());
        }
        return why.toString();
    }

    /** Lets the faults of a round happen at their times; on the way out, whatever happened, all that began is ended. */
    private static final class Happening {
        private final Scene scene;
        private final long originNanos = System.nanoTime();
        private final List<Begun> begun = new ArrayList<>();
        private final List<Strike> strikes = new ArrayList<>();
        private final PriorityQueue<Step> steps = new PriorityQueue<>(Comparator.comparingLong(Step::atNanos));

        Happening(Scene scene) {
            this.scene = scene;
        }

        /** Something to be done, {@code atNanos} after the origin. */
        private record Step(long atNanos, Fault.Act act) {}

        private record Begun(Planned planned, long beganNanos, long struckNanos) {}

        /** Takes as long as the faults do; returns what happened, in the order in which it began. */
        List<Strike> run(Round round) throws IOException, InterruptedException, TimeoutException {
            for (Planned planned : round.faults()) {
                steps.add(new Step(TimeUnit.MILLISECONDS.toNanos(planned.delayMillis()), _ -> begin(planned)));
            }
            try {
                while (!steps.isEmpty()) {
                    Step step = steps.remove();
                    TimeUnit.NANOSECONDS.sleep(step.atNanos() - elapsed()); // the length of the fault
                    step.act().on(scene);
                }
            } finally {
                for (Begun left : begun.reversed()) {
                    left.planned().fault().end().on(scene);
                }
            }
            strikes.sort(Comparator.comparingLong(Strike::beganNanos));
            return strikes;
        }

        private void begin(Planned planned) throws IOException, InterruptedException, TimeoutException {
            long began = System.nanoTime();
            begun.add(new Begun(planned, began, began)); // to be ended even if only a part of it happens
            planned.fault().begin().on(scene);
            Begun whole = new Begun(planned, began, System.nanoTime());
            begun.set(begun.size() - 1, whole);
            steps.add(new Step(elapsed() + TimeUnit.MILLISECONDS.toNanos(planned.holdMillis()), _ -> end(whole)));
        }

        private void end(Begun whole) throws IOException, InterruptedException, TimeoutException {
            begun.remove(whole);
            whole.planned().fault().end().on(scene);
            strikes.add(new Strike(whole.planned(), whole.beganNanos(), whole.struckNanos(), System.nanoTime()));
        }

        private long elapsed() {
            return System.nanoTime() - originNanos;
        }
    }

    /** Ends the applications; the lab stays. */
    @Override
    public void close() throws IOException {
        observer.close();
    }
}
