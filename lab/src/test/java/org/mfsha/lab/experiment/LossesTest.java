package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Operation;
import org.mfsha.lab.load.Verified;
import tools.jackson.jr.ob.JSON;

/** What results mean. */
class LossesTest {
    private static final long STRUCK = TimeUnit.SECONDS.toNanos(100);
    private static final Operation CREATE = Operation.on(Operation.Kind.CREATE, "d/f");
    private static final Operation RENAME = Operation.rename("d/f", "d/g");

    @Test
    void whatIsLostWithItsHostBreaksNoPromise() {
        assertThat(result(Kind.HOST_LOST, missing(CREATE, 3)).violations()).isEmpty();
    }

    @Test
    void anOperationLostWithAProcessBreaksThePromise() {
        assertThat(result(Kind.MASTER_KILLED, missing(CREATE, 3)).violations()).isNotEmpty();
        assertThat(result(Kind.AGENT_KILLED, missing(CREATE, 3)).violations()).isNotEmpty();
        assertThat(result(Kind.MASTER_KILLED).violations()).isEmpty();
    }

    @Test
    void anErrorOrAHangingOperationBreaksIt() {
        assertThat(result(Kind.HOST_LOST, List.of("EIO"), List.of(), List.of()).violations())
                .isNotEmpty();
        assertThat(result(Kind.HOST_LOST, List.of(), List.of(), List.of(CREATE)).violations())
                .isNotEmpty();
    }

    @Test
    void anErrorThatFollowsFromALossIsNoneOfMfshas() {
        List<String> gone = List.of("UNLINK d/f: java.nio.file.NoSuchFileException: d/f");
        List<Missing> lost = List.of(missing(CREATE, 3));
        assertThat(result(Kind.HOST_LOST, gone, lost, List.of()).violations()).isEmpty();
        assertThat(result(Kind.HOST_LOST, gone, List.of(), List.of()).violations())
                .isNotEmpty();
        assertThat(result(Kind.HOST_LOST, List.of("EIO"), lost, List.of()).violations())
                .isNotEmpty();
        assertThat(result(Kind.MASTER_KILLED, gone, List.of(), List.of()).violations())
                .isNotEmpty();
    }

    @Test
    void aRenameOfWhichBothNamesAreWrongIsOneMissingOperation() {
        Result result = result(Kind.HOST_LOST, missing(RENAME, 5), missing(RENAME, 5), missing(CREATE, 2));
        assertThat(result.figures())
                .containsEntry("missing_operations", 2)
                .containsEntry("missing_age_ms", List.of(5.0, 2.0));
    }

    @Test
    void anAnswerThatWasSeenAfterTheFaultHasNoAge() {
        assertThat(result(Kind.HOST_LOST, missing(CREATE, -4)).figures()).containsEntry("missing_age_ms", List.of(0.0));
    }

    @Test
    void permitsLossOfAppendedLineOnlyAroundAHostLoss() {
        assertThat(result(Kind.HOST_LOST, line(-5, 2000)).violations()).isEmpty();
        assertThat(result(Kind.HOST_LOST, line(1000, 2000)).violations()).hasSize(1);
        assertThat(result(Kind.HOST_LOST, line(-2000, -1000)).violations()).hasSize(1);
        assertThat(result(Kind.SWITCHOVER, line(-5, 2000)).violations()).hasSize(1);
    }

    @Test
    void writesEachTakeoverImmediatelyWithErrorsByErrno(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("takeovers.jsonl"), "an earlier run\n");
        List<String> errors = List.of("APPEND f: java.io.IOException: Input/output error", "READ f: unusual");
        Result result =
                result(Kind.SWITCHOVER, errors, List.of(), List.of()).with(new AppendCounts(70, 3, 2, 0, 0, 0, 1));

        new TakeoverLog(file, Map.of("planned", 300)).takeover(1, Kind.SWITCHOVER, result);

        List<String> records = Files.readAllLines(file);
        assertThat(records).hasSize(2);
        assertThat(JSON.std.mapFrom(records.getLast()))
                .containsEntry("kind", "switchover")
                .containsEntry("lines_acknowledged", 70)
                .containsEntry("lines_lost", 3)
                .containsEntry("errors_by_errno", Map.of("EIO", 2, "other", 2))
                .containsKey("worst_operation_ms");
    }

    @Test
    void aPlanMixesTheKindsEvenly() {
        assertThat(Losses.plan(Map.of(Kind.MASTER_KILLED, 4, Kind.AGENT_KILLED, 0, Kind.HOST_LOST, 2)))
                .containsExactly(
                        Kind.MASTER_KILLED,
                        Kind.HOST_LOST,
                        Kind.MASTER_KILLED,
                        Kind.MASTER_KILLED,
                        Kind.HOST_LOST,
                        Kind.MASTER_KILLED);
    }

    private static Missing line(long writtenMillis, long acknowledgedMillis) {
        return new Missing(
                Operation.on(Operation.Kind.APPEND, "d/log"),
                STRUCK + TimeUnit.MILLISECONDS.toNanos(writtenMillis),
                STRUCK + TimeUnit.MILLISECONDS.toNanos(acknowledgedMillis),
                "is lost");
    }

    private static Missing missing(Operation operation, long millisBefore) {
        return new Missing(operation, STRUCK - TimeUnit.MILLISECONDS.toNanos(millisBefore), "is not there");
    }

    private static Result result(Kind kind, Missing... missing) {
        return result(kind, List.of(), List.of(missing), List.of());
    }

    private static Result result(Kind kind, List<String> errors, List<Missing> missing, List<Operation> hanging) {
        Figures figures = new Figures(10, 0, errors, 0, 0, "none");
        return Losses.result(kind, false, "m1", STRUCK, new Verified(missing, hanging), figures, figures);
    }
}
