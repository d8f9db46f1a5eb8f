package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.system.Commands;

/** Tests {@code bin/mfsha} with the built libraries. Needs root. */
final class LauncherIT {
    /** Its arguments are the temporary directory and the launcher. The warm-up compresses and uses sockets. */
    private static final String WARM_UP_WITH_NOEXEC = """
            mount -t tmpfs -o noexec tmpfs "$0" && MFSHA_JAVA_OPTIONS="-Djava.io.tmpdir=$0" "$1" warm-up""";

    @TempDir
    private Path directory;

    @Test
    void compressesAlthoughTheTemporaryDirectoryIsMountedWithNoexec() throws Exception {
        String launcher = Path.of(System.getProperty("mfsha.root"), "bin/mfsha").toString();

        Commands.Result result = Commands.tryRun(
                List.of("unshare", "--mount", "sh", "-c", WARM_UP_WITH_NOEXEC, directory.toString(), launcher));

        assertThat(result.exit()).as(result.output()).isZero();
    }
}
