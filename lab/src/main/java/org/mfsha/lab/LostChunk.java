package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Creates a file whose only chunk is on no disk. mfsmaster counts the chunk as missing, and a read of the file waits
 * for it. The lab records the chunk's ID and version, so that {@link StoredChunk#findDefects} accepts only this loss.
 */
public final class LostChunk {
    /** The path of the file, relative to the mount point. */
    public static final String FILE = SiteHistory.DIRECTORY + "/lost/file0";

    static final int GOAL = 2;

    private LostChunk() {}

    /** Returns the {@link StoredChunk#name} of the lab's lost chunk, if {@link #create} has created one. */
    public static Optional<String> of(Lab lab) throws IOException {
        return Files.exists(marker(lab)) ? Optional.of(Files.readString(marker(lab))) : Optional.empty();
    }

    private static Path marker(Lab lab) {
        return lab.spec().directory().resolve("lost-chunk");
    }

    /**
     * Writes the file with two copies, and deletes both while their chunkservers are stopped. Returns when these
     * chunkservers have registered again. See {@link SiteHistory} for the preconditions.
     *
     * @return the chunk's {@link StoredChunk#name}
     */
    public static String create(Lab lab) throws IOException, InterruptedException, TimeoutException {
        var files = new OldFiles(lab, "lost", GOAL);
        files.write(1);
        StoredChunk chunk = files.awaitCopies().getFirst();
        // Both stop before a copy is deleted, because mfsmaster would otherwise replicate the other copy.
        List<ChunkserverInstance> holders = stopHolders(lab, chunk.name());
        for (Path copy : StoredChunk.copiesOnDisks(lab, chunk.name()).values()) {
            Files.delete(copy);
        }
        for (ChunkserverInstance holder : holders) {
            Files.deleteIfExists(holder.disk().resolve(".chunkdb")); // It still lists the copy; see ChunkserverDisk.
        }
        for (ChunkserverInstance holder : holders) {
            lab.start(holder.host().name());
        }
        lab.awaitChunkserverDisks(OldFiles.TIMEOUT);
        Await.until("mfsmaster to count one missing chunk", OldFiles.TIMEOUT, () -> {
            ChunkProgress chunks = lab.queryMaster(OldFiles.TIMEOUT, MasterProbe::chunkProgress);
            return chunks.missingChunks() == 1 && !chunks.registering() && !chunks.disconnecting();
        });
        Files.writeString(marker(lab), chunk.name());
        return chunk.name();
    }

    /** Stops each chunkserver that has a copy. Until the last one has stopped, mfsmaster can add or delete copies. */
    private static List<ChunkserverInstance> stopHolders(Lab lab, String chunk)
            throws IOException, InterruptedException, TimeoutException {
        List<ChunkserverInstance> stopped = new ArrayList<>();
        while (true) {
            Map<String, Path> copies = StoredChunk.copiesOnDisks(lab, chunk);
            List<ChunkserverInstance> running = lab.chunkservers().stream()
                    .filter(instance -> copies.containsKey(instance.endpoint()) && !stopped.contains(instance))
                    .toList();
            if (running.isEmpty()) {
                return stopped;
            }
            stop(running);
            stopped.addAll(running);
        }
    }

    private static void stop(List<ChunkserverInstance> instances)
            throws IOException, InterruptedException, TimeoutException {
        for (ChunkserverInstance instance : instances) {
            Signals.TERM.send(instance.host().processes(instance.process()).stream()
                    .map(HostProcess::pid)
                    .toList());
        }
        for (ChunkserverInstance instance : instances) {
            Await.until(
                    "the chunkserver " + instance.endpoint() + " to exit",
                    OldFiles.TIMEOUT,
                    () -> instance.host().processes(instance.process()).isEmpty());
        }
    }
}
