package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.SessionList.Session;

/**
 * Measures how soon the services of a dead host run again, on three hosts with all roles. The host first reboots. It
 * then fails again, and is evicted. With mfsha it is the leader. Plain MooseFS loses a host without the master, and its
 * sessions are removed as {@code mfscli} would do it. Not thread-safe.
 */
final class DeadHostTrial {
    /** Longer than the 120 s for which MooseFS keeps a chunk locked. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The time that a cluster manager needs to notice the failure and to fence the host. */
    private static final Duration FENCING = Duration.ofSeconds(12);

    private static final String BUSY_WRITER =
            "exec 3>>\"$0\"; while echo data | dd of=\"$0\" conv=notrunc status=none; do :; done";

    private final Lab lab;
    private final boolean plain;

    DeadHostTrial(Lab lab) {
        this.lab = lab;
        this.plain = lab.spec().bare();
    }

    /** Starts the lab. */
    static Lab start(LabSpec named, boolean plain) throws IOException, InterruptedException {
        LabSpec spec = named.withHosts(3, 0, 0, 1);
        return Lab.up(plain ? spec.asBare() : spec, lab -> SmallSite.installChunkservers(lab, 1));
    }

    Map<String, Object> run() throws IOException, InterruptedException, TimeoutException {
        Map<String, Object> results = new LinkedHashMap<>(reboot());
        results.putAll(evict());
        return results;
    }

    private Map<String, Object> reboot() throws IOException, InterruptedException, TimeoutException {
        Host victim = startServices("reboot");
        lab.powerOff(victim.name());
        Thread.sleep(FENCING);
        Mounts.detach(victim.mountPoint());
        lab.powerOn(victim.name());
        long leaderAt = System.nanoTime();
        if (!plain) {
            Await.until(
                    "a leader for " + victim.name(),
                    TIMEOUT,
                    () -> lab.agent(victim.name())
                            .poll()
                            .flatMap(status -> status.leader())
                            .isPresent());
            leaderAt = System.nanoTime();
            mfsha(victim, "status", "--wait");
        }
        long onlineMillis = millisSince(leaderAt);
        return Map.of("online_ms", onlineMillis, "started_after_reboot", tryServices(victim, "reboot"));
    }

    private Map<String, Object> evict() throws IOException, InterruptedException, TimeoutException {
        Host victim = startServices("evict");
        Path file = victim.mountPoint().resolve("evict").resolve("busy");
        Commands.start(
                victim.namespace().inside(List.of("sh", "-c", BUSY_WRITER, file.toString())),
                victim.logDirectory().resolve("writer.log"));
        Await.until("the first write", TIMEOUT, () -> Files.exists(file) && Files.size(file) > 0);
        // A write that cannot reach its chunkservers keeps its chunk locked.
        String stall = "add table ip fault; add chain ip fault out { type filter hook output priority 0; };"
                + " add rule ip fault out tcp dport 9422 counter drop";
        Commands.run(victim.namespace().inside(List.of("nft", stall)));
        List<String> list = victim.namespace().inside(List.of("nft", "list", "table", "ip", "fault"));
        Await.until("a stalled write", TIMEOUT, () -> !Commands.run(list).contains("packets 0 "));
        Host other = lab.host(lab.otherCandidate(victim.name()));
        Path moved = lab.mount(other.name()).resolve("evict").resolve("busy");
        lab.powerOff(victim.name());
        Thread.sleep(FENCING);

        long startedAt = System.nanoTime();
        removeSessions(victim, other);
        long commandMillis = millisSince(startedAt);
        int started = tryServices(other, "evict");
        long servicesMillis = millisSince(startedAt);
        Await.within("a read and a write", TIMEOUT, () -> Files.writeString(moved, Files.readString(moved) + "moved"));
        return Map.of(
                "command_ms", commandMillis,
                "started_after_eviction", started,
                "services_ms", servicesMillis,
                "write_ms", millisSince(startedAt));
    }

    private void removeSessions(Host victim, Host other) throws IOException, InterruptedException {
        if (!plain) {
            mfsha(other, "evict", victim.name(), "--yes");
            return;
        }
        for (Session session : lab.queryMaster(TIMEOUT, MasterProbe::sessions).sessions()) {
            if (session.address().equals(victim.address())) {
                var _ = lab.queryMaster(TIMEOUT, master -> master.removeSession(session.id()));
            }
        }
    }

    /** Returns the host on which they run. */
    private Host startServices(String directory) throws IOException, InterruptedException, TimeoutException {
        lab.awaitChunkserverDisks(TIMEOUT);
        RecoveryWait.awaitAgent(lab, TIMEOUT);
        Host victim = lab.host(plain ? "m2" : ComparedClusters.leader(lab));
        Files.createDirectory(lab.mount(victim.name()).resolve(directory));
        if (tryServices(victim, directory) < LockingService.values().length) {
            throw new IOException("a service did not start on " + victim.name() + " although its file is new");
        }
        if (!plain) {
            lab.awaitSynchronous(TIMEOUT);
            LockingService.awaitRecorded(victim, victim.mountPoint());
        }
        return victim;
    }

    /** Starts each service once, and returns how many have got their locks. */
    private int tryServices(Host host, String directory) throws IOException, InterruptedException, TimeoutException {
        Path path = lab.mount(host.name()).resolve(directory);
        List<Optional<LockingService.Running>> attempts = new ArrayList<>();
        for (LockingService service : LockingService.values()) {
            attempts.add(service.tryStart(host, path));
        }
        return (int) attempts.stream().filter(Optional::isPresent).count();
    }

    private void mfsha(Host host, String... arguments) throws IOException, InterruptedException {
        Commands.run(host.namespace().inside(lab.mfshaCommand(host, List.of(arguments))));
    }

    private static long millisSince(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos).toMillis();
    }
}
