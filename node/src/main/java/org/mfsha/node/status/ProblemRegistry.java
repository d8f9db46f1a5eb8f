package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lists all problems that this agent detects, including the degradations. The class that creates a component registers
 * it here. The registry queries its sources each time, so a problem cannot outlast its condition. Thread-safe.
 *
 * <p>This node's status and its report to the other nodes both come from here. A source may block on a disk, so the
 * report uses a sample that is up to two seconds old, except for the sources of {@link #registerImmediate}.
 */
public final class ProblemRegistry {
    private final String node;
    private final List<ProblemSource> sources = new CopyOnWriteArrayList<>();
    private final List<ProblemSource> immediateSources = new CopyOnWriteArrayList<>();

    /** Creates an empty registry for the node with the given name. */
    public ProblemRegistry(String node) {
        this.node = node;
    }

    /** Adds sources. */
    public void register(ProblemSource... added) {
        sources.addAll(List.of(added));
    }

    /** Adds a source that has at most one problem, and that exists as long as the agent. */
    public void registerSingle(Supplier<Optional<Problem>> source) {
        register(ProblemSource.of(source));
    }

    /**
     * Adds a source that each heartbeat queries, and whose problems are all reported to the other nodes. It must never
     * block, and exists as long as the agent. Use this for degradations, which must reach the other nodes even while a
     * disk hangs.
     */
    public void registerImmediate(ProblemSource source) {
        immediateSources.add(source);
    }

    /** Removes sources, and thereby their problems. */
    public void unregister(ProblemSource... removed) {
        sources.removeAll(List.of(removed));
    }

    /** Returns the current problems, each with a subject. A source may read files, so this can block on a disk. */
    public List<Problem> list() {
        return query(Stream.concat(sources.stream(), immediateSources.stream()));
    }

    /** Returns the problems of the sources of {@link #registerImmediate}. Does not block. */
    public List<Problem> listImmediate() {
        return query(immediateSources.stream());
    }

    /** Returns those problems of the other sources that all nodes list. This can block on a disk. */
    public List<Problem> listShared() {
        return query(sources.stream()).stream()
                .filter(problem ->
                        problem.id().scope() == Scope.SHARED || problem.id().scope() == Scope.DEGRADATION)
                .toList();
    }

    private List<Problem> query(Stream<ProblemSource> queried) {
        return queried.flatMap(source -> source.problems().stream())
                .map(problem -> problem.detectedOn(node))
                .distinct()
                .toList();
    }
}
