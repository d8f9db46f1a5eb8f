package org.mfsha.node.installation;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.Directories;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Takes mfsmaster's own data directory out of use once the cluster has had a leader, so that programs that read it
 * fail instead of getting outdated data.
 *
 * <p>Files are only renamed within the directory. This is atomic and needs no space, and the directory's owner cannot
 * redirect it with a symbolic link. Every method can be repeated after a power failure. Files of a chunkserver or a
 * metalogger are not changed. Only one thread may modify the directory.
 *
 * @param directory MASTER_DATA_PATH, which need not exist
 */
public record OutdatedInstallation(Path directory) {
    /**
     * Matches the name {@code outdated-NAME-NUMBER} of a renamed file. The number distinguishes files that had the same
     * name. It comes last, so that patterns of backup jobs, such as *.mfs, do not match.
     */
    private static final Pattern RENAMED = Pattern.compile("outdated-(.+)-([0-9]{1,9})");

    /**
     * An empty metadata file that MooseFS's package installs. It is renamed too, because a backup job such as {@code cp
     * metadata.mfs* BACKUP} would otherwise copy it and succeed.
     */
    private static final String PLACEHOLDER = "metadata.mfs.empty";

    private static final String HIDDEN_PLACEHOLDER = "mfsha.empty";

    private record Renamed(Path file, String originalName, int number) {
        boolean isSavedMetadata() {
            return InstallationFiles.isSavedMetadata(file, originalName);
        }
    }

    /** Returns whether a cluster has served since the metadata in the directory was written. */
    public boolean isMarked() {
        return Files.exists(marker()) || isStartBlocked();
    }

    /** Records that the metadata is outdated, with an explanation for the operator. */
    void mark() throws IOException {
        DurableFile.write(
                marker(),
                List.of(
                        "mfsmaster no longer uses this directory. The current metadata is in mfsha's DATA_PATH.",
                        "The files outdated-* must not be served. The directory " + MasterProcess.LOCK_FILE
                                + " prevents a start of mfsmaster.",
                        "`mfsha leave` returns this directory to plain MooseFS."));
    }

    /**
     * Renames mfsmaster's metadata, changelogs and chart data.
     *
     * @return whether there were any such files
     * @throws IOException if an mfsmaster is running in the directory; nothing is changed then
     */
    public boolean renameFiles() throws IOException {
        List<Path> files = liveFiles();
        if (!files.isEmpty()) {
            requireNoMaster();
            mark();
            // Continue an interrupted run with the same number, so that a checkpoint stays with its changelogs.
            int last = renamed().stream().mapToInt(Renamed::number).max().orElse(1);
            int number = files.stream().anyMatch(file -> Files.exists(newName(file, last), NOFOLLOW_LINKS))
                    ? last + 1
                    : last;
            for (Path file : files) {
                Files.move(file, newName(file, number), ATOMIC_MOVE);
            }
            DurableFile.fsyncDirectory(directory);
        }
        if (Files.isWritable(directory)) {
            renameIfPresent(PLACEHOLDER, HIDDEN_PLACEHOLDER);
        }
        return !files.isEmpty();
    }

    /**
     * Replaces mfsmaster's lock file with a directory. Every mfsmaster command opens that file for writing first, and
     * exits with status 1 if it cannot (main.c, wdlock; 3.0.117 and 4.59.2). Otherwise {@code mfsmaster stop} would
     * succeed without effect, and {@code mfsmaster -a} would serve an empty file system or a metalogger's files.
     *
     * @throws IOException if an mfsmaster is running in the directory; nothing is changed then
     */
    public void blockStart() throws IOException {
        if (Files.isWritable(directory) && !isStartBlocked()) { // mfsmaster cannot start in a read-only directory.
            requireNoMaster();
            mark();
            Files.deleteIfExists(lock());
            Files.createDirectory(lock());
            DurableFile.fsyncDirectory(directory);
        }
    }

