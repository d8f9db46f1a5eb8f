package org.mfsha.moosefs.takeover.commands;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogOperation.OnChunks;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.layout.FileChunks;

/**
 * Collects the files that have, or have had, some chunks, from a checkpoint and from changelogs. It misses a snapshot
 * that is newer than the checkpoint, because the entry of a snapshot names no chunks. Not thread-safe.
 */
public final class ChunkSearch implements FileChunks.Visitor {
    private static final int READ_BYTES = 1 << 20;

    private final Map<Long, Set<Long>> inodes = new HashMap<>();

    /** Starts a search for the chunks with these IDs. */
    public ChunkSearch(Set<Long> chunks) {
        chunks.forEach(chunk -> inodes.put(chunk, new TreeSet<>()));
    }

    /** Searches the writes and truncations that a changelog has now. */
    public void read(ChangelogFile changelog) throws IOException {
        for (long next = changelog.firstVersion(), end = changelog.nextVersion(); next < end; ) {
            List<ChangelogEntry> entries = changelog.read(next, READ_BYTES);
            for (ChangelogEntry entry : entries) {
                if (ParsedEntry.isWellFormed(entry)) {
                    accept(ParsedEntry.parse(entry));
                }
            }
            next = entries.getLast().version() + 1;
        }
    }

    private void accept(ParsedEntry entry) throws MetadataException {
        OnChunks effect = entry.operation().onChunks();
        if (effect == OnChunks.WRITE || effect == OnChunks.TRUNCATE) {
            chunk(entry.number(0), entry.number(1), entry.numericResult());
        }
    }

    @Override
    public void file(long inode) {}

    @Override
    public void chunk(long inode, long index, long chunk) {
        Optional.ofNullable(inodes.get(chunk)).ifPresent(found -> found.add(inode));
    }

    /** Returns the files that were found so far, in ascending order. */
    public List<Long> inodesOf(long chunk) {
        return List.copyOf(inodes.getOrDefault(chunk, Set.of()));
    }
}
