package org.mfsha.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Observes a newly started master until the chunkservers have registered their chunks. It queries the master itself at
 * the virtual IP, so it works with and without agents. After a fault, call it only once the new master serves. Not
 * thread-safe.
 */
public final class RecoveryWait {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

    /** The interval is fixed, so that benchmarks get precise times. That of {@link Await} would grow. */
    private static final long POLL_INTERVAL_MILLIS = 100;

    /**
     * Chunkservers reconnect within a second or two; after this time without progress, the remaining copies do not
     * exist.
     */
    private static final Duration NO_PROGRESS = Duration.ofSeconds(3);

    private final Lab lab;
    private final boolean untilSteady;
    private final List<Progress> progress = new ArrayList<>();
    private String lastError = "none";

    /**
     * Reports a decrease in the number of unregistered copies.
     *
     * @param nanos when it was observed ({@link System#nanoTime()})
     * @param unregisteredCopies copies that the master still lacks, assuming {@link Installation#COPIES} of each chunk;
     *     without those that cannot exist because of the {@link SiteHistory}
     * @param replyNanos the round-trip time of the request, which is mostly one turn of the master's event loop
     */
    public record Progress(long nanos, long unregisteredCopies, long replyNanos) {}

    private RecoveryWait(Lab lab, boolean untilSteady) {
        this.lab = lab;
        this.untilSteady = untilSteady;
    }

    /**
     * Waits until every chunk has all its copies, or until all chunkservers are connected and none has more to
     * register. The lab must have a chunkserver.
     *
     * @return the observed progress, oldest first; the last element marks the end of registration
     */
    public static List<Progress> awaitRegistration(Lab lab, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        return await(new RecoveryWait(lab, false), timeout);
    }

    /**
     * Waits like {@link #awaitRegistration}, and then until the master considers registration finished, a few seconds
     * later. Without this wait, a chunk written just after the chunkservers' first start sometimes got only one copy
     * (observed with 3.0.117 and 4.57.5).
     */
    public static void awaitSteadyState(Lab lab, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        await(new RecoveryWait(lab, true), timeout);
    }

    private static List<Progress> await(RecoveryWait recovery, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!recovery.poll()) {
            if (System.nanoTime() - deadline > 0) {
                throw new TimeoutException("timed out after " + timeout.toMillis()
                        + " ms waiting for chunk registration; last progress: "
                        + (recovery.progress.isEmpty() ? "none" : recovery.progress.getLast()) + "; last error: "
                        + recovery.lastError);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
        }
        return List.copyOf(recovery.progress);
    }

    /** Waits until the leader's agent reports no active recovery. Returns immediately in a lab without agents. */
    public static void awaitAgent(Lab lab, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "the leader to report the end of recovery",
                timeout,
                () -> lab.spec().bare()
                        || !lab.leader().map(AgentStatus::recovering).orElse(true));
    }

    private boolean poll() throws InterruptedException {
        var master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
        Host origin = lab.hosts(HostKind.CHUNKSERVER).stream()
                .findFirst()
                .orElse(lab.hosts().getLast());
        try (MasterProbe probe = origin.namespace().call(() -> MasterProbe.connect(master, PROBE_TIMEOUT))) {
            if (isComplete(probe)) {
                return true;
            }
        } catch (IOException unavailable) {
            lastError = unavailable.toString(); // Expected while the master starts or is overloaded.
        }
        return false;
    }

    private boolean isComplete(MasterProbe probe) throws IOException {
        probe.version(); // The first reply includes the wait for the master to accept the connection.
        long sent = System.nanoTime();
        ChunkProgress chunks = probe.chunkProgress();
        long now = System.nanoTime();
        long unregistered = chunks.expectedCopies() - chunks.registeredCopies() - SiteHistory.absentCopies(lab);
        if (progress.isEmpty() || unregistered < progress.getLast().unregisteredCopies()) {
            progress.add(new Progress(now, unregistered, now - sent));
        }
        return (unregistered == 0 && !(untilSteady && chunks.registering()))
                || (!chunks.registering()
                        && now - progress.getLast().nanos() > NO_PROGRESS.toNanos()
                        && chunks.registeredCopies() >= lab.spec().files() / 2
                        && probe.chunkservers().allConnected());
    }
}
