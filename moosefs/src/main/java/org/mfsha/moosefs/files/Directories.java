package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Lists directories in which another user, such as mfsmaster's, can create any number of files. */
public final class Directories {
    /**
     * The maximum number of entries in a directory. It is several times the number of changelogs that mfsmaster can
     * keep (BACK_LOGS; changelog.c, 3.0.117 and 4.59.2).
     */
    public static final int MAX_ENTRIES = 50_000;

    private Directories() {}

    /**
     * Returns the entries of a directory, in no particular order.
     *
     * @throws IOException if there are more than {@link #MAX_ENTRIES}, because a longer list could exhaust the heap
     */
    public static List<Path> list(Path directory) throws IOException {
        return entries(directory, "*");
    }

    /** Like {@link #list}, for the names that match a glob. Returns no entries if the path is not a directory. */
    public static List<Path> matching(Path directory, String glob) throws IOException {
        return Files.isDirectory(directory) ? entries(directory, glob) : List.of();
    }

    private static List<Path> entries(Path directory, String glob) throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory, glob)) {
            for (Path entry : stream) {
                if (entries.size() == MAX_ENTRIES) {
                    throw new IOException(directory + " has more than " + MAX_ENTRIES
                            + " entries; find out who has created them, and remove them");
                }
                entries.add(entry);
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return entries;
    }
}
