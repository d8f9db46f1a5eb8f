package org.mfsha.linux.gate;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.OptionalLong;

/** Reads the position of another process in a file from {@code /proc/PID/fdinfo} (proc_pid_fdinfo(5)). */
final class ReadPosition {
    private final Object fileKey;

    /** Identifies the file by device and inode, so it may be renamed later. */
    ReadPosition(Path file) throws IOException {
        this.fileKey = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    /**
     * Returns the process's byte offset in the file. If the file is open more than once, returns the highest offset,
     * which errs on the side of blocking. Empty if the process has exited or its descriptors cannot be read.
     */
    OptionalLong of(long pid) {
        OptionalLong maxPosition = OptionalLong.empty();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path descriptor : descriptors) {
                if (refersToFile(descriptor)) {
                    long position = position(pid, descriptor.getFileName());
                    maxPosition = OptionalLong.of(Math.max(position, maxPosition.orElse(0)));
                }
            }
            return maxPosition;
        } catch (IOException | DirectoryIteratorException e) {
            return OptionalLong.empty();
        }
    }

    private boolean refersToFile(Path descriptor) throws IOException {
        try {
            return fileKey.equals(
                    Files.readAttributes(descriptor, BasicFileAttributes.class).fileKey());
        } catch (NoSuchFileException e) {
            return false; // Another thread of that process has closed the descriptor.
        }
    }

    private static long position(long pid, Path descriptor) throws IOException {
        for (String line :
                Files.readAllLines(Path.of("/proc/" + pid + "/fdinfo").resolve(descriptor))) {
            if (line.startsWith("pos:")) {
                return Long.parseLong(line.substring("pos:".length()).trim());
            }
        }
        throw new IOException("could not find the file position in the fdinfo of process " + pid);
    }
}
