package org.mfsha.core.simulation;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.mfsha.core.simulation.SimSettings.Fault;

/** Injects random faults at random intervals until it is stopped. */
final class SimFaultInjector {
    private final Simulation world;
    private final SeededRandom random;
    private final SimNetworkFaults networkFaults;
    private boolean stopped;

    SimFaultInjector(Simulation world) {
        this.world = world;
        this.random = world.random();
        this.networkFaults = new SimNetworkFaults(world);
    }

    void start() {
        if (!world.settings().faults().isEmpty()) {
            scheduleNext(List.copyOf(new TreeSet<>(world.settings().faults())));
        }
    }

    void stop() {
        stopped = true;
    }

    private void scheduleNext(List<Fault> faults) {
        world.time().schedule(random.millis(1, 2.0 * world.settings().meanFaultIntervalMillis()), () -> {
            if (!stopped) {
                Fault fault = random.oneOf(faults);
                if (inject(fault)) {
                    world.stats().count(fault);
                }
                scheduleNext(faults);
            }
        });
    }

    /**
     * Injects a fault and returns whether to count it. Returns false if the fault was not applicable, or if it occurs
     * probabilistically elsewhere and is counted there.
     */
    private boolean inject(Fault fault) {
        SimNode node = random.oneOf(world.nodes());
        SimNode other = random.oneOf(world.nodes());
        return switch (fault) {
            case AGENT_CRASH -> crashAgent(node);
            case HOST_CRASH -> {
                boolean applied = crashHost(node);
                restart(node, random.chance(0.3) ? random.millis(1, 100) : random.millis(100, 8000));
                yield applied;
            }
            case POWER_CUT -> cutPower();
            case WALL_CLOCK_STEP -> world.wallClocks().step(node);
            case AGENT_FREEZE -> node.freeze(randomFreezeNanos());
            case HOST_FREEZE -> node.freezeHost(randomFreezeNanos());
            case LINK_CUT -> networkFaults.cut(node, other, true);
            case ONE_WAY_LINK_CUT -> networkFaults.cut(node, other, false);
            case ISOLATION -> networkFaults.isolate(node);
            case MESSAGE_LOSS -> {
                networkFaults.disruptAllLinks(
                        () -> world.network().setLoss(random.oneOf(List.of(0.05, 0.2, 0.5))),
                        () -> world.network().setLoss(0));
                yield false;
            }
            case MESSAGE_DUPLICATION -> {
                world.network().setDuplication(random.oneOf(List.of(0.0, 0.1, 0.5)));
                yield false;
            }
            case MESSAGE_DELAY -> {
                networkFaults.disruptAllLinks(
                        () -> world.network().setLongDelay(random.oneOf(List.of(0.05, 0.3))),
                        () -> world.network().setLongDelay(0));
                yield false;
            }
            case MASTER_CRASH -> {
                Optional<SimNode> leader = world.listeningNode();
                leader.ifPresent(serving -> serving.runtime().leaderController().crashMaster());
                yield leader.isPresent();
            }
            case STALE_STANDBY -> node.runtime().stall(random.millis(500, 12_000));
            case STANDBY_MASTER_CRASH -> node.runtime().crashStandbyMaster();
            case MASTER_HANGS -> {
                Optional<SimNode> leader = world.listeningNode();
                leader.ifPresent(serving -> serving.runtime().leaderController().hangMaster(random.millis(50, 3000)));
                yield leader.isPresent();
            }
            case SWITCHOVER -> world.election().switchover();
            case OPERATOR_PAUSE -> world.operator().pause();
            case OPERATOR_RESUME -> world.operator().resume();
            case MAINTENANCE -> node.setMaintenance(!node.isInMaintenance());
            case FORCED_FAILOVER -> {
                world.operator().pollForIneligibleNode(random.between(1, 200));
                yield false;
            }
            case MEMBERSHIP_CHANGE -> world.operator().changeMembers();
            case INVALID_COMMAND -> world.operator().sendInvalidCommand();
            case WIPED_DISK -> world.operator().loseDisk(node);
            case REPLICA_LOST ->
                node.isCandidate()
                        && world.election().canLoseDataOf(node)
                        && node.runtime().loseReplica();
            case REPLICA_CORRUPTED ->
                node.isCandidate()
                        && world.election().canLoseDataOf(node)
                        && node.runtime().corruptReplica();
            case LOST_ACKNOWLEDGED_ENTRIES -> loseEntries(node);
            case FAILOVER_MANAGER_CRASH -> world.election().crashFailoverManager(node);
            case FAILOVER_MANAGER_PARTITION -> world.election().partitionFailoverManagers();
            case LATE_HOOK,
                    DUPLICATE_HOOK,
                    LOST_HOOK,
                    MASTER_FAILS_TO_START,
                    SLOW_FETCH,
                    SLOW_START,
                    SLOW_DISK,
                    FAILING_DISK,
                    LOST_TAIL,
                    LOST_IN_SYNC_SET,
                    CRASH_BETWEEN_ACTIONS,
                    FREEZE_BETWEEN_ACTIONS -> false;
        };
    }

    /** Damages a node's log. The leader's host often fails at once, before it has removed that node from its set. */
    private boolean loseEntries(SimNode node) {
        boolean applied = node.runtime().loseLastEntries();
        if (applied && random.chance(0.5)) {
            world.leader().ifPresent(leader -> {
                crashHost(leader);
                restart(leader, random.millis(100, 8000));
            });
        }
        return applied;
    }

    /** Partitions the network into two groups. */
    void partition() {
        networkFaults.partition();
    }

    private long randomFreezeNanos() {
        return random.chance(0.5) ? random.millis(10, 700) : random.millis(300, 4000);
    }

    /** Cuts the power of all hosts or of a random subset. Each host restarts after its own random delay. */
    private boolean cutPower() {
        double probability = random.oneOf(List.of(1.0, 0.6));
        List<SimNode> affected = random.subset(world.nodes(), probability);
        boolean applied = affected.stream().filter(this::crashHost).count() > 1;
        affected.forEach(host -> restart(host, random.chance(0.3) ? random.millis(1, 100) : random.millis(100, 8000)));
        return applied;
    }

    private boolean crashAgent(SimNode node) {
        boolean applied = node.isUp();
        world.faultHistory().recordFault(node.id());
        node.crashAgent(random.chance(0.5));
        restart(node, random.chance(0.5) ? random.millis(1, 100) : random.millis(100, 4000));
        return applied;
    }

    /** Cuts the power of one host, which resets its monotonic clock. */
    boolean crashHost(SimNode node) {
        boolean applied = node.isUp();
        world.faultHistory().recordFault(node.id());
        node.crashHost(world.randomClock());
        return applied;
    }

    void crashAndRestart(SimNode node) {
        world.faultHistory().recordFault(node.id());
        node.crashAgent(random.chance(0.5));
        restart(node, random.millis(1, 500));
    }

    void restart(SimNode node, long delay) {
        int incarnation = node.incarnation();
        world.time().schedule(delay, () -> {
            if (!node.isUp()
                    && node.incarnation() == incarnation
                    && world.nodes().contains(node)) {
                world.faultHistory().recordFault(node.id());
                node.start();
            }
        });
    }
}
