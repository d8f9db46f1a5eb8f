package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.load.FileOperation.Kind;

class OperationRunnerTest {
    @TempDir
    private Path mount;

    private Ledger ledger;
    private OperationRunner runner;

    @BeforeEach
    void setUp() {
        ledger = new Ledger();
        runner = new OperationRunner(mount, ledger);
    }

    @Test
    void reportsRenameOfFileThatNeverExistedAsError() {
        assertThat(rename("a")).isFalse();

        assertThat(errors())
                .singleElement()
                .asString()
                .startsWith("RENAME a -> a2: java.nio.file.NoSuchFileException: " + mount.resolve("a"));
        assertThat(ledger.takeAnomalies()).isEmpty();
    }

    @Test
    void reportsMissingAcknowledgedFileOnceAsLossAndNotAsError() throws IOException {
        create("a");
        Files.delete(mount.resolve("a"));

        assertThat(rename("a")).isFalse();
        assertThat(rename("a")).isFalse();

        assertThat(errors()).isEmpty();
        assertThat(ledger.takeAnomalies())
                .singleElement()
                .returns("CREATE a", missing -> missing.operation().toString());
    }

    @Test
    void reportsFailedReadOfOpenFileThatWasLostAsLossAndNotAsError() throws IOException {
        create("a");
        Files.delete(mount.resolve("a"));

        runner.run(FileOperation.on(Kind.READ, "a"), () -> {
            throw new IOException("No such file or directory");
        });

        assertThat(errors()).isEmpty();
        assertThat(ledger.takeAnomalies()).hasSize(1);
    }

    @Test
    void reportsNoErrorForRenameTargetOfLostFile() throws IOException {
        create("a");
        Files.delete(mount.resolve("a"));
        rename("a");

        runner.run(FileOperation.on(Kind.UNLINK, "a2"), () -> Files.delete(mount.resolve("a2")));

        assertThat(errors()).isEmpty();
        assertThat(ledger.takeAnomalies()).hasSize(1);
    }

    @Test
    void attributesFailuresInLostDirectoryToLossOfDirectory() throws IOException {
        mkdir("d");
        Files.delete(mount.resolve("d"));

        assertThat(create("d/a")).isFalse();
        assertThat(create("d/b")).isFalse();

        assertThat(errors()).isEmpty();
        assertThat(ledger.takeAnomalies())
                .singleElement()
                .returns("MKDIR d", missing -> missing.operation().toString());
    }

    @Test
    void attributesStaleHandleInLostDirectoryToLossOfDirectory() throws IOException {
        mkdir("d");
        Files.delete(mount.resolve("d"));

        boolean succeeded = runner.run(FileOperation.on(Kind.CREATE, "d/a"), () -> {
            throw new FileSystemException("d/a", null, "Stale file handle");
        });

        assertThat(succeeded).isFalse();
        assertThat(errors()).isEmpty();
        assertThat(ledger.takeAnomalies()).hasSize(1);
    }

    @Test
    void reportsStaleHandleWithoutLossAsError() {
        mkdir("d");

        runner.run(FileOperation.on(Kind.CREATE, "d/a"), () -> {
            throw new FileSystemException("d/a", null, "Stale file handle");
        });

        assertThat(errors()).hasSize(1);
    }

    @Test
    void reportsNoErrorForLossAlreadyFoundByVerification() throws Exception {
        create("data");
        mkdir("d");
        create("d/a");
        Files.delete(mount.resolve("d/a"));

        assertThat(new LoadVerifier("d").run(mount, ledger)).hasSize(2); // "data" is outside the listed directory.

        assertThat(rename("d/a")).isFalse();
        assertThat(errors()).isEmpty();
        assertThat(ledger.takeAnomalies()).isEmpty();
    }

    @Test
    void reportsErrorsAgainAfterLostFileIsRecreated() throws IOException {
        create("a");
        Files.delete(mount.resolve("a"));
        unlink("a");
        create("a");
        unlink("a");

        assertThat(rename("a")).isFalse();
        assertThat(errors()).hasSize(1);
    }

    /**
     * Renames a file. Unlike a failed unlink, a failed rename here is never classified as a retried request, however
     * slow the machine is.
     */
    private boolean rename(String path) {
        return runner.run(
                FileOperation.rename(path, path + "2"),
                () -> Files.move(runner.resolve(path), runner.resolve(path + "2")));
    }

    private boolean create(String path) {
        return runner.run(FileOperation.on(Kind.CREATE, path), () -> Files.createFile(runner.resolve(path)));
    }

    private boolean mkdir(String path) {
        return runner.run(FileOperation.on(Kind.MKDIR, path), () -> Files.createDirectory(runner.resolve(path)));
    }

    private boolean unlink(String path) {
        return runner.run(FileOperation.on(Kind.UNLINK, path), () -> Files.delete(runner.resolve(path)));
    }

    private List<String> errors() {
        return ledger.stats(0, Long.MAX_VALUE).errors();
    }
}
