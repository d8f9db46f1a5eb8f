package org.mfsha.moosefs.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.mfsha.moosefs.files.MetadataFile;

/**
 * Runs {@code mfsmaster restore}, which loads a checkpoint, replays the changelogs, saves the result and exits without
 * using the network.
 */
public final class OfflineRestore {
    private static final Path BINARY =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    private OfflineRestore() {}

    /** Restores the metadata in the directory and returns the saved file. */
    public static MetadataFile run(Path directory) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(BINARY), "mfsmaster is not installed");
        Path home = directory.toAbsolutePath().getParent();
        Path configuration = home.resolve(directory.getFileName() + ".cfg");
        Path log = home.resolve(directory.getFileName() + ".log");
        Files.writeString(configuration, "WORKING_USER = root\nWORKING_GROUP = root\nDATA_PATH = " + directory + "\n");
        Process restore = new ProcessBuilder(BINARY.toString(), "-c", configuration.toString(), "restore")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (!restore.waitFor(2, TimeUnit.MINUTES)) {
            restore.destroyForcibly();
            throw new IOException("mfsmaster restore did not finish within 2 minutes");
        }
        if (restore.exitValue() != 0) {
            throw new IOException("mfsmaster restore failed:\n" + Files.readString(log));
        }
        return MetadataFile.open(directory.resolve("metadata.mfs"));
    }
}
