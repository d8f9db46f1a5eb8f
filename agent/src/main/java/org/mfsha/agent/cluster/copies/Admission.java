package org.mfsha.agent.cluster.copies;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.CopyCheck.Outcome;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Lets a chunkserver register with this leader's mfsmaster when its suspect copies have been checked and repaired. One
 * that has kept running waits only for a round trip. Thread-safe.
 *
 * <p>A chunkserver that cannot be checked is admitted all the same, because its other chunks may have no further copy.
 */
public final class Admission {
    private static final Logger LOG = System.getLogger(Admission.class.getName());
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);
    private static final Duration HANDOFF_TIMEOUT = Duration.ofSeconds(5);

    /** The time for which the checks may fail without any progress, for example because of a firewall. */
    private static final Duration MAX_FAILURE_TIME = MooseConstants.SILENCE_TIMEOUT;

    /**
     * A chunkserver closes a silent connection after {@link #MAX_FAILURE_TIME} too, and opens another after its
     * MASTER_RECONNECTION_DELAY (masterconn.c, 4.59.2). Within this time, the new one continues the failed wait.
     */
    private static final Duration RECONNECTION_TIME = Duration.ofMinutes(1);

    /** Covers the scan of large disks, which a chunkserver needs after a power failure. */
    private static final Duration MAX_HOLD = Duration.ofHours(1);

    /** A chunkserver that has kept running answers within this time, unless its host is overloaded. */
    private static final Duration ANSWER_TIME = Duration.ofMillis(50);

    /** MAXCSCOUNT of mfsmaster. Any host can send registrations with further addresses. */
    private static final int MAX_CHUNKSERVERS = 10_000;

    /** ADMISSION_SLOTS of the interposer. A chunkserver whose ticket is dropped sends another after 10 s. */
    private static final int MAX_TICKETS = 256;

    /** A registration that waits, and the connection on which it has arrived. */
    private record Ticket(long number, long connection) {}

    /** A chunkserver, and the IP address from which a registration in its name has come. */
    private record Origin(String server, long address) {
        static Origin of(String server, long connection) {
            return new Origin(server, connection >>> Short.SIZE);
        }
    }

    /** A connection, and when it was admitted. */
    private record Admitted(long connection, long at) {}

    /** The leader's mfsmaster. */
    public interface Master {
        /** Lets mfsmaster read the registration with this ticket. */
        void admit(long ticket);

        /** Resets mfsmaster's end of a chunkserver's connection, and returns false if it has ended already. */
        boolean reset(long connection) throws IOException;

        /** Returns whether no other mfsmaster can be serving. */
        boolean hasLease();

        ChunkserverList chunkservers() throws IOException;
    }

    private final CopyVerifier verifier;
    private final SuspectCopies suspects;
    private final Master master;
    private final CountDownLatch closed;

    /** The chunkservers that were last admitted without a check, with the nanoseconds of {@link BootClock} then. */
    private final Map<String, Long> unchecked = new ConcurrentHashMap<>();

    /** The tickets in the name of each chunkserver, the oldest first. mfsmaster has not authenticated any of them. */
    @GuardedBy("this")
    private final Map<String, List<Ticket>> tickets = new HashMap<>();

    /** The connection on which each chunkserver was last admitted. */
    @GuardedBy("this")
    private final Map<Origin, Admitted> admitted = new HashMap<>();

    /** @param closed released when the node stops serving */
    public Admission(CopyVerifier verifier, Master master, CountDownLatch closed) {
        this.verifier = verifier;
        this.suspects = verifier.suspects();
        this.master = master;
        this.closed = closed;
    }

    /**
     * Handles a registration that the interposer holds. Does not block.
     *
     * @param connection 32 bits of the address from which it comes, and then 16 bits of the port
     */
    public synchronized void onHeld(InetSocketAddress announced, long connection, long ticket) {
        String server = verifier.known().endpointOf(announced);
        long arrivedAt = BootClock.nanos();
        List<Ticket> waiting = tickets.computeIfAbsent(server, _ -> new ArrayList<>());
        waiting.add(new Ticket(ticket, connection));
        if (waiting.size() == 1) {
            Workers.startVirtual("admit-chunkserver", () -> run(server));
        } else if (waiting.size() > MAX_TICKETS) {
            waiting.removeFirst();
        }
        Admitted previous = admitted.get(Origin.of(server, connection));
        if (previous != null && previous.connection != connection) {
            Workers.startVirtual("reset-chunkserver", () -> resetIfStillHeld(server, previous, arrivedAt));
        }
    }

    /**
     * A host can boot before mfsmaster has noticed its failure. Clients would read its old copies until the previous
     * connection times out. A chunkserver that has kept running keeps its connection.
     */
    private void resetIfStillHeld(String server, Admitted previous, long arrivedAt) throws InterruptedException {
        try {
            if (!closed.await(ANSWER_TIME.toMillis(), TimeUnit.MILLISECONDS)
                    && !ticketsOf(server).isEmpty()
                    && !suspects.hasKeptRunning(server, previous.at, arrivedAt)
                    && master.reset(previous.connection)) {
                LOG.log(Level.INFO, "reset the previous connection of chunkserver {0}, which has returned", server);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not reset the connection of chunkserver {0}: {1}", server, e.getMessage());
        }
    }

    private void run(String server) throws InterruptedException {
        verifier.setHeld(server, true);
        var hold = new Hold(server);
        List<Ticket> checked;
        do {
            checked = ticketsOf(server);
            var _ = verifier.handoff().awaitLoaded(HANDOFF_TIMEOUT);
            if (suspects.servers().contains(server)) {
                hold.await();
                hold.announce();
            }
        } while (!admit(server, checked));
        hold.log();
    }

    private synchronized List<Ticket> ticketsOf(String server) {
        return List.copyOf(tickets.getOrDefault(server, List.of()));
    }

    /**
     * Admits the tickets that arrived before the check began, and returns whether none is left. A later connection can
     * be that of another process, so it needs a new check.
     */
    private synchronized boolean admit(String server, List<Ticket> checked) {
        List<Ticket> waiting = tickets.getOrDefault(server, new ArrayList<>());
        waiting.removeAll(checked);
        if (waiting.isEmpty()) {
            tickets.remove(server);
            verifier.setHeld(server, false);
        }
        for (Ticket ticket : checked) {
            Origin origin = Origin.of(server, ticket.connection);
            if (admitted.containsKey(origin) || admitted.size() < MAX_CHUNKSERVERS) {
                admitted.put(origin, new Admitted(ticket.connection, BootClock.nanos()));
            }
            if (closed.getCount() > 0) {
                master.admit(ticket.number);
            }
        }
        return waiting.isEmpty();
    }

    /** Returns a problem for the connected chunkservers whose suspect copies could not be verified. */
    public List<Problem> problems() {
        List<String> servers = verifier.known().all().stream()
                .filter(Chunkserver::connected)
                .map(Chunkserver::endpoint)
                .filter(server -> verifier.unverified(server) > 0
                        || (suspects.count(server) > 0
                                && unchecked.containsKey(server)
                                && !verifier.watch(server).isConnected()))
                .toList();
        return servers.isEmpty() && !suspects.isFull()
                ? List.of()
                : List.of(ProblemId.COPIES_UNVERIFIED.problem(
                        Problem.CLUSTER,
                        (servers.isEmpty() ? "too many copies" : "copies on " + String.join(", ", servers))
                                + " may have lost writes in a power failure, and could not be verified",
                        "start all chunkservers, and let the candidates connect to them; if this stays, restart the"
                                + " named ones"));
    }

    /** The wait of one chunkserver. Used by one thread. */
    private final class Hold {
        private final String server;
        private final long startedAt = BootClock.nanos();
        private final Map<Long, Outcome> outcomes = new HashMap<>();
        private long progressAt = startedAt;
        private long confirmedAt = startedAt;
        private boolean isLogged;

        Hold(String server) {
            this.server = server;
        }

        void await() throws InterruptedException {
            do {
                String obstacle;
                try {
                    if (advance()) {
                        unchecked.remove(server);
                        return;
                    }
                    obstacle = "its copies could not be checked in time";
                } catch (IOException e) {
                    obstacle = Failures.message(e);
                }
                long now = BootClock.nanos();
                if (now - progressAt > MAX_FAILURE_TIME.toNanos()
                        || now - startedAt > MAX_HOLD.toNanos()
                        || isStillUnreachable(now)) {
                    LOG.log(
                            Level.WARNING,
                            "admitting chunkserver {0} without a check of its copies: {1}",
                            server,
                            obstacle);
                    unchecked.put(server, now);
                    return;
                }
            } while (!closed.await(RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
        }

        private boolean isStillUnreachable(long now) {
            Long admittedAt = unchecked.get(server);
            return admittedAt != null && now - admittedAt < RECONNECTION_TIME.toNanos() && !verifier.answers(server);
        }

        /** Does the next step, and returns whether the chunkserver may register. */
        private boolean advance() throws IOException, InterruptedException {
            Watch watch = verifier.watch(server);
            boolean answers = watch.confirm();
            if (!suspects.hasKeptRunning(server, confirmedAt, Long.MIN_VALUE)) {
                outcomes.clear(); // A further power failure can have undone the repairs.
            }
            confirmedAt = BootClock.nanos();
            if (!answers) {
                if (remaining().isEmpty()) {
                    return true;
                }
                throw new IOException("it does not answer on its port for clients");
            }
            if (suspects.count(server) == 0) {
                return true;
            }
            List<Chunkserver> listed = master.chunkservers().servers();
            verifier.contact(listed.stream().map(Chunkserver::endpoint).toList());
            List<Long> chunks = remaining();
            if (chunks.isEmpty()) {
                return true;
            }
            if (!isLogged) {
                isLogged = true;
                LOG.log(
                        Level.INFO,
                        "chunkserver {0} may have lost writes to {1} chunks; checking them before it registers",
                        server,
                        chunks.size());
            }
            Set<String> members = verifier.members(listed);
            if (isScanning(watch)
                    || awaitsSource(members)
                    || listed.stream()
                            .anyMatch(
                                    each -> each.connected() && each.endpoint().equals(server))) {
                progressAt = BootClock.nanos(); // mfsmaster closes the previous connection after its timeout.
                return false;
            }
            Map<Long, Outcome> found = verifier.pass(server, chunks, members, master::hasLease);
            found.forEach((chunk, outcome) ->
                    outcomes.merge(chunk, outcome, (old, last) -> old == Outcome.REPAIRED ? old : last));
            progressAt = found.isEmpty() ? progressAt : BootClock.nanos();
            return remaining().isEmpty();
        }

        /** A chunk without a possible source is left to the background, because waiting for it would not help. */
        private List<Long> remaining() {
            return suspects.chunksOn(server).stream()
                    .filter(chunk -> outcomes.getOrDefault(chunk, Outcome.BUSY) == Outcome.BUSY)
                    .filter(suspects::mayHaveSource)
                    .toList();
        }

        /** A chunkserver that runs but is no member usually registers within seconds, and may have the right copies. */
        private boolean awaitsSource(Set<String> members) {
            return BootClock.nanos() - startedAt < MAX_FAILURE_TIME.toNanos()
                    && suspects.servers().stream().anyMatch(each -> !members.contains(each) && verifier.answers(each));
        }

        private boolean isScanning(Watch watch) throws IOException {
            try (ChunkserverProbe probe = watch.connect()) {
                return probe.disks() == ChunkserverProbe.Disks.SCANNING;
            }
        }

        void announce() throws InterruptedException {
            if (!outcomes.isEmpty()) {
                verifier.results().announce(server);
            }
        }

        void log() {
            if (isLogged) {
                LOG.log(
                        Level.INFO,
                        "admitted chunkserver {0} after {1} ms: checked {2} chunks, repaired {3} copies",
                        server,
                        TimeUnit.NANOSECONDS.toMillis(BootClock.nanos() - startedAt),
                        outcomes.size(),
                        Collections.frequency(outcomes.values(), Outcome.REPAIRED));
            }
        }
    }
}
