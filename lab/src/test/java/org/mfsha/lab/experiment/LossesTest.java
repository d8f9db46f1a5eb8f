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
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.FileOperation;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.VerificationOutcome;
import org.mfsha.lab.system.Json;

/** Tests how {@link Losses} and {@link RoundResult} evaluate lost operations and errors. */
class LossesTest {
    private static final long FAULT_NANOS = TimeUnit.SECONDS.toNanos(100);
    private static final FileOperation CREATE = FileOperation.on(FileOperation.Kind.CREATE, "d/f");
    private static final FileOperation RENAME = FileOperation.rename("d/f", "d/g");

    @Test
    void benchmarkRejectsEveryLoss() {
        assertThat(benchmarkResult(List.of(), missing(CREATE, 3)).violations()).isNotEmpty();
        assertThat(benchmarkResult(List.of()).violations()).isEmpty();
    }

    @Test
    void acceptsAPermittedLoss() {
        assertThat(result(FaultKind.HOST_LOST, missing(CREATE, 3)).violations()).isEmpty();
    }

    @Test
    void rejectsAnyOtherLoss() {
        assertThat(result(FaultKind.MASTER_KILLED, missing(CREATE, 3)).violations())
                .isNotEmpty();
        assertThat(result(FaultKind.AGENT_KILLED, missing(CREATE, 3)).violations())
                .isNotEmpty();
        assertThat(result(FaultKind.MASTER_KILLED).violations()).isEmpty();
    }

    @Test
    void reportsErrorOrHungOperationAsViolation() {
        assertThat(result(FaultKind.HOST_LOST, List.of("EIO"), List.of(), List.of())
                        .violations())
                .isNotEmpty();
        assertThat(result(FaultKind.HOST_LOST, List.of(), List.of(), List.of(CREATE))
                        .violations())
                .isNotEmpty();
    }

    @Test
    void recognizesTheSameErrnoFromANativeCall() {
        List<String> notFound = List.of("READ d/f: org.mfsha.linux.LinuxException: open: No such file or directory");
        List<Anomaly> lost = List.of(missing(CREATE, 3));
        assertThat(result(FaultKind.HOST_LOST, notFound, lost, List.of()).violations())
                .isEmpty();
        assertThat(result(FaultKind.HOST_LOST, notFound, List.of(), List.of()).violations())
                .isNotEmpty();
    }

    @Test
    void permitsErrorOnlyIfCausedByPermittedLoss() {
        List<String> notFound = List.of("UNLINK d/f: java.nio.file.NoSuchFileException: d/f");
        List<Anomaly> lost = List.of(missing(CREATE, 3));
        assertThat(result(FaultKind.HOST_LOST, notFound, lost, List.of()).violations())
                .isEmpty();
        assertThat(result(FaultKind.HOST_LOST, notFound, List.of(), List.of()).violations())
                .isNotEmpty();
        assertThat(result(FaultKind.HOST_LOST, List.of("EIO"), lost, List.of()).violations())
                .isNotEmpty();
        assertThat(result(FaultKind.MASTER_KILLED, notFound, List.of(), List.of())
                        .violations())
                .isNotEmpty();
    }

    @Test
    void countsRenameWithTwoWrongPathsAsOneLostOperation() {
        RoundResult result = result(FaultKind.HOST_LOST, missing(RENAME, 5), missing(RENAME, 5), missing(CREATE, 2));
        assertThat(result.metrics())
                .containsEntry("missing_operations", 2)
                .containsEntry("missing_age_ms", List.of(5.0, 2.0));
    }

    @Test
    void reportsZeroAgeForOperationAcknowledgedAfterFault() {
        assertThat(result(FaultKind.HOST_LOST, missing(CREATE, -4)).metrics())
                .containsEntry("missing_age_ms", List.of(0.0));
    }

    @Test
    void writesEachTakeoverImmediatelyWithErrorsByErrno(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("takeovers.jsonl"), "an earlier run\n");
        List<String> errors = List.of("APPEND f: java.io.IOException: Input/output error", "READ f: unusual");
        RoundResult result = benchmarkResult(errors).with(new AppendCounts(70, 3, 2, 0, 0, 0, 1));

        new TakeoverLog(file, Map.of("planned", 300)).takeover(1, FaultKind.HOST_LOST.label(), result);

        List<String> records = Files.readAllLines(file);
        assertThat(records).hasSize(2);
        assertThat(Json.parseObject(records.getLast()))
                .containsEntry("kind", "host-lost")
                .containsEntry("lines_acknowledged", 70)
                .containsEntry("lines_lost", 3)
                .containsEntry("errors_by_errno", Map.of("EIO", 2, "other", 2))
                .containsKey("worst_operation_ms");
    }

    private static Anomaly missing(FileOperation operation, long millisBefore) {
        return new Anomaly(operation, FAULT_NANOS - TimeUnit.MILLISECONDS.toNanos(millisBefore), "does not exist");
    }

    private static RoundResult result(FaultKind kind, Anomaly... missing) {
        return result(kind, List.of(), List.of(missing), List.of());
    }

    private static RoundResult benchmarkResult(List<String> errors, Anomaly... missing) {
        LoadStats figures = new LoadStats(10, 0, errors, 0, 0, "none");
        return Losses.result("m1", FAULT_NANOS, new VerificationOutcome(List.of(missing), List.of()), figures, figures);
    }

    /** Permits losses after a host loss, as the experiments with asynchronous replication do. */
    private static RoundResult result(
            FaultKind kind, List<String> errors, List<Anomaly> missing, List<FileOperation> hanging) {
        LoadStats figures = new LoadStats(10, 0, errors, 0, 0, "none");
        var outcome = new VerificationOutcome(missing, hanging);
        return RoundResult.of(
                kind.label(), "m1", FAULT_NANOS, outcome, figures, figures, _ -> kind == FaultKind.HOST_LOST);
    }
}
