package org.mfsha.linux;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Starts all child processes, and contains a defect of the JDK. Thread-safe.
 *
 * <p>If the JDK cannot create the pipes for a child, it closes two descriptors whose numbers it takes from
 * uninitialized memory (ProcessImpl_md.c, forkAndExec, {@code c->childenv}; 25.0.3). They may belong to any file of
 * this process. Its next files then get the same numbers, so that data can go to the wrong one.
 *
 * <p>A start therefore fails without calling the JDK unless enough descriptors are free. Another thread can still take
 * them in between. This process must then end; see {@link DescriptorsLostError}.
 */
public final class Processes {
    /** One start needs up to ten at once. The others are a margin for other threads. */
    private static final int FREE_DESCRIPTORS = 32;

    /**
     * Matches the JDK's text for a failure of pipe(2), or the errors ENFILE and EMFILE. The JDK provides the reason of
     * a failure in no other form.
     */
    private static final Pattern NO_PIPE = Pattern.compile("Bad file descriptor|error(: |=)2[34]\\b");

    /**
     * Signals that the JDK may have closed descriptors that are still in use. It is passed to the default handler of
     * uncaught exceptions before it is thrown, so that no caller can hide it.
     */
    public static final class DescriptorsLostError extends Error {
        private static final long serialVersionUID = 1L;

        /** Creates the error for the JDK's exception. */
        public DescriptorsLostError(IOException cause) {
            super(
                    "a program could not be started for lack of file descriptors, and Java may have closed other files"
                            + " of this process; check LimitNOFILE and fs.file-max",
                    cause);
        }
    }

    /** A program that has exited. Its output and its errors can each be read once. */
    public static final class Exited {
        private final Process process;

        private Exited(Process process) {
            this.process = process;
        }

        /** Returns whether the exit status is 0. */
        public boolean succeeded() {
            return process.exitValue() == 0;
        }

        /** Returns the standard output, without surrounding white space. */
        public String output() throws IOException {
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        }

        /** Returns the standard error; empty if it was redirected. */
        public String errors() throws IOException {
            return new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private Processes() {}

    /**
     * Runs a program whose output fits into a pipe, and waits for its exit.
     *
     * @return empty if the program has not exited in time; it is then killed
     */
    public static Optional<Exited> run(ProcessBuilder builder, Duration timeout)
            throws IOException, InterruptedException {
        Process process = start(builder);
        boolean exited = false;
        try {
            exited = process.waitFor(timeout);
            return exited ? Optional.of(new Exited(process)) : Optional.empty();
        } finally {
            if (!exited) { // Also after an interrupt.
                process.destroyForcibly();
            }
        }
    }

    /**
     * Like {@link ProcessBuilder#start}.
     *
     * @throws IOException also if this process has too few free descriptors
     */
    public static Process start(ProcessBuilder builder) throws IOException {
        return startPipeline(List.of(builder)).getFirst();
    }

    /** Like {@link ProcessBuilder#startPipeline}; see {@link #start}. */
    public static List<Process> startPipeline(List<ProcessBuilder> builders) throws IOException {
        try {
            openAndClose(FREE_DESCRIPTORS);
        } catch (IOException e) {
            throw new IOException(
                    "could not start " + builders.getFirst().command().getFirst() + ", because fewer than "
                            + FREE_DESCRIPTORS + " files can be opened (" + e.getMessage()
                            + "): check LimitNOFILE and fs.file-max",
                    e);
        }
        return startUnchecked(builders);
    }

    private static void openAndClose(int count) throws IOException {
        if (count > 0) {
            try (var _ = new FileInputStream("/dev/null")) {
                openAndClose(count - 1);
            }
        }
    }

    static List<Process> startUnchecked(List<ProcessBuilder> builders) throws IOException {
        try {
            return ProcessBuilder.startPipeline(builders);
        } catch (IOException e) {
            // Only the outer message has the name of the program.
            if (e.getCause() != null
                    && NO_PIPE.matcher(String.valueOf(e.getCause().getMessage()))
                            .find()) {
                var error = new DescriptorsLostError(e);
                Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
                if (handler != null) {
                    handler.uncaughtException(Thread.currentThread(), error);
                }
                throw error;
            }
            throw withoutAdvice(e);
        }
    }

    /**
     * Removes the JDK's list of possible reasons and solutions, which follows the first line (ProcessImpl_md.c,
     * JDK 25). It advises to reinstall the JDK even if the host has merely reached its limit of processes.
     */
    static IOException withoutAdvice(IOException failure) {
        List<String> lines = String.valueOf(failure.getMessage()).lines().toList();
        return lines.size() > 1 ? new IOException(lines.getFirst().strip()) : failure;
    }
}
