package org.mfsha.agent.standby.state;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataException;

/**
 * The changelog entries that other nodes can fetch from this node.
 *
 * @param lineage the epochs that the entries belong to
 * @param serving whether this node's mfsmaster is serving in the last of these epochs
 * @param changelogs the files that contain the entries; they may overlap
 * @param endVersion the first version that is never returned, even if the files contain it
 */
public record AvailableLog(Lineage lineage, boolean serving, List<ChangelogFile> changelogs, long endVersion) {
    private static final Logger LOG = System.getLogger(AvailableLog.class.getName());
    private static final int BATCH_BYTES = 512 * 1024;

    public static final AvailableLog NONE = new AvailableLog(Lineage.EMPTY, false, List.of());

    public AvailableLog {
        changelogs = List.copyOf(changelogs);
    }

    /** Makes all entries in the files available. */
    public AvailableLog(Lineage lineage, boolean serving, List<ChangelogFile> changelogs) {
        this(lineage, serving, changelogs, Long.MAX_VALUE);
    }

    /**
     * Reads a batch of entries that starts at {@code version}. Returns an empty list if that version is not available
     * or its file is corrupt. The requesting node then gets the entries from mfsmaster or builds a new replica.
     */
    public List<ChangelogEntry> readFrom(long version) throws IOException {
        for (ChangelogFile changelog : changelogs) {
            if (version >= changelog.firstVersion() && version < changelog.nextVersion()) {
                try {
                    return changelog.read(version, BATCH_BYTES).stream()
                            .takeWhile(line -> line.version() < endVersion)
                            .toList();
                } catch (MetadataException e) {
                    LOG.log(Level.WARNING, "changelog {0} is corrupt: {1}", changelog.file(), e.getMessage());
                    return List.of();
                }
            }
        }
        return List.of();
    }
}
