package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Keeps {@link KnownConnections#outage} across a restart of the agent, in {@code DATA_PATH/last-served}. Without it,
 * the next leader must assume that mounts sleep for 10 s between their retries, and locks and appends wait as long.
 *
 * <p>The file has a time of the boot clock, which is valid only in the same boot, so it needs no fsync. An old or
 * missing time only makes the outage seem longer, which is safe. Not thread-safe.
 */
public final class LastServedFile {
    /** The interval for {@link #save}. The assumed sleep grows only with the square root of the outage. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = System.getLogger(LastServedFile.class.getName());

    private final Path file;
    private final String prefix;
    private final KnownConnections connections;

    /** @param bootId the identifier of the running boot */
    public LastServedFile(Path dataPath, String bootId, KnownConnections connections) {
        this.file = dataPath.resolve("last-served");
        this.prefix = bootId + " ";
        this.connections = connections;
    }

    /** Passes the stored time to the connections, unless the file is missing, damaged or from another boot. */
    public void load() {
        try {
            String text = Files.readString(file, StandardCharsets.ISO_8859_1);
            if (text.startsWith(prefix)) {
                connections.servedAt(Long.parseLong(text.substring(prefix.length())));
            }
        } catch (IOException | NumberFormatException e) {
            LOG.log(Level.DEBUG, "the time of the last service is unknown: {0}", e.toString());
        }
    }

    /** Stores the current time of the last service, and returns whether that has succeeded. May block on the disk. */
    public boolean save() {
        OptionalLong nanos = connections.lastServedNanos();
        try {
            if (nanos.isPresent()) {
                Content content = Content.of(prefix + nanos.getAsLong(), StandardCharsets.ISO_8859_1);
                DurableFile.replaceUnsynced(file, DurableFile.DEFAULT_MODE, content, _ -> {});
            }
            return true;
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not write {0}: {1}", file, e.toString()); // DiskMonitor reports the disk.
            return false;
        }
    }
}
