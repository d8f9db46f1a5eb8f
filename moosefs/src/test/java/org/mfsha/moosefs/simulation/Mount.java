package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.mfsha.moosefs.wire.Packet;

/**
 * The connection of an mfsmount to its master: it reconnects, and each thread resends its request (mastercomm.c).
 *
 * <p>Together with {@link OpenFile} and {@link WriteWorker}, this models mfsmount 3.0.117 and 4.59.2 with the default
 * options. The real one differs as follows:
 *
 * <ul>
 *   <li>It closes and reopens files, and the master decides whether it keeps its pages (datacachemgr.c). It also sends
 *       a list of its open files once a minute.
 *   <li>It caches attributes, names, and the first chunk's location from a lookup (dirattrcache.c, fdcache.c).
 *   <li>It has up to 64 blocks of a write in transit, where the model has one. It writes at most 16 chunks of a file at
 *       once, ends writes sooner with more than 150 workers, and blocks when its write cache is full.
 *   <li>With {@code mfsfsyncmintime}, a failed write keeps its lock after {@code close}, and asks for the chunk again
 *       with CONTINUEOP. With {@code mfstimeout}, it abandons requests. Only unit tests cover these.
 *   <li>It can truncate a file with OPEN, for {@code O_TRUNC}. The master notifies no other mount of that.
 *   <li>A program can close a file after an error, and continue with a new descriptor.
 * </ul>
 */
final class Mount {
    /** The default of mfsioretries. */
    static final int MAX_RETRIES = 30;

    static final long INVALIDATION_LAG = 40 * MILLI;

    /** The position of the chunk's version in a notification. The proxy sends 0. */
    private static final int VERSION_OFFSET = 20;

    private static final class Call {
        final Packet request;
        final int inode;
        final Consumer<Optional<Packet>> caller;
        int attempt;
        boolean sent;

        Call(Packet request, int inode, Consumer<Optional<Packet>> caller) {
            this.request = request;
            this.inode = inode;
            this.caller = caller;
        }
    }

    final long session;
    final boolean root;
    final Map<Integer, OpenFile> files = new TreeMap<>();
    final List<Runnable> onReconnection = new ArrayList<>();
    long registeredAt;
    long lostMasterAt;

    /** Whether mfsmaster refuses the next reconnection, so that the mount registers anew with its session. */
    boolean mustRegister;

    private final Simulation simulation;
    private final Events events;
    private final Map<Integer, Call> calls = new TreeMap<>();
    private Optional<Connection> connection = Optional.empty();
    private boolean registered;
    private boolean dead;
    private long cutOffUntil;
    private long invalidatingUntil;

