package org.mfsha.node.archive;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.installation.MemoryRequirement;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.InstanceLock;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Workers;

/**
 * Restores metadata into a work directory in DATA_PATH, so that a command can examine it while the agent runs. Closing
 * deletes the results, and so does an exit on a signal. Not thread-safe.
 */
public final class TrialRestore implements Closeable {
    /** The newest checkpoint, the restored one, and its copy with the reserved identifiers. */
    private static final int COPIES = 3;

    private final MasterFiles master;
    private final Path results;
    private final InstanceLock lock;
    private final Thread onSignal = Workers.unstarted("shutdown", this::abandon);
    private int count;

    private TrialRestore(MasterFiles master, Path results, InstanceLock lock) {
        this.master = master;
        this.results = results;
        this.lock = lock;
    }

    /**
     * Takes the work directory of a command, and deletes what an interrupted run has left there.
     *
     * @throws IOException also if that command is already running on this host
     */
    public static TrialRestore open(MasterFiles master, String command) throws IOException {
        Path directory = createEnterable(master.dataPath().resolve("run").resolve(command + "-trial"));
        InstanceLock lock = InstanceLock.onDirectory(directory, "`mfsha " + command + "`");
        var trial = new TrialRestore(master, directory.resolve("results"), lock);
        FileTrees.delete(trial.results);
        Runtime.getRuntime().addShutdownHook(trial.onSignal);
        return trial;
    }

    /** mfsmaster's user must be able to enter the directory, regardless of the umask. */
    static Path createEnterable(Path directory) throws IOException {
        return Files.setPosixFilePermissions(
                DurableFile.createDirectories(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /**
     * Returns why a restore would take memory or disk space that this node's mfsmaster needs; empty if it would not.
     *
     * @param node the files of this node
     */
    public Optional<String> obstacle(Catalogue node) throws IOException {
        long neededBytes = COPIES * node.checkpointBytes() + DiskSpace.MIN_MARGIN_BYTES;
        if (DiskSpace.of(master.dataPath()).usableBytes() < neededBytes) {
            return Optional.of("that needs " + ByteSize.format(neededBytes) + " of free space in " + master.dataPath());
        }
        for (Path replica : Archive.list(master.dataPath().resolve("replicas"))) {
            Optional<MasterProcess> running = MasterProcess.find(replica);
            if (running.isPresent()) {
                MemoryRequirement memory =
                        MemoryRequirement.forSecondMaster(running.get().pid(), Path.of("/proc"));
                if (!memory.isMet()) {
                    return Optional.of("that needs " + ByteSize.format(memory.neededBytes()) + " of free memory");
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Restores a version with mfsmaster.
     *
     * @param skipped the versions of the entries to skip
     * @throws IOException if that fails; the message has mfsmaster's reason
     */
    public MetadataFile restore(Timeline timeline, long version, Set<Long> skipped, Progress progress)
            throws IOException, InterruptedException {
        Path destination = createEnterable(results).resolve(Integer.toString(++count));
        return new Restorer(master, _ -> {}, progress)
                .skipping(skipped)
                .restoreInDataPath(timeline, _ -> version, destination);
    }

    /** Stops the restoring mfsmaster, whose memory and files the agent may need. */
    private void abandon() {
        ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
        try {
            FileTrees.delete(results);
        } catch (IOException _) {
            // The command's own thread has just added a file. The next run deletes the rest.
        }
    }

    /** Keeps only the log of a failed restore, to which its error refers. */
    @Override
    public void close() throws IOException {
        try (lock) {
            Runtime.getRuntime().removeShutdownHook(onSignal);
            for (Path result : Archive.list(results)) {
                for (Path entry : Archive.list(result)) {
                    if (!entry.toString().endsWith(".log")) {
                        FileTrees.delete(entry);
                    }
                }
            }
        } catch (IllegalStateException _) {
            // The hook is running, and the process ends after it. The command must not go on to its next step.
            while (true) {
                LockSupport.park();
            }
        }
    }
}
