package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.load.AppendedFile.Line;
import org.mfsha.lab.load.AppendedFile.Report;

/** Tests the verification of appended lines against file contents that are assembled in memory. */
class AppendedFileTest {
    private static final byte[] HOLE = new byte[AppendedFile.LINE_BYTES];

    private final AppendedFile file = new AppendedFile("d/log");
    private final byte[] first = acknowledged(0, 10, 11);
    private final byte[] second = acknowledged(0, 20, 25);
    private final byte[] other = acknowledged(1, 21, 22);
    private final byte[] third = acknowledged(0, 30, 31);

    @Test
    void acceptsAnyInterleavingOfTwoWriters() {
        assertThat(check(other, first, second, third)).isEqualTo(new Report(List.of(), counts(0, 0, 0, 0, 0, 0)));
    }

    @Test
    void reportsOverwrittenLineWithItsWriteAndAcknowledgementTimes() {
        Report report = check(first, other, third, HOLE);

        assertThat(report.counts()).isEqualTo(counts(1, 1, 0, 0, 0, 1));
        assertThat(report.findings())
                .singleElement()
                .returns(20L, Anomaly::writtenNanos)
                .returns(25L, Anomaly::acknowledgedNanos)
                .hasToString("APPEND d/log: line \"w0 00000001\" is overwritten by another line at or after offset 64");
    }

    @Test
    void reportsLineReplacedByZerosAsLost() {
        Report report = check(first, HOLE, other, third);

        assertThat(report.counts()).isEqualTo(counts(1, 0, 0, 0, 0, 1));
        assertThat(report.findings()).singleElement().asString().contains("hole at offset 64");
    }

    @Test
    void reportsEveryLineBeyondTheEndOfTheFile() {
        assertThat(check(other, first).counts()).isEqualTo(counts(2, 0, 0, 0, 0, 0));
        assertThat(check().findings()).hasSize(2).first().asString().contains("the file ends at offset 0");
    }

    @Test
    void reportsTornLine() {
        Report report = check(first, second, other, Arrays.copyOf(third, 40));

        assertThat(report.counts()).isEqualTo(counts(0, 0, 1, 0, 0, 0));
        assertThat(report.findings()).singleElement().asString().contains("torn at offset 192");
    }

    @Test
    void reportsDuplicatedLine() {
        Report report = check(first, second, second, other, third);

        assertThat(report.counts()).isEqualTo(counts(0, 0, 0, 1, 0, 0));
        assertThat(report.findings()).singleElement().asString().contains("duplicated at offsets [64, 128]");
    }

    @Test
    void reportsCorruptDataBetweenIntactLines() {
        byte[] corrupt = HOLE.clone();
        Arrays.fill(corrupt, (byte) 'x');
        Report report = check(first, second, corrupt, other, third);

        assertThat(report.counts()).isEqualTo(counts(0, 0, 0, 0, 1, 0));
        assertThat(report.findings()).singleElement().asString().contains("corrupt data at offset 128");
    }

    @Test
    void rejectsLineOfAnotherFileWithTheSameNumber() {
        byte[] foreign = new AppendedFile("d/other").next(0).bytes();

        assertThat(check(foreign, second, other, third).findings()).hasSize(1);
    }

    @Test
    void countsRunsOfZerosWithoutReportingThem() {
        assertThat(check(first, HOLE, HOLE, second, other, HOLE, third))
                .isEqualTo(new Report(List.of(), counts(0, 0, 0, 0, 0, 2)));
    }

    @Test
    void acceptsUnacknowledgedLinesWhetherPresentOrAbsent() {
        byte[] present = file.next(0).bytes();
        file.written(file.next(0), 40);

        assertThat(check(first, second, other, third, present))
                .isEqualTo(new Report(List.of(), counts(0, 0, 0, 0, 0, 0)));
    }

    @Test
    void reportsAndCountsEachAnomalyOnlyOnce() {
        assertThat(check(first, HOLE, other, third, third).findings()).hasSize(2);
        assertThat(check(first, HOLE, other, third, third)).isEqualTo(new Report(List.of(), AppendCounts.NONE));
    }

    @Test
    void reportsLossOfLineThatAnEarlierCheckFoundIntact() {
        assertThat(check(first, second, other, third).findings()).isEmpty();
        assertThat(check(first, other, third).findings()).hasSize(1);
    }

    private byte[] acknowledged(int writer, long writtenNanos, long acknowledgedNanos) {
        Line line = file.next(writer);
        file.written(line, writtenNanos);
        file.acknowledge(List.of(line), acknowledgedNanos);
        return line.bytes();
    }

    private Report check(byte[]... slots) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        Arrays.stream(slots).forEach(content::writeBytes);
        return file.check(content.toByteArray());
    }

    private static AppendCounts counts(int lost, int overwritten, int torn, int duplicated, int corrupt, int holes) {
        return new AppendCounts(4, lost, overwritten, torn, duplicated, corrupt, holes);
    }
}
