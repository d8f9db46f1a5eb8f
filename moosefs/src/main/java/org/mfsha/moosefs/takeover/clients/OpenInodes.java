package org.mfsha.moosefs.takeover.clients;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Hash;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;

/**
 * Records which files each session has open. It mirrors the master's table (openfiles.c), which may hold millions of
 * pairs, and uses 5 to 6 bytes per pair while it grows. Not thread-safe.
 */
public final class OpenInodes implements InheritedState.OpenFiles {
    /** Sufficient for five million open files; see the memory budget in docs/internals/rare-cases.md. */
    private static final long MAX_BYTES = 32 << 20;

    /** A session has several tables, because a table exists twice while it is resized. A power of two. */
    private static final int TABLES = 16;

    /** The size of a session with empty tables. */
    private static final int SESSION_BYTES = 256;

    private static final int ARRAY_HEADER_BYTES = 16;
    private static final int MAX_LOAD_PERCENT = 85;
    private static final int RESIZED_LOAD_PERCENT = 68;
    private static final int MIN_LOAD_PERCENT = 50;

    /** Keeps a small table from being resized at every change. */
    private static final int SPARE_SLOTS = 4;

    /**
     * The seed of the hash function. It is random, because a client can report any inode numbers as open, and must not
     * be able to choose ones that collide.
     */
    private static final long SEED = new SecureRandom().nextLong();

    /** With no more sessions, visiting all of them is faster than building an {@link OpenerIndex}. */
    private static final int FEW_SESSIONS = 64;

    private Optional<OpenerIndex> openerIndex = Optional.empty();
    private final Map<Long, Session> sessions = new HashMap<>();
    private long sizeBytes;
    private boolean complete = true;
    private volatile boolean overflowed;

    /**
     * Hash tables of inodes with linear probing, each created at its first use. There is no inode 0: it marks a free
     * slot.
     */
    private static final class Session {
        static final Session NONE = new Session();

        final int[][] tables = new int[TABLES][];
        final int[] counts = new int[TABLES];

        boolean contains(long inode) {
            int[] table = tables[tableOf(inode)];
            return table != null && table[slot(table, (int) inode)] != 0;
        }
    }

    /** Visits the occupied slots of a session's tables, which must not change meanwhile. */
    private static final class Cursor implements PrimitiveIterator.OfLong {
        private final int[][] tables;
        private int table;
        private int slot;

        Cursor(int[][] tables) {
            this.tables = tables;
        }

        @Override
        public boolean hasNext() {
            while (table < tables.length) {
                if (tables[table] == null || slot == tables[table].length) {
                    table++;
                    slot = 0;
                } else if (tables[table][slot] == 0) {
                    slot++;
                } else {
                    return true;
                }
            }
            return false;
        }

