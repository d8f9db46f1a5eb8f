package org.mfsha.moosefs.simulation;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.simulation.Metadata.Entry;
import org.mfsha.moosefs.takeover.commands.ChunkOperation;
import org.mfsha.moosefs.takeover.commands.ChunkOperationCheck;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.commands.MetadataSource;
import org.mfsha.moosefs.wire.ChunkserverProbe.Presence;

/**
 * Drives the real {@link ChunkOperationCheck}, as the agent's {@code ChunkOperationResolver} does.
 *
 * @param stored the standby's changelog, which starts at version 1
 */
record ChunkCheck(Simulation simulation, List<Entry> stored) implements MetadataSource {
    ChunkResolution run(ChunkOperationCheck check, Set<String> lostHost, boolean complete) {
        boolean firewalled = simulation.events.percent(10);
        for (Chunkserver server : simulation.chunkservers) {
            for (ChunkOperation operation : check.operations()) {
                if (!firewalled && !server.isSilent()) {
                    check.replied(new InetSocketAddress(server.address(), 9422), operation, find(server, operation));
                }
            }
        }
        ChunkResolution resolution = check.resolve(this);
        resolution.entries().forEach(entry -> {
            simulation.events.trace(0, () -> "the takeover appends " + entry);
            simulation.count("takeover entries " + entry.substring(0, entry.indexOf('(')));
        });
        boolean anySilent = firewalled || simulation.chunkservers.stream().anyMatch(Chunkserver::isSilent);
        boolean survivorAnswered = !firewalled
                && simulation.chunkservers.stream()
                        .anyMatch(server -> !server.isSilent() && !lostHost.contains(server.address()));
        for (ChunkResolution.Unverified unverified : resolution.unverified()) {
            simulation.ledger.reported(unverified, anySilent, survivorAnswered && complete);
        }
        return resolution;
    }

    private static Presence find(Chunkserver server, ChunkOperation operation) {
        Optional<Chunkserver.Copy> copy = server.open(operation.chunk(), 0);
        if (copy.isEmpty()) {
            return Presence.ABSENT;
        }
        if (operation.createsChunk() || copy.get().version == operation.previousVersion() + 1) {
            return Presence.PRESENT;
        }
        return copy.get().version == operation.previousVersion()
                ? Presence.HAS_PREVIOUS_VERSION
                : Presence.HAS_OTHER_VERSION;
    }

    @Override
    public long checkpointVersion() {
        return 1;
    }

    @Override
    public void readEntries(long fromVersion, EntryVisitor visitor) {
        for (long version = fromVersion; version <= stored.size(); version++) {
            visitor.entry(
                    new ChangelogEntry(version, stored.get((int) version - 1).text()));
        }
    }

    @Override
    public void readFiles(long version, FileChunks.Visitor visitor) {
        simulation.count("restores");
        var metadata = new Metadata();
        stored.subList(0, (int) version - 1).forEach(entry -> entry.change().accept(metadata));
        metadata.files.forEach((inode, file) -> {
            visitor.file(inode);
            file.chunks.forEach((index, chunk) -> visitor.chunk(inode, index, chunk));
        });
    }
}
