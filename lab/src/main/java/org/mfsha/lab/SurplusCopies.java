package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Makes mfsmaster delete surplus chunk copies from slow disks, and compares its list of these copies with the disks.
 * Needs {@link HostFaults#enable}, and an export with the option {@code admin} for client1. Not thread-safe.
 */
public final class SurplusCopies {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    /** In all, about as many as the chunkservers delete at once with the default CHUNKS_SOFT_DEL_LIMIT. */
    private static final int FILES_PER_GOAL = 10;

    private final Lab lab;
    private final Host client;
    private final Path directory;
    private final List<Host> chunkservers;

    /** The addresses of the chunkservers that have a file's only chunk, according to mfsmaster and to the disks. */
    private record Copies(String file, int goal, Set<String> listed, Set<String> stored) {}

    /** Uses the directory {@code surplus} in the root of the file system. */
    public SurplusCopies(Lab lab) throws IOException, InterruptedException {
        this.lab = lab;
        this.client = lab.host("client1");
        this.directory = lab.mount(client.name()).resolve("surplus");
        this.chunkservers = lab.chunkserverHosts();
    }

    /** Creates files, lowers their goals by one, and returns when chunkservers are deleting the surplus copies. */
    public void startDeleting(Duration perDeletion) throws IOException, InterruptedException, TimeoutException {
        lab.awaitChunkserverDisks(TIMEOUT);
        Files.createDirectories(directory);
        for (int goal = 1; goal < chunkservers.size(); goal++) {
            setGoal(goal + 1, "a", List.of(directory.toString()));
            for (String file : files(goal)) {
                Files.writeString(Path.of(file), file);
            }
        }
        Await.until(
                "all copies of the new files",
                TIMEOUT,
                () -> copies().stream().allMatch(file -> file.listed().size() > file.goal()));
        setDelay(perDeletion);
        for (int goal = 1; goal < chunkservers.size(); goal++) {
            setGoal(goal, "a", files(goal));
        }
        Await.until(
                "a deletion in progress",
                TIMEOUT,
                () -> copies().stream().anyMatch(file -> !file.listed().containsAll(file.stored())));
    }

    /**
     * Makes mfsmaster examine half of the files as soon as it may, instead of within five minutes. Then makes the disks
     * fast again. In the examined files, a false copy destroys a real one. In the others, it stays listed.
     */
    public void examineSoon() throws IOException, InterruptedException {
        for (int goal = 1; goal < chunkservers.size(); goal++) {
            setGoal(goal, "b", files(goal).subList(0, FILES_PER_GOAL / 2));
        }
        setDelay(Duration.ZERO);
    }

    /** Returns the number of slow deletions that are in progress. */
    public long running() throws IOException {
        long count = 0;
        for (Host chunkserver : chunkservers) {
            count += HostFaults.runningDeletions(chunkserver);
        }
        return count;
    }

    /**
     * Waits until the slow deletions have ended and chunk jobs are enabled, and removes the files.
     *
     * @return a description of each file that had too few copies on the disks, or a listed copy that was not there
     */
    public List<String> verifyAndRemove() throws IOException, InterruptedException, TimeoutException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        setDelay(Duration.ZERO);
        Await.until(
                "the end of the deletions, and chunk jobs",
                TIMEOUT.multipliedBy(3),
                () -> running() == 0
                        && lab.leader()
                                .filter(leader -> leader.recovery().chunkJobsEnabled())
                                .isPresent());
        List<String> damaged = damaged();
        damaged.retainAll(damaged()); // A copy can be deleted between reading the list and reading the disks.
        Commands.run("rm", "-r", directory.toString());
        return damaged;
    }

    private List<String> damaged() throws IOException, InterruptedException {
        return new ArrayList<>(copies().stream()
                .filter(file ->
                        file.stored().size() < file.goal() || !file.stored().containsAll(file.listed()))
                .map(Copies::toString)
                .toList());
    }

    private void setDelay(Duration delay) throws IOException {
        for (Host chunkserver : chunkservers) {
            HostFaults.delayDeletions(chunkserver, delay);
        }
    }

    private List<String> files(int goal) {
        return Stream.iterate(0, i -> i < FILES_PER_GOAL, i -> i + 1)
                .map(i -> directory.resolve(goal + "-" + i).toString())
                .toList();
    }

    /** Any change of the storage class puts a chunk into the queue of urgent jobs (chunks.c, chunk_change_file). */
    private void setGoal(int goal, String variant, List<String> files) throws IOException, InterruptedException {
        String name = "copies" + goal + variant;
        ClientTools tools = new ClientTools(client);
        tools.createStorageClass(name, "-K", goal + "*");
        tools.run("mfssetsclass", Stream.concat(Stream.of(name), files.stream()).toArray(String[]::new));
    }

    private List<Copies> copies() throws IOException, InterruptedException {
        List<Copies> copies = new ArrayList<>();
        for (int goal = 1; goal < chunkservers.size(); goal++) {
            for (StoredChunk chunk : StoredChunk.of(lab, files(goal))) {
                copies.add(new Copies(
                        chunk.file(), goal, chunk.listed(), chunk.stored().keySet()));
            }
        }
        if (copies.size() != FILES_PER_GOAL * (chunkservers.size() - 1)) {
            throw new LabException("mfsfileinfo did not show a chunk for each file in " + directory + ": " + copies);
        }
        return copies;
    }
}
