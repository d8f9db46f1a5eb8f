package org.mfsha.moosefs.simulation;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.moosefs.recovery.Client;
import org.mfsha.moosefs.wire.Packet;

/** A mount's connection to mfsmaster, either direct or through the proxy. */
final class Connection implements Client.Endpoint {
    final Mount mount;
    final Master master;

    /** The ids of the requests that mfsmaster has executed, and whose replies the mount has yet to receive. */
    final Set<Integer> executed = new HashSet<>();

    private final Simulation simulation;
    private final Events.Channel fromMount;
    private final Events.Channel toMount;
    private final Events.Channel toMaster;
    private final Events.Channel fromMaster;
    private Optional<Consumer<Packet>> proxyRequests = Optional.empty();
    private Optional<Consumer<Packet>> proxyReplies = Optional.empty();
    private Runnable proxyClose = () -> {};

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

    void interpose(Consumer<Packet> requests, Consumer<Packet> replies, Runnable close) {
        proxyRequests = Optional.of(requests);
        proxyReplies = Optional.of(replies);
        proxyClose = close;
    }

    boolean isProxied() {
        return proxyRequests.isPresent();
    }

    void request(Packet packet) {
        fromMount.send(() -> {
            if (master.acceptsRequests()) {
                proxyRequests.orElse(this::toMaster).accept(packet);
            }
        });
    }

    void reply(Packet packet) {
        fromMaster.send(() -> {
            if (master.isAlive()) {
                proxyReplies.orElse(this::toClient).accept(packet);
            }
        });
    }

    @Override
    public void toMaster(Packet packet) {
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
        toMount.send(() -> {
            if (master.isAlive()) {
                mount.receive(this, packet);
            }
        });
    }

    @Override
    public void handOver() {
        simulation.events.trace(0, () -> "the proxy hands over " + mount);
        mount.handedOverAt = simulation.events.now();
        toMount.send(() -> {
            if (master.isAlive()) {
                simulation.ledger.require(
                        executed.isEmpty(),
                        Invariant.ONE_REPLY,
                        0,
                        () -> mount + " will resend the executed requests " + executed + ": " + mount.unanswered());
                mount.disconnected(this);
                fromMount.send(() -> {
                    proxyClose.run();
                    toMaster.send(() -> master.disconnect(this));
                });
            }
        });
    }
}
