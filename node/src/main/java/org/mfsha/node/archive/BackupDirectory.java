package org.mfsha.node.archive;

import static java.util.Objects.requireNonNull;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Optional;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.checks.MountEntry;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.InstanceLock;
import org.mfsha.node.storage.ProtectedPaths;

/**
 * The directory of {@code mfsha backup}, which one process at a time may have open.
 *
 * <pre>
 * DIR/archive           an {@link Archive}
 * DIR/mfs*.cfg          MooseFS's configuration, under the default names
 * DIR/mfsha.cfg.saved   this node's mfsha.cfg; the name keeps it out of a copy of *.cfg to a new host
 * </pre>
 *
 * <p>Only root can read the directory, because the metadata has the names of all files, and the exports can have
 * passwords. It never has the cluster key.
 */
public final class BackupDirectory implements Closeable {
    private static final String ARCHIVE = "archive";

    private final Path directory;
    private final InstanceLock lock;

    private BackupDirectory(Path directory, InstanceLock lock) {
        this.directory = directory;
        this.lock = lock;
    }

    /**
     * Opens a backup, or starts one in a directory that is empty or does not exist.
     *
     * @throws IOException without any change, if the directory is unsuitable or has a newer format
     */
    public static BackupDirectory open(Path requested, Path dataPath) throws IOException {
        requireSuitable(requested.toAbsolutePath(), dataPath);
        Path directory = ProtectedPaths.createDirectories(requested);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
        return new BackupDirectory(directory, InstanceLock.onDirectory(directory, "`mfsha backup`"));
    }

    private static void requireSuitable(Path directory, Path dataPath) throws IOException {
        Path existing = directory;
        while (Files.notExists(existing)) {
            existing = requireNonNull(existing.getParent());
        }
        if (!Files.isDirectory(existing)) {
            throw new IOException(existing + " is not a directory");
        }
        if (existing.toRealPath().startsWith(dataPath.toRealPath())) {
            throw new IOException(directory + " is in DATA_PATH; specify a directory outside " + dataPath);
        }
        FileStore store = Files.getFileStore(existing);
        if (MountEntry.masterOf(store.name(), store.type()).isPresent()) {
            throw new IOException(directory + " is on MooseFS, which cannot be read without its metadata; specify a"
                    + " directory on another file system");
        }
        DataFormat.requireReadableNode(directory);
        for (Path entry : Archive.list(directory)) {
            if (!isOwnName(entry.getFileName().toString())
                    || (Files.notExists(directory.resolve(ARCHIVE))
                            && entry.toString().endsWith(".cfg"))) {
                throw new IOException(directory + " is not a backup (it contains " + entry.getFileName()
                        + "); specify a new directory, or that of an earlier backup");
            }
        }
    }

    private static boolean isOwnName(String name) {
        return name.matches("archive|lock|lost\\+found|mfs[a-z]+\\.cfg(\\.saved)?(\\.new)?")
                && !name.equals("mfsha.cfg");
    }

    /** Returns the absolute path. */
    public Path path() {
        return directory;
    }

    /**
     * Returns the archive. On the disk of DATA_PATH, it abandons a file that would take space that the agent needs.
     *
     * @param node the files of this node
     */
    public Archive archive(Catalogue node) throws IOException {
        boolean sharesDisk =
                Files.getAttribute(directory, "unix:dev").equals(Files.getAttribute(node.root(), "unix:dev"));
        long checkpointBytes = node.checkpointBytes();
        return new Archive(directory.resolve(ARCHIVE), () -> {
            if (sharesDisk && DiskSpace.of(directory).missingBytes(checkpointBytes) > 0) {
                throw new IOException("the backup would fill the disk of DATA_PATH; free some space, or specify a"
                        + " directory on another disk");
            }
        });
    }

    /** Copies the configuration files that have changed, and deletes the copies of those that no longer exist. */
    public void saveSettings(Path mfshaCfg, Path masterCfg) throws IOException {
        for (SettingsFile file : SettingsFile.values()) {
            boolean exists = file == SettingsFile.MASTER || Files.exists(masterCfg);
            Optional<String> text = exists ? file.read(masterCfg) : Optional.empty();
            if (text.isPresent()) {
                save(file.defaultName(), text.get().getBytes(StandardCharsets.ISO_8859_1));
            } else {
                Files.deleteIfExists(directory.resolve(file.defaultName()));
            }
        }
        save("mfsha.cfg.saved", BoundedInput.read(mfshaCfg, MasterConfigFile.MAX_BYTES));
    }

    private void save(String name, byte[] content) throws IOException {
        Path copy = directory.resolve(name);
        if (Files.notExists(copy)
                || Files.size(copy) != content.length
                || !Arrays.equals(Files.readAllBytes(copy), content)) {
            DurableFile.replace(copy, DurableFile.OWNER_ONLY, out -> out.write(content));
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
