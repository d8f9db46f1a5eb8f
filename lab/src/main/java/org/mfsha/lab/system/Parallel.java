package org.mfsha.lab.system;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs many small file system checks at once. One after another, they would mostly wait for round trips. */
public final class Parallel {
    /** Fewer than the ten threads of a mount. */
    private static final int THREADS = 8;

    private Parallel() {}

    /** Examines one item. It is called from several threads. */
    public interface Task<T, R> {
        /** Returns the findings for the item. */
        Collection<R> run(T item) throws IOException;
    }

    /**
     * Returns the findings for all items, in the order of the items. The caller must bound the wait by an interrupt.
     *
     * @throws IOException if a task fails
     */
    public static <T, R> List<R> collect(Collection<T> items, Task<T, R> task)
            throws IOException, InterruptedException {
        ExecutorService pool = Executors.newFixedThreadPool(
                THREADS, Thread.ofPlatform().daemon().name("check").factory());
        try {
            List<Future<Collection<R>>> tasks = items.stream()
                    .map(item -> pool.submit(() -> task.run(item)))
                    .toList();
            List<R> findings = new ArrayList<>();
            for (Future<Collection<R>> result : tasks) {
                findings.addAll(result.get());
            }
            return findings;
        } catch (ExecutionException failed) {
            throw new IOException(failed.getCause().toString(), failed);
        } finally {
            pool.shutdownNow(); // Unlike close(), this does not wait for a thread that hangs in a mount.
        }
    }
}
