package org.mfsha.lab.experiment;

import static org.mfsha.lab.experiment.Fault.delay;
import static org.mfsha.lab.experiment.Fault.step;
import static org.mfsha.lab.experiment.Topology.Role.LEADER;
import static org.mfsha.lab.experiment.Topology.Role.STANDBY;
import static org.mfsha.lab.experiment.Topology.Role.WITNESS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.system.Await;

/**
 * Cuts the power of nodes. On the disks of a chaos run, they lose what they have not synced. If all nodes lose power,
 * their chunkservers keep all data, because MooseFS has no copy left from which the latest writes could be restored.
 */
final class PowerFaults {
    private static final List<Role> NODES = List.of(LEADER, STANDBY, WITNESS);
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS);

    /** Added to each fsync, so that a cut often falls between two durable steps of a takeover or command. */
    private static final long FSYNC_MILLIS = 30;

    private PowerFaults() {}

    /** Cuts all nodes at the same instant. */
    static Fault allAtOnce(SplittableRandom random) {
        return cut(NODES).and(boot(random));
    }

    /** Cuts all nodes one after another, as when their UPSs run out. */
    static Fault inTurn(SplittableRandom random) {
        List<Role> order = shuffled(random);
        Fault fault = cut(order.subList(0, 1));
        for (Role role : order.subList(1, order.size())) {
            fault = fault.and(delay(random.nextLong(2500))).and(cut(List.of(role)));
        }
        return fault.and(boot(random));
    }

    /** Cuts all nodes while the standby replaces a leader that has lost its power or its mfsmaster. */
    static Fault duringTakeover(SplittableRandom random) {
        Fault cause = random.nextBoolean() ? cut(List.of(LEADER)) : Fault.kill(LEADER, ProcessSelector.MFSMASTER);
        Fault election = step(
                "STANDBY enters a new epoch",
                topology -> Await.until(
                        "a new epoch on " + topology.standby(),
                        TAKEOVER_TIMEOUT,
                        () -> topology.lab().agent(topology.standby()).status().epoch() > topology.epoch()));
        return slowFsync()
                .and(step(cause.description(), cause.inject()))
                .and(election)
                .and(delay(random.nextLong(200)))
                .and(allAtOnce(random));
    }

    /** Cuts the leader, and the other nodes after the takeover but before the kernel writes its files. */
    static Fault afterTakeover(SplittableRandom random) {
        Fault takeover =
                step("STANDBY takes over", topology -> topology.lab().awaitLeader(topology.epoch(), TAKEOVER_TIMEOUT));
        return cut(List.of(LEADER))
                .and(takeover)
                .and(delay(random.nextLong(500, 8000)))
                .and(allAtOnce(random));
    }

    /** Cuts all nodes during an operator's command, or just after it. */
    static Fault allDuringCommand(SplittableRandom random) {
        return duringCommand(LEADER, random).and(allAtOnce(random));
    }

    /** Cuts one candidate during an operator's command, or just after it. */
    static Fault oneDuringCommand(Role role, SplittableRandom random) {
        return duringCommand(role, random).and(Fault.powerLoss(role));
    }

    private static Fault duringCommand(Role victim, SplittableRandom random) {
        List<OperatorCommand> commands = new ArrayList<>(List.of(OperatorCommand.values()));
        if (victim != LEADER) {
            commands.remove(OperatorCommand.STEP_DOWN); // It announces a restart of the leader.
        }
        return slowFsync()
                .and(commands.get(random.nextInt(commands.size())).start(random.nextInt(1 << 16)))
                .and(delay(random.nextLong(random.nextBoolean() ? 200 : 1500)));
    }

    private static Fault slowFsync() {
        Fault all = NODES.stream()
                .map(role -> DiskFaults.slow(role, FSYNC_MILLIS))
                .reduce(Fault::and)
                .orElseThrow();
        return new Fault("each fsync takes " + FSYNC_MILLIS + " ms", all.inject(), all.revert());
    }

    /** Skips hosts that are off. The caller must add {@link #boot}. */
    private static Fault cut(List<Role> roles) {
        return step("power cut of " + roles, topology -> {
            List<String> hosts = new ArrayList<>();
            for (Role role : roles) {
                if (!topology.lab()
                        .processes(topology.name(role), ProcessSelector.ALL)
                        .isEmpty()) {
                    hosts.add(topology.name(role));
                }
            }
            topology.lab().powerOffKeepingChunks(hosts.toArray(String[]::new));
        });
    }

    /** Injects nothing. Reverting it boots all nodes. */
    private static Fault boot(SplittableRandom random) {
        List<Role> order = shuffled(random);
        long intervalMillis = random.nextLong(3000);
        return new Fault(order + " boot " + intervalMillis + " ms apart", _ -> {}, topology -> {
            topology.lab().powerOn(topology.name(order.getFirst()));
            for (Role role : order.subList(1, order.size())) {
                TimeUnit.MILLISECONDS.sleep(intervalMillis); // the delay is part of the fault
                topology.lab().powerOn(topology.name(role));
            }
        });
    }

    private static List<Role> shuffled(SplittableRandom random) {
        List<Role> order = new ArrayList<>(NODES);
        Collections.shuffle(order, new Random(random.nextLong()));
        return List.copyOf(order);
    }
}