    Mount(Simulation simulation, long session) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.session = session;
        this.root = events.percent(50);
    }

    /** Returns how long a thread sleeps after its n-th failure, counted from 1. */
    static long backoff(int failures) {
        return MILLI + (failures < 30 ? (failures - 1) * 300L * MILLI : 10 * SECOND);
    }

    /** Runs the action in a thread of this mount after the delay. */
    void after(long delay, Runnable action) {
        events.after(delay, () -> {
            if (!dead) {
                action.run();
            }
        });
    }

    void sleep(long delay, Runnable action) {
        after(delay + events.between(0, simulation.settings.oversleep()), action);
    }

    boolean hasOpen(int inode) {
        return files.containsKey(inode);
    }

    boolean isRepairing(int inode) {
        return calls.values().stream().anyMatch(call -> call.request.type() == Wire.REPAIR && call.inode == inode);
    }

    /** Returns whether each of the ten threads of libfuse waits for a reservation or a truncation. */
    boolean isBlocked() {
        return calls.values().stream()
                        .filter(call -> call.request.type() == Wire.TRUNCATE)
                        .count()
                >= 10;
    }

    boolean isDead() {
        return dead;
    }

    boolean isConnected() {
        return registered
                && connection.filter(open -> open.master.acceptsRequests()).isPresent();
    }

    void die() {
        events.trace(0, () -> this + " dies");
        dead = true;
    }

    /** Keeps the mount from reaching the next master. It still reaches the chunkservers. */
    void cutOff(long duration) {
        events.trace(0, () -> this + " is cut off for " + duration / MILLI + " ms");
        cutOffUntil = Math.max(cutOffUntil, events.now() + duration);
        simulation.during(duration, () -> {});
    }

    /** Sends a request until it is answered, which is fs_sendandreceive. The result is empty if the mount gives up. */
    void call(int type, int inode, Wire fields, Consumer<Optional<Packet>> caller) {
        call(1, type, inode, fields, caller);
    }

    /** Sends a request for a name. The kernel passes each request to another of the ten threads. */
    void callInAnyThread(int type, Wire fields, Consumer<Optional<Packet>> caller) {
        call(1 + events.below(10), type, 0, fields, caller);
    }

    /** Sends a request in the first idle thread from the given one on. */
    void call(int firstId, int type, int inode, Wire fields, Consumer<Optional<Packet>> caller) {
        int id = firstId;
        while (calls.containsKey(id)) {
            id++;
        }
        var call = new Call(fields.packet(type, id), inode, caller);
        calls.put(id, call);
        attempt(call);
    }

    private void attempt(Call call) {
        if (++call.attempt > MAX_RETRIES) {
            calls.remove(Wire.id(call.request));
            if (wasCutOff()) {
                simulation.ledger.expectErrors();
            }
            call.caller.accept(Optional.empty());
        } else if (registered) {
            call.sent = true;
            events.trace(call.inode, () -> this + " sends " + call.request.type() + ", attempt " + call.attempt);
            connection.orElseThrow().request(call.request);
        } else if (connection.isPresent()) {
            call.attempt--; // The thread waits for fdlock while the mount registers.
            after(MILLI, () -> attempt(call));
        } else {
            sleep(backoff(call.attempt), () -> attempt(call));
        }
    }

    /** The mount notices the end of a connection through a reset, or after 10 s of silence. */
    void masterStopped(Master master, boolean reset) {
        connection.filter(open -> open.master.equals(master)).ifPresent(open -> {
            lostMasterAt = registered ? events.now() : lostMasterAt;
            after(reset && !isCutOff() ? simulation.latency() : 10 * SECOND, () -> disconnected(open));
        });
    }

    /** The new leader resets the connections to the virtual IP. That can reach a mount whose reconnection fails. */
    void masterStarted() {
        long delay = isCutOff() && events.percent(30) ? cutOffUntil - events.now() : 0;
        connection.ifPresent(open -> after(delay + simulation.latency(), () -> disconnected(open)));
    }

    long remainingCut() {
        return Math.max(0, cutOffUntil - events.now());
    }

    boolean wasCutOff() {
        return cutOffUntil > 0;
    }

    private boolean isCutOff() {
        return events.now() < cutOffUntil;
    }

    void disconnected(Connection closed) {
        if (dead || !connection.equals(Optional.of(closed))) {
            return;
        }
        connection = Optional.empty();
        registered = false;
        files.values().forEach(OpenFile::forgetLocations);
        for (Call call : calls.values()) {
            if (call.sent) {
                call.sent = false;
                sleep(backoff(call.attempt), () -> attempt(call));
            }
        }
        connect();
    }

    void connect() {
        if (isCutOff() || !simulation.master().acceptsRequests()) {
            sleep(2 * SECOND, this::connect);
            return;
        }
        var opened = new Connection(simulation, this, simulation.master());
        connection = Optional.of(opened);
        opened.request(new Wire()
                .zeros(64)
                .u8(Wire.RECONNECT)
                .u32(session)
                .u32(Wire.version(simulation.settings.major()))
                .u64(1)
                .packet(Wire.REGISTER));
    }

    void receive(Connection from, Packet packet) {
        if (dead || !connection.equals(Optional.of(from))) {
            return;
        }
        if (packet.type() == Wire.REGISTER + 1) {
            events.trace(0, () -> this + " is connected" + (from.isProxied() ? " to the proxy" : ""));
            registered = true;
            mustRegister = false;
            registeredAt = events.now();
            simulation.ledger.reconnected(this, from);
            onReconnection.forEach(Runnable::run);
        } else if (packet.type() == Wire.CHUNK_HAS_CHANGED || packet.type() == Wire.FLENG_HAS_CHANGED) {
            queueNotification(packet);
        } else {
            Optional<Call> call = Optional.ofNullable(calls.remove(Wire.id(packet)))
                    .filter(found -> found.sent && found.request.type() + 1 == packet.type());
            simulation.ledger.require(
                    call.isPresent(), Invariant.ONE_REPLY, 0, () -> this + " got an unexpected reply " + packet.type());
            if (Wire.status(packet) != Wire.OK) {
                events.trace(call.orElseThrow().inode, () -> this + " gets status " + Wire.status(packet));
            }
            call.orElseThrow().caller.accept(Optional.of(packet));
        }
    }

    /** Keeps the thread that applies notifications busy, as a page does that the kernel is reading. */
    void stallNotifications(long duration) {
        events.trace(0, () -> this + " applies no notifications for " + duration / MILLI + " ms");
        invalidatingUntil = Math.max(invalidatingUntil, events.now() + duration);
        simulation.during(duration + 10 * SECOND, () -> {});
    }

    /** A separate thread applies notifications in their order. The proxy's take longest, as they cover whole chunks. */
    private void queueNotification(Packet packet) {
        ByteBuffer in = Wire.fields(packet);
        Runnable apply =
                () -> Optional.ofNullable(files.get(in.getInt())).ifPresent(file -> file.notified(packet.type(), in));
        if (simulation.hasLateMounts && packet.type() == Wire.CHUNK_HAS_CHANGED && in.getInt(VERSION_OFFSET) == 0) {
            invalidatingUntil = Math.max(invalidatingUntil, events.now() + events.between(0, INVALIDATION_LAG));
        }
        if (invalidatingUntil >= events.now()) {
            after(invalidatingUntil - events.now(), apply);
        } else {
            apply.run();
        }
    }

    List<String> unanswered() {
        return calls.values().stream()
                .map(call -> this + " awaits reply " + call.request.type() + " to " + Wire.id(call.request)
                        + " for inode " + call.inode)
                .toList();
    }

    @Override
    public String toString() {
        return "mount " + session;
    }
}
