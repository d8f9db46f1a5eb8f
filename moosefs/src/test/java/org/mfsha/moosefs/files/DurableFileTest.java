package org.mfsha.moosefs.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.CharacterCodingException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.moosefs.files.DurableFile.Content;

final class DurableFileTest {
    private static final List<String> OLD = List.of("header", "value 1");
    private static final List<String> NEW = List.of("header", "value 2", "more");
    private static final Content TEXT = Content.of("new", US_ASCII);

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

    /** The ways to put contents into a file that does not exist yet. */
    enum Routine {
        CREATE(DurableFile::create),
        CREATE_UNSYNCED(DurableFile::createUnsynced),
        CREATE_ATOMICALLY(DurableFile::createAtomically),
        REPLACE(DurableFile::replace),
        REPLACE_UNSYNCED((file, mode, content) -> DurableFile.replaceUnsynced(file, mode, content, _ -> {})),
        REPLACE_WITH_BACKUP((file, _, content) -> DurableFile.replaceWithBackup(file, content));

        @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
        private final Call call;

        Routine(Call call) {
            this.call = call;
        }

        interface Call {
            void write(Path file, Set<PosixFilePermission> mode, Content content) throws IOException;
        }

        void write(Path file, Content content) throws IOException {
            call.write(file, DurableFile.OWNER_ONLY, content);
        }
    }

    @ParameterizedTest
    @EnumSource
    void secretIsNeverReadableByOthersAndContentMayCloseItsStream(Routine routine) throws IOException {
        routine.write(file(), out -> {
            assertThat(directory.toFile().listFiles())
                    .singleElement()
                    .satisfies(written -> assertThat(mode(written.toPath())).isEqualTo("rw-------"));
            try (out) {
                out.write('x');
            }
        });

        assertThat(file()).hasContent("x");
        assertThat(directory.toFile().list()).containsExactly("voter-state");
    }

    @ParameterizedTest
    @EnumSource
    void failedContentLeavesNoFile(Routine routine) {
        assertThatThrownBy(() -> routine.write(file(), Content.of("caf\u00e9", US_ASCII)))
                .isInstanceOf(CharacterCodingException.class);

        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "CREATE.*")
    void creationKeepsAnExistingFile(Routine routine) throws IOException {
        Files.writeString(file(), "old");

        assertThatThrownBy(() -> routine.write(file(), TEXT)).isInstanceOf(FileAlreadyExistsException.class);

        assertThat(file()).hasContent("old");
        assertThat(directory.toFile().list()).containsExactly("voter-state");
    }

    @ParameterizedTest
    @EnumSource
    void noRoutineFollowsASymbolicLinkAtTheTemporaryName(Routine routine) throws IOException {
        Path victim = Files.writeString(directory.resolve("victim"), "precious");
        Files.createSymbolicLink(directory.resolve("voter-state.new"), victim);

        routine.write(file(), TEXT);

        assertThat(victim).hasContent("precious");
        assertThat(file()).hasContent("new");
    }

    @Test
    void symbolicLinkIsNeitherAppendedToNorOpenedNorCopied() throws IOException {
        Path victim = Files.writeString(directory.resolve("victim"), "precious");
        Path link = Files.createSymbolicLink(directory.resolve("link"), victim);

        assertThatThrownBy(() -> DurableFile.append(link, new byte[1])).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> DurableFile.openOrCreate(link)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> DurableFile.replaceWithBackup(link, TEXT)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> DurableFile.create(file(), DurableFile.DEFAULT_MODE, Content.of(link)))
                .isInstanceOf(IOException.class);
        assertThat(victim).hasContent("precious");
    }

    @Test
    void replaceWithBackupPreservesModeAndOldContent() throws IOException {
        Files.writeString(file(), "longer and older");
        Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r-----"));

        DurableFile.replaceWithBackup(file(), TEXT);

        Path backup = directory.resolve("voter-state.old");
        assertThat(file()).hasContent("new");
        assertThat(backup).hasContent("longer and older");
        assertThat(List.of(mode(file()), mode(backup))).containsOnly("rw-r-----");
    }

    @Tag("root")
    @Test
    void moveReplacesTargetOnAnotherFileSystem() throws Exception {
        Path other = Files.createDirectory(directory.resolve("other"));
        run("mount", "-t", "tmpfs", "-o", "size=64k", "other", other.toString());
        try {
            Path target = Files.writeString(other.resolve("target"), "old");

            DurableFile.move(Files.writeString(file(), "new"), target);

            assertThat(target).hasContent("new");
            assertThat(file()).doesNotExist();
        } finally {
            run("umount", other.toString());
        }
    }

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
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
