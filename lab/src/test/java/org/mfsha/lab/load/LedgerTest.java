package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.load.FileOperation.Kind;

/** Tests the ledger, the classification of failed operations and the verification, using a local directory. */
class LedgerTest {
    @TempDir
    private Path mount;

    private final Ledger ledger = new Ledger();
    private OperationRunner runner;
    private long nanos;

    @BeforeEach
    void createDirectory() throws Exception {
        Files.createDirectory(mount.resolve("d"));
        runner = new OperationRunner(mount, ledger, () -> nanos);
    }

    @Test
    void reportsNothingIfCreatedFileExists() throws Exception {
        create("d/f");

        assertThat(verify()).isEmpty();
    }

    @Test
    void reportsUnlinkedFileThatStillExists() throws Exception {
        create("d/f");
        assertThat(runner.run(FileOperation.on(Kind.UNLINK, "d/f"), () -> {})).isTrue();

        assertThat(verify()).singleElement().asString().contains("UNLINK d/f").contains("still exists");
    }

    @Test
    void reportsLostRenameForBothPaths() throws Exception {
        create("d/f");
        runner.run(FileOperation.rename("d/f", "d/g"), () -> {});

        assertThat(verify())
                .hasSize(2)
                .allSatisfy(lost -> assertThat(lost.operation().kind()).isEqualTo(Kind.RENAME));
    }

    @Test
    void reportsWrongContentOfRenamedFileAsLossOfItsWrite() throws Exception {
        create("d/f");
        runner.run(FileOperation.content(Kind.WRITE, "d/f", new FileContent(7, 16, 1)), () -> {});
        runner.run(FileOperation.rename("d/f", "d/g"), () -> Files.move(mount.resolve("d/f"), mount.resolve("d/g")));

        assertThat(verify()).singleElement().asString().startsWith("WRITE d/f: d/g has unexpected content");
    }

    @Test
    void classifiesSlowCreateThatFindsItsOwnFileAsRetried() throws Exception {
        runner.run(FileOperation.on(Kind.CREATE, "d/f"), () -> {
            Files.createFile(mount.resolve("d/f"));
            simulateTakeoverDelay();
            throw new FileAlreadyExistsException("d/f");
        });

        LoadStats stats = stats();
        assertThat(stats.repeated()).isEqualTo(1);
        assertThat(stats.errors()).isEmpty();
        assertThat(verify()).isEmpty();
    }

    @Test
    void classifiesFastCreateOfExistingFileAsError() throws Exception {
        Files.createFile(mount.resolve("d/f"));
        runner.run(FileOperation.on(Kind.CREATE, "d/f"), () -> {
            throw new FileAlreadyExistsException("d/f");
        });

        assertThat(stats().errors()).hasSize(1);
        assertThat(stats().repeated()).isZero();
    }

    @Test
    void classifiesSlowUnlinkOfAlreadyRemovedFileAsRetried() throws Exception {
        create("d/f");
        runner.run(FileOperation.on(Kind.UNLINK, "d/f"), () -> {
            Files.delete(mount.resolve("d/f"));
            simulateTakeoverDelay();
            throw new NoSuchFileException("d/f");
        });

        assertThat(stats().repeated()).isEqualTo(1);
        assertThat(verify()).isEmpty();
    }

    @Test
    void slowUnlinkOfFileWhoseLossWasReportedIsNoRetry() throws Exception {
        create("d/f");
        Files.delete(mount.resolve("d/f"));
        assertThat(verify()).singleElement().asString().contains("CREATE d/f");

        runner.run(FileOperation.on(Kind.UNLINK, "d/f"), () -> {
            simulateTakeoverDelay();
            throw new NoSuchFileException("d/f");
        });

        assertThat(stats().repeated()).isZero();
        assertThat(stats().errors()).isEmpty();
    }

    @Test
    void reportsLostCreateIfRenameSourceIsMissing() throws Exception {
        create("d/f");
        Files.delete(mount.resolve("d/f"));
        runner.run(FileOperation.rename("d/f", "d/g"), () -> Files.move(mount.resolve("d/f"), mount.resolve("d/g")));

        assertThat(verify()).singleElement().asString().contains("CREATE d/f").contains("gone");
    }

    @Test
    void countsFailedUnlinkAsErrorAndTreatsPathAsIndeterminate() throws Exception {
        create("d/f");
        runner.run(FileOperation.on(Kind.UNLINK, "d/f"), () -> {
            throw new IOException("Input/output error");
        });

        assertThat(stats().errors()).singleElement().asString().contains("Input/output error");
        assertThat(verify()).isEmpty();
    }

    @Test
    void skipsVerificationOfPathsWhileOperationIsInFlight() throws Exception {
        create("d/f");
        Files.delete(mount.resolve("d/f"));
        ledger.markStarted(FileOperation.rename("d/f", "d/g"));
        assertThat(verify()).isEmpty();

        ledger.markFinished(FileOperation.rename("d/f", "d/g"));
        assertThat(verify()).singleElement().asString().contains("d/f does not exist");
    }

    @Test
    void tracksOperationAsInFlightOnlyWhileItRuns() {
        FileOperation operation = FileOperation.on(Kind.CREATE, "d/f");
        runner.run(operation, () -> assertThat(ledger.inFlight()).containsExactly(operation));
        runner.run(operation, () -> {
            throw new IOException("no");
        });

        assertThat(ledger.inFlight()).isEmpty();
    }

