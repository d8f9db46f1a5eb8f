package org.mfsha.lab.experiment;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Runs one application of {@code make apps} on a lab's clients. The commands are in the resource {@code apps/NAME.sh};
 * {@code apps/driver.sh} describes the phases and the files through which they report. The processes run in the
 * clients' network namespaces, so removing the lab kills them. Not thread-safe.
 */
final class Application {
    /** Longer than a chunk lock that a reset connection leaves behind (LOCKTIMEOUT, 120 s, chunks.c, 4.59.2). */
    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration PHASE_TIMEOUT = Duration.ofMinutes(15);

    /** The supported applications. */
    enum Type {
        POSTGRESQL("transactions", "client1"),
        SQLITE("transactions", "client1", "client2"),
        GIT("commits", "client2"),
        FIO("MiB", "client1"),
        RSYNC("files", "client2");

        private final String unit;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
        private final List<String> clients;

        Type(String unit, String... clients) {
            this.unit = unit;
            this.clients = List.of(clients);
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The result of running an application.
     *
     * @param work the amount of work in the successful steps, in the application's unit
     * @param errors one line for each step or phase that failed
     * @param verification {@code passed}, {@code FAILED} or {@code not run}
     * @param detail the last line of the verification's output
     */
    record Outcome(Type type, long work, List<String> errors, String verification, String detail) {
        private static final String PASSED = "passed";

        boolean passed() {
            return work > 0 && errors.isEmpty() && verification.equals(PASSED);
        }

        String workWithUnit() {
            return work + " " + type.unit;
        }

        Map<String, Object> toJson() {
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("application", type.toString());
            json.put("work", work);
            json.put("unit", type.unit);
            json.put("errors", errors);
            json.put("verification", verification);
            json.put("detail", detail);
            return json;
        }
    }

    /** A phase that was started on a client. */
    private record Phase(String name, Host client, long pid, Path log) {}

    private final Type type;
    private final Lab lab;
    private final Path state;
    private final List<Phase> workers = new ArrayList<>();
    private final List<String> failedPhases = new ArrayList<>();
    private String verification = "not run";
    private String detail = "";

    Application(Type type, Lab lab) throws IOException {
        this.type = type;
        this.lab = lab;
        this.state = Files.createDirectories(lab.spec().directory().resolve("apps/" + type));
        try (OutputStream script = Files.newOutputStream(state.resolve("run.sh"))) {
            for (String part : List.of(type + ".sh", "driver.sh")) {
                try (InputStream resource = Application.class.getResourceAsStream("apps/" + part)) {
                    resource.transferTo(script);
                }
            }
        }
    }

    Type type() {
        return type;
    }

    /**
     * Creates the application's data.
     *
     * @throws LabException if that fails
     */
    void prepare() throws IOException, InterruptedException, TimeoutException {
        String client = type.clients.getFirst();
        Phase phase = start("prepare", client, lab.mount(client));
        if (!awaitSuccess(phase)) {
            throw new LabException(failureMessage(phase) + " (`scripts/setup --apps` installs the applications)");
        }
    }

    /** Starts a worker on each of the application's clients. */
    void startWorkers() throws IOException, InterruptedException {
        for (String client : type.clients) {
            workers.add(start("work", client, lab.mount(client)));
        }
    }

    /** Returns the number of successful steps of each worker. */
    List<Integer> steps() throws IOException {
        List<Integer> steps = new ArrayList<>();
        for (String client : type.clients) {
            steps.add(lines(state.resolve("done." + client)).size());
        }
        return steps;
    }

    /**
     * Waits until each worker has both started and completed a successful step since {@link #steps} returned these
     * numbers.
     *
     * @throws LabException if a worker has exited
     */
    void awaitProgress(List<Integer> before) throws IOException, InterruptedException, TimeoutException {
        for (int i = 0; i < workers.size(); i++) {
            int index = i;
            Phase worker = workers.get(i);
            Await.until("progress of " + type + " on " + worker.client().name(), PROGRESS_TIMEOUT, () -> {
                if (HostProcess.read(worker.pid()).isEmpty()) {
                    throw new LabException(failureMessage(worker));
                }
                return steps().get(index) >= before.get(index) + 2; // The first may have started earlier.
            });
        }
    }

    /** Lets the workers complete their current step and waits until they have exited. */
    void stopWorkers() throws IOException, InterruptedException, TimeoutException {
        Files.createFile(state.resolve("stop"));
        for (Phase worker : workers) {
            if (!awaitSuccess(worker)) {
                failedPhases.add(failureMessage(worker));
            }
        }
    }

    /** Verifies the data through a new mount, whose caches are empty. The workers must have exited. */
    void verify() throws IOException, InterruptedException, TimeoutException {
        String client = type.clients.getFirst();
        try (Lab.TemporaryMount cold = lab.mountTemporarily(client)) {
            Phase phase = start("verify", client, cold.path());
            verification = awaitSuccess(phase) ? Outcome.PASSED : "FAILED";
            detail = lastLine(phase);
        }
    }

    /** Returns the result so far. The lab must still exist. */
    Outcome outcome() throws IOException {
        long work = 0;
        for (String client : type.clients) {
            work += lines(state.resolve("done." + client)).stream()
                    .mapToLong(line -> Long.parseLong(line.split(" ", -1)[1]))
                    .sum();
        }
        List<String> errors = new ArrayList<>(lines(state.resolve("errors")));
        errors.addAll(failedPhases);
        return new Outcome(type, work, errors, verification, detail);
    }

    private Phase start(String phase, String client, Path mount) throws IOException {
        Host host = lab.host(client);
        Path log = host.logDirectory().resolve(type + "-" + phase + ".log");
        // nice: the applications must not starve the agents, which share the CPUs with them only in a lab.
        // unshare: shared memory of killed processes disappears with the IPC namespace.
        List<String> command = List.of(
                "nice",
                "unshare",
                "--ipc",
                "bash",
                state.resolve("run.sh").toString(),
                phase,
                client,
                mount.resolve(type.toString()).toString(),
                state.toString());
        return new Phase(phase, host, Commands.start(host.namespace().inside(command), log), log);
    }

    private boolean awaitSuccess(Phase phase) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "phase " + phase.name() + " of " + type,
                PHASE_TIMEOUT,
                () -> HostProcess.read(phase.pid()).isEmpty());
        return Files.exists(
                state.resolve("ok." + phase.name() + "." + phase.client().name()));
    }

    private String failureMessage(Phase phase) throws IOException {
        return "phase " + phase.name() + " of " + type + " failed on "
                + phase.client().name() + ": " + lastLine(phase);
    }

    private static String lastLine(Phase phase) throws IOException {
        List<String> lines = lines(phase.log());
        return lines.isEmpty() ? "no output" : lines.getLast();
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
    }
}
