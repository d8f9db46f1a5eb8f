package org.mfsha.moosefs.recovery.appends;

import java.util.List;

/**
 * Lists the files and sessions whose appends may have been overwritten. The previous master may have reserved offsets
 * for them, and the proxy has stopped waiting for that data. Immutable.
 *
 * @param files the files in which a timeout has admitted a new append, or in which {@link OvertakenWrites} has failed a
 *     write; at most {@link #MAX_INODES}
 * @param absentSessions the sessions whose reserved offsets are unknown and that did not reconnect in time
 */
public record AppendRisks(List<File> files, List<Long> absentSessions) {
    /** The state while no timeout has expired. */
    public static final AppendRisks NONE = new AppendRisks(List.of(), List.of());

    /** Limits the memory and the log messages. */
    public static final int MAX_INODES = 1_000;

    /** A file, and the session that is most likely to have had unfinished appends to it. */
    public record File(long inode, long session) {}

    /** Copies the lists. */
    public AppendRisks {
        files = List.copyOf(files);
        absentSessions = List.copyOf(absentSessions);
    }

    /** Returns the inodes of the {@link #files}. */
    public List<Long> inodes() {
        return files.stream().map(File::inode).toList();
    }
}
