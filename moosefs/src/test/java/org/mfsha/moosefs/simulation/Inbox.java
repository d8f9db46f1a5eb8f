package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;

import java.util.Optional;
import org.mfsha.moosefs.wire.Packet;

/**
 * A name that one mount creates whenever it is missing, and that another mount removes. A third process on that mount
 * calls {@code stat}, whose lookup the kernel sends even while a removal waits for its reply. It sometimes opens the
 * file as well, which only libmfsio can do at that time. There are no reply records, so the proxy must pass
 * every request on, as plain MooseFS would execute it.
 */
final class Inbox {
    static final String NAME = "n";

    private final Simulation simulation;
    private final Events events;
    private final Mount producer;
    private final Mount consumer;
    private final long thinkTime;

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
        consumer.callInAnyThread(Wire.UNLINK, name().root(), reply -> {
            simulation.count("removals");
            simulation.ledger.require(
                    reply.filter(found -> Wire.status(found) == Wire.EIO).isEmpty(),
                    Invariant.NO_ERROR,
                    0,
                    () -> consumer + " gets EIO for a removal without a reply record");
            later(consumer, this::consume);
        });
    }
}
