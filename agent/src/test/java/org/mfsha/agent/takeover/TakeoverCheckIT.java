package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.runtime.FileLease;
import org.mfsha.node.testing.Await;
import org.mfsha.node.testing.ChildJvm;
import org.mfsha.node.workers.Workers;

/** Runs the check in a process that has the real limits of the kernel. */
final class TakeoverCheckIT {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"nr_inodes=5, ready", "nr_inodes=3, df -i", "size=4k, No space left", "ro, Read-only file system"})
    void requiresInodesAndBlocksOnWritableDisk(String option, String expected) throws Exception {
        String launcher = "LC_ALL=C unshare --mount sh -c 'mount -t tmpfs -o %s disk %s && exec \"$@\"' sh"
                .formatted(option, directory);

        assertThat(ChildJvm.run(launcher, Child.class, directory.toString())).contains(expected);
    }

    @Test
    void reportsBlockedDiskUntilItResponds() throws Exception {
        var check = new TakeoverCheck(directory, Duration.ofMillis(50));
        Process holder = FileLease.hold(Files.createFile(directory.resolve("probe")));
        Thread thread = Workers.unstarted("check", check::run);
        try {
            assertThat(holder.inputReader().readLine()).isEqualTo("held");
            thread.start();
            Await.until("the condition", () -> check.condition().isPresent());
            assertThat(check.condition().orElseThrow().message()).contains("does not respond");
        } finally {
            holder.destroy();
        }
        assertThat(thread.join(Duration.ofMinutes(1))).isTrue();
        assertThat(check.condition()).isEmpty();
        assertThat(directory).isEmptyDirectory();
    }

    static final class Child {
        private Child() {}

        public static void main(String[] arguments) {
            var check = new TakeoverCheck(Path.of(arguments[0]));
            check.run();
            check.run(); // The first run must have released everything.
            System.out.println(check.condition().map(Object::toString).orElse("ready"));
        }
    }
}
