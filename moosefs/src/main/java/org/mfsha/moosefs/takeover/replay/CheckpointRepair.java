package org.mfsha.moosefs.takeover.replay;

import java.io.BufferedInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.MetadataFile.Section;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.takeover.clients.OpenInodes;
import org.mfsha.moosefs.takeover.clients.SessionTracker;
import org.mfsha.moosefs.takeover.replay.FileLocks.Owner;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Corrects a checkpoint's records of open files, locks and sessions. A client can cause records that mfsmaster saves
 * but cannot load, or that make the replay of later entries fail. Files and directories are never affected. These
 * records are removed:
 *
 * <ul>
 *   <li>a duplicate record of an open file or of a flock (openfiles.c, of_sync; flocklocks.c, flock_mr_change);
 *   <li>a lock on a file that its session does not have open (posixlocks.c, posix_lock_cmd);
 *   <li>a POSIX lock with an unknown type, or with a range that is empty or out of order (posix_lock_load).
 * </ul>
 *
 * <p>A closed session is not saved, although it keeps its open files and locks for up to 120 s (sessions.c,
 * sessions_store). Such a session gets a placeholder without an address, to which no client can reconnect. Otherwise
 * mfsmaster would refuse its locks, and would delete files earlier than the changelog does.
 *
 * <p>The rules are those of 3.0.117 to 4.59.2. A section with an unknown layout stays as it is. Not thread-safe.
 */
public final class CheckpointRepair {
    /** The valid types of a POSIX lock: POSIX_LOCK_RDLCK and POSIX_LOCK_WRLCK in MFSCommunication.h. */
    private static final Set<Long> POSIX_KINDS = Set.of(1L, 2L);

    /** The layouts of SESS in MooseFS 3 and 4, and the offsets in their records (sessions.c, sessions_store). */
    private static final Set<Integer> SESSION_FORMATS = Set.of(0x15, 0x16);

    private static final int SESSION_HEADER_BYTES = 6;
    private static final int FLAGS_OFFSET = 24;
    private static final int DISCONNECTED_OFFSET = 57;

    /** The positions of the invalid records in a section whose records all have the same length in bytes. */
    private static final class Invalid {
        final BitSet positions = new BitSet();
        int recordBytes;
        int records;
    }

    private record Range(long inode, Owner owner, long end, long kind) {}

    private final MetadataFile checkpoint;
    private final TolerantReader reader = new TolerantReader();
    private final Map<String, Invalid> invalid = new HashMap<>();
    private final OpenInodes openFiles = new OpenInodes();
    private final Set<Owner> flockOwners = new TreeSet<>();
    private boolean readsOpenFiles;
    private long flockInode;
    private Range previous = new Range(0, new Owner(0, 0), 0, 0);

    private CheckpointRepair(MetadataFile checkpoint) {
        this.checkpoint = checkpoint;
    }

    /**
     * Replaces a checkpoint atomically with a repaired copy, if it needs one. Other hard links to the file keep the
     * original. If no repair is needed, only the sections about clients are read.
     *
     * @return the names of the sections that were repaired
     */
    public static Set<String> apply(Path file) throws IOException {
        var repair = new CheckpointRepair(MetadataFile.open(file));
        repair.readsOpenFiles = repair.check("OPEN", repair::isValidOpenFile);
        repair.check("FLCK", repair::isValidFlock);
        repair.check("PLCK", repair::isValidPosixLock);
        Set<String> repaired = new TreeSet<>(repair.invalid.keySet());
        List<Long> closed = repair.closedSessions();
        if (!closed.isEmpty()) {
            repaired.add("SESS");
        }
        if (!repaired.isEmpty()) {
            DurableFile.replace(
                    file, Files.getPosixFilePermissions(file), out -> repair.write(closed, new DataOutputStream(out)));
        }
        return repaired;
    }

    /** Returns the sessions that have open files in the checkpoint, but no record in its section SESS. */
    private List<Long> closedSessions() throws IOException {
        if (checkpoint
                .section("SESS")
                .filter(section -> SESSION_FORMATS.contains(section.format()))
                .isEmpty()) {
            return List.of();
        }
        SessionTracker saved = SessionTracker.from(checkpoint, reader);
        return openFiles.sessions().stream().filter(saved::isAbsent).sorted().toList();
    }

