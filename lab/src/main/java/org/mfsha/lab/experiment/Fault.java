package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Scene.Role;
import org.mfsha.lab.system.Await;

/**
 * Something that is done to a cluster and taken back later. Everything random about it was drawn before. It knows nothing of
 * what it should lead to.
 *
 * @param words what happens; the name of a role stands for the host that has it
 * @param begin lets it happen
 * @param end takes it back, also when only a part of it happened, and starts again what it ended
 */
record Fault(String words, Act begin, Act end) {
    private static final int DOUBLINGS = 12;

    /** A part of it. */
    interface Act {
        void on(Scene scene) throws IOException, InterruptedException, TimeoutException;
    }

    @Override
    public String toString() {
        return words;
    }

    /** Another one happens while this one lasts; both end together, the other one first. */
    Fault and(Fault other) {
        return new Fault(
                words + ", then " + other.words,
                scene -> {
                    begin.on(scene);
                    other.begin.on(scene);
                },
                scene -> {
                    try {
                        other.end.on(scene);
                    } finally {
                        end.on(scene);
                    }
                });
    }

    /** kill -9. What an agent's end ended is started again, as a service manager would do. */
    static Fault kill(Role role, ProcessSelector... selectors) {
        return new Fault(
                "kill -9 of " + names(selectors) + " on " + role,
                scene -> {
                    for (ProcessSelector selector : selectors) {
                        Lab.requireMet(scene.lab().kill(scene.name(role), selector), selector, scene.name(role));
                    }
                },
                scene -> scene.lab().start(scene.name(role)));
    }

    /** SIGSTOP, and SIGCONT later. */
    static Fault freeze(Role role, ProcessSelector... selectors) {
        return new Fault(
                "SIGSTOP of " + names(selectors) + " on " + role,
                scene -> {
                    for (ProcessSelector selector : selectors) {
                        Lab.requireMet(scene.lab().freeze(scene.name(role), selector), selector, scene.name(role));
                    }
                },
                scene -> {
                    for (ProcessSelector selector : selectors) {
                        scene.lab().thaw(scene.name(role), selector);
                    }
                });
    }

    private static String names(ProcessSelector... selectors) {
        return Stream.of(selectors).map(ProcessSelector::toString).collect(Collectors.joining(" and "));
    }

    /** A host is gone, and comes back with its files. */
    static Fault powerLoss(Role role) {
        return new Fault(
                role + " loses its power",
                scene -> scene.lab().powerOff(scene.name(role)),
                scene -> scene.lab().powerOn(scene.name(role)));
    }

    /** The room of the masters loses its power. Its hosts come back in this order, so long after each other. */
    static Fault powerCut(List<Role> order, long pauseMillis) {
        return new Fault(
                "a power cut; back in this order, " + pauseMillis + " ms apart: " + order,
                scene -> {
                    for (Role role : order) {
                        scene.lab().powerOff(scene.name(role));
                    }
                },
                scene -> {
                    for (Role role : order) {
                        scene.lab().powerOn(scene.name(role));
                        TimeUnit.MILLISECONDS.sleep(pauseMillis); // the fault itself
                    }
                });
    }

    /** Waits until the former standby reports an active recovery and a hot standby, so that it can be replaced in turn. */
    static Fault awaitRecovery() {
        return new Fault(
                "STANDBY reports an active recovery",
                scene -> Await.until(
                        "an active recovery on " + scene.standby() + " with " + scene.leader() + " as a hot standby",
                        Duration.ofMillis(Bounds.CALM_MILLIS),
                        () -> scene.lab()
                                .leader()
                                .filter(status -> status.node().equals(scene.standby()) && status.recovering())
                                .flatMap(status -> status.node(scene.leader()))
                                .filter(AgentStatus.Node::hot)
                                .isPresent()),
                _ -> {});
    }

    /** No fault: an administrator asks for a switchover. */
    static Fault switchover() {
        return new Fault(
                "switchover from LEADER to STANDBY",
                scene -> scene.lab().switchover(Optional.of(scene.standby())),
                _ -> {});
    }

    /**
     * A user makes a snapshot of two million files, and more before. mfsmaster has one thread: it answers nobody meanwhile,
     * for longer than it may hang. So does each standby that repeats it.
     */
    static Fault busyMaster() {
        return new Fault(
                "snapshots of up to two million files",
                scene -> {
                    // Without a time in the trash: millions of files there would make every later start slow.
                    onMount(scene, "mkdir tree; mfssettrashtime 0 tree; for i in $(seq 1000); do : >tree/$i; done");
                    for (int i = 0; i < DOUBLINGS; i++) {
                        onMount(scene, "mkdir next; mv tree next/a; mfsmakesnapshot next/a next/b; mv next tree");
                    }
                },
                scene -> {
                    for (String level = "tree"; level.length() <= "tree".length() + 2 * DOUBLINGS; level += "/a") {
                        onMount(scene, "[ ! -e " + level + "/b ] || mfsrmsnapshot " + level + "/b");
                    }
                    onMount(scene, "rm -rf tree next");
                });
    }

    private static void onMount(Scene scene, String script) throws IOException, InterruptedException {
        String mount = scene.lab().mount(scene.name(Role.CLIENT)).toString();
        scene.run(Role.CLIENT, "sh", "-e", "-c", "cd \"$0\"; " + script, mount);
    }
}
