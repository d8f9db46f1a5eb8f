package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;

/** Writes files of one chunk each to a new directory below {@link SiteHistory#DIRECTORY}. Not thread-safe. */
final class OldFiles {
    /** A plain mfsmaster replicates nothing in its first minute (chunks.c, REPLICATIONS_DELAY_INIT, 4.57.5). */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final String CLASS_PREFIX = "old";

    private final Lab lab;
    private final int goal;
    private final Path directory;
    private final List<String> files = new ArrayList<>();

    /** Creates the directory, whose files get this goal. */
    OldFiles(Lab lab, String name, int goal) throws IOException, InterruptedException {
        this.lab = lab;
        this.goal = goal;
        this.directory = Files.createDirectories(
                lab.mount("client1").resolve(SiteHistory.DIRECTORY).resolve(name));
        setGoal(lab, directory, CLASS_PREFIX, goal);
    }

    /** Gives a directory and its files the storage class {@code prefix + goal}, which is created if necessary. */
    static void setGoal(Lab lab, Path directory, String prefix, int goal) throws IOException, InterruptedException {
        var tools = new ClientTools(lab.host("client1"));
        tools.createStorageClass(prefix + goal, "-K", goal + "*");
        tools.run("mfssetsclass", "-r", prefix + goal, directory.toString());
    }

    /** Writes further files. Each contains its own name. */
    void write(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            String name = "file" + files.size();
            files.add(Files.writeString(directory.resolve(name), name).toString());
        }
    }

    /**
     * Waits until each chunk has reached its goal on regular disks, or has a copy on each chunkserver. Returns the
     * chunks.
     *
     * <p>The chunk loop could take five minutes, but a change of the storage class makes a replication urgent. The
     * change is repeated, because mfsmaster ignores it while too few chunkservers accept replications (chunks.c,
     * chunk_change_file and chunk_calculate_endanger_priority, 4.57.5).
     */
    List<StoredChunk> awaitCopies() throws IOException, InterruptedException, TimeoutException {
        int copies = Math.min(goal, lab.chunkservers().size());
        return Await.value(copies + " copies of each file in " + directory, TIMEOUT, () -> {
            List<StoredChunk> chunks = chunks();
            if (chunks.size() == files.size()
                    && chunks.stream().allMatch(chunk -> chunk.listed().size() >= copies)) {
                return Optional.of(chunks);
            }
            setGoal(lab, directory, "urgent", goal);
            setGoal(lab, directory, CLASS_PREFIX, goal);
            return Optional.empty();
        });
    }

    List<StoredChunk> chunks() throws IOException, InterruptedException {
        return StoredChunk.of(lab, files);
    }
}
