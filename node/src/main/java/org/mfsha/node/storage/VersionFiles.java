package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.moosefs.files.DurableFile;

/** Reads the files in DATA_PATH that store a version of the configuration, each as one decimal number. */
public final class VersionFiles {
    /** The latest version of the MooseFS configuration that this node has heard of. */
    public static final String MOOSEFS_CONFIG = "moosefs-config-version";

    /** The version whose shared settings were last installed in {@code mfsha.cfg}. */
    public static final String SETTINGS = "settings-version";

    private VersionFiles() {}

    /** Fails if one of the files is damaged. */
    public static void check(Path dataPath) throws IOException {
        read(dataPath.resolve(SETTINGS));
        read(dataPath.resolve(MOOSEFS_CONFIG));
    }

    /**
     * Returns the version in a file, or 0 if there is no file.
     *
     * @throws IOException if the file is damaged
     */
    public static long read(Path path) throws IOException {
        try {
            return Long.parseLong(DurableFile.read(path).orElse(List.of("0")).getFirst());
        } catch (NumberFormatException e) {
            throw new IOException(path + " does not contain a number; delete it", e);
        }
    }
}