        @Override
        public long nextLong() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return Integer.toUnsignedLong(tables[table][slot++]);
        }
    }

    /** Reads the section OPEN of a checkpoint. The result is empty and incomplete if its layout is unknown. */
    public static OpenInodes from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        var open = new OpenInodes();
        if (!reader.read(
                checkpoint, "OPEN", record -> open.open(record.value("session"), record.value("open inode")))) {
            open.sessions.clear();
            open.sizeBytes = 0;
            open.complete = false;
        }
        return open;
    }

    /** Returns false if an open file may be missing. */
    public boolean isComplete() {
        return complete;
    }

    /** Returns whether a file was omitted because of a memory limit. Thread-safe. */
    public boolean hasOverflowed() {
        return overflowed;
    }

    /**
     * Records that a session has opened an inode.
     *
     * @return false if the pair was not recorded because a memory limit has been reached
     */
    public boolean open(long session, long inode) {
        openerIndex = Optional.empty();
        boolean recorded = add(session, inode);
        if (!recorded) {
            complete = false;
            overflowed = true;
        }
        return recorded;
    }

    private boolean add(long session, long inode) {
        Session files = sessions.get(session);
        if (files == null) {
            if (sessions.size() >= SessionTracker.MAX_SESSIONS || sizeBytes >= MAX_BYTES) {
                return false;
            }
            files = new Session();
            sessions.put(session, files);
            sizeBytes += SESSION_BYTES;
        }
        int index = tableOf(inode);
        int[] table = files.tables[index];
        if (table == null || (files.counts[index] + 1L) * 100 > (long) table.length * MAX_LOAD_PERCENT) {
            if (!resize(files, index)) {
                return files.contains(inode);
            }
            table = files.tables[index];
        }
        int slot = slot(table, (int) inode);
        if (table[slot] != (int) inode) {
            table[slot] = (int) inode;
            files.counts[index]++;
        }
        return true;
    }

    /** Records that a session has closed a file. */
    public void close(long session, long inode) {
        Session files = sessions.get(session);
        if (files == null || !files.contains(inode)) {
            return;
        }
        int index = tableOf(inode);
        int[] table = files.tables[index];
        int hole = slot(table, (int) inode);
        // Backward-shift deletion: move up the inodes that collisions had displaced beyond the removed one.
        for (int next = nextSlot(table, hole); table[next] != 0; next = nextSlot(table, next)) {
            int home = homeSlot(table, table[next]);
            if (Math.floorMod(next - home, table.length) >= Math.floorMod(next - hole, table.length)) {
                table[hole] = table[next];
                hole = next;
            }
        }
        table[hole] = 0;
        files.counts[index]--;
        if ((files.counts[index] + SPARE_SLOTS) * 100L < (long) table.length * MIN_LOAD_PERCENT) {
            resize(files, index);
        }
    }

    /** Forgets all open files of a session. */
    public void removeSession(long session) {
        Session files = sessions.remove(session);
        if (files != null) {
            sizeBytes -= SESSION_BYTES;
            for (int[] table : files.tables) {
                sizeBytes -= table == null ? 0 : tableBytes(table.length);
            }
        }
    }

    /** Returns the number of sessions that have the file open, or the limit if that is lower. */
    public int sessionsHolding(long inode, int limit) {
        return (int) openers(inode, sessions.keySet()).limit(limit).count();
    }

    /** {@inheritDoc} The first call after a file has been opened may visit all open files. */
    @Override
    public Stream<Long> openers(long inode, Set<Long> among) {
        if (openerIndex.isEmpty() && sessions.size() > FEW_SESSIONS) {
            int files = sessions.keySet().stream().mapToInt(this::fileCount).sum();
            openerIndex = Optional.of(new OpenerIndex(this, files));
        }
        return openerIndex
                .map(index -> index.candidates(inode).filter(among::contains))
                .orElseGet(among::stream)
                .filter(session -> isOpen(session, inode));
    }

    @Override
    public Stream<Long> filesOf(long session, Set<Long> among) {
        if (fileCount(session) >= among.size()) {
            return InheritedState.OpenFiles.super.filesOf(session, among);
        }
        Stream.Builder<Long> files = Stream.builder();
        forEach(session, files::add);
        return files.build().filter(among::contains);
    }

    /** Passes each open inode to the action, once for each session that has it open. */
    public void forEach(LongConsumer action) {
        sessions.keySet().forEach(session -> forEach(session, action));
    }

    /** Returns a view for an incomplete table: any file may be open, but only the recorded ones can be listed. */
    public InheritedState.OpenFiles withUnknownFiles() {
        return new InheritedState.OpenFiles() {
            @Override
            public boolean isOpen(long session, long inode) {
                return true;
            }

            @Override
            public PrimitiveIterator.OfLong inodesOf(long session) {
                return OpenInodes.this.inodesOf(session);
            }
        };
    }

    @Override
    public PrimitiveIterator.OfLong inodesOf(long session) {
        return new Cursor(sessions.getOrDefault(session, Session.NONE).tables);
    }

    /** Passes each inode that the session has open to the action. */
    void forEach(long session, LongConsumer action) {
        inodesOf(session).forEachRemaining(action);
    }

    @Override
    public boolean isOpen(long session, long inode) {
        return sessions.getOrDefault(session, Session.NONE).contains(inode);
    }

    /** Returns whether the session has any file open. */
    public boolean hasFiles(long session) {
        return fileCount(session) > 0;
    }

    private int fileCount(long session) {
        return Arrays.stream(sessions.getOrDefault(session, Session.NONE).counts)
                .sum();
    }

    /** Returns the existing sessions that have opened a file at some time. */
    public Set<Long> sessions() {
        return Set.copyOf(sessions.keySet());
    }

    /** Returns the estimated memory in use. */
    long sizeBytes() {
        return sizeBytes;
    }

    /** Adapts a table to its number of inodes. Returns false if the old and the new table do not both fit. */
    private boolean resize(Session files, int index) {
        int slots = (int) (files.counts[index] * 100L / RESIZED_LOAD_PERCENT) + SPARE_SLOTS;
        if (sizeBytes + tableBytes(slots) > MAX_BYTES) {
            return false;
        }
        int[] old = files.tables[index];
        int[] table = new int[slots];
        if (old != null) {
            for (int inode : old) {
                if (inode != 0) {
                    table[slot(table, inode)] = inode;
                }
            }
            sizeBytes -= tableBytes(old.length);
        }
        files.tables[index] = table;
        sizeBytes += tableBytes(slots);
        return true;
    }

    private static long tableBytes(int slots) {
        return ARRAY_HEADER_BYTES + (long) slots * Integer.BYTES;
    }

    /** Returns the slot that contains an inode, or the free slot in which it would be inserted. */
    private static int slot(int[] table, int inode) {
        int slot = homeSlot(table, inode);
        while (table[slot] != 0 && table[slot] != inode) {
            slot = nextSlot(table, slot);
        }
        return slot;
    }

    private static int nextSlot(int[] table, int slot) {
        return slot + 1 == table.length ? 0 : slot + 1;
    }

    private static int tableOf(long inode) {
        return (int) hash((int) inode) & (TABLES - 1);
    }

    private static int homeSlot(int[] table, int inode) {
        return (int) ((hash(inode) * table.length) >>> Integer.SIZE);
    }

    /** Returns 32 bits. */
    static long hash(int inode) {
        return Hash.mix(inode ^ SEED) >>> Integer.SIZE;
    }
}
