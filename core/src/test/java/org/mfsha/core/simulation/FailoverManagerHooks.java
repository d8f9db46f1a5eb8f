package org.mfsha.core.simulation;

import java.util.function.Consumer;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.simulation.SimSettings.Fault;

/**
 * Models the commands that a failover manager runs on its host: {@code mfsha promote}, {@code demote} and
 * {@code external-check}. Each runs as a separate process, so a later hook can overtake a delayed one.
 */
final class FailoverManagerHooks {
    private static final long POLL_INTERVAL = 50 * SeededRandom.MILLI;

    /** Timeout of {@code mfsha promote}, excluding the settle time. */
    private static final long PROMOTE_TIMEOUT = 15_000 * SeededRandom.MILLI;

    /** Maximum delay of a hook. */
    static final int MAX_DELAY_MILLIS = 4_000;

    private final Simulation world;
    private final SimNode node;
    private final VirtualTime time;
    private final SeededRandom random;
    private final boolean mayBeLost;

    /**
     * Creates the hooks of one host.
     *
     * @param mayBeLost whether hooks may fail to run; true only if something other than these hooks would detect that
     */
    FailoverManagerHooks(Simulation world, SimNode node, boolean mayBeLost) {
        this.world = world;
        this.node = node;
        this.time = world.time();
        this.random = world.random();
        this.mayBeLost = mayBeLost;
    }

    /** Runs the hook for the removal of the virtual IP. */
    void demote() {
        run(() -> node.submit(new Event.DemoteRequested("requested by the failover manager"), _ -> {}));
    }

    /** Runs the hook for the assignment of the virtual IP. The callback receives whether this host ended up serving. */
    void promote(Consumer<Boolean> whenDone) {
        run(() -> {
            node.submit(new Event.PromoteRequested(), _ -> {});
            await(time.now() + PROMOTE_TIMEOUT, whenDone);
        });
    }

    /**
     * Waits for the outcome of a promotion in the same way as the agent's promote operation
     * ({@code FailoverManagerOperations}).
     */
    private void await(long deadline, Consumer<Boolean> whenDone) {
        time.schedule(POLL_INTERVAL, () -> {
            boolean serves = node.view().filter(FailoverManagerHooks::serves).isPresent();
            boolean idle = node.view()
                    .filter(view ->
                            view.leading().isPresent() || view.campaignStage().isPresent())
                    .isEmpty();
            if (serves || idle || time.now() >= deadline) {
                whenDone.accept(serves);
            } else {
                await(deadline, whenDone);
            }
        });
    }

    private static boolean serves(View view) {
        return view.leading().equals(java.util.Optional.of(LeaderStage.SERVING));
    }

    private void run(Runnable hook) {
        if (mayBeLost && injectFault(Fault.LOST_HOOK, 0.1)) {
            return;
        }
        time.schedule(
                injectFault(Fault.LATE_HOOK, 0.3) ? random.millis(100, MAX_DELAY_MILLIS) : random.millis(1, 50), hook);
        if (injectFault(Fault.DUPLICATE_HOOK, 0.3)) {
            time.schedule(random.millis(1, MAX_DELAY_MILLIS), hook);
        }
    }

    private boolean injectFault(Fault fault, double probability) {
        boolean injected = world.isEnabled(fault) && random.chance(probability);
        if (injected) {
            world.stats().count(fault);
        }
        return injected;
    }

    /**
     * Runs the health check, which reports whether this host may hold the virtual IP. The check fails if the agent does
     * not reply in time.
     */
    void check(Consumer<Boolean> whenDone) {
        var result = new Object() {
            boolean accepted;
        };
        node.submit(new Event.CheckRequested(), reply -> result.accepted = reply.accepted());
        time.schedule(random.millis(1, 300), () -> whenDone.accept(result.accepted));
    }
}
