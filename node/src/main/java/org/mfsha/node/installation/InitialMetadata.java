package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Creates the metadata of an empty file system. It runs {@code mfsmaster restore} on the eight-byte file that the
 * MooseFS package ships ({@code metadata.mfs.empty}) and on the first changelog entry that a new mfsmaster would write.
 */
public final class InitialMetadata {
    static final String NEW_INSTALLATION = "MFSM NEW";
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private InitialMetadata() {}

    /** Writes a complete {@code metadata.mfs} to an empty directory. */
    public static void create(Path directory, OfflineRestore restore) throws IOException, InterruptedException {
        Instant now = Instant.now();
        String operation = ChangelogOperation.SETMETAID.format(Long.toUnsignedString(newMetadataId(now)));
        write(directory.resolve("metadata.mfs"), NEW_INSTALLATION);
        write(directory.resolve("changelog.0.mfs"), "1: " + now.getEpochSecond() + "|" + operation + "\n");
        restore.run(directory, TIMEOUT, () -> true);
    }

    private static void write(Path file, String text) throws IOException {
        DurableFile.createUnsynced(file, DurableFile.DEFAULT_MODE, Content.of(text, StandardCharsets.US_ASCII));
    }

    /** Generates a metadata id as mfsmaster does, from the current time and a random number. */
    private static long newMetadataId(Instant now) {
        return now.getEpochSecond() << Integer.SIZE | Integer.toUnsignedLong(new SecureRandom().nextInt());
    }
}