    /** Undoes {@link #blockStart}. */
    public void allowStart() throws IOException {
        if (isStartBlocked()) {
            Files.delete(lock());
            DurableFile.fsyncDirectory(directory);
        }
    }

    /** Returns the directory to MooseFS. Renamed files keep their names. */
    public void release() throws IOException {
        renameIfPresent(HIDDEN_PLACEHOLDER, PLACEHOLDER);
        allowStart();
        if (Files.deleteIfExists(marker())) {
            DurableFile.fsyncDirectory(directory);
        }
    }

    /** Restores the names of the most recently renamed metadata, unless the operator has provided other metadata. */
    public void restoreNames() throws IOException {
        List<Renamed> renamed = renamed();
        OptionalInt newest = renamed.stream()
                .filter(Renamed::isSavedMetadata)
                .mapToInt(Renamed::number)
                .max();
        if (!isMarked() || newest.isEmpty() || hasLiveMetadata()) {
            return;
        }
        // The changelogs are renamed before the checkpoint. After an interruption, a checkpoint therefore never lacks
        // them.
        for (Renamed old : renamed) {
            Path original = directory.resolve(old.originalName());
            if (old.number() == newest.getAsInt() && Files.notExists(original, NOFOLLOW_LINKS)) {
                Files.move(old.file(), original, ATOMIC_MOVE);
                DurableFile.fsyncDirectory(directory);
            }
        }
    }

    /** Returns whether the directory has saved metadata, including renamed metadata that can be restored. */
    public boolean hasMetadata() throws IOException {
        return (isMarked() && renamed().stream().anyMatch(Renamed::isSavedMetadata)) || hasLiveMetadata();
    }

    /** Returns the files that {@link #renameFiles} has renamed. mfsmaster ignores them. */
    public List<Path> renamedFiles() throws IOException {
        return renamed().stream().map(Renamed::file).toList();
    }

    private boolean hasLiveMetadata() throws IOException {
        return InstallationFiles.masterFiles(directory).stream().anyMatch(InstallationFiles::isSavedMetadata);
    }

    private List<Path> liveFiles() throws IOException {
        List<Path> files = new ArrayList<>(InstallationFiles.masterFiles(directory));
        Path charts = directory.resolve(Charts.NAME);
        if (Files.exists(charts, NOFOLLOW_LINKS)) {
            files.add(charts);
        }
        return files;
    }

    /** Returns the renamed files, sorted by their original names. */
    private List<Renamed> renamed() throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        return Directories.list(directory).stream()
                .map(file -> RENAMED.matcher(file.getFileName().toString()))
                .filter(Matcher::matches)
                .map(name ->
                        new Renamed(directory.resolve(name.group()), name.group(1), Integer.parseInt(name.group(2))))
                .sorted(Comparator.comparing(Renamed::originalName))
                .toList();
    }

    private static Path newName(Path file, int number) {
        return file.resolveSibling("outdated-" + file.getFileName() + "-" + number);
    }

    private void renameIfPresent(String from, String to) throws IOException {
        if (Files.exists(directory.resolve(from), NOFOLLOW_LINKS)) {
            Files.move(directory.resolve(from), directory.resolve(to), ATOMIC_MOVE);
            DurableFile.fsyncDirectory(directory);
        }
    }

    /** Returns whether a metalogger is running in the directory. */
    public boolean hasMetalogger() throws IOException {
        return MasterProcess.lockHolder(directory.resolve(".mfsmetalogger.lock"))
                .isPresent();
    }

    private void requireNoMaster() throws IOException {
        if (MasterProcess.lockHolder(lock()).isPresent()) {
            throw new IOException("an unmanaged mfsmaster is running in that directory; stop it");
        }
    }

    private boolean isStartBlocked() {
        return Files.isDirectory(lock(), NOFOLLOW_LINKS);
    }

    private Path lock() {
        return directory.resolve(MasterProcess.LOCK_FILE);
    }

    private Path marker() {
        return directory.resolve("mfsha.outdated");
    }
}
