package org.mfsha.agent.takeover;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.standby.Standby;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogFollower;
import org.mfsha.moosefs.files.Journal;
import org.mfsha.moosefs.takeover.InheritedState;
import org.mfsha.moosefs.takeover.TakeoverLines;

/** The last part of a takeover: from an epoch that a majority accepted to a master that listens. */
public final class Takeover {
    private static final Logger LOG = System.getLogger(Takeover.class.getName());
    private static final long MILLIS = 1_000;
    private static final Duration LISTEN_POLL_INTERVAL = Duration.ofMillis(10);
    private static final Duration ADDRESS_LIMIT = Duration.ofSeconds(1);

    private final SharedAddress address;
    private final Duration startLimit;
    private final boolean afterRelief;

    /**
     * @param address the shared address
     * @param startLimit how long mfsmaster may take from the open gate until it listens
     * @param afterRelief whether a {@link Adoption} gave the standby all that the last master had
     */
    public Takeover(SharedAddress address, Duration startLimit, boolean afterRelief) {
        this.address = address;
        this.startLimit = startLimit;
        this.afterRelief = afterRelief;
    }

    /**
     * What serving begins with.
     *
     * @param journal this node's own copy of the changes, empty yet
     * @param inherited the activity of the previous master's clients
     */
    public record Started(Journal journal, InheritedState inherited) {}

    /** The right to serve, which is renewed while a takeover goes on. */
    public interface Lease {
        /** Until when this node may serve, on the boot clock. */
        long latestNanos();

        /** The dead-man's switch watches from now on: renewals go to it directly. */
        void armed();
    }

    /**
     * Makes a standby the serving master.
     *
     * @param lineage ends with the epoch to serve in
     * @param lease gives the latest lease, and hears when the dead-man's switch has been told one
     * @param journalFile where this node will keep its own copy of the changes it makes
     * @param proxied whether the recovery proxy intercepts the clients' connections
     * @param phases gets a lap for every step
     * @return what serving begins with
     * @throws IOException when any step failed and nothing was served; the caller must give the epoch back
     */
    public Started run(Standby standby, Lineage lineage, Lease lease, Path journalFile, boolean proxied, Phases phases)
            throws IOException, InterruptedException {
        EpochRecord epoch = lineage.last().orElseThrow();
        // Its number may be a second one, which it was given before it could serve: then its record has no version.
        long first = lineage.firstVersionOf(epoch.epoch());
        if (standby.nextVersion() < first) {
            throw new IOException("this standby ends at version " + standby.nextVersion() + ", but was elected with "
                    + first + ": it was replaced meanwhile");
        }
        Optional<String> inUse = address.portsInUse();
        if (inUse.isPresent()) {
            // With the address here, whoever listens would be taken for the master until ours fails to listen.
            throw new IOException(inUse.get());
        }
        if (lease.latestNanos() <= BootClock.nanos()) {
            // Another node may lead by now, and would have to be told that nothing was served in this epoch.
            throw new IOException("the lease was over before anything was done for epoch " + epoch.epoch());
        }
        // The epoch's number goes to disk before anything is served in it: a leader whose data is of an older epoch
        // can then be believed that it never served.
        standby.enter(lineage);
        phases.lap("enter-epoch");

        standby.master().serve(lease.latestNanos());
        lease.armed();
        standby.master().awaitAddress(ADDRESS_LIMIT);
        phases.lap("take-address");

        boolean endMayBeMissing =
                !afterRelief && !lineage.beginning().orElseThrow().reason().leavesNothingBehind();
        TakeoverLines.Plan plan =
                standby.appendTakeoverLines(System.currentTimeMillis() / MILLIS, endMayBeMissing, proxied);
        // Whatever can fail comes before the gate: what is served can only be salvaged, not taken back.
        Journal journal = Journal.open(journalFile, standby.nextVersion());
        phases.lap("append-takeover-lines");

        boolean listens = false;
        try {
            standby.openGate();
            awaitListeningOrServed(standby);
            listens = true;
        } finally {
            if (!listens) {
                journal.close();
            }
        }
        phases.lap("open-gate-to-listening");

        letClientsIn();
        address.announce();
        phases.lap("announce");
        return new Started(journal, plan.inherited());
    }

    /** Those who were held while an old master was relieved. From here on nothing is a reason to give the epoch back. */
    private void letClientsIn() {
        try {
            address.releaseEverything();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "clients get in when what holds them ends by itself", e);
        }
    }

    /** An mfsmaster that has written to its changelog may have acknowledged that, even if it died before it was seen listening. */
    private void awaitListeningOrServed(Standby standby) throws IOException, InterruptedException {
        try {
            awaitListening(standby);
        } catch (IOException e) {
            if (!hasWrittenChanges(standby, e)) {
                throw e;
            }
            LOG.log(Level.WARNING, "mfsmaster has written changes, so its epoch is kept: {0}", e.getMessage());
        }
    }

    private static boolean hasWrittenChanges(Standby standby, IOException failure) {
        try (var changes = ChangelogFollower.from(standby.image().directory(), standby.nextVersion())) {
            return !changes.next().isEmpty();
        } catch (IOException unreadable) {
            failure.addSuppressed(unreadable);
            return false;
        }
    }

    /** The log line only shortens the wait. The client port is the last one that mfsmaster opens (init.h, 3.0.117 to 4.59.2). */
    private void awaitListening(Standby standby) throws IOException, InterruptedException {
        long deadline = BootClock.nanos() + startLimit.toNanos();
        while (!standby.master().awaitInitialized(LISTEN_POLL_INTERVAL) && !isListening(standby)) {
            if (BootClock.nanos() - deadline >= 0) {
                throw new IOException("mfsmaster does not listen within " + startLimit.toMillis() + " ms");
            }
        }
    }

    /** An IOException would report that nothing was served, which is not known if this fails. */
    private boolean isListening(Standby standby) {
        try {
            return address.isListening(standby.pid());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot determine whether mfsmaster listens", e);
        }
    }
}
