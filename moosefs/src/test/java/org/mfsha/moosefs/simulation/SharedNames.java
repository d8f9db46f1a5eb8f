package org.mfsha.moosefs.simulation;

import static java.util.Objects.requireNonNull;
import static org.mfsha.moosefs.simulation.Events.MILLI;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * A directory in which all mounts change names, with the interposer's reply records. Each mount competes for a
 * {@code mkdir} lock, creates and removes a name that all of them share, runs a job with names of its own, and calls
 * {@code stat}. As with a kernel, a lookup precedes each change. Each result is compared with the executions of its
 * request that have survived.
 */
final class SharedNames {
    private static final int DIRECTORY = 7;
    private static final char LOCK = 'L';
    private static final char SHARED = 'S';
    private static final char NO_NAME = 0;

    /** With few threads, equal requests often have the same message id. */
    private static final int THREADS = 3;

    private record Sender(long session, int thread) {}

    /** One system call. Compared by identity. */
    static final class Call {
        private final Mount mount;
        private final char removes;
        private final char creates;

        /**
         * Whether a takeover during the call could not distinguish it from a new one. Another mount had undone
         * this mount's last change of the name, or this mount had just returned late.
         */
        private boolean ambiguous;

        /** Whether it has reached a later leader that had no records. */
        private boolean unprotected;

        private Call(Mount mount, char removes, char creates) {
            this.mount = mount;
            this.removes = removes;
            this.creates = creates;
        }

        private char name() {
            return removes == NO_NAME ? creates : removes;
        }

        @Override
        public String toString() {
            return "the " + (removes == NO_NAME ? "creation" : "removal") + " of " + name() + " by " + mount;
        }
    }

    private final Simulation simulation;
    private final Events events;
    private final long thinkTime;
    private final Set<Call> calls = new HashSet<>();
    private final Set<Mount> holders = new HashSet<>();

    /** The version of the last record of each thread, as the serving master's interposer knows it. */
    private final Map<Sender, Long> lastRecords = new HashMap<>();

    private ReplyRecords records = new ReplyRecords();
    private boolean recordsLost;
    private boolean lockExempt;

