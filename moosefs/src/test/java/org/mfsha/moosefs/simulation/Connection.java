package org.mfsha.moosefs.simulation;

import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.wire.Packet;

/** A mount's connection to mfsmaster, either direct or through the proxy. */
final class Connection implements Client.Endpoint {
    /** The proxy's handlers for a lent connection. */
    record Loan(Consumer<Packet> requests, Consumer<Packet> replies, Runnable end) {}

    final Mount mount;
    final Master master;

    private final Simulation simulation;
    private final Events.Channel fromMount;
    private final Events.Channel toMount;
    private final Events.Channel toMaster;
    private final Events.Channel fromMaster;
    private Optional<Loan> loan = Optional.empty();

    Connection(Simulation simulation, Mount mount, Master master) {
        this.simulation = simulation;
        this.mount = mount;
        this.master = master;
        Events events = simulation.events;
        fromMount = events.new Channel(simulation::latency);
        toMount = events.new Channel(() -> master.replyDelay() + simulation.latency());
        toMaster = events.new Channel(master::requestDelay);
        fromMaster = events.new Channel(() -> 0);
    }

    void lend(Loan handlers) {
        loan = Optional.of(handlers);
    }

    /** Keeps the messages that are still under way from the proxy. */
    void close() {
        loan = Optional.of(new Loan(_ -> {}, _ -> {}, () -> {}));
    }

    boolean isProxied() {
        return loan.isPresent();
    }

    void request(Packet packet) {
        fromMount.send(() -> {
            if (master.acceptsRequests()) {
                loan.map(Loan::requests).orElse(this::toMaster).accept(packet);
            }
        });
    }

    void reply(Packet packet) {
        fromMaster.send(() -> {
            if (master.isAlive()) {
                loan.map(Loan::replies).orElse(this::toClient).accept(packet);
                if (packet.type() == Wire.REGISTER + 1) {
                    simulation.leader().ifPresent(leader -> leader.borrow(this));
                }
            }
        });
    }

    @Override
    public void toMaster(Packet packet) {
        simulation.events.sent(mount, " sends ", packet);
        if (packet.type() == Wire.WRITE_CHUNK
                && isProxied()
                && simulation.startsBackupOf(Wire.fields(packet).getInt())) {
            toMaster.hold(20 * Events.MILLI);
        }
        toMaster.send(() -> {
            if (master.isAlive()) {
                master.receive(this, packet);
            }
        });
    }

    @Override
    public void toClient(Packet packet) {
        simulation.events.sent(mount, " receives ", packet);
        toMount.send(() -> {
            if (master.isAlive()) {
                mount.receive(this, packet);
            }
        });
    }

    @Override
    public void handOver() {
        simulation.events.trace(0, () -> "the proxy hands over " + mount);
        loan.ifPresent(ended -> ended.end.run());
        loan = Optional.empty();
    }
}
