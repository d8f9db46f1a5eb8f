package org.mfsha.agent.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class DurableFileTest {
    private static final List<String> OLD = List.of("header", "value 1");
    private static final List<String> NEW = List.of("header", "value 2", "more");

    @TempDir
    private Path directory;

    @Test
    void readsWrittenLines() throws IOException {
        DurableFile.write(file(), OLD);

        assertThat(DurableFile.read(file())).contains(OLD);
    }

    @Test
    void writeReplacesPreviousContent() throws IOException {
        DurableFile.write(file(), NEW);
        DurableFile.write(file(), OLD);

        assertThat(DurableFile.read(file())).contains(OLD);
    }

    @Test
    void writeLeavesNoTemporaryFile() throws IOException {
        DurableFile.write(file(), OLD);

        assertThat(directory.toFile().list()).containsExactly("voter-state");
    }

    @Test
    void readReturnsEmptyForMissingFile() throws IOException {
        assertThat(DurableFile.read(file())).isEmpty();
    }

    @Test
    void writeInterruptedBeforeRenameKeepsOldContent() throws IOException {
        DurableFile.write(file(), OLD);
        Files.writeString(directory.resolve("voter-state.new"), "header\nval");

        assertThat(DurableFile.read(file())).contains(OLD);
    }

    @Test
    void writeSucceedsAfterInterruptedWrite() throws IOException {
        Files.writeString(directory.resolve("voter-state.new"), "x".repeat(10_000));

        DurableFile.write(file(), NEW);

        assertThat(DurableFile.read(file())).contains(NEW);
    }

    @Test
    void writeDoesNotFollowSymlinkAtTemporaryName() throws IOException {
        Path victim = Files.writeString(directory.resolve("victim"), "precious");
        Files.createSymbolicLink(directory.resolve("voter-state.new"), victim);

        DurableFile.write(file(), NEW);

        assertThat(victim).hasContent("precious");
        assertThat(DurableFile.read(file())).contains(NEW);
    }

    @Test
    @Timeout(30)
    void readRejectsFifoInsteadOfBlocking() throws Exception {
        run("mkfifo", file().toString());

        assertThatThrownBy(() -> DurableFile.read(file()))
                .hasMessageContaining("not a regular file (for example, a FIFO)");
    }

    @Test
    @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void rejectsPlantedFifoAndSymbolicLinkWithoutBlocking() throws Exception {
        DurableFile.write(file(), OLD);
        Path fifo = directory.resolve("fifo");
        run("mkfifo", fifo.toString());
        Path link = Files.createSymbolicLink(directory.resolve("link"), Files.createFile(directory.resolve("other")));

        for (Path planted : List.of(link, fifo)) {
            assertThatThrownBy(() -> DurableFile.install(planted, file())).isInstanceOf(IOException.class);
            assertThatThrownBy(() -> DurableFile.fsyncFile(planted)).isInstanceOf(IOException.class);
            assertThatThrownBy(() -> DurableFile.fsyncDirectory(planted)).hasMessageContaining("Not a directory");
        }
        assertThatThrownBy(() -> DurableFile.openForWriting(fifo))
                .hasMessageStartingWith(fifo + ": not a regular file");
        assertThat(DurableFile.read(file())).contains(OLD);
    }

    @Test
    void rewriteHandlesLongerAndShorterContent() throws IOException {
        for (List<String> lines : List.of(OLD, NEW, List.of("x".repeat(5_000)), OLD, NEW)) {
            DurableFile.rewrite(file(), lines);

            assertThat(DurableFile.read(file())).contains(lines);
        }
    }

    @Tag("root")
    @Test
    void rewriteSucceedsOnFullDisk() throws Exception {
        run("mount", "-t", "tmpfs", "-o", "size=64k", "full", directory.toString());
        try {
            DurableFile.rewrite(file(), OLD);
            assertThatThrownBy(() -> Files.write(directory.resolve("rubbish"), new byte[1 << 20]))
                    .hasMessageContaining("No space left");
            assertThatThrownBy(() -> DurableFile.write(directory.resolve("other"), OLD))
                    .hasMessageContaining("No space left");

            DurableFile.rewrite(file(), NEW);
            assertThat(DurableFile.read(file())).contains(NEW);
            DurableFile.rewrite(file(), OLD);
            assertThat(DurableFile.read(file())).contains(OLD);
        } finally {
            run("umount", directory.toString());
        }
    }

    private static void run(String... command) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
    }

    /**
     * Recreates the files that a crash between two steps of a rewrite can leave behind. The next rewrite must succeed.
     */
    @Test
    void rewriteSucceedsAfterCrashAtAnyStep() throws IOException {
        Path spare = directory.resolve("voter-state.spare");
        Path former = directory.resolve("voter-state.former");
        DurableFile.rewrite(file(), OLD);
        Files.createLink(former, file());
        DurableFile.rewrite(file(), NEW);
        assertThat(DurableFile.read(file())).contains(NEW);

        Files.move(spare, former);
        DurableFile.rewrite(file(), OLD);
        assertThat(DurableFile.read(file())).contains(OLD);
        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("voter-state", "voter-state.spare");
    }

    @Test
    void detectsEveryFlippedBit() throws IOException {
        DurableFile.write(file(), NEW);
        byte[] good = Files.readAllBytes(file());
        for (int bit = 0; bit < good.length * 8; bit++) {
            byte[] bad = good.clone();
            bad[bit / 8] ^= (byte) (1 << bit % 8);
            Files.write(file(), bad);
            assertThatThrownBy(() -> DurableFile.read(file())).as("bit %d", bit).isInstanceOf(IOException.class);
        }
    }

    @Test
    void detectsTruncationAtAnyOffset() throws IOException {
        DurableFile.write(file(), NEW);
        byte[] good = Files.readAllBytes(file());
        for (int length = 0; length < good.length - 1; length++) {
            Files.write(file(), Arrays.copyOf(good, length));
            assertThatThrownBy(() -> DurableFile.read(file()))
                    .as("%d bytes", length)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("voter-state");
        }
    }

    @Test
    void detectsZeroFilledFileLeftByPowerFailure() throws IOException {
        Files.write(file(), new byte[4096]);

        assertThatThrownBy(() -> DurableFile.read(file())).isInstanceOf(IOException.class);
    }

    @Test
    void writeFailsIfDirectoryIsMissing() {
        assertThatThrownBy(() -> DurableFile.write(directory.resolve("gone/voter-state"), OLD))
                .isInstanceOf(IOException.class);
    }

    private Path file() {
        return directory.resolve("voter-state");
    }

    @Test
    void readRejectsHugeFileAndSymbolicLink() throws IOException {
        Path file = directory.resolve("file");
        DurableFile.write(file, List.of("valid"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), file);
        assertThatThrownBy(() -> DurableFile.read(link)).hasMessageContaining("not a regular file");

        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(1L << 32);
        }
        assertThatThrownBy(() -> DurableFile.read(file)).hasMessageContaining("too large");
    }
}
