package org.mfsha.node.installation;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.linux.CreationWatch;
import org.mfsha.moosefs.config.MasterUser;

/**
 * Renames emergency metadata files before mfsmaster starts, and detects those that appear while it starts.
 *
 * <p>An mfsmaster that cannot save to its data directory writes the metadata to its user's home directory or to another
 * writable directory (metadata.c, meta_emergency_saves, 3.0.117 and 4.59.2). Every later mfsmaster on this host,
 * including {@code mfsmaster restore}, searches these directories and loads such a file instead of its replica if the
 * file is newer (meta_loadall). It would then load entries that were never committed, or the current state instead of
 * the requested earlier one. mfsmaster does not check the owner, so any user could forge the file in /tmp.
 */
public final class EmergencySaves {
    private static final Logger LOG = System.getLogger(EmergencySaves.class.getName());
    private static final String NAME = "metadata.mfs.emergency";
    private static final Pattern ORIGINAL_OR_RENAMED = Pattern.compile(Pattern.quote(NAME) + "(\\.[0-9]+)?");
    private static final List<String> DIRECTORIES =
            List.of("", "tmp", "var", "usr", "usr/share", "usr/local", "usr/local/var", "usr/local/share");

    /** The maximum number of files that are reported, because any user can create such files in /tmp. */
    public static final int MAX_FILES = 5;

    /**
     * The maximum number of directory entries that are searched. This limits the search, for which a status request
     * waits, to about a second.
     */
    private static final int MAX_SEARCHED_ENTRIES = 500_000;

    private final Path root;
    private final MasterUser user;

    /**
     * @param root the root of the host's file system
     * @param user the account that mfsmaster runs as
     */
    public EmergencySaves(Path root, MasterUser user) {
        this.root = root;
        this.user = user;
    }

    /** Watches for emergency files during the start of one mfsmaster. Not thread-safe. */
    public static final class Watch implements AutoCloseable {
        private final Optional<CreationWatch> creations;

        private Watch(Optional<CreationWatch> creations) {
            this.creations = creations;
        }

        /**
         * Must be called after mfsmaster has loaded its metadata, and should also be called while it does so.
         *
         * @throws IOException if it may have loaded an emergency file; the caller must kill it and discard its result
         */
        public void check() throws IOException {
            Optional<Path> file = creations.isPresent() ? creations.get().poll() : Optional.empty();
            if (file.isPresent()) {
                throw new IOException("mfsmaster may have loaded " + file.get() + ", which appeared during its start;"
                        + " if this recurs and no disk is full, find the user who creates that file");
            }
        }

        @Override
        public void close() throws IOException {
            if (creations.isPresent()) {
                creations.get().close();
            }
        }
    }

    /**
     * Renames all emergency files that mfsmaster would find, and starts watching for new ones. No file is deleted.
     *
     * @throws IOException if a file cannot be renamed; the caller must not start mfsmaster in that case
     */
    public Watch hideAndWatch() throws IOException {
        var watch = new Watch(tryWatch());
        try {
            hide();
        } catch (IOException e) {
            watch.close();
            throw e;
        }
        return watch;
    }

    /** Only root can exhaust root's inotify limits, and that must not leave the cluster without a master. */
    private Optional<CreationWatch> tryWatch() {
        try {
            return Optional.of(new CreationWatch(
                    directories().stream().filter(Files::isDirectory).toList(), NAME));
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "cannot detect a forged {0} while mfsmaster starts; raise the limits in /proc/sys/fs/inotify: {1}",
                    NAME,
                    e.getMessage());
            return Optional.empty();
        }
    }

    private void hide() throws IOException {
        for (Path directory : directories()) {
            Path save = directory.resolve(NAME);
            if (Files.exists(save, LinkOption.NOFOLLOW_LINKS)) {
                Path hidden = directory.resolve(NAME + "." + System.currentTimeMillis());
                try {
                    Files.move(save, hidden, StandardCopyOption.ATOMIC_MOVE);
                    LOG.log(
                            Level.WARNING,
                            "renamed emergency metadata file {0} to {1} because "
                                    + "mfsmaster would load it instead of the replica",
                            save,
                            hidden);
                } catch (NoSuchFileException _) {
                    LOG.log(Level.DEBUG, "another agent on this host has already renamed {0}", save);
                }
            }
        }
    }

    /**
     * Returns the emergency files on this host, including renamed ones, but at most {@link #MAX_FILES}. Each file is as
     * large as the metadata.
     *
     * @throws IOException if a directory cannot be searched completely
     */
    public List<Path> files() throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path directory : directories()) {
            if (Files.isDirectory(directory)) { // Most hosts lack some of the directories.
                search(directory, found);
            }
        }
        return found.stream().sorted().toList();
    }

    private static void search(Path directory, List<Path> found) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            Iterator<Path> remaining = entries.iterator();
            for (int count = 0; found.size() < MAX_FILES && remaining.hasNext(); count++) {
                if (count == MAX_SEARCHED_ENTRIES) {
                    throw new IOException(directory + " has more than " + MAX_SEARCHED_ENTRIES + " entries");
                }
                Path entry = remaining.next();
                if (ORIGINAL_OR_RENAMED.matcher(entry.getFileName().toString()).matches()) {
                    found.add(entry);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    private List<Path> directories() {
        return Stream.concat(user.home().map(home -> home.replaceFirst("^/+", "")).stream(), DIRECTORIES.stream())
                .map(root::resolve)
                .distinct()
                .toList();
    }
}
