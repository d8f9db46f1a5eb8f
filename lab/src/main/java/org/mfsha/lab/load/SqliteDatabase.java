package org.mfsha.lab.load;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Keeps an SQLite database in WAL mode open in Debian's {@code sqlite3}, and runs random transactions, checkpoints and
 * integrity checks. Compares its rows with the acknowledged transactions. Not thread-safe.
 */
final class SqliteDatabase implements Subject {
    private static final Logger LOG = System.getLogger(SqliteDatabase.class.getName());
    private static final int ROWS = 64;
    private static final int MAX_CHANGES_PER_TRANSACTION = 4;
    private static final long MAX_PAUSE_MILLIS = 4000;
    private static final List<String> FILE_SUFFIXES = List.of("", "-wal");

    /** The text of a row depends on its version, and fills up to two pages. */
    private static final String TEXT = "replace(hex(zeroblob(version * 37 % 1500)), '00', version || '.')";

    /** The integrity check reads every page, and SQLite must not answer from its own cache. */
    private static final String CHECK = "PRAGMA shrink_memory; PRAGMA integrity_check; SELECT 'rows ' || "
            + "coalesce(group_concat(id || '=' || version || iif(text = " + TEXT + ", '', ' with a wrong text'), ' '),"
            + " '') FROM (SELECT * FROM entry ORDER BY id);";

    private final OperationRunner mount;
    private final String path;
    private final SplittableRandom random;
    private final Findings findings;

    /** Maps the ID of each row to the number of the last transaction that has written it. */
    private final TreeMap<Integer, Integer> rows = new TreeMap<>();

    /** The correct replies to {@link #CHECK}. After a failed transaction, there are two. */
    private final List<List<String>> accepted = new ArrayList<>();

    /** These descriptors only serve to drop the page cache. */
    private final List<OpenFile> files = new ArrayList<>();

    private Optional<SqliteShell> sqlite = Optional.empty();
    private int transactions;
    private boolean isUsable = true;

    SqliteDatabase(OperationRunner mount, String path, SplittableRandom random, Findings findings) {
        this.mount = mount;
        this.path = path;
        this.random = random;
        this.findings = findings;
    }

    @Override
    public boolean create() {
        run(Kind.OVERWRITE, () -> sqlite = Optional.of(new SqliteShell(mount.resolve(path))));
        execute(
                Kind.OVERWRITE,
                "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; CREATE TABLE entry (id INTEGER PRIMARY KEY,"
                        + " version INTEGER, text TEXT); CREATE INDEX by_version ON entry (version);",
                List.of("wal"));
        accepted.add(expectedReply());
        run(Kind.READ, () -> {
            for (String suffix : FILE_SUFFIXES) {
                files.add(new OpenFile(mount.resolve(path + suffix)));
            }
        });
        return isUsable;
    }

    @Override
    public Duration step() {
        int percent = random.nextInt(100);
        if (percent < 55) {
            commit();
        } else if (percent < 70) {
            execute(Kind.TRUNCATE, "PRAGMA wal_checkpoint(TRUNCATE);", List.of("0|0|0"));
        } else if (percent < 85) {
            dropCache();
        } else {
            check();
        }
        return Duration.ofMillis(random.nextInt(100) < 5 ? random.nextLong(MAX_PAUSE_MILLIS) : 0);
    }

    private void commit() {
        int version = ++transactions;
        StringBuilder sql = new StringBuilder("BEGIN IMMEDIATE;");
        for (int left = random.nextInt(MAX_CHANGES_PER_TRANSACTION); left >= 0; left--) {
            int id = random.nextInt(ROWS);
            if (random.nextInt(5) == 0) {
                rows.remove(id);
                sql.append(" DELETE FROM entry WHERE id = " + id + ";");
            } else {
                rows.put(id, version);
                sql.append(" REPLACE INTO entry SELECT " + id + ", version, " + TEXT + " FROM (SELECT " + version
                        + " AS version);");
            }
        }
        accepted.add(expectedReply());
        execute(Kind.OVERWRITE, sql + " COMMIT;", List.of());
        if (isUsable) {
            accepted.removeFirst();
        }
    }

    private List<String> expectedReply() {
        return List.of(
                "ok", rows.entrySet().stream().map(Object::toString).collect(Collectors.joining(" ", "rows ", "")));
    }

    private void dropCache() {
        run(Kind.READ, () -> {
            for (OpenFile file : files) {
                file.dropCache();
            }
        });
    }

    private void check() {
        execute(Kind.READ, CHECK, accepted.getFirst());
    }

    /** An error of SQLite counts as a failed operation, unless it reports damage. */
    private void execute(Kind kind, String sql, List<String> expected) {
        List<String> reply = new ArrayList<>();
        run(kind, () -> {
            reply.addAll(sqlite.orElseThrow().execute(sql));
            if (!reply.equals(expected) && !files.isEmpty()) {
                files.getFirst().requireLiveMount(); // The integrity check reports an unreadable page as damage.
            }
        });
        findings.countComparison();
        if (isUsable && !reply.equals(expected)) {
            report(Finding.Kind.WRONG_DATABASES, kind, reply, expected);
        }
    }

    private void report(Finding.Kind kind, Kind operation, List<String> reply, List<String> expected) {
        isUsable = false;
        findings.add(
                kind,
                new FileOperation(operation, path, Optional.of(path + "-wal"), Optional.empty()),
                "after " + transactions + " transactions, sqlite3 returned "
                        + reply.stream().limit(5).toList() + " instead of " + expected);
    }

    /** Does nothing after a failure. */
    private void run(Kind kind, OperationRunner.SystemCalls calls) {
        isUsable = isUsable && mount.run(FileOperation.on(kind, path), calls);
    }

    @Override
    public void settle() {
        dropCache();
        check();
    }

    @Override
    public boolean isUsable() {
        return isUsable;
    }

    /** Prevents the final checkpoint, which could change the files during {@link #checkStored}. */
    @Override
    public void close() {
        try (SqliteShell program = sqlite.orElse(null)) {
            for (OpenFile file : files) {
                file.close();
            }
            if (program != null) {
                var _ = program.query(".dbconfig no_ckpt_on_close on");
            }
        } catch (IOException error) {
            LOG.log(Level.DEBUG, "could not close " + path, error); // Each acknowledged transaction was synced.
        }
    }

    /** Checks a local copy, because the connections to a database in WAL mode must all use the same mount. */
    @Override
    public void checkStored(Path newMount) throws IOException {
        List<String> reply = SqliteShell.queryCopy(newMount.resolve(path), CHECK);
        findings.countComparison();
        if (!accepted.contains(reply)) {
            report(Finding.Kind.WRONG_STORED_FILES, Kind.READ, reply, accepted.getFirst());
        }
    }
}
