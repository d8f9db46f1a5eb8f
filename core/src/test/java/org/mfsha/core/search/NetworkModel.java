package org.mfsha.core.search;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Models the delivery of messages. A request ({@code Renew}, {@code Propose}, {@code Accept}, {@code Resign}) arrives
 * at any point of the time unit in which it was sent, in any order, or is lost, or is delayed. A delayed message
 * arrives at any later time, any number of times, or never. A reply arrives immediately, is lost or is delayed.
 */
final class NetworkModel {
    private final Scenario scenario;
    private final TransitionCache cache;
    private final HostModel hosts;
    private final SearchTrace trace;
    private final SafetyChecker checker;

    NetworkModel(Scenario scenario, TransitionCache cache, HostModel hosts, SearchTrace trace) {
        this.scenario = scenario;
        this.cache = cache;
        this.hosts = hosts;
        this.trace = trace;
        this.checker = new SafetyChecker(cache);
    }

    void forEachSuccessor(World world, Consumer<World> next) {
        for (int envelope : world.inFlight()) {
            deliver(world, envelope, true, next);
            delay(world, envelope, next);
        }
        for (int envelope : world.delayed()) {
            deliver(world, envelope, false, next);
        }
    }

    /**
     * A node's turn whose messages have not all been processed yet.
     *
     * @param workingLinks a bit mask of the links that work during this turn
     * @param failedLinks a bit mask of the links that fail; a link in neither mask has not been used yet
     * @param traceLines the trace lines of this turn so far
     */
    private record PartialTurn(World world, int workingLinks, int failedLinks, List<String> traceLines) {}

    /**
     * Passes to the consumer every state in which all messages just sent, and all messages that they trigger, have been
     * delivered, lost or delayed.
     */
    void completeTurn(World world, Consumer<World> next) {
        if (scenario.anyOrder() || world.inFlight().length == 0) {
            next.accept(world);
            return;
        }
        var pending = new ArrayDeque<PartialTurn>();
        pending.add(new PartialTurn(world, 0, 0, trace.drain()));
        for (PartialTurn turn = pending.poll(); turn != null; turn = pending.poll()) {
            if (turn.world().inFlight().length == 0) {
                trace.restore(turn.traceLines());
                next.accept(turn.world());
            } else {
                completeTurn(turn, pending);
            }
        }
    }

    private void completeTurn(PartialTurn turn, Queue<PartialTurn> pending) {
        World world = turn.world();
        int envelope = world.inFlight()[0];
        int link = 1
                << (Scenario.NODES * cache.envelope(envelope).from()
                        + cache.envelope(envelope).to());
        if ((turn.failedLinks() & link) == 0) {
            trace.restore(turn.traceLines());
            World dequeued = world.copy();
            dequeued.setInFlight(World.without(dequeued.inFlight(), envelope));
            receive(dequeued, envelope, after -> add(pending, after, turn.workingLinks() | link, turn.failedLinks()));
            trace.restore(turn.traceLines());
            delay(world, envelope, after -> add(pending, after, turn.workingLinks() | link, turn.failedLinks()));
        }
        boolean failed = (turn.failedLinks() & link) != 0;
        if (failed || ((turn.workingLinks() & link) == 0 && mayFail(world))) {
            trace.restore(turn.traceLines());
            drop(world, envelope, after -> {
                if (!failed && isLossBounded()) {
                    after.countFault(Fault.MESSAGE_LOSS);
                }
                add(pending, after, turn.workingLinks(), turn.failedLinks() | link);
            });
        }
    }

    private boolean isLossBounded() {
        return scenario.budgets().containsKey(Fault.MESSAGE_LOSS);
    }

    private boolean mayFail(World world) {
        return !isLossBounded() || hasBudget(world, Fault.MESSAGE_LOSS);
    }

    private void add(Queue<PartialTurn> pending, World world, int workingLinks, int failedLinks) {
        checker.check(world);
        hosts.finishStep(world);
        pending.add(new PartialTurn(world, workingLinks, failedLinks, trace.drain()));
    }

