package org.mfsha.node.installation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.mfsha.linux.Processes;
import org.mfsha.linux.net.Interposer;

/** Queries the version of the mfsmaster binary without starting a master. Thread-safe. */
public final class MasterProgram {
    private static final long TIMEOUT_SECONDS = 5;

    private final Path program;

    @GuardedBy("this")
    private Optional<BinaryStamp> cachedStamp = Optional.empty();

    @GuardedBy("this")
    private String cachedVersion = "";

    /** The file attributes that change when a package is installed. */
    public record BinaryStamp(Object key, FileTime modified, long bytes) {
        static BinaryStamp of(Path path) throws IOException {
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
            return new BinaryStamp(String.valueOf(file.fileKey()), file.lastModifiedTime(), file.size());
        }
    }

    public MasterProgram(Path program) {
        this.program = program;
    }

    public BinaryStamp stamp() throws IOException {
        return BinaryStamp.of(program);
    }

    /**
     * Returns the version of the currently installed binary, like {@link #version(Path)}. The result is cached until
     * the file changes.
     */
    public synchronized String version() throws IOException {
        Optional<BinaryStamp> stamp = Optional.of(stamp());
        if (!stamp.equals(cachedStamp)) {
            cachedVersion = version(program);
            cachedStamp = stamp;
        }
        return cachedVersion;
    }

    /**
     * Returns the first line that {@code mfsmaster -v} prints, or an empty string if it prints nothing. Its standard
     * error is not part of the result, because the dynamic loader writes warnings to it.
     *
     * @throws IOException if the command fails or times out, which may be temporary
     */
    public static String version(Path program) throws IOException {
        Process process = Processes.start(new ProcessBuilder(program.toString(), "-v"));
        try {
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IOException("`" + program + " -v` did not finish within " + TIMEOUT_SECONDS + " s");
            }
            // The output is one line and fits into the pipe, so the process can exit before it is read.
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
            if (process.exitValue() != 0) {
                String errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.ISO_8859_1);
                throw new IOException("`" + program + " -v` failed: " + (output + errors).strip());
            }
            return output.strip().lines().findFirst().orElse("");
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while querying the version of mfsmaster", e);
        }
    }

    /**
     * Returns a process builder for a command that runs mfsmaster with metadata. It removes the malloc settings of
     * {@code bin/mfsha}, which are tuned for a small process and not for gigabytes of memory.
     */
    public static ProcessBuilder processBuilder(List<String> command) {
        var builder = new ProcessBuilder(command);
        builder.environment().keySet().removeAll(List.of("MALLOC_ARENA_MAX", "MALLOC_MMAP_THRESHOLD_"));
        return builder;
    }

    /**
     * Like {@link #processBuilder}, for an mfsmaster that never serves. The interposer keeps the file names and
     * passwords in its messages out of the system log.
     */
    static ProcessBuilder offlineProcessBuilder(List<String> command) {
        ProcessBuilder builder = processBuilder(command);
        Interposer.addSystemLogTo(builder.environment());
        return builder;
    }
}