    /** Records the invalid records of a section, and returns whether its layout is known. */
    private boolean check(String section, Predicate<Fields> isValid) throws IOException {
        var found = new Invalid();
        boolean known = reader.read(checkpoint, section, record -> {
            found.positions.set(found.records++, !isValid.test(record));
            found.recordBytes = record.length();
        });
        if (known && !found.positions.isEmpty()) {
            invalid.put(section, found);
        }
        return known;
    }

    private boolean isValidOpenFile(Fields record) {
        boolean repeated = openFiles.isOpen(record.value("session"), record.value("open inode"));
        openFiles.open(record.value("session"), record.value("open inode"));
        return !repeated;
    }

    private boolean mayBeOpen(Fields lock) {
        return !readsOpenFiles
                || !openFiles.isComplete()
                || openFiles.isOpen(lock.value("session"), lock.value("inode"));
    }

    /**
     * Returns whether a flock is on an open file and is not a duplicate. The checkpoint lists the flocks of a file
     * consecutively, so only the current file's owners are remembered.
     */
    private boolean isValidFlock(Fields record) {
        if (record.value("inode") != flockInode || flockOwners.size() >= FileLocks.MAX_LOCKS) {
            flockInode = record.value("inode");
            flockOwners.clear();
        }
        return mayBeOpen(record) && flockOwners.add(owner(record));
    }

    /**
     * Returns whether mfsmaster can load a POSIX lock. The checkpoint lists an owner's ranges in a file consecutively,
     * so the order is checked against the previous record only.
     */
    private boolean isValidPosixLock(Fields record) {
        long start = record.value("start");
        var range = new Range(record.value("inode"), owner(record), record.value("end"), record.value("kind"));
        boolean inOrder = range.inode != previous.inode
                || !range.owner.equals(previous.owner)
                || Long.compareUnsigned(start, previous.end) > 0
                || (start == previous.end && range.kind != previous.kind);
        boolean valid = inOrder
                && Long.compareUnsigned(start, range.end) < 0
                && POSIX_KINDS.contains(range.kind)
                && mayBeOpen(record);
        if (valid) {
            previous = range;
        }
        return valid;
    }

    private static Owner owner(Fields record) {
        return new Owner(record.value("session"), record.value("owner"));
    }

    private void write(List<Long> closedSessions, DataOutputStream out) throws IOException {
        long copied = 0;
        for (Section section : checkpoint.sections()) {
            Invalid dropped = invalid.get(section.name());
            if (dropped != null) {
                checkpoint.copy(copied, section.offset() - Long.BYTES, out); // The length precedes the content.
                out.writeLong(section.lengthBytes() - (long) dropped.positions.cardinality() * dropped.recordBytes);
                try (InputStream in = new BufferedInputStream(checkpoint.open(section))) {
                    for (int position = 0; position < dropped.records; position++) {
                        byte[] record = in.readNBytes(dropped.recordBytes);
                        out.write(record, 0, dropped.positions.get(position) ? 0 : record.length);
                    }
                }
                copied = section.offset() + (long) dropped.records * dropped.recordBytes;
            } else if (section.name().equals("SESS") && !closedSessions.isEmpty()) {
                checkpoint.copy(copied, section.offset() - Long.BYTES, out);
                writePlaceholders(section, closedSessions, out);
                copied = section.offset() + SESSION_HEADER_BYTES;
            }
        }
        checkpoint.copy(copied, checkpoint.sizeBytes(), out);
    }

    /** Writes the new length of the section, its header {@code next id:32 counters:16}, and the new records. */
    private void writePlaceholders(Section section, List<Long> sessions, DataOutputStream out) throws IOException {
        ByteBuffer header;
        try (InputStream in = checkpoint.open(section)) {
            header = ByteBuffer.wrap(in.readNBytes(SESSION_HEADER_BYTES));
        }
        int counters = Short.toUnsignedInt(header.getShort(Integer.BYTES));
        ByteBuffer record = ByteBuffer.allocate(DISCONNECTED_OFFSET + Integer.BYTES + 2 * Integer.BYTES * counters)
                .put(FLAGS_OFFSET, (byte) MooseConstants.READ_ONLY_SESSION)
                // A time in 1970, so the session expires as soon as this master serves.
                .putInt(DISCONNECTED_OFFSET, 1);
        out.writeLong(section.lengthBytes() + (long) sessions.size() * record.capacity());
        out.write(header.array());
        for (long session : sessions) {
            out.write(record.putInt(0, (int) session).array());
        }
    }
}
