package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The program mfsmaster, asked without starting a master. Thread-safe. */
public final class MasterProgram {
    private static final long LIMIT_SECONDS = 5;

    private final Path program;
    private Optional<File> asked = Optional.empty();
    private String answer = "";

    /** What changes when a package is installed. */
    private record File(Object key, FileTime modified, long bytes) {
        static File at(Path path) throws IOException {
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
            return new File(String.valueOf(file.fileKey()), file.lastModifiedTime(), file.size());
        }
    }

    MasterProgram(Path program) {
        this.program = program;
    }

    /** Like {@link #version(Path)}, of the program that is there now; it is started only when that has changed. */
    public synchronized String version() throws IOException {
        Optional<File> present = Optional.of(File.at(program));
        if (!present.equals(asked)) {
            answer = version(program);
            asked = present;
        }
        return answer;
    }

    /** The first line of what it says its version is; empty when it says nothing in time. */
    public static String version(Path program) throws IOException {
        Process process = new ProcessBuilder(program.toString(), "-v")
                .redirectErrorStream(true)
                .start();
        try {
            if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                return "";
            }
            // A line: it fits into the pipe, so the process could end without a reader.
            String answer = new String(process.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
            return answer.strip().lines().findFirst().orElse("");
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while mfsmaster tells its version", e);
        }
    }

    /** For a command that runs mfsmaster with metadata: what {@code bin/mfsha} tells malloc is for a small process, not for gigabytes. */
    static ProcessBuilder process(List<String> command) {
        var builder = new ProcessBuilder(command);
        builder.environment().keySet().removeAll(List.of("MALLOC_ARENA_MAX", "MALLOC_MMAP_THRESHOLD_"));
        return builder;
    }
}
