package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.mfsha.lab.system.Signals;

/** Simulates power failures and boots. A host is on while its directory contains the ID of its current boot. */
final class Power {
    private static final String BIND_BOOT_ID = "mount --bind \"$0\" /proc/sys/kernel/random/boot_id && exec \"$@\"";

    private final LabSpec spec;

    Power(LabSpec spec) {
        this.spec = spec;
    }

    /**
     * Cuts the power of all these hosts at the same instant; see {@link Lab#powerOff}.
     *
     * @return that instant, as {@link System#nanoTime()}
     */
    long cut(List<Host> hosts) throws IOException, InterruptedException {
        List<HostDisk> disks =
                hosts.stream().map(HostDisk::of).flatMap(Optional::stream).toList();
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
            network.cut(host);
        }
        for (Host host : hosts) {
            host.namespace().killAll();
            network.resetRuntimeState(host);
            Files.deleteIfExists(bootId(host));
        }
        for (HostDisk disk : disks) {
            disk.remount();
        }
        return cutNanos;
    }

    /** Prepares a host for its daemons, unless that has been done since it was last powered off. */
    void boot(Host host) throws IOException, InterruptedException {
        if (Files.exists(bootId(host))) {
            return;
        }
        Optional<HostDisk> disk = HostDisk.of(host);
        if (disk.isPresent()) {
            disk.get().sync(); // Only the lab can have written to it while the host was off.
        }
        HostProfile.boot(spec, host);
        Files.writeString(bootId(host), UUID.randomUUID() + "\n");
    }

    /**
     * Wraps a command so that it reads the boot ID of its host instead of the machine's (random(4)). It keeps its
     * process ID, and runs in a mount namespace of its own.
     */
    static List<String> withBootId(Host host, String... command) {
        List<String> wrapped = new ArrayList<>(List.of("unshare", "--mount", "--propagation", "slave"));
        wrapped.addAll(List.of("sh", "-c", BIND_BOOT_ID, bootId(host).toString()));
        wrapped.addAll(List.of(command));
        return wrapped;
    }

    private static Path bootId(Host host) {
        return host.directory().resolve("boot-id");
    }
}
