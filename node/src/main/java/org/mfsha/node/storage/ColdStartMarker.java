package org.mfsha.node.storage;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Detects a cold start: the host has lost power or crashed while the agent's changelog was not fsynced, so its last
 * entries may be missing. The condition survives restarts of the agent, and ends when the node serves or has caught up
 * with a leader. A crash of only the agent is recorded in the same way, because it can lose entries that have just
 * arrived. A file that cannot be written is logged, because it must not keep a node from serving. Thread-safe.
 */
public final class ColdStartMarker {
    private static final Logger LOG = System.getLogger(ColdStartMarker.class.getName());
    private static final String COLD = "cold";
    private static final String CRASHED = "crashed";
    private static final String SYNCED = "synced";

    private final Path file;
    private final String bootId;
    private volatile Optional<Doubt> doubt;

    /**
     * Reads the marker file, and records that an agent is running. The file contains {@code cold}, {@code synced},
     * {@code crashed}, or the ID of the boot in which an agent was running, followed by {@code crashed} if that still
     * applies. The ID of an earlier boot means that the host went down before that agent had stopped.
     */
    ColdStartMarker(Path file, String bootId) {
        this.file = file;
        this.bootId = bootId;
        this.doubt = read();
        write(doubt.map(found -> found == Doubt.POWER_FAILURE ? COLD : bootId + " " + CRASHED)
                .orElse(bootId));
    }

    private Optional<Doubt> read() {
        try {
            String content = String.join("\n", DurableFile.read(file).orElse(List.of(SYNCED)));
            boolean hasCrashed =
                    List.of(CRASHED, bootId, bootId + " " + CRASHED).contains(content);
            return content.equals(SYNCED)
                    ? Optional.empty()
                    : Optional.of(hasCrashed ? Doubt.AGENT_CRASH : Doubt.POWER_FAILURE);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "assuming a cold start: {0}", e.getMessage());
            return Optional.of(Doubt.POWER_FAILURE);
        }
    }

    /** Determines how the previous agent has ended, and records that one is running. */
    public static ColdStartMarker open(Path dataPath) throws IOException {
        return new ColdStartMarker(dataPath.resolve("last-boot"), BootId.read());
    }

    /** Returns whether the node's log may lack entries that it had before the host went down. Does not block. */
    public boolean isCold() {
        return doubt.equals(Optional.of(Doubt.POWER_FAILURE));
    }

    /** Returns why the node's log may lack entries that it has acknowledged; empty if it does not. Does not block. */
    public Optional<Doubt> doubt() {
        return doubt;
    }

    /** Records that the node serves, or has caught up with a leader. */
    public synchronized void onRecovered() {
        if (doubt.isPresent()) {
            doubt = Optional.empty();
            write(bootId);
        }
    }

    /** Records that the agent has fsynced all entries and will write no more. */
    public synchronized void onStopped() {
        if (!isCold()) {
            write(doubt.isPresent() ? CRASHED : SYNCED);
        }
    }

    private void write(String line) {
        try {
            DurableFile.rewrite(file, List.of(line));
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not write {0}: {1}", file, e.getMessage());
        }
    }
}