    @Test
    void discardingOldTimingsKeepsExpectedState() throws Exception {
        create("d/f");
        Files.delete(mount.resolve("d/f"));

        ledger.discardBefore(nanos + 1);

        assertThat(stats().acknowledged()).isZero();
        assertThat(verify()).singleElement().asString().contains("d/f does not exist");
    }

    @Test
    void measuresStallAsLongestIntervalWithoutCompletions() {
        complete(0, 10);
        complete(10, 20);
        complete(15, 70);
        complete(60, 80);

        LoadStats stats = ledger.stats(0, 100);
        assertThat(stats.stallNanos()).isEqualTo(50);
        assertThat(stats.slowestNanos()).isEqualTo(55);
        assertThat(stats.acknowledged()).isEqualTo(4);
    }

    @Test
    void countsStallThatLastsUntilEndOfInterval() {
        complete(0, 10);

        assertThat(ledger.stats(0, 100).stallNanos()).isEqualTo(90);
    }

    @Test
    void rejectsTruncatedFileContent() {
        FileContent content = new FileContent(7, 16, 2);
        byte[] first = content.record(0);

        assertThat(content.matches(first)).isFalse();
        assertThat(new FileContent(7, 16, 1).matches(first)).isTrue();
    }

    @Test
    void reportsUnexpectedFileOnce() throws Exception {
        create("d/f");
        assertThat(verify()).isEmpty();
        Files.createFile(mount.resolve("d/unexpected"));

        assertThat(verify())
                .singleElement()
                .asString()
                .contains("d/unexpected exists but was removed or never created");
        assertThat(verify()).isEmpty();
    }

    @Test
    void reportsFileThatReappearsAfterVerifiedUnlink() throws Exception {
        create("d/f");
        runner.run(FileOperation.on(Kind.UNLINK, "d/f"), () -> Files.delete(mount.resolve("d/f")));
        assertThat(verify()).isEmpty();
        Files.createFile(mount.resolve("d/f"));

        assertThat(verify()).singleElement().asString().contains("d/f exists but was removed or never created");
    }

    @Test
    void treatsPathOfFailedCreateAsIndeterminate() throws Exception {
        runner.run(FileOperation.on(Kind.CREATE, "d/f"), () -> {
            Files.createFile(mount.resolve("d/f"));
            throw new IOException("Input/output error");
        });

        assertThat(verify()).isEmpty();
    }

    @Test
    void reportsLostRecordWithItsOwnAcknowledgementTime() throws Exception {
        FileContent content = new FileContent(7, 16, 0);
        byte[] bytes = new byte[3 * 16];
        for (int record = 0; record < 3; record++) {
            content = content.appended();
            System.arraycopy(content.record(record), 0, bytes, record * 16, 16);
            ledger.recordCompletion(new Completion(
                    FileOperation.content(Kind.APPEND, "d/log", content),
                    record,
                    100 + record,
                    Completion.Outcome.ACKNOWLEDGED,
                    ""));
        }
        java.util.Arrays.fill(bytes, 16, 32, (byte) 0);
        Files.write(mount.resolve("d/log"), bytes);

        assertThat(verify())
                .singleElement()
                .returns(101L, Anomaly::acknowledgedNanos)
                .asString()
                .contains("record 1 of 3");
    }

    @Test
    void attributesMissingFileToCreateRatherThanLaterWrite() {
        ledger.recordCompletion(acknowledged(FileOperation.on(Kind.CREATE, "d/f"), 100));
        ledger.recordCompletion(acknowledged(FileOperation.content(Kind.WRITE, "d/f", new FileContent(7, 16, 1)), 200));

        ledger.reportMissing("d/f", "gone");

        assertThat(ledger.takeAnomalies())
                .singleElement()
                .returns(100L, Anomaly::acknowledgedNanos)
                .returns(Kind.CREATE, lost -> lost.operation().kind());
    }

    @Test
    void reportsDataInFileThatWasNeverWritten() throws Exception {
        create("d/f");
        Files.writeString(mount.resolve("d/f"), "of another file");

        assertThat(verify()).singleElement().asString().contains("15 bytes but was never written to");
    }

    private static Completion acknowledged(FileOperation operation, long nanos) {
        return new Completion(operation, nanos - 1, nanos, Completion.Outcome.ACKNOWLEDGED, "");
    }

    @Test
    void rejectsFileContentLongerThanWritten() {
        FileContent content = new FileContent(7, 16, 1);
        byte[] twice = new byte[32];
        System.arraycopy(content.record(0), 0, twice, 0, 16);
        System.arraycopy(content.record(0), 0, twice, 16, 16);

        assertThat(content.matches(content.record(0))).isTrue();
        assertThat(content.matches(twice)).isFalse();
    }

    private void create(String path) {
        runner.run(FileOperation.on(Kind.CREATE, path), () -> Files.createFile(mount.resolve(path)));
    }

    private void complete(long start, long end) {
        FileOperation operation = FileOperation.on(Kind.CREATE, "d/f" + end);
        ledger.recordCompletion(new Completion(operation, start, end, Completion.Outcome.ACKNOWLEDGED, ""));
    }

    private List<Anomaly> verify() throws Exception {
        return new LoadVerifier("d").run(mount, ledger);
    }

    private LoadStats stats() {
        return ledger.stats(Long.MIN_VALUE / 2, nanos + 1);
    }

    private void simulateTakeoverDelay() {
        nanos += TimeUnit.MILLISECONDS.toNanos(30);
    }
}
