package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Parallel;

/**
 * A fault that can be injected into a cluster and reverted later. All random parameters are chosen before it is
 * created. It does not describe its expected effects; {@link FaultKind} does.
 *
 * @param description a description in which role names are placeholders for host names
 * @param inject injects the fault
 * @param revert reverts the fault, even if it was only partly injected, and restarts the processes that it stopped
 */
record Fault(String description, FaultAction inject, FaultAction revert) {
    /** The description of {@link #switchover}. */
    static final String SWITCHOVER = "switchover from LEADER to STANDBY";

    private static final int DOUBLINGS = 12;
    private static final int PURGED_FILES = 4;
    private static final int CHUNKS_PER_PURGED_FILE = 1000;
    private static final Duration PURGE_TIMEOUT = Duration.ofMinutes(3);
    private static final long CHUNK_BYTES = 64L << 20;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    /** The action that injects or reverts a fault. */
    interface FaultAction {
        void apply(Topology topology) throws IOException, InterruptedException, TimeoutException;
    }

    @Override
    public String toString() {
        return description;
    }

    /** Returns a fault that injects this fault and then the other one, and reverts them in reverse order. */
    Fault and(Fault other) {
        return new Fault(
                description + ", then " + other.description,
                topology -> {
                    inject.apply(topology);
                    other.inject.apply(topology);
                },
                topology -> {
                    try {
                        other.revert.apply(topology);
                    } finally {
                        revert.apply(topology);
                    }
                });
    }

    /**
     * Kills processes with SIGKILL. Reverting the fault restarts whatever exited with the agent, as a service manager
     * would.
     */
    static Fault kill(Role role, ProcessSelector... selectors) {
        return new Fault(
                "kill -9 of " + names(selectors) + " on " + role,
                topology -> {
                    String host = topology.name(role);
                    // All are looked up first, because mfsmaster dies with its agent.
                    for (ProcessSelector selector : selectors) {
                        Lab.requireMatch(
                                topology.lab().processes(host, selector).size(), selector, host);
                    }
                    for (ProcessSelector selector : selectors) {
                        var _ = topology.lab().kill(host, selector);
                    }
                },
                topology -> topology.lab().start(topology.name(role)));
    }

    /** Stops processes with SIGSTOP. Reverting the fault sends SIGCONT. */
    static Fault freeze(Role role, ProcessSelector... selectors) {
        return new Fault(
                "SIGSTOP of " + names(selectors) + " on " + role,
                topology -> {
                    for (ProcessSelector selector : selectors) {
                        Lab.requireMatch(
                                topology.lab().freeze(topology.name(role), selector), selector, topology.name(role));
                    }
                },
                topology -> {
                    for (ProcessSelector selector : selectors) {
                        topology.lab().thaw(topology.name(role), selector);
                    }
                });
    }

    private static String names(ProcessSelector... selectors) {
        return Stream.of(selectors).map(ProcessSelector::toString).collect(Collectors.joining(" and "));
    }

    /** Powers off a host. Reverting the fault starts it again. */
    static Fault powerLoss(Role role) {
        return new Fault(
                role + " loses power",
                topology -> topology.lab().powerOff(topology.name(role)),
                topology -> topology.lab().powerOn(topology.name(role)));
    }

    /** Shuts a host down cleanly, but without {@code mfsha step-down}. Reverting the fault starts it again. */
    static Fault reboot(Role role) {
        return new Fault(
                role + " reboots",
                topology -> topology.lab().shutDown(topology.name(role)),
                topology -> topology.lab().powerOn(topology.name(role)));
    }

    /** Kills the new leader's mfsmaster during its recovery, as soon as the former leader could replace it. */
    static Fault killDuringRecovery() {
        return step("kill -9 of the next mfsmaster during its recovery", topology -> {
            Lab lab = topology.lab();
            String successor = Await.value(
                    "an active recovery with " + topology.leader() + " as a hot standby",
                    Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS),
                    () -> lab.leader()
                            .filter(status -> !status.node().equals(topology.leader()) && status.recovering())
                            .filter(status -> status.node(topology.leader())
                                    .filter(AgentStatus.Node::hot)
                                    .isPresent())
                            .map(AgentStatus::node));
            Lab.requireMatch(lab.kill(successor, ProcessSelector.MFSMASTER), ProcessSelector.MFSMASTER, successor);
        });
    }

    /**
     * Requests a planned switchover, as an operator would, or restarts a plain mfsmaster. This is not a failure, and
     * there is nothing to revert.
     */
    static Fault switchover() {
        return step(SWITCHOVER, topology -> {
            if (topology.lab().spec().bare()) {
                topology.lab().restartPlainMaster(STOP_TIMEOUT);
            } else {
                topology.lab().switchover(Optional.of(topology.standby()));
            }
        });
    }

    /** Returns a part of a fault that needs no reverting. */
    static Fault step(String description, FaultAction action) {
        return new Fault(description, action, _ -> {});
    }

    /** Returns a part of a fault that only waits. */
    static Fault delay(long millis) {
        return step(millis + " ms pass", _ -> TimeUnit.MILLISECONDS.sleep(millis));
    }

    /**
     * Creates sparse files, and purges them. The chunk loop of mfsmaster then deletes their chunks at an even rate for
     * one pass ({@code CHUNKS_LOOP_MIN_TIME}).
     */
    static Fault purge() {
        return step(PURGED_FILES * CHUNKS_PER_PURGED_FILE + " chunks are purged", topology -> {
            Path mount = topology.lab().mount(topology.name(Role.CLIENT));
            List<Path> files = IntStream.range(0, PURGED_FILES)
                    .mapToObj(number -> mount.resolve("purged" + number))
                    .toList();
            Await.within("the files to purge", PURGE_TIMEOUT, () -> Parallel.collect(files, Fault::createSparse));
            for (Path file : files) {
                // A removal alone would leave the chunks in the trash, or with a file that still counts as open.
                Files.write(file, new byte[0]);
                Files.delete(file);
            }
        });
    }

    private static List<Path> createSparse(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (long chunk = 0; chunk < CHUNKS_PER_PURGED_FILE; chunk++) {
                file.write(ByteBuffer.wrap(new byte[] {1}), chunk * CHUNK_BYTES);
            }
        }
        return List.of(path);
    }

    /**
     * Creates snapshots of increasing size, up to two million files. mfsmaster is single-threaded, so the largest
     * snapshot keeps it from replying for longer than the hang timeout. Each standby that replays the snapshot is
     * blocked in the same way.
     */
    static Fault busyMaster() {
        return new Fault(
                "snapshots of up to two million files",
                topology -> {
                    // Disable the trash: millions of files in it would slow down every later start.
                    runOnMount(
                            topology, "mkdir tree; mfssettrashtime 0 tree; for i in $(seq 1000); do : >tree/$i; done");
                    for (int i = 0; i < DOUBLINGS; i++) {
                        runOnMount(topology, "mkdir next; mv tree next/a; mfsmakesnapshot next/a next/b; mv next tree");
                    }
                },
                topology -> {
                    for (String level = "tree"; level.length() <= "tree".length() + 2 * DOUBLINGS; level += "/a") {
                        runOnMount(topology, "[ ! -e " + level + "/b ] || mfsrmsnapshot " + level + "/b");
                    }
                    runOnMount(topology, "rm -rf tree next");
                });
    }

    private static void runOnMount(Topology topology, String script) throws IOException, InterruptedException {
        String mount = topology.lab().mount(topology.name(Role.CLIENT)).toString();
        topology.run(Role.CLIENT, "sh", "-e", "-c", "cd \"$0\"; " + script, mount);
    }
}
