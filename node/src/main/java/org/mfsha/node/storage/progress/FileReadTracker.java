package org.mfsha.node.storage.progress;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Measures how many bytes of a sequence of files have been read by this process or by a descendant, using the offsets
 * of the reader's file descriptors (proc_pid_fdinfo(5)). This is needed because mfsmaster reports no progress while it
 * loads metadata. Thread-safe.
 */
public final class FileReadTracker implements LongSupplier {
    private final List<Path> files;
    private final boolean byChild;

    @GuardedBy("this")
    private OptionalLong readerPid = OptionalLong.empty();

    @GuardedBy("this")
    private long bytesRead;

    private FileReadTracker(List<Path> files, boolean byChild) {
        this.files = List.copyOf(files);
        this.byChild = byChild;
    }

    /** Tracks reads by this process. The files must be listed in the order in which they are read. */
    public static FileReadTracker byThisProcess(List<Path> files) {
        return new FileReadTracker(files, false);
    }

    /**
     * Tracks reads by a descendant process. The descriptors of this process are ignored, because it may have the files
     * open for other reasons.
     */
    public static FileReadTracker byChild(List<Path> files) {
        return new FileReadTracker(files, true);
    }

    /** Returns the total size of the files in bytes. */
    public long total() {
        return files.stream().mapToLong(FileReadTracker::size).sum();
    }

    /** Returns the number of bytes read so far. The value never decreases, even after the reader has closed a file. */
    @Override
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    public synchronized long getAsLong() {
        ProcessHandle self = ProcessHandle.current();
        if (!byChild) {
            poll(self.pid());
        } else if (readerPid.isEmpty() || !poll(readerPid.getAsLong())) {
            // Listing descendants scans every process on the host, so do it only while the reader is unknown.
            readerPid = self.descendants()
                    .mapToLong(ProcessHandle::pid)
                    .filter(this::poll)
                    .findFirst();
        }
        return bytesRead;
    }

    /**
     * Updates the byte count from the descriptors of a process, and returns whether that process has one of the files
     * open.
     */
    @GuardedBy("this")
    private boolean poll(long pid) {
        long precedingBytes = 0;
        boolean isReading = false;
        for (Path file : files) {
            OptionalLong position = position(pid, file);
            if (position.isPresent()) {
                bytesRead = Math.max(bytesRead, precedingBytes + position.getAsLong());
                isReading = true;
            }
            precedingBytes += size(file);
        }
        return isReading;
    }

    private static OptionalLong position(long pid, Path file) {
        Path descriptors = Path.of("/proc/" + pid + "/fd");
        try (DirectoryStream<Path> open = Files.newDirectoryStream(descriptors)) {
            for (Path descriptor : open) {
                if (Files.readSymbolicLink(descriptor).equals(file)) {
                    Path info = Path.of("/proc/" + pid + "/fdinfo").resolve(descriptor.getFileName());
                    return Files.readAllLines(info, StandardCharsets.US_ASCII).stream()
                            .filter(line -> line.startsWith("pos:"))
                            .mapToLong(line -> Long.parseLong(
                                    line.substring("pos:".length()).strip()))
                            .findFirst();
                }
            }
        } catch (IOException | DirectoryIteratorException _) {
            // The process exited or closed the file during the scan.
        }
        return OptionalLong.empty();
    }

    /** Returns the total size of the files in a directory, or 0 if the directory cannot be read. */
    public static long directorySize(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.mapToLong(FileReadTracker::size).sum();
        } catch (IOException _) {
            return 0;
        }
    }

    /** Returns the size of a file, or 0 if the file does not exist. */
    public static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException _) {
            return 0;
        }
    }
}
