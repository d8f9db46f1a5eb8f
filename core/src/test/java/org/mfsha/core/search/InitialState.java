package org.mfsha.core.search;

import org.mfsha.core.protocol.Event;

/** Builds the global state from which the search of a scenario starts. */
final class InitialState {
    private static final int MAX_TIME_UNITS = 100;

    private InitialState() {}

    static World of(Scenario scenario, TransitionCache cache, HostModel hosts) {
        World world = hosts.newWorld();
        if (!scenario.fromFirstStart()) {
            hosts.reportStatus(world, 0);
            for (int unit = 0; !world.isServing(0) && unit < MAX_TIME_UNITS; unit++) {
                runTimeUnit(world, cache, hosts);
            }
            for (int node = 1; node < scenario.candidates(); node++) {
                hosts.setData(world, node, hosts.data(world, 0));
                hosts.reportStatus(world, node);
            }
        }
        if (scenario.budget(Fault.MEMBERSHIP_CHANGE) > 0) { // Accept the configured membership in epoch 2.
            hosts.handle(world, 0, new Event.MembershipChangeRequested(scenario.memberSet(), false));
            runTimeUnit(world, cache, hosts);
        }
        if (scenario.isSynchronous()) {
            hosts.clients().await(world, 0, 1);
            hosts.handle(world, 0, hosts.clients().pendingEvent(world, 0).orElseThrow());
            runTimeUnit(world, cache, hosts);
            runTimeUnit(world, cache, hosts); // The voters report that they have stored the set.
        }
        return world;
    }

    /** Runs one time unit without faults. */
    private static void runTimeUnit(World world, TransitionCache cache, HostModel hosts) {
        for (int node = 0; node < Scenario.NODES; node++) {
            world.set(World.NODE_STATE, node, cache.afterTimeUnit(node, world.get(World.NODE_STATE, node)));
        }
        for (int node = 0; node < Scenario.NODES; node++) {
            hosts.handle(world, node, cache.tick());
            while (world.inFlight().length > 0) {
                int envelope = world.inFlight()[0];
                world.setInFlight(World.without(world.inFlight(), envelope));
                hosts.handle(world, cache.envelope(envelope).to(), cache.arrival(envelope));
            }
        }
    }
}
