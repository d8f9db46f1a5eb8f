package org.mfsha.lab.load;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Inserts rows into one SQLite database from several mounts. The database has SQLite's default settings, so it relies
 * on POSIX locks and a rollback journal. A single stale read under those locks can lose rows, or damage it.
 */
final class SharedDatabaseLoad extends Load {
    private static final Logger LOG = System.getLogger(SharedDatabaseLoad.class.getName());

    /** A random pause before each transaction varies the order of the mounts. */
    private static final Duration MAX_PAUSE = Duration.ofMillis(200);

    /** Longer than any wait that a fault may cause, so that a busy database is no error. */
    private static final Duration BUSY_TIMEOUT = Duration.ofMinutes(10);

    /**
     * After this time, a writer starts without its turn, as an independent program would. If a power cut has lost its
     * unlock, the other writer waits until this one has ended another transaction. Longer than any wait in a recovery.
     */
    private static final Duration TURN_TIMEOUT = Duration.ofSeconds(100);

    private static final String ROW = "row ";

    private final String path;
    private final Findings findings;
    private final Duration commitGap;
    private final Lock turn = new ReentrantLock(true);
    private final AtomicLong lastRow = new AtomicLong();
    private final Set<Long> committed = ConcurrentHashMap.newKeySet();

    /**
     * Creates the database in a new directory, and starts one thread for each mount.
     *
     * @param mounts the first must be on the host of the tools
     * @param commitGap see {@link MixedJobs#MixedJobs}
     */
    SharedDatabaseLoad(
            ClientTools tools,
            List<Path> mounts,
            String directory,
            Duration commitGap,
            Findings findings,
            LoadBarrier barrier,
            Consumer<Completion> observer)
            throws IOException {
        super(mounts.getFirst(), barrier, observer);
        this.path = directory + "/shared.db";
        this.findings = findings;
        this.commitGap = commitGap;
        Files.createDirectory(runner().resolve(directory));
        // The trash would keep the journal of each transaction.
        tools.run("mfssettrashtime", "0", runner().resolve(directory).toString());
        try (var shell = new SqliteShell(runner().resolve(path))) {
            var _ = shell.execute("CREATE TABLE entry (number INTEGER UNIQUE, text TEXT);");
        }
        for (Path mount : mounts) {
            var writer = new Writer(new OperationRunner(mount, ledger()));
            startWorker(path + "-" + mounts.indexOf(mount), Duration.ZERO, writer::iterate, writer::finish);
        }
    }

    /** Compares the committed rows with what a new mount shows. The load must be paused. */
    MixedJobs.Rows checkStored(Path newMount) throws IOException {
        Path stored = newMount.resolve(path);
        List<String> integrity = SqliteShell.queryCopy(stored, "PRAGMA integrity_check;");
        Set<String> rows =
                new HashSet<>(SqliteShell.queryCopy(stored, "SELECT '" + ROW + "' || number FROM entry NOT INDEXED;"));
        long lost = committed.stream().filter(row -> !rows.contains(ROW + row)).count();
        boolean isMalformed = !integrity.equals(List.of("ok"));
        findings.countComparison();
        if (lost > 0 || isMalformed) {
            findings.add(
                    Finding.Kind.WRONG_SHARED_DATABASES,
                    FileOperation.on(Kind.READ, path),
                    lost + " of " + committed.size() + " committed rows are missing; the integrity check returned "
                            + integrity.stream().limit(3).toList());
        }
        return new MixedJobs.Rows(committed.size(), lost, isMalformed);
    }

    /** Commits one row after another through one mount. Like a real program, it continues after a wrong result. */
    private final class Writer {
        private final OperationRunner mount;
        private final SqliteShell shell;
        private boolean hasReported;

        Writer(OperationRunner mount) throws IOException {
            this.mount = mount;
            shell = new SqliteShell(mount.resolve(path));
            var _ = shell.execute(".timeout " + BUSY_TIMEOUT.toMillis());
        }

        void iterate() {
            pauseAtRandom(MAX_PAUSE);
            if (commitGap.isZero()) {
                transact();
                return;
            }
            boolean hasTurn = awaitTurn();
            try {
                transact();
                LockSupport.parkNanos(commitGap.toNanos());
            } finally {
                if (hasTurn) {
                    turn.unlock();
                }
            }
        }

        private boolean awaitTurn() {
            try {
                return turn.tryLock(TURN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return false;
            }
        }

        private void transact() {
            mount.run(FileOperation.on(Kind.OVERWRITE, path), () -> {
                try {
                    commit(lastRow.incrementAndGet());
                } finally {
                    var _ = shell.query("ROLLBACK;"); // A failed transaction may have kept its lock.
                }
            });
        }

        private void commit(long row) throws IOException {
            long earlier = committed.size();
            List<String> reply = shell.execute("BEGIN IMMEDIATE; SELECT count(*) FROM entry; INSERT INTO entry VALUES ("
                    + row + ", hex(zeroblob(200))); COMMIT;");
            boolean isCommitted = reply.size() == 1 && reply.getFirst().matches("\\d+");
            if (isCommitted) {
                committed.add(row);
            }
            findings.countComparison();
            if (!hasReported && (!isCommitted || Long.parseLong(reply.getFirst()) < earlier)) {
                hasReported = true;
                findings.add(
                        Finding.Kind.WRONG_SHARED_DATABASES,
                        FileOperation.on(Kind.READ, path),
                        "after " + earlier + " committed rows, the count of the rows returned " + reply);
            }
        }

        void finish() {
            try {
                shell.close();
            } catch (IOException error) {
                LOG.log(Level.DEBUG, "could not close " + path, error); // Each committed row was synced.
            }
        }
    }
}
