package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.system.Await;

/**
 * Creates files and keeps them open across a fault. Then checks that no inode number was issued twice, and that the
 * descriptor of a lost file returns an error instead of reaching another file. For use by one thread.
 */
public final class OpenDescriptors implements AutoCloseable {
    private static final int MAX_FILES = 10_000;
    private static final int NEW_FILES = 20;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Path directory;
    private final Path otherView;
    private final Map<String, FileChannel> descriptors = new ConcurrentHashMap<>();
    private final Map<String, Object> inodes = new ConcurrentHashMap<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private final List<Thread> creators = new ArrayList<>();
    private volatile boolean stopped;

    /**
     * The result of the check.
     *
     * @param lost the number of open files whose creation was lost
     * @param violations a description of each violation
     */
    public record Outcome(int lost, List<String> violations) {}

    /** Creates a directory with the given name. The other mount is used for the check. */
    public OpenDescriptors(Path mount, Path otherMount, String name) throws IOException {
        this.directory = Files.createDirectory(mount.resolve(name));
        this.otherView = otherMount.resolve(name);
    }

    /** Starts threads that each create a file, wait for the interval, and repeat. */
    public void start(int threads, Duration interval) {
        for (int i = 0; i < threads; i++) {
            creators.add(Thread.ofPlatform().daemon().name("open-descriptors").start(() -> {
                while (!stopped && count() < MAX_FILES) {
                    create("open-" + attempts.incrementAndGet());
                    LockSupport.parkNanos(interval.toNanos());
                }
            }));
        }
    }

    private void create(String name) {
        Path file = directory.resolve(name);
        try {
            descriptors.put(name, FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
            inodes.put(name, Files.getAttribute(file, "unix:ino"));
        } catch (IOException _) {
            // The file or its directory was lost. The other workloads check which errors are permitted.
        }
    }

    /** Returns the number of open files. */
    public int count() {
        return descriptors.size();
    }

    /** Stops the threads, creates files through the other mount, and writes to the descriptors of the lost files. */
    public Outcome verify() throws IOException, InterruptedException, TimeoutException {
        stopped = true;
        return Await.within("the check of the open descriptors", TIMEOUT, () -> {
            for (Thread creator : creators) {
                creator.join();
            }
            return check();
        });
    }

    private Outcome check() throws IOException {
        Files.createDirectories(otherView); // The directory may have been lost too.
        for (int i = 0; i < NEW_FILES; i++) {
            inodes.put("new-" + i, Files.getAttribute(Files.createFile(otherView.resolve("new-" + i)), "unix:ino"));
        }
        Set<String> existing;
        try (Stream<Path> files = Files.list(otherView)) {
            existing = files.map(file -> file.getFileName().toString()).collect(Collectors.toSet());
        }
        List<String> violations = new ArrayList<>();
        var lost = new HashMap<>(descriptors);
        lost.keySet().removeAll(existing);
        lost.forEach((name, descriptor) -> {
            if (acceptsWrite(descriptor)) {
                violations.add("the descriptor of the lost file " + name + " has written to another file");
            }
        });
        Map<Object, String> owners = new HashMap<>();
        inodes.forEach((name, inode) -> {
            String other = owners.put(inode, name);
            if (other != null) {
                violations.add(name + " and " + other + " both got inode " + inode);
            }
        });
        return new Outcome(lost.size(), violations);
    }

    private static boolean acceptsWrite(FileChannel descriptor) {
        try {
            descriptor.write(ByteBuffer.allocate(1), 0);
            descriptor.force(true);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /** Stops the threads and closes the files in the background, because that blocks while there is no master. */
    @Override
    public void close() {
        stopped = true;
        Thread.ofPlatform().daemon().name("close-descriptors").start(() -> {
            for (FileChannel descriptor : descriptors.values()) {
                try {
                    descriptor.close();
                } catch (IOException _) {
                    // Expected for a lost file.
                }
            }
        });
    }
}
