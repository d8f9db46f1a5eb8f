package org.mfsha.agent.backup.archive;

import java.nio.file.Path;
import java.util.List;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogFile;

/**
 * The files that this node's mfsmaster is currently using, as a hot standby or as the leader.
 *
 * @param replicaDir the replica directory
 * @param lineage the epochs that the entries belong to; must be read after the changelogs were listed
 * @param changelogs the changelogs with all entries that are available on this node, oldest first
 */
public record ActiveFiles(Path replicaDir, Lineage lineage, List<ChangelogFile> changelogs) {
    public ActiveFiles {
        changelogs = List.copyOf(changelogs);
    }
}
