package org.mfsha.lab.system;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Runs external commands through a helper process (see {@code HelperShell}).
 *
 * <p>Thread-safe. Commands run one at a time, except with {@link #runConcurrently}.
 */
public final class Commands {
    private static final String TIMEOUT_SECONDS = "120";
    private static final int TIMED_OUT = 124;

    private Commands() {}

    /** The exit status of a command, and its combined standard output and standard error. */
    public record Result(int exit, String output) {}

    /** Starts the helper shell, so that commands can be run later even if a FUSE mount that this process uses hangs. */
    public static void prepare() throws IOException {
        HelperShell.instance().evaluate("echo ready");
    }

    /**
     * Runs a command and returns its output.
     *
     * @throws IOException if the command exits with a non-zero status, or is killed after running for two minutes
     */
    public static String run(String... command) throws IOException, InterruptedException {
        return run(List.of(command));
    }

    /** Like {@link #run(String...)}. */
    public static String run(List<String> command) throws IOException, InterruptedException {
        Result result = tryRun(command);
        if (result.exit() != 0) {
            throw new IOException(
                    "`" + String.join(" ", command) + "` exited with status " + result.exit() + ": " + result.output());
        }
        return result.output();
    }

    /**
     * Runs a command and returns its result, regardless of the exit status.
     *
     * @throws IOException if the command is killed after running for two minutes
     */
    public static Result tryRun(List<String> command) throws IOException, InterruptedException {
        List<String> withTimeout = new ArrayList<>(List.of("timeout", "-k", "1", TIMEOUT_SECONDS));
        withTimeout.addAll(command);
        Path output = Files.createTempFile("mfsha-lab", ".out");
        try {
            String target = HelperShell.quoted(output);
            String exit = HelperShell.instance()
                    .evaluate(HelperShell.quoted(withTimeout) + " </dev/null >" + target + " 2>&1; echo $?");
            if (Integer.parseInt(exit) == TIMED_OUT) {
                throw new IOException("`" + String.join(" ", command) + "` timed out after " + TIMEOUT_SECONDS + " s");
            }
            return new Result(
                    Integer.parseInt(exit),
                    Files.readString(output, StandardCharsets.UTF_8).strip());
        } finally {
            Files.deleteIfExists(output);
        }
    }

    /**
     * Runs a command that may take long, while other threads can run theirs. Returns when the command and its children
     * have closed their output.
     *
     * @param timeout the time after which the command is terminated, which gives the exit status 124
     * @param input the text for the command's standard input
     */
    public static Result runConcurrently(Duration timeout, String input, List<String> command) throws IOException {
        Path directory = Files.createTempDirectory("mfsha-lab");
        Path stdin = directory.resolve("stdin");
        Path pipe = directory.resolve("output");
        Path exit = directory.resolve("exit");
        try {
            Files.writeString(stdin, input);
            String job = "{ timeout %d %s <%s 2>&1; echo $? >%s; } >%s"
                    .formatted(
                            timeout.toSeconds(),
                            HelperShell.quoted(command),
                            HelperShell.quoted(stdin),
                            HelperShell.quoted(exit),
                            HelperShell.quoted(pipe));
            String started = HelperShell.instance()
                    .evaluate("mkfifo " + HelperShell.quoted(pipe) + " && { " + job + " & }; echo $?");
            if (!started.equals("0")) {
                throw new IOException("could not create the named pipe " + pipe);
            }
            String output = new String(Files.readAllBytes(pipe), StandardCharsets.UTF_8);
            return new Result(Integer.parseInt(Files.readString(exit).strip()), output.strip());
        } finally {
            for (Path path : List.of(stdin, pipe, exit, directory)) {
                Files.deleteIfExists(path);
            }
        }
    }

    /**
     * Starts a long-running program in the background. It runs in its own session, so it survives this process and its
     * terminal.
     *
     * @param log the file to which the program's output is appended
     * @return the process id
     */
    public static long start(List<String> command, Path log) throws IOException {
        String target = HelperShell.quoted(log);
        // Create the log file first, so that it exists on return. The process opens it slightly later.
        return Long.parseLong(HelperShell.instance()
                .evaluate(": >>" + target + "; setsid " + HelperShell.quoted(command) + " </dev/null >>" + target
                        + " 2>&1 & echo $!"));
    }

    /**
     * A shell that starts all external processes on behalf of this JVM.
     *
     * <p>A process that has files open on a FUSE mount cannot start another process while the mount hangs. The child
     * inherits copies of all descriptors, and closing such a copy sends a FLUSH request to the file system and waits
     * for the reply ({@code fs/fuse/file.c}). The command that would end the fault would therefore never run. This
     * shell is started before any such file is opened. It exits when its standard input is closed, that is, when the
     * JVM exits.
     */
    private static final class HelperShell {
        private static final String LOOP = "while IFS= read -r line; do eval \"$line\"; done";

        private final Writer requests;
        private final BufferedReader replies;

        private HelperShell(Process shell) {
            this.requests = shell.outputWriter(StandardCharsets.UTF_8);
            this.replies = new BufferedReader(new InputStreamReader(shell.getInputStream(), StandardCharsets.UTF_8));
        }

        /**
         * Returns the singleton. The shell runs in its own session, so that Ctrl-C does not kill it before the cleanup.
         */
        static HelperShell instance() {
            return Holder.INSTANCE;
        }

        /** Evaluates a shell command that prints exactly one line, and returns that line. */
        synchronized String evaluate(String line) throws IOException {
            requests.write(line + "\n");
            requests.flush();
            String reply = replies.readLine();
            if (reply == null) {
                throw new IOException("the helper shell has exited");
            }
            return reply;
        }

        static String quoted(Path file) {
            return quoted(List.of(file.toString()));
        }

        /** Quotes the words so that the shell interprets them literally. The result has no line feed. */
        static String quoted(List<String> words) {
            return words.stream()
                    .map(word -> "'" + word.replace("'", "'\\''").replace("\n", "'$'\\n''") + "'")
                    .collect(Collectors.joining(" "));
        }

        private static HelperShell start() {
            try {
                return new HelperShell(new ProcessBuilder("setsid", "bash", "-c", LOOP)
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start());
            } catch (IOException noShell) {
                throw new UncheckedIOException("could not start bash", noShell);
            }
        }

        private static final class Holder {
            static final HelperShell INSTANCE = start();
        }
    }
}
