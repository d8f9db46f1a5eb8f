package org.mfsha.core.search;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.mfsha.core.search.Search.Counterexample;

/** Replays a path through a scenario with tracing enabled, to produce a readable counterexample. */
final class TraceReplay {
    private final TransitionCache cache;
    private final HostModel hosts;
    private final SafetyChecker checker;
    private final Transitions transitions;
    private final SearchTrace trace = new SearchTrace(true);
    private World world;

    TraceReplay(Scenario scenario) {
        cache = new TransitionCache(scenario);
        hosts = new HostModel(scenario, cache, trace);
        checker = new SafetyChecker(cache);
        transitions = new Transitions(scenario, cache, hosts, trace);
        world = InitialState.of(scenario, cache, hosts);
        trace.drain();
    }

    /**
     * Replays the path and returns the violated property with the trace.
     *
     * @param path for each step, the index of the transition that is taken
     */
    Counterexample replay(Collection<Short> path) {
        var lines = new ArrayList<String>();
        for (short choice : path) {
            lines.addAll(step(choice));
        }
        return new Counterexample(SafetyProperty.of(world.get(World.VIOLATION)), List.copyOf(lines));
    }

    private List<String> step(short choice) {
        World from = world;
        var stepLines = new ArrayList<String>();
        var count = new int[1];
        transitions.forEachSuccessor(from, next -> {
            List<String> lines = trace.drain();
            if (count[0]++ == choice) {
                world = next;
                stepLines.addAll(lines);
            }
        });
        checker.check(world);
        hosts.finishStep(world);
        return stepLines;
    }
}
