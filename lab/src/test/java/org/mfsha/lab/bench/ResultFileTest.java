package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.lab.LabException;

/** Tests that the result file keeps its trials, and has only one commit and one machine. */
class ResultFileTest {
    private static final Origin HERE = origin("a", "2 x CPU", 23, "4.59.2");
    private static final Result OK = Result.ok(Map.of("errors", 0));

    private Path file;

    private static Origin origin(String commit, String processors, long memoryGib, String moosefs) {
        return new Origin(commit, processors, memoryGib, "6.1", Map.of("moosefs", moosefs));
    }

    static List<Origin> otherOrigins() {
        return List.of(
                origin("b", "2 x CPU", 23, "4.59.2"),
                origin("a", "4 x CPU", 23, "4.59.2"),
                origin("a", "2 x CPU", 64, "4.59.2"),
                origin("a", "2 x CPU", 23, "4.60.0"));
    }

    @BeforeEach
    void chooseFile(@TempDir Path directory) {
        file = directory.resolve("results.jsonl");
    }

    /** Adds a trial to a cell that is complete with two results. */
    private TrialRecord add(String cell, Origin origin, boolean renew, Result result) throws IOException {
        var trial = new TrialRecord(cell, 1, 2, Instant.EPOCH, origin, 1.5, result);
        ResultFile.open(file, origin, renew).add(Cells.select(cell).getFirst(), trial);
        return trial;
    }

    @Test
    void trialsOfAllCellsAreReadBackFromOneFile() throws IOException {
        TrialRecord first = add("overhead", HERE, false, OK);
        TrialRecord second = add("site-mfsha", HERE, true, Result.failed("broken"));

        assertThat(ResultFile.open(file, HERE, false).trials()).containsExactly(first, second);
        assertThat(file.getParent().toFile().list()).containsExactly("results.jsonl");
    }

    @ParameterizedTest
    @MethodSource("otherOrigins")
    void anotherCommitOrMachineIsRefusedUnlessItReplacesAllResults(Origin other) throws IOException {
        TrialRecord first = add("overhead", HERE, false, OK);

        assertThatThrownBy(() -> add("site-mfsha", other, false, OK))
                .isInstanceOf(LabException.class)
                .hasMessageContainingAll(HERE.describe(), other.describe(), "NEW=1");
        assertThat(ResultFile.open(file, other, true).trials()).isEmpty();
        assertThat(ResultFile.open(file, HERE, false).trials()).containsExactly(first);

        TrialRecord second = add("site-mfsha", other, true, OK);
        assertThat(ResultFile.open(file, other, false).trials()).containsExactly(second);
    }

    @Test
    void carriedOverTrialsAreDeletedWhenAllTheirCellsAreComplete() throws IOException {
        Origin earlier = otherOrigins().getFirst();
        add("overhead", earlier, false, OK);
        add("site-mfsha", earlier, false, OK);
        Files.writeString(file, Files.readString(file).replace("{\"cell\"", "{\"carried_over\":true,\"cell\""));
        List<String> carriedOver = Files.readAllLines(file);

        add("overhead", HERE, true, OK);
        add("overhead", HERE, false, OK);
        add("site-mfsha", HERE, false, OK);
        add("site-mfsha", HERE, false, Result.failed("broken"));
        assertThat(Files.readAllLines(file)).hasSize(6).containsAll(carriedOver);

        add("site-mfsha", HERE, false, OK);
        assertThat(Files.readAllLines(file)).hasSize(5).doesNotContainAnyElementsOf(carriedOver);
    }

    @Test
    void invalidLineIsReportedWithItsNumber() throws IOException {
        add("overhead", HERE, false, OK);
        Files.writeString(file, "{\"cell", StandardOpenOption.APPEND);

        assertThatThrownBy(() -> ResultFile.open(file, HERE, true)).hasMessageContaining("results.jsonl:2: invalid");
    }
}
