package org.mfsha.lab.load;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.lab.load.TimedCalls.Kind;

/**
 * Holds the times of the {@link TimedCalls}, which are values of {@link System#nanoTime()}. A call in progress counts
 * with the time that it has waited so far. Thread-safe.
 */
public final class CallTimes {
    private final List<Caller> callers = new CopyOnWriteArrayList<>();
    private final Map<String, Long> errors = new ConcurrentHashMap<>();

    private record Span(long start, long end) {
        long nanos() {
            return end - start;
        }
    }

    /** The calls of one thread. */
    final class Caller {
        private final Kind kind;
        private final Queue<Span> ended = new ConcurrentLinkedQueue<>();
        private volatile OptionalLong startedAt = OptionalLong.empty();

        private Caller(Kind kind) {
            this.kind = kind;
        }

        void started(long now) {
            startedAt = OptionalLong.of(now);
        }

        void failed(String error) {
            errors.merge(kind.label() + " " + error, 1L, Long::sum);
        }

        void returned(long now) {
            ended.add(new Span(startedAt.orElseThrow(), now));
            startedAt = OptionalLong.empty();
        }

        private Stream<Span> inProgress(long now) {
            return startedAt.stream().mapToObj(start -> new Span(start, now));
        }

        private Stream<Span> since(long nanos, long now) {
            return Stream.concat(inProgress(now), ended.stream()).filter(span -> span.end() - nanos >= 0);
        }
    }

    Caller addCaller(Kind kind) {
        var caller = new Caller(kind);
        callers.add(caller);
        return caller;
    }

    /** Returns the longest call of each kind that had not returned by the given time, by {@link Kind#label}. */
    public Map<String, Long> slowestMillis(long sinceNanos, long now) {
        Map<String, Long> slowest = new LinkedHashMap<>();
        for (Caller caller : callers) {
            long nanos =
                    caller.since(sinceNanos, now).mapToLong(Span::nanos).max().orElse(0);
            slowest.merge(caller.kind.label(), TimeUnit.NANOSECONDS.toMillis(nanos), Math::max);
        }
        return slowest;
    }

    /** Returns whether each thread has completed a call in the last period, and no call in it was slow. */
    public boolean isSteady(Duration period, Duration slow, long now) {
        long start = now - period.toNanos();
        return callers.stream()
                .allMatch(caller -> caller.ended.stream().anyMatch(span -> span.start() - start >= 0)
                        && caller.since(start, now).allMatch(span -> span.nanos() < slow.toNanos()));
    }

    /** Returns the labels of the kinds of which a call has been in progress for at least this long. */
    public List<String> waiting(Duration slow, long now) {
        return callers.stream()
                .filter(caller -> caller.inProgress(now).anyMatch(span -> span.nanos() >= slow.toNanos()))
                .map(caller -> caller.kind.label())
                .distinct()
                .toList();
    }

    /** Counts the failed calls by their kind and error. */
    public Map<String, Long> errors() {
        return new TreeMap<>(errors);
    }
}
