package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests finding the process that holds mfsmaster's lock file. A Perl process acquires the lock in the same way as
 * mfsmaster and sets its process name to a given value.
 */
final class MasterProcessTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @TempDir
    private Path directory;

    private Optional<Process> holder = Optional.empty();

    @BeforeEach
    void createLockFile() throws IOException {
        Files.createFile(directory.resolve(".mfsmaster.lock"));
    }

    @AfterEach
    void tearDown() {
        holder.ifPresent(Process::destroyForcibly);
    }

    @Test
    void findsNoProcessIfLockIsNotHeld() throws IOException {
        assertThat(MasterProcess.find(directory)).isEmpty();
        assertThat(MasterProcess.find(directory.resolve("missing"))).isEmpty();
    }

    @Test
    void findsAndKillsMfsmasterThatHoldsLock() throws Exception {
        Process process = startLockHolder("mfsmaster");

        MasterProcess master = MasterProcess.find(directory).orElseThrow();

        assertThat(master.pid()).isEqualTo(process.pid());
        assertThat(master.isAlive()).isTrue();
        master.prepareKill();
        master.kill();
        master.awaitExit(TIMEOUT);
        assertThat(process.waitFor()).isEqualTo(128 + 9);
        assertThat(master.isAlive()).isFalse();
        assertThat(MasterProcess.find(directory)).isEmpty();
    }

    @Test
    void reportsButDoesNotKillLockHolderThatIsNotMfsmaster() throws Exception {
        Process process = startLockHolder("backup");

        assertThatThrownBy(() -> MasterProcess.find(directory))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("process " + process.pid())
                .hasMessageContaining("not an mfsmaster");
        assertThat(process.isAlive()).isTrue();
    }

    @Test
    void lookupDoesNotReleaseLockHeldByThisProcess() throws Exception {
        Path file = directory.resolve(".mfsmaster.lock");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
                var _ = channel.lock()) {
            assertThat(MasterProcess.find(directory)).isEmpty();
            assertThat(Files.readString(Path.of("/proc/locks")))
                    .contains(":" + Files.getAttribute(file, "unix:ino") + " ");
        }
    }

    private Process startLockHolder(String name) throws IOException {
        Process process = new ProcessBuilder(
                        "perl",
                        "-e",
                        "use Fcntl; open my $f, '+<', shift or die; my $l = pack('s s l! l! i', F_WRLCK, 0, 0, 0, 0);"
                                + " fcntl($f, F_SETLK, $l) or die; $0 = shift; $| = 1; print \"held\\n\"; <STDIN>",
                        directory.resolve(".mfsmaster.lock").toString(),
                        name)
                .start();
        holder = Optional.of(process);
        assertThat(process.inputReader().readLine()).isEqualTo("held");
        return process;
    }
}
