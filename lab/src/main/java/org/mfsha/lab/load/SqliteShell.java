package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.lab.system.Coprocess;

/** Keeps a database open in Debian's {@code sqlite3}, and exchanges lines with that program. Not thread-safe. */
final class SqliteShell implements AutoCloseable {
    private static final String END = "end of reply";

    /** SQLITE_CORRUPT and SQLITE_NOTADB. The program reports its result codes only as text. */
    private static final List<String> DAMAGE = List.of("malformed", "not a database");

    private final Coprocess program;

    SqliteShell(Path database) throws IOException {
        program = new Coprocess("sqlite3", "-batch", "-init", "/dev/null", database.toString());
    }

    /** Returns the output of a line, with any error messages. After an error, sqlite3 skips the rest of the line. */
    List<String> query(String line) throws IOException {
        program.send(line + "\n.print " + END);
        List<String> reply = new ArrayList<>();
        for (String next = program.receive(); !next.equals(END); next = program.receive()) {
            reply.add(next);
        }
        return reply;
    }

    /**
     * Like {@link #query}, but the reply contains an error only if it reports a damaged database.
     *
     * @throws IOException for any other error
     */
    List<String> execute(String line) throws IOException {
        List<String> reply = query(line);
        String text = String.join(" ", reply);
        if (text.contains("error near line") && DAMAGE.stream().noneMatch(text::contains)) {
            throw new IOException("sqlite3: " + text);
        }
        return reply;
    }

    /** Runs a {@link #query} on a local copy of a database and its journal. That takes no lock, and changes nothing. */
    static List<String> queryCopy(Path database, String line) throws IOException {
        List<String> suffixes = List.of("", "-wal", "-journal");
        Path directory = Files.createTempDirectory("mfsha-lab");
        try {
            for (String suffix : suffixes) {
                Path file = Path.of(database + suffix);
                if (Files.exists(file)) {
                    Files.copy(file, directory.resolve("copy" + suffix));
                }
            }
            try (var shell = new SqliteShell(directory.resolve("copy"))) {
                List<String> reply = shell.query(line);
                var _ = shell.query(".open"); // This closes the copy.
                return reply;
            }
        } finally {
            for (String suffix : suffixes) {
                Files.deleteIfExists(directory.resolve("copy" + suffix));
            }
            Files.deleteIfExists(directory.resolve("copy-shm"));
            Files.delete(directory);
        }
    }

    /** Does not wait for the exit of the program. */
    @Override
    public void close() throws IOException {
        program.close();
    }
}
