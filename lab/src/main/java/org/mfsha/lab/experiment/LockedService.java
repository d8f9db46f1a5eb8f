package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.experiment.Schedule.PlannedFault;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;

/**
 * Runs a service with a lock on a node that a fault hits, while a second instance on a client keeps trying to
 * start. The second one must start if the node has lost power, and must not while the first one runs. Not thread-safe.
 */
final class LockedService {
    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS);

    /** Reports whether the first instance, whose process ID is $1, is alive at the moment of the grant. */
    private static final String SECOND_INSTANCE = "until flock --nonblock \"$0\" sh -c"
            + " 'if [ -e /proc/$0/ns/net ]; then echo both; else echo moved; fi' \"$1\"; do sleep 0.2; done";

    private final Lab lab;
    private final Host node;
    private final Optional<String> bootId;
    private final Path mount;
    private final Path log;
    private final LockingService.Running first;
    private final LockingService.Running second;

    private LockedService(Lab lab, Host node, String name) throws IOException, InterruptedException, TimeoutException {
        this.lab = lab;
        this.node = node;
        this.bootId = node.bootId();
        this.mount = lab.mountTemporarily(node.name()).path();
        Path directory = Files.createDirectory(mount.resolve("locked-service-" + name));
        this.first = LockingService.FLOCK.tryStart(node, directory).orElseThrow();
        LockingService.awaitRecorded(node, mount);
        Host client = lab.host("client2");
        Path file = LockingService.FLOCK.fileIn(lab.mount(client.name()).resolve(directory.getFileName()));
        this.log = Files.createTempFile(client.logDirectory(), "second-instance", ".log");
        List<String> command = List.of("sh", "-c", SECOND_INSTANCE, file.toString(), Long.toString(first.pid()));
        this.second = new LockingService.Running(
                Commands.start(client.namespace().inside(command), log), Path.of("/dev/null"));
    }

    /**
     * Starts a service for each node that one of the faults hits, and returns when the faults are due.
     *
     * @param name differs from that of every earlier call
     */
    static List<LockedService> start(Topology topology, List<PlannedFault> faults, String name)
            throws IOException, InterruptedException, TimeoutException {
        Lab lab = topology.lab();
        if (lab.spec().bare()) {
            return List.of();
        }
        Map<String, LockedService> services = new LinkedHashMap<>();
        for (PlannedFault planned : faults) {
            Host node = topology.host(planned.kind().role);
            if (node.hasAgent() && !services.containsKey(node.name())) {
                services.put(node.name(), new LockedService(lab, node, name + "-" + node.name()));
            }
        }
        return List.copyOf(services.values());
    }

    /** If the node is off, repeats {@code mfsha evict} in the background until it succeeds or the node is back. */
    void evictIfOff() throws IOException {
        if (node.bootId().isPresent()) {
            return;
        }
        Host other = lab.host(lab.otherCandidate(node.name()));
        String command = "until \"$0\" evict \"$1\" --yes -c \"$2\" || [ -e \"$3\" ]; do sleep 0.2; done";
        Commands.start(
                other.namespace()
                        .inside(List.of(
                                "sh",
                                "-c",
                                command,
                                lab.spec().agentProgram().toString(),
                                node.name(),
                                other.etc("mfsha.cfg").toString(),
                                node.bootIdFile().toString())),
                other.logDirectory().resolve("commands.log"));
    }

    /** Checks the rules, and stops both instances. Call this when all hosts are running again. */
    List<Violation> verifyAndStop() throws IOException, InterruptedException {
        boolean hasRebooted = !node.bootId().equals(bootId);
        String output = Await.lastValue(
                hasRebooted ? TIMEOUT : Duration.ZERO, () -> Files.readString(log), text -> text.contains("moved"));
        stop();
        if (output.contains("both") || (output.contains("moved") && !hasRebooted)) {
            return List.of(new Violation(
                    Rule.LOCKS_ARE_EXCLUSIVE,
                    "a service lost its lock, although " + node.name() + " has not rebooted"));
        }
        return hasRebooted && !output.contains("moved")
                ? List.of(new Violation(
                        Rule.SERVICES_RUN_AGAIN, "a mount of " + node.name() + " has kept its lock after the reboot"))
                : List.of();
    }

    private void stop() throws IOException, InterruptedException {
        second.stop();
        first.stop();
        Mounts.detach(mount);
    }
}
