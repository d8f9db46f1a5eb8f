package org.mfsha.agent.backup.verify;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.status.RecordFile;
import org.mfsha.agent.status.Verification;

/** Persists the results of this node's verifications, except for skipped ones. Thread-safe. */
public final class VerificationLog {
    private static final int MAX_CACHED = 1_000;

    private final RecordFile<Verification> file;

    @GuardedBy("this")
    private final List<Verification> recent = new ArrayList<>();

    private VerificationLog(RecordFile<Verification> file) throws IOException {
        this.file = file;
        file.read().forEach(this::cache);
    }

    /** Opens and reads the log. Corrupt lines are reported and skipped. */
    public static VerificationLog open(Path file) throws IOException {
        return new VerificationLog(new RecordFile<>(file, Verification.class));
    }

    /** Appends a result. */
    public synchronized void add(Verification verification) {
        cache(verification);
        var _ = file.append(verification);
    }

    /** Returns the most recent results, oldest first. */
    public synchronized List<Verification> all() {
        return List.copyOf(recent);
    }

    /** Returns the latest result, if any. */
    public synchronized Optional<Verification> last() {
        return recent.isEmpty() ? Optional.empty() : Optional.of(recent.getLast());
    }

    @GuardedBy("this")
    private void cache(Verification verification) {
        recent.add(verification);
        if (recent.size() > MAX_CACHED) {
            recent.removeFirst();
        }
    }
}