    /**
     * Lets the receiver handle a message if its agent is running. Also enumerates the crashes that can occur while it
     * does so.
     */
    private void receive(World world, int envelope, Consumer<World> next) {
        int to = cache.envelope(envelope).to();
        if (!world.isRunning(to)) {
            next.accept(world);
            return;
        }
        List<String> traceLines = trace.drain();
        int event = cache.arrival(envelope);
        trace.restore(traceLines);
        crashBeforeWrites(world, to, cache.on(to, world.get(World.NODE_STATE, to), event), event, next);
        trace.restore(traceLines);
        World received = world.copy();
        hosts.handle(received, to, event);
        next.accept(received);
    }

    private void drop(World world, int envelope, Consumer<World> next) {
        trace.add(
                () -> "    Lost from " + Scenario.name(cache.envelope(envelope).from()) + " to "
                        + Scenario.name(cache.envelope(envelope).to()) + ": "
                        + TraceFormatter.format(cache.envelope(envelope).message()));
        World after = world.copy();
        after.setInFlight(World.without(after.inFlight(), envelope));
        next.accept(after);
    }

    private boolean hasBudget(World world, Fault fault) {
        return world.faultCount(fault) < scenario.budget(fault);
    }

    private World branch(World world, Fault fault, Supplier<String> description) {
        trace.add(description);
        World next = world.copy();
        next.countFault(fault);
        return next;
    }

    private void deliver(World world, int envelope, boolean inFlight, Consumer<World> next) {
        int to = cache.envelope(envelope).to();
        if (!world.isRunning(to)
                || cache.on(to, world.get(World.NODE_STATE, to), cache.arrival(envelope))
                        .idle()) {
            return;
        }
        World dequeued = world.copy();
        if (inFlight) {
            dequeued.setInFlight(World.without(dequeued.inFlight(), envelope));
        }
        trace.add(() -> inFlight ? "A message arrives." : "A delayed message arrives.");
        receive(dequeued, envelope, scenario.anyOrder() ? after -> handleReply(after, next) : next);
    }

    /** Enumerates the delivery, delay and loss of the reply, if there is one. */
    private void handleReply(World world, Consumer<World> next) {
        int reply = Arrays.stream(world.inFlight())
                .filter(cache::isReply)
                .findFirst()
                .orElse(0);
        if (reply == 0) {
            next.accept(world);
            return;
        }
        List<String> traceLines = trace.drain();
        if (world.isRunning(cache.envelope(reply).to())) {
            trace.restore(traceLines);
            deliver(world, reply, true, next);
        }
        trace.restore(traceLines);
        delay(world, reply, next);
        trace.restore(traceLines);
        drop(world, reply, next);
    }

    private void delay(World world, int envelope, Consumer<World> next) {
        if (!hasBudget(world, Fault.MESSAGE_DELAY) || cache.isPreVote(envelope)) {
            return;
        }
        World after = branch(world, Fault.MESSAGE_DELAY, () -> {
            Envelope delayed = cache.envelope(envelope);
            return "This message from " + Scenario.name(delayed.from()) + " to " + Scenario.name(delayed.to())
                    + " is delayed: " + TraceFormatter.format(delayed.message());
        });
        after.setInFlight(World.without(after.inFlight(), envelope));
        after.setDelayed(World.with(after.delayed(), envelope));
        next.accept(after);
    }

    /** Enumerates a crash of the node just before each of its disk writes. */
    void crashBeforeWrites(World world, int node, Outcome outcome, int event, Consumer<World> next) {
        for (int i = 0; i < outcome.effects().size() && hasBudget(world, Fault.CRASH); i++) {
            if (outcome.writes(i)) {
                World crashed = branch(
                        world, Fault.CRASH, () -> Scenario.name(node) + " crashes before it persists its decision:");
                hosts.handle(crashed, node, event, i);
                next.accept(crashed);
            }
        }
    }
}
