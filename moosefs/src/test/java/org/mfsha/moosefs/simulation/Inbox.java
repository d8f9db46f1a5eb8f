package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;

import java.util.Optional;
import org.mfsha.moosefs.wire.Packet;

/**
 * A name that one mount creates whenever it is missing, and that another mount removes. A third process on that mount
 * calls {@code stat}, whose lookup the kernel sends even while a removal waits for its reply. It sometimes opens the
 * file as well, which only libmfsio can do at that time. There are no reply records, as after a leader of 0.5.0.
 */
final class Inbox {
    static final String NAME = "n";

    private final Simulation simulation;
    private final Events events;
    private final Mount producer;
    private final Mount consumer;
    private final long thinkTime;

    /** The file that the consumer's current request has removed; 0 if no master has executed it. */
    private int removed;

    private long snapshotsAtRemoval;

    Inbox(Simulation simulation, Mount producer, Mount consumer) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.producer = producer;
        this.consumer = consumer;
        this.thinkTime = events.oneOf(40 * MILLI, 300 * MILLI);
        producer.after(Events.SECOND, this::produce);
        consumer.after(Events.SECOND, this::consume);
        consumer.after(Events.SECOND, this::stat);
    }

    private static Wire name() {
        return new Wire().u32(1).u8(NAME.length()).u8(NAME.charAt(0));
    }

    private static boolean succeeded(Optional<Packet> reply) {
        return reply.filter(found -> Wire.status(found) == Wire.OK).isPresent();
    }

    private void later(Mount mount, Runnable step) {
        if (!simulation.hasWorkloadEnded()) {
            mount.after(events.between(0, simulation.isCalm() ? 6 * Events.SECOND : thinkTime), step);
        }
    }

    private void produce() {
        producer.callInAnyThread(Wire.CREATE, name().zeros(4).root(), _ -> later(producer, this::produce));
    }

    private void stat() {
        consumer.callInAnyThread(Wire.LOOKUP, name().root(), reply -> {
            if (succeeded(reply) && events.percent(30)) {
                var inode = new Wire().u32(Wire.fields(reply.orElseThrow()).getInt());
                consumer.callInAnyThread(Wire.OPEN, inode, _ -> later(consumer, this::stat));
            } else {
                later(consumer, this::stat);
            }
        });
    }

    private void consume() {
        consumer.callInAnyThread(Wire.LOOKUP, name().root(), reply -> {
            if (succeeded(reply)) {
                remove();
            } else {
                later(consumer, this::consume);
            }
        });
    }

    private void remove() {
        Master master = simulation.master();
        removed = 0;
        consumer.callInAnyThread(Wire.UNLINK, name().root(), reply -> {
            simulation.count("removals");
            simulation.ledger.require(
                    !master.equals(simulation.master())
                            || master.hasHeldReplies() // That extends the time for resends after the lookup.
                            || reply.filter(found -> Wire.status(found) == Wire.EIO)
                                    .isEmpty(),
                    Invariant.NO_ERROR,
                    0,
                    () -> consumer + " gets EIO for a removal that it has sent only once");
            later(consumer, this::consume);
        });
    }

    /** Checks a removal before the master executes it. */
    void removing(int inode) {
        // See docs/design/recovery.md. With asynchronous replication, the changelog may lack the removal.
        long snapshots = simulation.counters.getOrDefault("snapshots", 0L);
        boolean excused = !simulation.settings.synchronous() || snapshots > snapshotsAtRemoval;
        snapshotsAtRemoval = snapshots;
        simulation.ledger.require(
                removed == 0 || removed == inode || excused,
                Invariant.NO_REPEATED_REMOVAL,
                0,
                () -> "one request of " + consumer + " removes the inodes " + removed + " and " + inode);
        removed = inode;
        events.trace(0, () -> "mfsmaster removes inode " + inode);
    }
}
