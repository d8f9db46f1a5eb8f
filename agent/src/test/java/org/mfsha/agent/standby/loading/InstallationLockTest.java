package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.FileDescriptor;

@Timeout(30)
final class InstallationLockTest {
    @TempDir
    private Path directory;

    @Test
    void doesNotCreateMissingLockFile() throws IOException {
        try (InstallationLock lock = InstallationLock.acquire(directory)) {
            assertThat(lock.directory()).isEqualTo(directory);
        }
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).isEmpty();
        }
    }

    @Test
    void acquiresFreeLockRepeatedly() throws IOException {
        Files.createFile(directory.resolve(".mfsmaster.lock"));

        InstallationLock.acquire(directory).close();
        InstallationLock.acquire(directory).close();

        assertThat(directory.resolve(".mfsmaster.lock")).isEmptyFile();
    }

    @Test
    @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void rejectsFifoInPlaceOfLockFileWithoutBlocking() throws IOException {
        FileDescriptor.createPipe(directory.resolve(".mfsmaster.lock"));

        assertThatThrownBy(() -> InstallationLock.acquire(directory)).hasMessageContaining("not a regular file");
    }

    @Test
    void failsWithDirectoryNameIfAnotherProcessHoldsLock() throws Exception {
        Path file = Files.createFile(directory.resolve(".mfsmaster.lock"));
        // Perl's fcntl takes a POSIX lock, as mfsmaster does; flock(1) does not.
        Process holder = new ProcessBuilder(
                        "perl",
                        "-e",
                        "use Fcntl; open my $f, '+<', shift or die; my $l = pack('s s l! l! i', F_WRLCK, 0, 0, 0, 0);"
                                + " fcntl($f, F_SETLK, $l) or die; $| = 1; print \"held\\n\"; <STDIN>",
                        file.toString())
                .start();
        try {
            assertThat(holder.inputReader().readLine()).isEqualTo("held");

            assertThatThrownBy(() -> InstallationLock.acquire(directory))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(directory.toString())
                    .hasMessageContaining("an mfsmaster is running");
        } finally {
            holder.destroyForcibly();
        }
    }
}
