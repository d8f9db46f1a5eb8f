package org.mfsha.cli.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WriteProbeTest {
    @TempDir
    private Path parent;

    @Test
    void findsAllConfirmedFilesAndLeavesNothing() throws Exception {
        Path unusual = Files.createDirectory(parent.resolve("-a *'\n$b"));
        try (var files = ProbeDirectory.create(unusual);
                var probe = WriteProbe.start(files)) {
            probe.awaitWrites(3);
            WriteProbe.Result result = probe.verify();

            assertThat(result.confirmed()).isGreaterThanOrEqualTo(3);
            assertThat(files.path().toFile().list()).hasSize(result.confirmed());
            assertThat(result.lost()).isZero();
            assertThat(result.longestWait()).isPositive();
        }
        assertThat(unusual).isEmptyDirectory();
    }

    @Test
    void countsMissingEmptyLongerAndExchangedFilesAsLost() throws Exception {
        try (var files = ProbeDirectory.create(parent);
                var probe = WriteProbe.start(files)) {
            probe.awaitWrites(5);
            Files.delete(files.file(0));
            Files.writeString(files.file(1), "");
            Files.writeString(files.file(2), "x", StandardOpenOption.APPEND);
            Files.writeString(files.file(3), Files.readString(files.file(4)));

            assertThat(probe.verify().lost()).isEqualTo(4);
        }
    }

    @Test
    void reportsAFailedWriteAndDoesNotFollowALink() throws Exception {
        Path victim = Files.writeString(parent.resolve("victim"), "kept");
        try (var files = ProbeDirectory.create(parent)) {
            Files.createSymbolicLink(files.file(1), victim);
            try (var probe = WriteProbe.start(files)) {
                assertThatIOException()
                        .isThrownBy(() -> probe.awaitWrites(2))
                        .withMessageStartingWith("could not write " + files.file(1));
                assertThatIOException().isThrownBy(probe::verify);
            }
        }
        assertThat(victim).hasContent("kept");
        assertThat(parent.toFile().list()).containsExactly("victim");
    }

    @Test
    void removesNoFileThatItHasNotWritten() throws Exception {
        var files = ProbeDirectory.create(parent);
        Path foreign = Files.createFile(files.path().resolve("foreign"));

        assertThatIOException().isThrownBy(files::close).withMessageStartingWith("could not remove " + files.path());
        assertThat(foreign).exists();
    }
}
