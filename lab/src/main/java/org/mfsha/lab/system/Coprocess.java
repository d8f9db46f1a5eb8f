package org.mfsha.lab.system;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.linux.FileDescriptor;

/**
 * Exchanges lines with a program that exits at the end of its input. {@link Commands} starts it, so this works while a
 * mount hangs. A read waits for as long as the program does, so the caller needs a thread with a timeout. Not
 * thread-safe.
 */
public final class Coprocess implements AutoCloseable {
    private final String program;
    private final Writer input;
    private final BufferedReader output;

    /** Starts a program. Its standard error is merged into its standard output. */
    public Coprocess(String... command) throws IOException {
        program = command[0];
        Path directory = Files.createTempDirectory("mfsha-lab");
        Path in = directory.resolve("in");
        Path out = directory.resolve("out");
        try {
            FileDescriptor.createPipe(in);
            FileDescriptor.createPipe(out);
            List<String> redirected = new ArrayList<>(
                    List.of("sh", "-c", "exec \"$@\" <\"$0/in\" >\"$0/out\" 2>&1", directory.toString()));
            redirected.addAll(List.of(command));
            Commands.start(redirected, Path.of("/dev/null"));
            // Each of these calls returns when the shell has opened the other end.
            input = Files.newBufferedWriter(in, StandardCharsets.ISO_8859_1);
            output = Files.newBufferedReader(out, StandardCharsets.ISO_8859_1);
        } finally {
            Files.deleteIfExists(in);
            Files.deleteIfExists(out);
            Files.delete(directory);
        }
    }

    /** Sends a line. */
    public void send(String line) throws IOException {
        input.write(line + "\n");
        input.flush();
    }

    /**
     * Returns the next line of the output.
     *
     * @throws IOException if the program has exited
     */
    public String receive() throws IOException {
        String line = output.readLine();
        if (line == null) {
            throw new IOException(program + " has exited");
        }
        return line;
    }

    /** Ends the program's input. Does not wait for its exit. */
    @Override
    public void close() throws IOException {
        try (output) {
            input.close();
        }
    }
}
