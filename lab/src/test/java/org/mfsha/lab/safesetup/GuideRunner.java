package org.mfsha.lab.safesetup;

import java.io.IOException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Parallel;

/** Runs the commands of a {@link GuideDocument} on the hosts, as an operator would. Not thread-safe. */
final class GuideRunner {
    /** The operator's time zone. */
    static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The guides use mfscli to wait for chunkservers. If the virtual IP was moved by hand, their hosts keep its old ARP
     * entry for up to 45 s, and probe it for another 8 s (arp(7)).
     */
    private static final Duration CHUNKSERVER_TIMEOUT = Duration.ofMinutes(1);

    /** Read-only commands. They are retried until the output matches, as an operator who waits for a state would do. */
    private static final Pattern READ_ONLY_COMMANDS =
            Pattern.compile("(?:mfsha (?:status|doctor|history|archive list|switchover --dry-run)"
                    + "|systemctl status|curl|mfscli)\\b.*");

    private static final String LIST_ALARMS = """
            systemctl --failed --no-legend
            curl -sS localhost:9431/status | tr -d ' \\n' | grep -q '"problems":\\[]' || mfsha status
            mfsha doctor --json | grep -q '"worst" *: "none"' || mfsha doctor
            [ ! -d /var/lib/mfsha/replicas ] || mfsha archive verify 2>&1 | grep -Ev ' 0 corrupt$|has no files$'
            true
            """;

    /** The journal cannot assign the message of a process that has already exited to a unit, so none is selected. */
    private static final String LIST_NEW_ERRORS = """
            journalctl --quiet --cursor-file=/root/cursor -t mfsha -t mfsmaster -t mfsha-validation -t mfsha-self-test \
                | grep -E ' ERROR |\\[error]|Exception'
            true
            """;

    /** Maps example values in the guide to the real values that a reader would substitute. */
    private final Map<String, String> substitutions = new LinkedHashMap<>();

    private final List<String> acceptedFindings = new ArrayList<>();
    private final Hosts hosts;

    /** Creates a runner that ignores the errors that the hosts have logged so far. */
    GuideRunner(Hosts hosts) throws IOException, InterruptedException {
        this.hosts = hosts;
        for (String host : hosts.names()) {
            hosts.machine(host).run("journalctl", "--cursor-file=/root/cursor");
        }
    }

    static boolean isReadOnly(Step step) {
        return READ_ONLY_COMMANDS.matcher(step.command()).matches();
    }

    /** Replaces an example value in all further commands. */
    void substitute(String example, String real) {
        substitutions.put(example, real);
    }

    /** Lets the setup report findings with these IDs, because the guide has the operator resolve them afterwards. */
    void acceptFindings(String... ids) {
        acceptedFindings.addAll(List.of(ids));
    }

    /**
     * Returns everything that would worry the operator of a healthy cluster. A state may take a moment to clear.
     *
     * @param task the task that has just ended, for the descriptions
     */
    List<String> alarms(String task) throws Exception {
        hosts.awaitSteadyState();
        return Parallel.collect(hosts.names(), host -> {
            String alarms = alarmsOf(host);
            return alarms.isEmpty() ? List.of() : List.of(host + " after \"" + task + "\":\n" + alarms);
        });
    }

    private String alarmsOf(String host) throws IOException {
        try {
            String alarms = Await.lastValue(
                    RETRY_TIMEOUT, () -> hosts.machine(host).run("bash", "-c", LIST_ALARMS), String::isEmpty);
            return alarms + takeNewErrors(host);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while checking " + host, e);
        }
    }

    /** Returns the errors that a host has logged since they were last checked. */
    String takeNewErrors(String host) throws IOException, InterruptedException {
        return hosts.machine(host).run("bash", "-c", LIST_NEW_ERRORS);
    }

    /** Runs a step on all of its hosts concurrently, and returns the deviations from the guide. */
    List<String> run(GuideDocument document, Step step) throws Exception {
        if (!isReadOnly(step)) {
            hosts.awaitSteadyState();
        }
        List<String> failures = new ArrayList<>();
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Optional<String>>> outcomes = step.hosts().stream()
                    .map(host -> executor.submit(() -> runOn(document, step, host)))
                    .toList();
            for (Future<Optional<String>> outcome : outcomes) {
                outcome.get().ifPresent(failures::add);
            }
        }
        if (step.command().endsWith("systemctl reboot")) {
            hosts.awaitReboot(step.hosts().getFirst());
        }
        return failures;
    }

    private String substituteExamples(String command) {
        String real = command;
        for (Map.Entry<String, String> substitution : substitutions.entrySet()) {
            real = real.replace(substitution.getKey(), substitution.getValue());
        }
        return real;
    }

    /**
     * Runs a step on one host. Returns a description of the deviation from the guide, with the line number, or empty if
     * there is none.
     */
    private Optional<String> runOn(GuideDocument document, Step step, String host)
            throws IOException, InterruptedException {
        String command = substituteExamples(step.command());
        String script = "cd; export TZ=" + ZONE + "; " + command;
        String[] arguments = step.needsTerminal()
                ? new String[] {"script", "--quiet", "--return", "--command", script, "/dev/null"}
                : new String[] {"bash", "-c", script};
        Commands.Result result = Await.lastValue(
                retryTimeout(step),
                () -> hosts.machine(host).runWithInput(step.input(), arguments),
                attempt -> deviation(step, attempt).isEmpty());
        Optional<String> failure = deviation(step, result);
        System.out.println("[root@" + host + " ~]# " + command + "\n" + result.output());
        failure.ifPresent(reason -> System.out.println("DEVIATION in line " + step.line() + ": " + reason));
        return failure.map(reason -> document.name() + ":" + step.line() + ": [root@" + host + " ~]# " + command + "\n"
                + reason + "\n" + result.output());
    }

    private static Duration retryTimeout(Step step) {
        if (step.command().startsWith("mfscli")) {
            return CHUNKSERVER_TIMEOUT;
        }
        return isReadOnly(step) ? RETRY_TIMEOUT : Duration.ZERO;
    }

    private Optional<String> deviation(Step step, Commands.Result result) {
        Optional<String> missing = step.firstMissingLine(result.output());
        if (missing.isPresent()) {
            return Optional.of("expected output is missing: " + missing.get());
        }
        if (step.command().matches(".*mfsha (init|join).*")
                && countFindings(result.output().lines()) > countFindings(step.expectedOutput().stream())) {
            return Optional.of("the setup reports a finding");
        }
        if (step.expectedOutput().isEmpty() && result.exit() != 0) {
            return Optional.of("the command failed");
        }
        return Optional.empty();
    }

    private long countFindings(Stream<String> lines) {
        return lines.filter(line -> line.matches("(WARNING|CRITICAL) .*"))
                .filter(line -> acceptedFindings.stream().noneMatch(id -> line.contains("[" + id + "]")))
                .count();
    }
}
