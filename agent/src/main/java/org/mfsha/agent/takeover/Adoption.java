package org.mfsha.agent.takeover;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.leader.changelog.Salvage;
import org.mfsha.agent.leader.tasks.RetryUntilDone;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.stream.ReplicationSource;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.Processes;
import org.mfsha.linux.net.Firewall;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.status.Problem;
import org.mfsha.node.workers.Workers;

/**
 * Stops the unmanaged mfsmaster on this host so that a {@link StandbyPromotion} can replace it. Its clients notice only
 * a short delay.
 *
 * <p>Until the process is killed, every step is reversible and safe against a crash of the agent: the firewall rule
 * that blocks clients expires automatically, the virtual IP stays in place, and the standby has not entered the new
 * epoch. After the kill, this node would recover from the unmanaged mfsmaster's data directory.
 */
public final class Adoption {
    private static final Logger LOG = System.getLogger(Adoption.class.getName());
    private static final Pattern UNIT = Pattern.compile("(?m)/(moosefs-master(@[^/\\s]+)?\\.service)$");
    private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(1_500);
    /** The kernel can take seconds to free the memory of a large process. Must be shorter than the takeover timeout. */
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);

    private final MasterProcess master;
    private final ReplicationSource replication;
    private final VirtualIp virtualIp;
    private final KnownConnections knownConnections;

    /**
     * The final state of the unmanaged mfsmaster. Its append reservations are unknown, as after a crash.
     *
     * @param drained whether the standby is guaranteed to have every entry that was acknowledged to clients
     */
    public record Result(boolean drained) {
        static final Result NOT_DRAINED = new Result(false);

        /** MooseFS 4 writes its changelog in another process (bgsaver.c), so the files can lack the last entries. */
        private static final Duration UNWRITTEN_PERIOD = Duration.ofSeconds(2);

        public LostTail lostTail() {
            return drained ? LostTail.NONE : LostTail.of(0, UNWRITTEN_PERIOD);
        }
    }

    /**
     * Prepares the adoption of an unmanaged mfsmaster.
     *
     * @param master the unmanaged mfsmaster, which may already have exited
     * @param replication the replication stream from it; closed once it has stopped
     */
    public Adoption(
            MasterProcess master,
            ReplicationSource replication,
            VirtualIp virtualIp,
            KnownConnections knownConnections) {
        this.master = master;
        this.replication = replication;
        this.virtualIp = virtualIp;
        this.knownConnections = knownConnections;
    }

    /**
     * Kills the unmanaged mfsmaster, unless it has already exited, and transfers its remaining entries to the standby.
     *
     * @param epoch the epoch in which the standby will serve
     * @param lease supplies the current lease expiry on {@code CLOCK_BOOTTIME}; the lease is renewed concurrently
     * @param phases records the duration of each step
     * @throws IOException if the adoption fails; if the unmanaged mfsmaster is still alive, it keeps serving unaffected
     */
    public Result run(Standby standby, long epoch, LongSupplier lease, PhaseTimer phases)
            throws IOException, InterruptedException {
        Result result = master.isAlive() ? drainAndKill(standby, epoch, lease, phases) : Result.NOT_DRAINED;
        // No master is serving from here on, so the failure of an optional step must not abort the takeover.
        runAndLogFailure(
                "block clients until the new mfsmaster is listening",
                () -> virtualIp.firewall().blockClientsUntilTakeover(knownConnections.all()));
        replication.close();
        if (!result.drained || !tryFreePorts()) {
            master.awaitExit(EXIT_TIMEOUT);
            Salvage.appendTail(master.directory(), standby::nextVersion, standby::append);
        }
        phases.endPhase("free-ports");
        return result;
    }

    /**
     * Blocks the clients, drains the remaining entries and kills the unmanaged mfsmaster.
     */
    private Result drainAndKill(Standby standby, long epoch, LongSupplier lease, PhaseTimer phases)
            throws IOException, InterruptedException {
        Optional<String> mismatch =
                master.portMismatch(virtualIp.endpoint().ports()).map(Problem::message);
        if (mismatch.isPresent()) {
            throw new IOException(mismatch.get());
        }
        master.prepareKill();
        Optional<String> unit = masterUnit();
        long blockedUntil = BootClock.nanos() + Firewall.BLOCK_TIMEOUT.toNanos();
        boolean killed = false;
        try {
            virtualIp.firewall().blockClients();
            phases.endPhase("block-clients");
            long deadline = BootClock.nanos() + DRAIN_TIMEOUT.toNanos();
            replication.drain(deadline);
            standby.fsync();
            if (!standby.awaitReplayed(standby.nextVersion(), Duration.ofNanos(deadline - BootClock.nanos()))) {
                throw new IOException("the standby is still replaying a long operation: try again later");
            }
            knownConnections.replace(epoch, virtualIp.connections().established(), Duration.ZERO);
            // Collect entries that mfsmaster has generated on its own in the meantime, so that no metalogger is ahead.
            replication.drain(deadline);
            phases.endPhase("drain");
            requireBefore(blockedUntil, "the agent stalled, and the firewall rule that blocks clients has expired");
            requireBefore(lease.getAsLong(), "the lease of this node has expired");
            master.kill();
            killed = true;
        } finally {
            if (!killed) { // If unblocking fails, the firewall rule expires automatically.
                runAndLogFailure("unblock the clients", virtualIp.firewall()::unblockClients);
            }
        }
        boolean blockedThroughout = BootClock.nanos() < blockedUntil;
        phases.endPhase("kill-unmanaged-master");
        LOG.log(Level.INFO, "killed the unmanaged mfsmaster (pid {0}) to take over from it", master.pid());
        // Use a platform thread: waiting for a process would pin the carrier of a virtual thread.
        Workers.startWhenPossible("unmanaged-master-exit", () -> awaitExit(unit));
        return blockedThroughout ? new Result(true) : Result.NOT_DRAINED;
    }

    private boolean tryFreePorts() {
        try {
            return virtualIp.listeners().freePorts();
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not free the ports of the unmanaged mfsmaster; waiting for it to exit: {0}",
                    e.getMessage());
            return false;
        }
    }

    private static void runAndLogFailure(String description, RetryUntilDone.Attempt attempt) {
        try {
            attempt.run();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not " + description, e);
        }
    }

    /** Returns MooseFS's systemd unit if mfsmaster runs in it (cgroups(7)). */
    private Optional<String> masterUnit() {
        try {
            return UNIT.matcher(Files.readString(Path.of("/proc/" + master.pid() + "/cgroup")))
                    .results()
                    .map(match -> match.group(1))
                    .findFirst();
        } catch (IOException _) {
            return Optional.empty(); // The process has exited, or the kernel has no control groups.
        }
    }

    /** Stopping the unit waits until systemd has noticed the kill, which it records as a failure. */
    private static void clearFailure(String unit) throws InterruptedException {
        try {
            Process systemctl = Processes.start(new ProcessBuilder(
                            "sh",
                            "-c",
                            "systemctl stop \"$0\"; ! systemctl is-failed \"$0\" || systemctl reset-failed \"$0\"",
                            unit)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD));
            if (!systemctl.waitFor(EXIT_TIMEOUT) || systemctl.exitValue() != 0) {
                systemctl.destroyForcibly();
                throw new IOException("systemctl did not succeed");
            }
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not clear the state of {0}; run `systemctl reset-failed`: {1}",
                    unit,
                    e.getMessage());
        }
    }

    private void awaitExit(Optional<String> unit) throws InterruptedException {
        try {
            master.awaitExit(EXIT_TIMEOUT);
            if (unit.isPresent()) {
                clearFailure(unit.get());
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "the unmanaged mfsmaster was killed but has not exited: {0}", e.getMessage());
        }
    }

    private static void requireBefore(long untilNanos, String message) throws IOException {
        if (BootClock.nanos() >= untilNanos) {
            throw new IOException(message);
        }
    }
}
