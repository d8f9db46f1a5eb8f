package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;

/**
 * The file system as the leader's mfsmaster describes it. Immutable.
 *
 * @param chunkservers the chunkservers; empty during their registration, or if mfsmaster does not reply
 * @param mounts the mounts; empty shortly after a takeover, or if mfsmaster does not reply
 * @param chunks the chunks of all files; empty whenever the chunkservers are
 * @param metaloggers the hosts with a metalogger; empty shortly after a takeover
 * @param storageHosts the hosts with chunkservers, and their space; empty whenever the chunkservers are
 */
public record FileSystemStatus(
        Optional<PeerCounts> chunkservers,
        Optional<PeerCounts> mounts,
        Optional<ChunkCounts> chunks,
        Optional<List<MetaloggerStatus>> metaloggers,
        Optional<List<StorageHost>> storageHosts) {
    /** The value if no leader describes the file system. */
    public static final FileSystemStatus UNKNOWN =
            new FileSystemStatus(Optional.empty(), Optional.empty(), Optional.empty());

    /** Describes the file system without its metaloggers and its space. */
    public FileSystemStatus(
            Optional<PeerCounts> chunkservers, Optional<PeerCounts> mounts, Optional<ChunkCounts> chunks) {
        this(chunkservers, mounts, chunks, Optional.empty(), Optional.empty());
    }
}