    SharedNames(Simulation simulation) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.thinkTime = events.oneOf(10 * MILLI, 60 * MILLI, 400 * MILLI);
        for (Mount mount : simulation.mounts) {
            mount.after(3 * Events.SECOND / 2, () -> {
                lock(mount);
                toggle(mount);
                work(mount);
                stat(mount);
            });
        }
    }

    private void later(Mount mount, Consumer<Mount> step) {
        if (!simulation.hasWorkloadEnded()) {
            mount.after(events.between(0, simulation.isCalm() ? Events.SECOND : thinkTime), () -> step.accept(mount));
        }
    }

    private void lock(Mount mount) {
        change(new Call(mount, NO_NAME, LOCK), acquired -> {
            boolean exclusive = !acquired || holders.isEmpty() || lockExempt;
            require(exclusive, Invariant.ONE_LOCK_HOLDER, mount + " gets the lock of " + holders);
            if (acquired) {
                holders.add(mount);
            }
            later(mount, acquired ? this::unlock : this::lock);
        });
    }

    private void unlock(Mount mount) {
        holders.remove(mount);
        change(new Call(mount, LOCK, NO_NAME), _ -> later(mount, this::lock));
    }

    /** Some mounts only create the name and others only remove it, so each repeats its own last request. */
    private void toggle(Mount mount) {
        Call call = mount.session % 2 == 0 ? new Call(mount, SHARED, NO_NAME) : new Call(mount, NO_NAME, SHARED);
        change(call, _ -> later(mount, this::toggle));
    }

    private void work(Mount mount) {
        char first = (char) ('a' + mount.session);
        char second = (char) ('m' + mount.session);
        Runnable remove = () -> change(new Call(mount, second, NO_NAME), _ -> later(mount, this::work));
        change(new Call(mount, NO_NAME, first), _ -> change(new Call(mount, first, second), _ -> remove.run()));
    }

    private void stat(Mount mount) {
        lookUp(mount, events.percent(50) ? LOCK : SHARED, _ -> later(mount, this::stat));
    }

    private static Wire withName(Wire fields, char name) {
        return name == NO_NAME ? fields : fields.u32(DIRECTORY).u8(1).u8(name);
    }

    private void send(Mount mount, int type, Wire fields, Consumer<Integer> status) {
        // A process whose mount gives up ends.
        mount.call(
                1 + events.below(THREADS),
                type,
                0,
                fields.root(),
                reply -> reply.map(Wire::status).ifPresent(status));
    }

    private void lookUp(Mount mount, char name, Consumer<Boolean> exists) {
        send(mount, Wire.LOOKUP, withName(new Wire(), name), status -> exists.accept(status == Wire.OK));
    }

    private void change(Call call, Consumer<Boolean> succeeded) {
        lookUp(call.mount, call.name(), exists -> {
            if (exists == (call.removes == NO_NAME)) {
                succeeded.accept(false);
                return;
            }
            int type = call.removes == NO_NAME ? Wire.MKDIR : call.creates == NO_NAME ? Wire.UNLINK : Wire.RENAME;
            calls.add(call);
            Master first = simulation.master();
            send(call.mount, type, withName(withName(new Wire(), call.removes), call.creates), status -> {
                calls.remove(call);
                check(call, status, first);
                succeeded.accept(status == Wire.OK);
            });
        });
    }

    private void check(Call call, int status, Master first) {
        int executions = simulation.master().metadata.executions.getOrDefault(call, 0);
        String result = call + " gets status " + status + " after " + executions + " executions";
        events.trace(0, () -> result);
        require(status != Wire.OK || executions > 0, Invariant.NO_FALSE_SUCCESS, result);
        boolean exact = status == Wire.OK ? executions == 1 : executions == 0 && status != Wire.EIO;
        require(exact || call.ambiguous || call.unprotected, Invariant.ORIGINAL_RESULT, result);
        if (!first.equals(simulation.master())) {
            String cause = call.unprotected ? "unprotected" : "ambiguous";
            simulation.count("resent changes, " + (exact ? "exact" : cause));
        }
    }

    private void require(boolean condition, Invariant invariant, String detail) {
        simulation.ledger.require(condition, invariant, 0, () -> detail);
    }

    /** Returns the records of the node that takes over. Sometimes its agent has just restarted, and has none. */
    Map<Long, ReplyRecord> recordsAtTakeover() {
        lastRecords.clear();
        if (events.percent(5)) {
            records = new ReplyRecords();
            recordsLost = true;
        }
        recordsLost |= !simulation.settings.synchronous();
        lockExempt |= !simulation.settings.synchronous();
        return records.snapshot();
    }

    /** Marks the calls to which one of the exceptions in docs/internals/rare-cases.md applies. */
    void masterStarted(Metadata metadata) {
        for (Call call : calls) {
            call.unprotected |= recordsLost;
            call.ambiguous |= simulation.hadJustReturned(call.mount);
            call.ambiguous |= metadata.lastChangers.getOrDefault(call.name(), call.mount.session) != call.mount.session;
        }
    }

    /** Executes a request in the master, and returns the reply. */
    Packet execute(Master master, Connection connection, Packet request) {
        ByteBuffer in = Wire.fields(request);
        char name = (char) in.get(in.position() + 5);
        var sender = new Sender(connection.mount.session, Wire.id(request));
        boolean exists = master.metadata.names.contains(name);
        Optional<Call> call = calls.stream()
                .filter(open -> request.type() != Wire.LOOKUP && open.mount.equals(connection.mount))
                .filter(open -> open.name() == name)
                .findAny();
        int status = exists == (request.type() != Wire.MKDIR) ? Wire.OK : exists ? Wire.EEXIST : Wire.ENOENT;
        Packet reply = new Wire().u8(status).packet(request.type() + 1, sender.thread);
        if (call.isPresent() && status == Wire.OK) {
            log(master, call.get());
            long version = master.changelog.size();
            int checksum = master.changelog.getLast().text().hashCode();
            // A record arrives even if its entry does not.
            records.add(new ReplyRecord(version, sender.session, checksum, sender.thread, Optional.of(reply)));
            lastRecords.put(sender, version);
        } else if (lastRecords.containsKey(sender)) {
            long version = requireNonNull(lastRecords.remove(sender));
            if (events.percent(60)) { // Nothing waits for a receipt, so it can be lost.
                records.add(new ReplyRecord(version, sender.session, 0, 0, Optional.empty()));
            }
        }
        return reply;
    }

    private void log(Master master, Call call) {
        boolean repeated = call.removes != NO_NAME && master.metadata.executions.containsKey(call);
        require(!repeated || call.unprotected, Invariant.NO_REPEATED_REMOVAL, call + " is executed again");
        lockExempt |= repeated && call.unprotected;
        String source = DIRECTORY + "," + call.removes;
        String target = DIRECTORY + "," + call.creates;
        String operation = call.removes == NO_NAME
                ? "CREATE(" + target + ",2,493,0,0,0,0)"
                : call.creates == NO_NAME ? "UNLINK(" + source + ")" : "MOVE(" + source + "," + target + ",0)";
        events.trace(0, () -> "mfsmaster executes " + call);
        master.log(0, operation + ":" + simulation.newInode(), state -> {
            state.names.remove(call.removes);
            state.names.add(call.creates);
            state.lastChangers.put(call.name(), call.mount.session);
            state.executions.merge(call, 1, Integer::sum);
        });
    }
}
