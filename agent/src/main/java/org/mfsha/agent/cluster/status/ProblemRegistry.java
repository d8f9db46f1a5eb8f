package org.mfsha.agent.cluster.status;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Lists all problems that this agent detects. The class that creates a component registers it here.
 * The registry queries its sources each time, so a problem cannot outlast its condition. Thread-safe.
 */
public final class ProblemRegistry {
    private final String node;
    private final List<ProblemSource> sources = new CopyOnWriteArrayList<>();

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

    /** Removes sources, and thereby their problems. */
    public void unregister(ProblemSource... removed) {
        sources.removeAll(List.of(removed));
    }

    /** Returns the current problems, each with a subject. A source may read files, so this can block on a disk. */
    public List<Problem> list() {
        return sources.stream()
                .flatMap(source -> source.problems().stream())
                .map(problem -> problem.detectedOn(node))
                .distinct()
                .toList();
    }
}
