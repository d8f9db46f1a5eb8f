package org.mfsha.agent.backup.verify;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.status.RecordFile;
import org.mfsha.node.status.Verification;

/** Persists the results of this node's verifications, except for skipped ones. Thread-safe. */
public final class VerificationLog {
    private static final Logger LOG = System.getLogger(VerificationLog.class.getName());
    private static final int MAX_CACHED = 1_000;

    /** A file that exceeds this size is replaced with the last {@link #KEPT_RESULTS}. */
    private static final long MAX_FILE_BYTES = 1L << 20;

    private static final int KEPT_RESULTS = 100;

    private final RecordFile<Verification> file;

    @GuardedBy("this")
    private final List<Verification> recent = new ArrayList<>();

    private VerificationLog(RecordFile<Verification> file) {
        this.file = file;
        var _ = file.read(this::cache);
    }

    /** Opens and reads the log. Corrupt lines are reported and skipped. */
    public static VerificationLog open(Path file) {
        return new VerificationLog(new RecordFile<>(file, Verification.class));
    }

    /** Appends a result. */
    public synchronized void add(Verification verification) {
        cache(verification);
        var _ = file.append(verification);
        if (file.size() > MAX_FILE_BYTES) {
            try {
                file.replace(recent.subList(Math.max(0, recent.size() - KEPT_RESULTS), recent.size()));
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not shorten the log of verifications: {0}", e.getMessage());
            }
        }
    }

    /** Returns the most recent results, oldest first. */
    public synchronized List<Verification> all() {
        return List.copyOf(recent);
    }

    /** Returns the latest result, if any. */
    public synchronized Optional<Verification> last() {
        return recent.isEmpty() ? Optional.empty() : Optional.of(recent.getLast());
    }

    private synchronized void cache(Verification verification) {
        recent.add(verification);
        if (recent.size() > MAX_CACHED) {
            recent.removeFirst();
        }
    }
}
