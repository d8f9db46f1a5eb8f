package org.mfsha.moosefs.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;

/**
 * A small file system with records in every metadata section, which an unmodified mfsmaster builds by replaying
 * changelog entries.
 */
public final class SampleFileSystem {
    /** Timestamp of all entries, in seconds since 1970. */
    public static final long NOW = 1_800_000_000;
    /** Version of the first checkpoint of a new installation. */
    private static final long FIRST_VERSION = 2;

    private static final List<String> COMMON_OPERATIONS = List.of(
            "CSDBOP(0,2130706433,9422,0)",
            "CSDBOP(0,2130706434,9422,0)",
            "SESADD(#77,1,8,0000,0,0,999,999,1,9,0,4294967295,0x00000000,2130706433,/mnt/a):1",
            "SESADD(#77,1,8,0000,0,0,999,999,1,9,0,4294967295,0x00000000,2130706433,/mnt/b):2",
            "CREATE(1,dir,2,511,18,0,0,0):2",
            "CREATE(1,file,1,420,18,5,6,0):3",
            "ACQUIRE(1,3)",
            "ACQUIRE(2,3)",
            "WRITE(3,0,1,0):1",
            "LENGTH(3,1000,0)",
            "UNLOCK(1)",
            "SETXATTR(3,user.a,value,0)",
            "SETACL(3,420,0,1,6,4,4,7,1,1,%00%00%03%EA%00%05%00%00%00d%00%04)",
            "SYMLINK(1,symlink,target,0,0):4",
            "FLOCK(3,1,99,W)",
            "POSIXLOCK(3,1,98,W,0,50,4711)",
            "QUOTA(2,0,19,0,100,1000,1000000,0,0,0,0,0,0)",
            "CREATE(1,thrown away,1,420,18,0,0,0):5",
            "UNLINK(1,thrown away):5",
            "CREATE(1,device,5,384,18,0,0,2049):6",
            "CREATE(2,nothing,2,511,18,0,0,0):7",
            "UNLINK(2,nothing):7",
            "LINK(3,2,second name)",
            "WRITE(3,1,1,0):2");

    private static final List<String> MOOSEFS_3_OPERATIONS =
            List.of("SCSET(scA,1,W1,K1,A1,1,0,0,1,0,0,0,1,0,0,0,1,0,0,0):10");

    private static final List<String> MOOSEFS_4_OPERATIONS = List.of(
            "SCSET(scA,1,1,two "
                    + "%28copies%29,0,0,C(0:0:0),K(2:0:255),A(1:0:65:255),T(1:0:0:255),1,(1:24:0),0,0,C0,C0,FF,FF):5",
            "PATADD(*.tmp,4294967295,5,128,6,0,24,8,1)",
            "CREATE(1,other,1,420,18,0,0,0):8",
            "SNAPSHOT(3,1,copy,0,72,0,[0],18):9,0,0,0,0,1",
            "SETSCLASS(9,0,1,5,0):1,0,0");

    private final Path directory;
    private final Path initialCheckpoint;
    private final List<String> operations;

    private SampleFileSystem(Path directory, Path initialCheckpoint, List<String> operations) {
        this.directory = directory;
        this.initialCheckpoint = initialCheckpoint;
        this.operations = operations;
    }

    /**
     * Creates the initial checkpoint and selects the operations for the installed MooseFS version.
     *
     * @param directory a directory for the exclusive use of this instance
     */
    public static SampleFileSystem create(Path directory) throws IOException, InterruptedException {
        try (RealMaster master = RealMaster.startFresh(directory.resolve("fresh"))) {
            master.stop();
            Path initialCheckpoint = master.data().resolve("metadata.mfs");
            List<String> operations = new ArrayList<>(COMMON_OPERATIONS);
            boolean isMooseFs4 =
                    MetadataFile.open(initialCheckpoint).section("PATT").isPresent();
            operations.addAll(isMooseFs4 ? MOOSEFS_4_OPERATIONS : MOOSEFS_3_OPERATIONS);
            return new SampleFileSystem(directory, initialCheckpoint, operations);
        }
    }

    /** Returns whether the changelog contains the operation. The operations depend on the MooseFS version. */
    public boolean contains(String operation) {
        return operations.contains(operation);
    }

    /** Returns the metadata after replaying all operations. */
    public MetadataFile saved(String name) throws IOException, InterruptedException {
        return replayOperations(name, operations);
    }

    /** Returns the metadata after replaying all operations, with one of them replaced. */
    public MetadataFile savedWith(String name, String operation, String replacement)
            throws IOException, InterruptedException {
        return replayOperations(
                name,
                operations.stream()
                        .map(each -> each.equals(operation) ? replacement : each)
                        .toList());
    }

    private MetadataFile replayOperations(String name, List<String> operations)
            throws IOException, InterruptedException {
        return replay(name, toEntries(operations));
    }

    /** Returns the initial checkpoint, to which the operations apply. */
    public MetadataFile checkpoint() throws IOException {
        return MetadataFile.open(initialCheckpoint);
    }

    /** Returns the changelog entries of all operations, followed by those of the given ones. */
    public List<ChangelogEntry> entriesWith(String... extraOperations) {
        return toEntries(
                Stream.concat(operations.stream(), Stream.of(extraOperations)).toList());
    }

    private static List<ChangelogEntry> toEntries(List<String> operations) {
        return IntStream.range(0, operations.size())
                .mapToObj(i -> new ChangelogEntry(FIRST_VERSION + i, NOW + "|" + operations.get(i)))
                .toList();
    }

    /**
     * Replays the entries on the initial checkpoint with an unmodified mfsmaster and returns the resulting metadata.
     *
     * @throws IOException if mfsmaster rejects an entry
     */
    public MetadataFile replay(String name, List<ChangelogEntry> entries) throws IOException, InterruptedException {
        Path dataDirectory = Files.createDirectory(directory.resolve(name));
        Files.copy(initialCheckpoint, dataDirectory.resolve(ReplicaDir.CHECKPOINT_NAME));
        try (ChangelogFile changelog =
                ChangelogFile.open(dataDirectory.resolve(ReplicaDir.CHANGELOG_NAME), FIRST_VERSION)) {
            changelog.appendAll(entries);
        }
        return OfflineRestore.run(dataDirectory);
    }
}
