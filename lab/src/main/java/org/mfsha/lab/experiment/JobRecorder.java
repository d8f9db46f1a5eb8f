package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.mfsha.lab.load.Completion;

/**
 * Collects the errors and the slowest operation of each job, over all mounts of a chaos run. A job is named after its
 * top-level directory, up to the first dot. Thread-safe.
 */
final class JobRecorder implements Consumer<Completion> {
    private final List<Completion> errors = new ArrayList<>();
    private final Map<String, Long> slowestMillis = new TreeMap<>();

    /**
     * The experience of the applications in one round.
     *
     * @param errors the operations that returned an error, even if they took effect
     * @param slowestMillis the duration of the slowest operation, by job
     */
    record Jobs(List<Completion> errors, Map<String, Long> slowestMillis) {
        /** Returns the messages of the operations that failed, except for the false errors of resent requests. */
        List<String> failures() {
            return errors.stream()
                    .filter(error -> error.outcome() == Completion.Outcome.FAILED)
                    .map(Completion::message)
                    .toList();
        }

        /** Returns these records without each {@linkplain Completion#isInterruptedSnapshot interrupted snapshot}. */
        Jobs withoutInterruptedSnapshots() {
            return new Jobs(
                    errors.stream()
                            .filter(error -> !error.isInterruptedSnapshot())
                            .toList(),
                    slowestMillis);
        }

        /** Returns the number of errors by the name of their errno. */
        Map<String, Long> errorsByErrno() {
            return TakeoverLog.byErrno(errors.stream().map(Completion::detail).toList());
        }

        /** Returns the slowest operation of the jobs whose names have a prefix, or 0. */
        long slowestMillis(String prefix) {
            return slowestMillis.entrySet().stream()
                    .filter(job -> job.getKey().startsWith(prefix))
                    .mapToLong(Map.Entry::getValue)
                    .max()
                    .orElse(0);
        }
    }

    @Override
    public synchronized void accept(Completion completion) {
        slowestMillis.merge(job(completion), completion.nanos() / 1_000_000, Math::max);
        if (completion.outcome() != Completion.Outcome.ACKNOWLEDGED) {
            errors.add(completion);
        }
    }

    private static String job(Completion completion) {
        return completion.operation().path().split("[./]", 2)[0];
    }

    /** Discards the records of the jobs on a host's own mount, because they died with the host. */
    synchronized void discard(String host) {
        errors.removeIf(error -> job(error).endsWith("-" + host));
        slowestMillis.keySet().removeIf(job -> job.endsWith("-" + host));
    }

    /** Returns the records since the previous call. */
    synchronized Jobs take() {
        Jobs jobs = new Jobs(List.copyOf(errors), new TreeMap<>(slowestMillis));
        errors.clear();
        slowestMillis.clear();
        return jobs;
    }
}
