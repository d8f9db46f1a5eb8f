package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.core.replica.Eligibility.Kind;
import org.mfsha.core.replica.Eligibility.Reason;

/**
 * Checks that a lab test follows each piece of advice that the operator can get while there is no leader. Such a test
 * reads the advice from the real output, with the lab's class {@code Advice}.
 */
final class NoLeaderAdviceTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));

    /** The states that end by themselves, so that their messages have no advice. */
    private static final Set<Enum<?>> TRANSIENT =
            Set.of(NoLeaderId.ELECTION, Reason.ADDRESS_UNCHECKED, Reason.TAKEOVER_FAILED, Reason.STOPPING);

    /** All supported releases understand each other, so a test of the agent creates this state, and not a lab. */
    private static final Reason OUTSIDE_LABS = Reason.RELEASE_INCOMPATIBLE;

    /** The classes that explain why there is no leader, or why a command is refused then. */
    private static final List<String> ADVISERS = List.of(
            "ClockRules",
            "FailoverOperation",
            "ForcedFailover",
            "HealthTable",
            "HeartbeatBuilder",
            "HostLinks",
            "HostListeners",
            "LogComparison",
            "Maintenance",
            "MasterVersions",
            "NewCluster",
            "PauseTracker",
            "ProblemCollector",
            "ReplicaController",
            "ReplicaCoordinator",
            "ResumeOperation",
            "StandbyReadiness",
            "StepDownCommand",
            "UnmanagedMaster",
            "VirtualIpMonitor");

    /** The commands that these classes name as a source of information, or as the cause of a state. */
    private static final Set<String> NOT_REMEDIES = Set.of("status", "doctor", "history", "rollback");

    private static final Pattern COMMAND = Pattern.compile("`mfsha ((?:member )?[a-z-]+)");
    private static final Pattern JOINED_LITERALS = Pattern.compile("\"\\s*\\+\\s*\"");

    @Test
    void labTestFollowsAdviceForEachReasonWhyThereIsNoLeader() throws IOException {
        Stream<Reason> lasting = Stream.of(Reason.values()).filter(reason -> reason.kind() != Kind.PREFERENCE);
        List<String> ids = Stream.<Enum<?>>concat(Stream.of(NoLeaderId.values()), lasting)
                .filter(id -> !TRANSIENT.contains(id) && id != OUTSIDE_LABS)
                .map(RecordJson::label)
                .toList();

        assertThat(inLabTests("Advice\\s*\\.for(?:Cluster|Node)\\([^;()]*\"([a-z-]+)\"\\)"))
                .containsAll(ids);
        assertThat(find(Pattern.compile("isBlockedBy\\(Reason\\.(\\w+)"), sources("agent/src/test")))
                .contains(OUTSIDE_LABS.name());
    }

    @Test
    void labTestRunsEachCommandThatIsAdvisedWhileThereIsNoLeader() throws IOException {
        List<Path> advisers = new ArrayList<>(sources("node/src/main"));
        advisers.addAll(sources("agent/src/main"));
        advisers.addAll(sources("cli/src/main"));
        advisers.addAll(sources("core/src/main"));
        advisers.removeIf(
                file -> !ADVISERS.contains(file.getFileName().toString().replace(".java", "")));
        assertThat(advisers).hasSameSizeAs(ADVISERS);

        Set<String> advised = find(COMMAND, advisers);
        advised.removeAll(NOT_REMEDIES);

        assertThat(advised).contains("failover");
        assertThat(inLabTests("\\.follow\\([^,;]+,\\s*\"([a-z- ]+)\"")).containsAll(advised);
    }

    private static Set<String> inLabTests(String regex) throws IOException {
        return find(Pattern.compile(regex), sources("lab/src/test"));
    }

    private static Set<String> find(Pattern pattern, List<Path> files) throws IOException {
        Set<String> found = new TreeSet<>();
        for (Path file : files) {
            String text = JOINED_LITERALS.matcher(Files.readString(file)).replaceAll("");
            pattern.matcher(text).results().forEach(match -> found.add(match.group(1)));
        }
        return found;
    }

    private static List<Path> sources(String directory) throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }
}
