package org.mfsha.agent.takeover;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.master.ForeignMaster;
import org.mfsha.agent.standby.ChangeStream;
import org.mfsha.agent.standby.Standby;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Firewall;

/**
 * What comes before a {@link Takeover} where an mfsmaster that mfsha did not start serves on this host: it is ended, and
 * its clients notice no more than a pause.
 *
 * <p>Until it is killed everything can be taken back, and nothing that outlives this agent was done: what holds the
 * clients ends by itself, the address stays, the epoch is not on the standby's data yet. From then on its own directory is
 * what this node would begin again from.
 */
public final class Adoption {
    private static final Logger LOG = System.getLogger(Adoption.class.getName());
    private static final Duration DRAIN_LIMIT = Duration.ofMillis(1_500);
    /** The kernel frees the memory of a large process for seconds; less than a takeover may take. */
    private static final Duration END_LIMIT = Duration.ofSeconds(20);

    private final ForeignMaster master;
    private final Changes changes;
    private final SharedAddress address;
    private final KnownConnections known;

    /** What the old master tells the standby of its changes. */
    public interface Changes extends AutoCloseable {
        /** Waits until it has nothing more to tell; see {@link ChangeStream#drain}. */
        long drain(long deadlineNanos) throws IOException, InterruptedException;

        /** Nothing reaches the standby after this has returned. */
        @Override
        void close();
    }

    /**
     * @param master the old master; it may have ended
     * @param changes closed when it has
     */
    public Adoption(ForeignMaster master, Changes changes, SharedAddress address, KnownConnections known) {
        this.master = master;
        this.changes = changes;
        this.address = address;
        this.known = known;
    }

    /**
     * Ends the old master, or finds that it has ended by itself, and gives the standby all it had.
     *
     * @param epoch in which the standby will serve
     * @param lease until when this node may serve, on the boot clock; renewed meanwhile
     * @param phases gets a lap for every step
     * @throws IOException when this cannot be done; the old master serves on as if nothing had happened if it is alive
     */
    public void run(Standby standby, long epoch, LongSupplier lease, Phases phases)
            throws IOException, InterruptedException {
        boolean complete = master.isAlive() && end(standby, epoch, lease, phases);
        // From here on nobody serves: what can be done without must not keep the new master from it.
        tried("hold clients until the new mfsmaster listens", address::holdForSuccessor);
        changes.close();
        if (!complete || !portsAreFree()) {
            master.awaitEnd(END_LIMIT);
            Salvage.tail(master.directory(), standby::nextVersion, standby::append);
            standby.flush();
        }
        phases.lap("clear-the-place");
    }

    /**
     * Ends the old master.
     *
     * @return whether nobody can have been told of a change that the standby lacks
     */
    private boolean end(Standby standby, long epoch, LongSupplier lease, Phases phases)
            throws IOException, InterruptedException {
        master.aim();
        long heldUntil = BootClock.nanos() + Firewall.LONGEST_HOLD.toNanos();
        boolean killed = false;
        try {
            address.holdEverything();
            phases.lap("hold-clients");
            long deadline = BootClock.nanos() + DRAIN_LIMIT.toNanos();
            changes.drain(deadline);
            standby.secure();
            changes.drain(deadline); // What it did meanwhile without being asked, before other metaloggers know more.
            phases.lap("collect-last-changes");
            requireTime(heldUntil, "this agent was stopped while it held the clients");
            requireTime(lease.getAsLong(), "this node does not lead any more");
            known.replace(epoch, address.cut(), Duration.ZERO);
            master.kill();
            killed = true;
        } finally {
            if (!killed) { // If that fails, the hold ends by itself.
                tried("let clients in again", address::releaseEverything);
            }
        }
        boolean heldAllTheTime = BootClock.nanos() < heldUntil;
        phases.lap("end-old-master");
        LOG.log(Level.INFO, "mfsmaster {0} is relieved", master.pid());
        // Waiting for a process keeps a virtual thread's carrier busy.
        Thread.ofPlatform().daemon().name("old-master").start(this::seeItsEnd);
        return heldAllTheTime;
    }

    private boolean portsAreFree() {
        try {
            return address.freePorts();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "waiting for the old mfsmaster to give its ports back: {0}", e.getMessage());
            return false;
        }
    }

    private static void tried(String what, RetryUntilDone.Attempt attempt) {
        try {
            attempt.run();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not " + what, e);
        }
    }

    private void seeItsEnd() {
        try {
            master.awaitEnd(END_LIMIT);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "killed, and still there: {0}", e.getMessage());
        }
    }

    private static void requireTime(long untilNanos, String why) throws IOException {
        if (BootClock.nanos() >= untilNanos) {
            throw new IOException(why);
        }
    }
}
