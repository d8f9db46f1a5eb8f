package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.core.NodeId;

/** Holds the failover managers of a cluster, one per host, and delivers their advertisements. */
final class FailoverManagerGroup {
    private final Simulation world;
    private final FailoverManagerProfile profile;
    private final Map<NodeId, SimFailoverManager> all = new LinkedHashMap<>();
    private long partitionedUntil;

    FailoverManagerGroup(Simulation world, FailoverManagerProfile profile) {
        this.world = world;
        this.profile = profile;
    }

    FailoverManagerProfile profile() {
        return profile;
    }

    /**
     * Returns the failover manager of a host, creating it if necessary. Managers created earlier have a higher
     * priority.
     */
    SimFailoverManager forHost(SimNode host) {
        return all.computeIfAbsent(host.id(), _ -> new SimFailoverManager(world, host, this, all.size()));
    }

    /** Sends an advertisement or a resignation to all other failover managers. */
    void broadcast(SimFailoverManager from, boolean resigned) {
        if (world.time().now() >= partitionedUntil) {
            all().stream()
                    .filter(other -> other != from)
                    .forEach(other -> world.network()
                            .transmit(
                                    from.host().id(),
                                    other.host().id(),
                                    () -> other.onAdvertisement(from.rank(), resigned)));
        }
    }

    /** Drops all messages between the failover managers for the given duration. */
    void partition(long nanos) {
        partitionedUntil = world.time().now() + nanos;
    }

    void start() {
        partitionedUntil = 0;
        all().stream()
                .filter(manager -> manager.state() == SimFailoverManager.State.OFF)
                .forEach(SimFailoverManager::start);
    }

    /** Returns whether exactly one failover manager is the master and no other will preempt it. */
    boolean areStable() {
        List<SimFailoverManager> masters = all().stream()
                .filter(manager -> manager.state() == SimFailoverManager.State.MASTER)
                .toList();
        return masters.size() == 1 && (!profile.preempts() || masters.getFirst().rank() == 0);
    }

    List<SimFailoverManager> all() {
        return new ArrayList<>(all.values());
    }
}
