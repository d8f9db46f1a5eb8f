package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the problem's formats, its registry and its order. */
final class ProblemTest {
    private static List<Problem> problems(Stream<ProblemId> ids) {
        return ids.map(id -> id.problem("m2", "summary", "remedy")).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "m1, is slow, m1: is slow; wait",
        "m1, m1 is slow, m1 is slow; wait",
        "m1, m10 is slow, m1: m10 is slow; wait",
        "cluster, is slow, is slow; wait"
    })
    void messageNamesTheSubjectOnce(String subject, String summary, String expected) {
        assertThat(ProblemId.SLOW_DISK.problem(subject, summary, "wait").message())
                .isEqualTo(expected);
    }

    @Test
    void jsonKeepsAllPartsAndHasDerivedMembers() {
        var problem = new Problem(ProblemId.SLOW_DISK, "m2", "slow", "a\nb", "wait");

        Map<String, Object> json = RecordJson.toMap(problem);

        assertThat(RecordJson.read(Problem.class, json)).isEqualTo(problem);
        assertThat(json)
                .containsAllEntriesOf(Map.of("id", "slow-disk", "severity", "warning", "message", problem.message()));
    }

    @Test
    void readsUnknownIdAsOutdatedAgent() {
        Map<String, Object> json = RecordJson.toMap(ProblemId.SLOW_DISK.problem("m2", "slow", ""));
        json.put("id", "of-a-later-release");

        assertThat(RecordJson.read(Problem.class, json)).isEqualTo(ProblemId.AGENT_OUTDATED.problem("m2", "slow", ""));
    }

    @Test
    void registryNamesItsNodeOnlyInProblemsOfThisHost() {
        var registry = new ProblemRegistry("m1");
        registry.registerSingle(() -> Optional.of(ProblemId.DISK_FAILED.local("summary", "remedy")));
        registry.register(() -> problems(Stream.of(ProblemId.REPLICATION_LAG)));

        assertThat(registry.list()).map(Problem::subject).containsExactly("m1", "m2");
    }

    @ParameterizedTest
    @CsvSource({
        "NO_HOT_STANDBY HOOK_FAILED NODE_UNREACHABLE, NODE_UNREACHABLE NO_HOT_STANDBY HOOK_FAILED",
        "STANDBY_NOT_READY REPORT_MISSING, REPORT_MISSING STANDBY_NOT_READY",
        "NO_SPARE_VOTE NODE_UNREACHABLE KEY_MISMATCH, KEY_MISMATCH NODE_UNREACHABLE NO_SPARE_VOTE",
        "NODE_UNREACHABLE NO_SPARE_VOTE MASTER_BUSY, MASTER_BUSY NODE_UNREACHABLE NO_SPARE_VOTE"
    })
    void mostUrgentProblemComesFirstExceptForItsCauses(String given, String expected) {
        List<Problem> sorted = ProblemOrder.causesFirst(
                problems(Stream.of(given.split(" ", -1)).map(ProblemId::valueOf)));

        assertThat(sorted).map(problem -> problem.id().name()).containsExactly(expected.split(" ", -1));
    }

    @Test
    void everyCausePrecedesItsConsequenceIfAllProblemsExist() {
        List<ProblemId> order = ProblemOrder.causesFirst(problems(Stream.of(ProblemId.values()))).stream()
                .map(Problem::id)
                .toList();

        for (ProblemId id : ProblemId.values()) {
            ProblemOrder.causesOf(id).forEach(cause -> assertThat(order).containsSubsequence(cause, id));
        }
    }
}
