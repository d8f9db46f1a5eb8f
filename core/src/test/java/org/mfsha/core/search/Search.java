package org.mfsha.core.search;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;

/**
 * Visits every reachable state of a scenario in breadth-first order, so the first violation found has a shortest trace.
 */
final class Search {
    private final Scenario scenario;
    private final TransitionCache cache;
    private final HostModel hosts;
    private final SafetyChecker checker;
    private final Transitions transitions;
    private final VisitedStates visited = new VisitedStates();
    private final Queue<World> frontier = new ArrayDeque<>();
    private final Map<CoverageGoal, Long> coverage = new EnumMap<>(CoverageGoal.class);
    private int[] parents = new int[1 << 16];
    private short[] choices = new short[1 << 16];
    private Optional<Integer> violation = Optional.empty();
    private int parent;
    private short choice;
    private long steps;
    private long prunedSteps;

    /**
     * The result of a search.
     *
     * @param states the number of distinct states visited
     * @param complete whether all reachable states were visited; otherwise the search stopped at the maximum number of
     *     states or at a violation
     * @param steps the number of transitions
     * @param depth the number of transitions to the most distant state
     * @param prunedSteps the number of transitions not followed because a node campaigns for an epoch above the
     *     scenario's maximum
     * @param coverage for each coverage goal, the number of states that reach it
     * @param violation a shortest counterexample, if a safety property is violated
     */
    record Result(
            long states,
            boolean complete,
            long steps,
            int depth,
            long prunedSteps,
            long millis,
            String cacheStatistics,
            Map<CoverageGoal, Long> coverage,
            Optional<Counterexample> violation) {
        @Override
        public String toString() {
            return ("%,d states%s, %,d steps, depth %d, %.1f steps per state, %,d steps "
                            + "pruned at the maximum epoch; %.1f s, %,d states/s; %s%n  %s")
                    .formatted(
                            states,
                            complete ? ", complete" : ", incomplete",
                            steps,
                            depth,
                            (double) steps / states,
                            prunedSteps,
                            millis / 1000.0,
                            states * 1000 / Math.max(1, millis),
                            cacheStatistics,
                            coverage);
        }
    }

    /** A violated safety property and the trace that leads to the violation. */
    record Counterexample(SafetyProperty property, List<String> trace) {}

    Search(Scenario scenario) {
        var disabledTrace = new SearchTrace(false);
        this.scenario = scenario;
        this.cache = new TransitionCache(scenario);
        this.hosts = new HostModel(scenario, cache, disabledTrace);
        this.checker = new SafetyChecker(cache);
        this.transitions = new Transitions(scenario, cache, hosts, disabledTrace);
    }

    /**
     * Runs the search until all states are visited, a property is violated, or the given number of states is reached.
     */
    Result run(long maxStates) {
        long start = System.nanoTime();
        visit(InitialState.of(scenario, cache, hosts));
        int depth = 0;
        int levelEnds = 1;
        for (int index = 0; !frontier.isEmpty() && violation.isEmpty() && visited.size() < maxStates; index++) {
            if (index == levelEnds) {
                depth++;
                levelEnds = (int) visited.size();
            }
            parent = index;
            choice = 0;
            transitions.forEachSuccessor(frontier.remove(), this::visit);
        }
        long millis = (System.nanoTime() - start) / 1_000_000;
        return new Result(
                visited.size(),
                frontier.isEmpty(),
                steps,
                depth,
                prunedSteps,
                millis,
                cache.statistics(),
                coverage,
                violation.map(this::counterexample));
    }

    private void visit(World world) {
        short chosen = choice++;
        steps++;
        if (exceedsMaxEpoch(world)) {
            prunedSteps++;
            return;
        }
        checker.check(world);
        hosts.finishStep(world);
        if (!visited.add(world.content())) {
            return;
        }
        int index = (int) visited.size() - 1;
        if (index >= parents.length) {
            parents = Arrays.copyOf(parents, index * 2);
            choices = Arrays.copyOf(choices, index * 2);
        }
        parents[index] = parent;
        choices[index] = chosen;
        for (CoverageGoal goal : CoverageGoal.values()) {
            if (goal.isReachedIn(cache, world)) {
                coverage.merge(goal, 1L, Long::sum);
            }
        }
        if (world.get(World.VIOLATION) != 0 && violation.isEmpty()) {
            violation = Optional.of(index);
        }
        frontier.add(world);
    }

    private boolean exceedsMaxEpoch(World world) {
        for (int node = 0; node < Scenario.NODES; node++) {
            if (world.isUp(node)
                    && cache.facts(node, world.get(World.NODE_STATE, node)).highestEpoch() > scenario.maxEpoch()) {
                return true;
            }
        }
        return false;
    }

    private Counterexample counterexample(int index) {
        var path = new ArrayDeque<Short>();
        for (int current = index; current != 0; current = parents[current]) {
            path.push(choices[current]);
        }
        return new TraceReplay(scenario).replay(path);
    }
}
