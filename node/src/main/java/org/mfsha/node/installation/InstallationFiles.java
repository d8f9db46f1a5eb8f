package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.moosefs.files.Directories;

/** Identifies the metadata files and changelogs in a MooseFS data directory (metadata.c, changelog.c, 3.0.117). */
public final class InstallationFiles {
    private static final int EMPTY_METADATA_BYTES = 8;

    private InstallationFiles() {}

    /**
     * Returns whether a file is metadata saved by an mfsmaster, as opposed to the 8-byte placeholder of a new
     * installation.
     */
    public static boolean isSavedMetadata(Path file) {
        return isSavedMetadata(file, file.getFileName().toString());
    }

    /**
     * Returns whether a file contains saved metadata, judging by its size and by the name that it had before it was
     * renamed.
     */
    static boolean isSavedMetadata(Path file, String name) {
        boolean metadata = name.equals("metadata.mfs") || name.startsWith("metadata.mfs.back");
        return metadata && sizeOf(file) > EMPTY_METADATA_BYTES;
    }

    /**
     * Returns the metadata files and changelogs that mfsmaster has written to a directory, which need not exist. A
     * chunkserver or a metalogger may use the same directory; their files are omitted.
     */
    public static List<Path> masterFiles(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        return Directories.list(directory).stream()
                .filter(file -> file.getFileName().toString().matches("(metadata|changelog)\\..*(?<!\\.empty)"))
                .sorted()
                .toList();
    }

    /** Returns the changelogs in a directory, oldest first. */
    public static List<Path> changelogs(Path directory) throws IOException {
        return Directories.list(directory).stream()
                .filter(file -> file.getFileName().toString().matches("changelog\\.[0-9]{1,9}\\.mfs"))
                .sorted((left, right) -> Integer.compare(number(right), number(left)))
                .toList();
    }

    private static int number(Path changelog) {
        return Integer.parseInt(changelog.getFileName().toString().split("\\.", -1)[1]);
    }

    private static long sizeOf(Path file) {
        try {
            return Files.size(file);
        } catch (IOException _) {
            return 0; // The file was deleted after the directory was listed.
        }
    }
}
