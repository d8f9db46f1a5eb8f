package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;

/** Simulates power failures and boots. A host is on while its directory contains the ID of its current boot. */
final class Power {
    private static final String BIND_BOOT_ID = "mount --bind \"$0\" /proc/sys/kernel/random/boot_id && exec \"$@\"";

    /** TimeoutStopSec of mfsha.service. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(90);

    private final LabSpec spec;

    Power(LabSpec spec) {
        this.spec = spec;
    }

    /**
     * Cuts the power of all these hosts at the same instant; see {@link Lab#powerOff}.
     *
     * @param keepsChunks whether the chunkservers' disks lose nothing
     * @return that instant, as {@link System#nanoTime()}
     */
    long cut(List<Host> hosts, boolean keepsChunks) throws IOException, InterruptedException {
        List<HostDisk> disks = hosts.stream()
                .map(HostDisk::of)
                .flatMap(List::stream)
                .filter(disk -> !keepsChunks || !disk.hasChunks())
                .toList();
        if (hosts.size() > 1 || !disks.isEmpty()) {
            // No process may react to the failure of its disk or of another host.
            List<Long> pids = new ArrayList<>();
            for (Host host : hosts) {
                pids.addAll(host.namespace().pids());
            }
            Signals.STOP.send(pids);
        }
        long cutNanos = System.nanoTime();
        for (HostDisk disk : disks) {
            disk.cutPower();
        }
        LabNetwork network = new LabNetwork(spec.name());
        for (Host host : hosts) {
            for (Link link : host.links()) {
                link.cut();
            }
        }
        for (Host host : hosts) {
            host.namespace().killAll();
            HostFaults.forgetDeletions(host);
            network.resetRuntimeState(host);
            Files.deleteIfExists(host.bootIdFile());
        }
        for (HostDisk disk : disks) {
            disk.remount();
        }
        return cutNanos;
    }

    /** Stops the daemons of a host in systemd's order, and syncs its disk; see {@link Lab#shutDown}. */
    static void stopCleanly(Host host) throws IOException, InterruptedException, TimeoutException {
        for (ProcessSelector daemon : List.of(
                ProcessSelector.AGENT, new ProcessSelector.Named("mfschunkserver"), ProcessSelector.MFSMASTER)) {
            Signals.TERM.send(
                    host.processes(daemon).stream().map(HostProcess::pid).toList());
            Await.until(
                    daemon + " on " + host.name() + " to exit",
                    STOP_TIMEOUT,
                    () -> host.processes(daemon).isEmpty());
        }
        sync(host);
    }

    private static void sync(Host host) throws IOException, InterruptedException {
        for (HostDisk disk : HostDisk.of(host)) {
            disk.sync();
        }
    }

    /** Prepares a host for its daemons, unless that has been done since it was last powered off. */
    void boot(Host host) throws IOException, InterruptedException {
        if (Files.exists(host.bootIdFile())) {
            return;
        }
        sync(host); // Only the lab can have written to the disk while the host was off.
        if (PrivateNodeNetwork.has(host)) {
            PrivateNodeNetwork.link(host).heal();
        }
        HostProfile.boot(spec, host);
        Files.writeString(host.bootIdFile(), UUID.randomUUID() + "\n");
    }

    /**
     * Wraps a command so that it reads the boot ID of its host instead of the machine's (random(4)). It keeps its
     * process ID, and runs in a mount namespace of its own.
     */
    static List<String> withBootId(Host host, String... command) {
        List<String> wrapped = new ArrayList<>(List.of("unshare", "--mount", "--propagation", "slave"));
        wrapped.addAll(List.of("sh", "-c", BIND_BOOT_ID, host.bootIdFile().toString()));
        wrapped.addAll(List.of(command));
        return wrapped;
    }
}
