package org.mfsha.lab;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.moosefs.files.MetadataFile;

/**
 * Generates and caches the metadata of an {@link Installation}. It writes the changelog that creating the files would
 * have produced, and an unmodified {@code mfsmaster restore} converts it into a metadata file. Several processes may
 * share a cache.
 *
 * @param cache directory with one file for each MooseFS version and size
 */
record MetadataGenerator(Path cache) {
    private static final long METADATA_ID = 0x6d66736861L;
    private static final String CREATED = ": 1700000000|";
    private static final long ROOT = 1;
    private static final Duration RESTORE_TIMEOUT = Duration.ofMinutes(30);

    /** Returns a complete {@code metadata.mfs} with this many files, in the format of this MooseFS. */
    Path metadata(MooseFs moosefs, long files) throws IOException, InterruptedException {
        Path cached = cache.resolve(moosefs.version() + "-" + files + ".mfs");
        if (!Files.exists(cached)) {
            Path work = Files.createTempDirectory(Files.createDirectories(cache), "generating-");
            try {
                Files.writeString(work.resolve("metadata.mfs"), "MFSM NEW");
                writeChangelog(work.resolve("changelog.0.mfs"), files);
                Files.move(restore(moosefs, work), cached, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Commands.run("rm", "-r", work.toString());
            }
        }
        return MetadataFile.open(cached).path();
    }

    /**
     * Writes these entries (restore.c, 3.0.117 and 4.59.2):
     * {@code CREATE(parent,name,type,mode,umask,uid,gid,rdev):inode} with type 1 for a file and 2 for a directory,
     * {@code WRITE(inode,index,opflag,canmodmtime):chunk} and {@code LENGTH(inode,length,canmodmtime)}.
     */
    private static void writeChangelog(Path changelog, long files) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(changelog, StandardCharsets.US_ASCII)) {
            long version = 1;
            long inode = ROOT;
            long directory = ROOT;
            out.write(version++ + CREATED + "SETMETAID(" + METADATA_ID + ")\n");
            for (long file = 1; file <= files; file++) {
                if ((file - 1) % Installation.FILES_PER_DIRECTORY == 0) {
                    directory = ++inode;
                    String name = "d" + (file - 1) / Installation.FILES_PER_DIRECTORY;
                    out.write(version++ + CREATED + "CREATE(" + ROOT + "," + name + ",2,493,18,0,0,0):" + inode + "\n");
                }
                inode++;
                out.write(
                        version++ + CREATED + "CREATE(" + directory + ",f" + file + ",1,420,18,0,0,0):" + inode + "\n");
                out.write(version++ + CREATED + "WRITE(" + inode + ",0,1,0):" + file + "\n");
                out.write(version++ + CREATED + "LENGTH(" + inode + "," + Installation.FILE_BYTES + ",0)\n");
            }
        }
    }

    private static Path restore(MooseFs moosefs, Path work) throws IOException, InterruptedException {
        Path configuration = work.resolve("mfsmaster.cfg");
        Files.write(
                configuration,
                List.of("DATA_PATH = " + work, "WORKING_USER = root", "WORKING_GROUP = root", "NICE_LEVEL = 0"));
        Path log = work.resolve("restore.log");
        long pid = Commands.start(
                List.of(moosefs.program("mfsmaster").toString(), "-f", "-c", configuration.toString(), "restore"), log);
        try {
            Await.until(
                    "mfsmaster restore",
                    RESTORE_TIMEOUT,
                    () -> HostProcess.read(pid).isEmpty());
        } catch (TimeoutException timeout) {
            throw new LabException("could not generate metadata: " + timeout.getMessage(), timeout);
        } finally {
            ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
        }
        Path result = work.resolve("metadata.mfs");
        if (MetadataFile.isNeverSaved(result)) {
            throw new LabException("mfsmaster restore failed: " + Files.readString(log, StandardCharsets.ISO_8859_1));
        }
        return result;
    }
}
