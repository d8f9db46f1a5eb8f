package org.mfsha.agent.takeover;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongUnaryOperator;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.leader.health.LostReplies;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.vip.Announcements;
import org.mfsha.core.protocol.Event;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Workers;

/**
 * Holds the leader's lease and its mfsmaster process, and passes each change of the lease to the guard. No method
 * blocks, so a busy {@link ReplicaThread} cannot delay fencing. Times are in nanoseconds on {@code CLOCK_BOOTTIME}.
 * Thread-safe.
 */
public final class MasterLease {
    private static final Logger LOG = System.getLogger(MasterLease.class.getName());
    private static final Duration TERMINATION_REPORT_PERIOD = Duration.ofDays(1);
    /** A lease expiry far in the past. It is not 0, which would mean "no time". */
    private static final long EXPIRED = 1;

    private final Announcements announcements;
    private final EventQueue events;

    /** Empty while this node is not the leader. The core thread writes it, and the takeover reads it. */
    private final AtomicReference<Optional<Lease>> lease = new AtomicReference<>(Optional.empty());

    /** Wakes a takeover that waits for a change of {@link #lease}. */
    private final BlockingQueue<Boolean> leaseChanged = new ArrayBlockingQueue<>(1);

    /** The mfsmaster that is being promoted or is serving. */
    private volatile Optional<GuardedMaster> process = Optional.empty();

    /** Whether the guard of {@link #process} enforces the lease, and must therefore receive every renewal. */
    private volatile boolean guardArmed;

    /** Whether clients may have connected to {@link #process}. */
    private volatile boolean hasClients;

    /** Whether the agent is shutting down, and has asked mfsmaster to exit. */
    private volatile boolean exitExpected;

    private volatile CompletableFuture<Void> lastStop = CompletableFuture.completedFuture(null);

    private volatile Optional<Termination> termination = Optional.empty();

    /** @param epoch the epoch in which the leadership started; epoch bumps do not change it */
    private record Lease(long epoch, long untilNanos) {}

    private record Termination(long atNanos, String message) {}

    public MasterLease(Announcements announcements, EventQueue events) {
        this.announcements = announcements;
        this.events = events;
    }

    /** Starts a leadership. The previous expiry is discarded, because a pause may have extended it by hours. */
    void begin(long epoch, long untilNanos) {
        lease.set(Optional.of(new Lease(epoch, untilNanos)));
    }

    boolean isHeld(long epoch) {
        return leaseOf(epoch).isPresent();
    }

    /** Takes responsibility for the mfsmaster that is about to be promoted. */
    void attach(GuardedMaster master) {
        process = Optional.of(master);
        guardArmed = false;
        hasClients = false;
        master.onGuardSuspended(events::guardSuspended);
    }

    public void expectExit() {
        exitExpected = true;
    }

    void onMasterStopped(GuardedMaster master, long epoch) {
        String reason = master.exited().getNow("mfsmaster was killed");
        master.failure().ifPresent(cause -> {
            termination = Optional.of(
                    new Termination(BootClock.nanos(), "its mfsmaster terminated in epoch " + epoch + ": " + cause));
            LOG.log(Level.ERROR, "mfsmaster terminated: {0}", cause);
        });
        if (!exitExpected && process.filter(current -> current == master).isPresent()) {
            events.post(new Event.MasterLost(epoch, reason));
        }
    }

    /**
     * Returns the lease if the current leadership started in the given epoch. A takeover may have been queued for so
     * long that its epoch has ended, or that this node is already the leader of a later epoch.
     */
    private Optional<Lease> leaseOf(long epoch) {
        return requireNonNull(lease.get()).filter(current -> current.epoch() == epoch);
    }

    public long leaseUntilNanos(long epoch) {
        return leaseOf(epoch).map(Lease::untilNanos).orElse(EXPIRED);
    }

    StandbyPromotion.Lease takeoverLease(long epoch) {
        return new StandbyPromotion.Lease() {
            @Override
            public long expiryNanos() {
                return leaseUntilNanos(epoch);
            }

            @Override
            public boolean awaitChange(Duration timeout) throws InterruptedException {
                return leaseOf(epoch).isPresent() && leaseChanged.poll(timeout.toNanos(), TimeUnit.NANOSECONDS) != null;
            }

            @Override
            public void onGuardArmed() {
                guardArmed = true;
            }
        };
    }

