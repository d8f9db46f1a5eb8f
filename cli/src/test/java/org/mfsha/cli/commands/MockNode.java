package org.mfsha.cli.commands;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.stream.Stream;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;

/** Runs commands on a node whose agent is a control server with the operations that a test adds. */
final class MockNode implements AutoCloseable {
    final OperationTable operations = new OperationTable();
    final Path config;

    private final ControlServer server;
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    /** @param settings mfsha.cfg without the control socket */
    MockNode(Path directory, String settings) throws IOException {
        Path socket = directory.resolve("control.sock");
        config = Files.writeString(directory.resolve("mfsha.cfg"), settings + "CONTROL_SOCKET = " + socket + "\n");
        server = new ControlServer(socket, operations, Duration.ofMinutes(1));
    }

    /** Creates the witness w1 of the candidates m1 and m2. Its key is {@code key}, and its DATA_PATH {@code data}. */
    static MockNode witness(Path directory) throws IOException, KeyException {
        KeyFile.create(directory.resolve("key"), new SecureRandom());
        return new MockNode(directory, """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                KEY_FILE = %s/key
                DATA_PATH = %s
                """.formatted(directory, Files.createDirectory(directory.resolve("data"))));
    }

    /** Runs a command whose words are separated by spaces, and returns its exit status. */
    int run(String command) {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        return Cli.run(
                _ -> {
                    throw new AssertionError("the daemon was started");
                },
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                Stream.concat(Stream.of(command.split(" ", -1)), Stream.of("-c", config.toString()))
                        .toArray(String[]::new));
    }

    /** Runs a command with a text as its standard input. */
    int run(String command, String input) {
        InputStream original = System.in;
        System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        try {
            return run(command);
        } finally {
            System.setIn(original);
        }
    }

    /** Returns the standard output of the last command. */
    String out() {
        return out.toString();
    }

    /** Returns the standard error of the last command. */
    String err() {
        return err.toString();
    }

    @Override
    public String toString() {
        return out() + err();
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
