package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Config;

/**
 * Permits one import of the metadata in mfsmaster's own data directory. {@code mfsha init} grants the permit, and the
 * agent revokes it when the cluster has a leader. From then on that metadata is outdated. A marker beside it records
 * this, so that it is known even if DATA_PATH and the configuration are lost. Only one thread may modify it.
 *
 * @param dataPath the agent's DATA_PATH, which contains the permit
 * @param installation MASTER_DATA_PATH
 */
public record ImportPermit(Path dataPath, Path installation) {
    /** Returns the permit of the configured node, which need not be granted. */
    public static ImportPermit of(Config config) {
        return new ImportPermit(config.local().dataPath(), config.master().dataPath());
    }

    /** Returns whether this node may import the metadata. */
    public boolean isGranted() {
        return Files.exists(permit()) && !isOutdated();
    }

    /** Returns whether a cluster has served since the metadata was written. */
    public boolean isOutdated() {
        return new OutdatedInstallation(installation).isMarked();
    }

    /** Grants the permit. It has no effect while the metadata is marked as outdated. */
    public void grant() throws IOException {
        Files.setPosixFilePermissions(Files.createDirectories(dataPath), PosixFilePermissions.fromString("rwxr-x---"));
        DurableFile.write(permit(), List.of("This node may import the metadata in " + installation + " once."));
    }

    /** Undoes {@link #grant}. */
    public void withdraw() throws IOException {
        if (Files.deleteIfExists(permit())) {
            DurableFile.fsyncParent(permit());
        }
    }

    /** Revokes the permit, and marks the metadata as outdated if there is any. */
    public void revoke() throws IOException {
        withdraw();
        if (!isOutdated() && !InstallationFiles.masterFiles(installation).isEmpty()) {
            new OutdatedInstallation(installation).mark();
        }
    }

    private Path permit() {
        return dataPath.resolve("import-permit");
    }
}