    /** Records that clients may have connected to the attached mfsmaster. */
    void onServing() {
        hasClients = true;
    }

    /**
     * Changes the expiry of the lease, if this node is the leader. If a renewal comes too late for the clients, this
     * kills mfsmaster, whose exit is reported to the core like any other. There is then no {@link #armedProcess}.
     */
    public void updateLease(LongUnaryOperator change) {
        Optional<Lease> before = requireNonNull(lease.getAndUpdate(
                current -> current.map(old -> new Lease(old.epoch(), change.applyAsLong(old.untilNanos())))));
        if (hasClients
                && before.isPresent()
                && !LostReplies.mayResume(before.get().untilNanos(), BootClock.nanos())) {
            armedProcess().ifPresent(this::killInsteadOfResuming);
        }
        leaseChanged.offer(true);
    }

    private void killInsteadOfResuming(GuardedMaster master) {
        guardArmed = false;
        LOG.log(
                Level.WARNING,
                "killing mfsmaster instead of resuming it, because its clients may have lost their connections;"
                        + " a takeover will recover them");
        killAndClose(master);
    }

    public Optional<GuardedMaster> armedProcess() {
        return guardArmed ? process : Optional.empty();
    }

    /** Applies a lease renewal and passes it to the guard. A renewal never moves the expiry to an earlier time. */
    public void extendLease(long untilNanos) {
        updateLease(old -> Math.max(old, untilNanos));
        armedProcess().ifPresent(master -> master.extend(untilNanos));
    }

    /**
     * Moves the lease expiry to an earlier time. Posts the result as soon as the new expiry is enforced or the process
     * has stopped.
     */
    public void shortenLease(long epoch, long serial, long untilNanos) {
        updateLease(_ -> untilNanos);
        CompletableFuture<Void> enforced =
                process.map(master -> master.shorten(untilNanos)).orElseGet(() -> lastStop);
        var _ = enforced.thenRun(() -> events.post(new Event.LeaseShortened(epoch, serial)));
    }

    /** Kills a hung mfsmaster. Its exit is reported to the core like any other. */
    public void killHungMaster(String reason) {
        LOG.log(Level.ERROR, "killing mfsmaster because it is hung: {0}", reason);
        process.ifPresent(MasterLease::killAndClose);
    }

    /** The guard may hang, and would then ignore its command "kill". close() ends it in either case. */
    private static void killAndClose(GuardedMaster master) {
        if (!Workers.startWhenPossible("kill-mfsmaster", master::close)) {
            master.kill();
        }
    }

    /** Makes the serving mfsmaster crash, to test the failover. Returns false if none is serving. */
    public boolean crashMaster() {
        return armedProcess().map(GuardedMaster::crash).orElse(false);
    }

    /** Ends the leadership, and immediately kills the serving mfsmaster and removes the virtual IP. */
    public void killNow() {
        lease.set(Optional.empty());
        leaseChanged.offer(true);
        Optional<GuardedMaster> master = process;
        forgetProcess();
        master.ifPresent(this::kill);
    }

    void kill(GuardedMaster master) {
        lastStop = master.stopped();
        master.kill();
    }

    /** Forgets the mfsmaster process and stops announcing the virtual IP, because this node is no longer the leader. */
    public void forgetProcess() {
        guardArmed = false;
        process = Optional.empty();
        announcements.stopAnnouncing();
    }

    /**
     * Runs a task as soon as the most recently killed mfsmaster can no longer reply to clients. This is usually
     * immediate, but a guard that is blocked in the kernel has not read the kill command yet. The task never runs if
     * the guard never confirms the kill.
     */
    public void runWhenStopped(Runnable task) {
        var _ = lastStop.thenRun(task);
    }

    /** Returns why this node's serving mfsmaster terminated, if it did so within the last day and was not killed. */
    public Optional<Problem> recentTermination() {
        return termination
                .filter(last -> BootClock.nanos() - last.atNanos() < TERMINATION_REPORT_PERIOD.toNanos())
                .map(last ->
                        ProblemId.MASTER_TERMINATED.local(last.message(), "see `journalctl -u mfsha` on that node"));
    }
}
