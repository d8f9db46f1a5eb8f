package org.mfsha.agent.recovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PrimitiveIterator;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.LoanChannel;
import org.mfsha.linux.net.LoanEvent;
import org.mfsha.linux.net.Poller;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Relays the sockets that the interposer lends, on one thread, from the takeover until this node stops serving. After
 * the handover it is idle, unless a mount returns late, or after a reload. All methods except {@link #run} may be
 * called by any thread.
 *
 * <p>Clients are not trusted, so the work is done in {@link Turns}. A turn admits one connection, reads one buffer from
 * one socket, or sends one portion of cache invalidations. The memory limit is checked after each turn and each tick,
 * and no tick waits for more than {@link #MAX_ROUND} and one turn.
 */
final class ProxyLoop {
    private static final Logger LOG = System.getLogger(ProxyLoop.class.getName());
    private static final long SURVEY_INTERVAL = Duration.ofMillis(250).toNanos();
    private static final long REPORT_INTERVAL = Duration.ofSeconds(10).toNanos();
    private static final int MAX_REPORTED = 5;
    private static final long NO_SESSION = 0;
    private static final int BUFFER_BYTES = 16 * 1024;

    /** The time between two ticks while no socket is lent after the handover. */
    private static final Duration IDLE_TICK = Duration.ofSeconds(1);

    /** If this thread does not run for so long, it counts as stalled. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(5);

    /** Limits the work for {@link #presumeAppends}. The policy tracks no more files. */
    private static final int MAX_PRESUMED_APPENDS = 65_536;

    /** The memory limit for all connections together. Running out of heap would terminate the agent. */
    static final long MAX_RETAINED_BYTES = 48L << 20;

    /** At the memory limit, at least this much is freed, because each choice of connections visits all of them. */
    private static final long MIN_FREED_BYTES = 1 << 20;

    /** After this time, a round leaves the remaining turns to the next one. */
    private static final long MAX_ROUND = RecoveryPolicy.TICK.toNanos();

    /** The file descriptors that are left for the rest of the agent. */
    private static final int SPARE_DESCRIPTORS = 1_024;

    /** The number of sockets beyond the capacity that the proxy holds only to close them or give them back. */
    private static final int MAX_EXCESS = 16;

    /** Bounds one round of messages from the interposer. The channel holds fewer. */
    private static final int MAX_EVENTS = 8_192;

    /**
     * If synchronous replication holds a reply for this long, the policy's timeouts are suspended. The time is shorter
     * than every timeout with which the policy waits for a client's next request.
     */
    private static final Duration LONG_HOLD = Duration.ofMillis(300);

    /** What the proxy needs from the rest of the leader. Called on the proxy's thread. */
    interface Host {
        /** Returns the latest progress of the chunk registration. */
        Registration.Progress registration();

        /** Returns whether mfsmaster cannot accept all new connections. */
        boolean isOverloaded();

        /** Returns the files that a session had open at the takeover. */
        PrimitiveIterator.OfLong openFilesOf(long session);

        /** Replaces mfsmaster, because the proxy has failed and is about to close its connections. */
        void onFailure(Exception cause);

        /** Returns this process's limit of open files (proc_pid_limits(5)). Java raises it to the hard limit. */
        default int maxDescriptors() throws IOException {
            Matcher limit = Pattern.compile("Max open files +(\\d{1,9})")
                    .matcher(Files.readString(Path.of("/proc/self/limits")));
            return limit.find() ? Integer.parseInt(limit.group(1)) : 1 << 30;
        }
    }

    private final Interposer interposer;
    private final LoanChannel loans;
    private final RecoveryPolicy policy;
    private final Pacing pacing;
    private final Host host;
    private final Poller<Runnable> poller;
    private final ProxyConnection.Context context;
    private final Map<Long, ProxyConnection> connections = new LinkedHashMap<>();
    private final Set<ProxyConnection> unflushed = new LinkedHashSet<>();
    private final Turns turns = new Turns();
    private final Set<Long> resumedSessions = new HashSet<>();
    private final List<InetAddress> awaitedClients;
    private final Semaphore relayed = new Semaphore(0);
    private final CountDownLatch handedOver = new CountDownLatch(1);
    private final Queue<Long> endedMounts = new ConcurrentLinkedQueue<>();
    private final Queue<Long> silentMounts = new ConcurrentLinkedQueue<>();
    private final int maxDescriptors;

    private volatile ProxyReport report;
    private volatile AbsentMounts absentMounts;
    private volatile Optional<String> waitingFor = Optional.empty();
    private volatile Optional<String> disruption = Optional.empty();
    private volatile OptionalLong ranAt = OptionalLong.empty();
    private volatile boolean lacksDescriptors;
    private volatile boolean stopped;
    private volatile boolean suspended;
    private volatile Supplier<Optional<Long>> repliesHeldSince = Optional::empty;

    @GuardedBy("this")
    private OptionalLong reloadedAt = OptionalLong.empty();

    @GuardedBy("this")
    private boolean hasStoppedLending;

    private OptionalLong suspendedAt = OptionalLong.empty();
    private OptionalLong returningSince = OptionalLong.empty();
    private boolean hasLostReports;
    private boolean hasFailed;
    private long retainedBytes;
    private long surveyedAt = BootClock.nanos();
    private long reportedAt = surveyedAt;

    /**
     * Creates the loop. {@link #run} must follow, and closes the channel.
     *
     * @param formerClients the address of each client connection of the previous master; empty if some may be unknown
     */
    ProxyLoop(
            Interposer interposer,
            LoanChannel loans,
            RecoveryPolicy policy,
            Pacing pacing,
            Host host,
            List<InetAddress> formerClients)
            throws IOException {
        this.interposer = interposer;
        this.loans = loans;
        this.policy = policy;
        this.pacing = pacing;
        this.host = host;
        this.awaitedClients = new ArrayList<>(formerClients);
        this.maxDescriptors = host.maxDescriptors();
        this.report = ProxyReport.of(policy, 0, surveyedAt);
        this.absentMounts = policy.absentMounts(surveyedAt);
        this.poller = new Poller<>();
        this.context = new ProxyConnection.Context(
                policy,
                loans,
                poller,
                turns,
                ByteBuffer.allocateDirect(BUFFER_BYTES),
                this::receiveAppends,
                unflushed::add,
                this::countReconnection,
                this::failed);
    }

    /**
     * Runs until {@link #stop} is called or mfsmaster has exited, and closes the connections that are still lent. If it
     * fails, new clients keep waiting, and it calls {@link Host#onFailure}.
     */
    void run() throws IOException {
        try (loans;
                poller) {
            try {
                relay();
            } catch (IOException | RuntimeException e) {
                host.onFailure(e);
            } finally {
                ranAt = OptionalLong.empty();
                connections.values().forEach(ProxyConnection::closeSockets);
                report = report.stopped();
            }
        }
    }

    /** Records that the clients have waited from the given time until now. Call it just before {@link #run}. */
    void delayedSince(long since) {
        long now = BootClock.nanos();
        policy.suspended(Duration.ofNanos(now - since), now);
    }

    /** Makes {@link #run} return. An idle loop takes up to a second, but relays nothing meanwhile. */
    void stop() {
        stopped = true;
    }

    /** Stops the policy's timeouts while clients cannot reach the master, and restarts them afterwards. */
    void suspended(boolean isSuspended) {
        suspended = isSuspended;
    }

    /** Makes the next tick call {@link RecoveryPolicy#mountEnded}. */
    void mountEnded(long session) {
        endedMounts.add(session);
    }

    /** Makes the next tick call {@link RecoveryPolicy#hostIsSilent}. */
    void hostIsSilent(long session) {
        silentMounts.add(session);
    }

    /** See {@link Recovery#beforeReload}. The next tick may be a second away, so this resumes the lending itself. */
    synchronized void beforeReload() {
        reloadedAt = OptionalLong.of(BootClock.nanos());
        if (hasStoppedLending) {
            interposer.lend(false);
        }
    }

    private synchronized void reportReload() {
        reloadedAt.ifPresent(policy::reloading);
    }

    /** See {@link Recovery#watchHeldReplies}. */
    void watchHeldReplies(Supplier<Optional<Long>> heldSince) {
        repliesHeldSince = heldSince;
    }

    /** Returns the state as of the last tick. */
    ProxyReport report() {
        return report;
    }

    /** Returns {@link RecoveryPolicy#absentMounts} as of the last second. */
    AbsentMounts absentMounts() {
        return absentMounts;
    }

    /** Returns one of the events for which the proxy waits, as of the last second. */
    Optional<String> waitingFor() {
        return waitingFor;
    }

    /** Returns why the proxy has first closed a connection through no fault of its client. */
    Optional<String> disruption() {
        return disruption;
    }

    /** Returns why new clients cannot be admitted at the moment. */
    Optional<String> obstacle(long now) {
        if (lacksDescriptors) {
            return Optional.of("the recovery proxy has no free descriptor: " + descriptorAdvice());
        }
        return ranAt.stream().anyMatch(time -> now - time >= STALL_TIMEOUT.toNanos())
                ? Optional.of("the recovery proxy has stalled")
                : Optional.empty();
    }

    /** Waits until mfsmaster has the sockets of all clients but the late mounts, and returns whether it has. */
    boolean awaitHandover(Duration timeout) throws InterruptedException {
        return handedOver.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Waits until everything that mfsmaster has sent so far has been relayed, or until the deadline
     * ({@code CLOCK_BOOTTIME}).
     */
    void awaitRelayed(long deadlineNanos) throws InterruptedException {
        relayed.drainPermits();
        // The current round may have polled the sockets already.
        boolean _ = relayed.tryAcquire(2, deadlineNanos - BootClock.nanos(), TimeUnit.NANOSECONDS);
    }

    private void relay() throws IOException {
        long tickedAt = BootClock.nanos() - IDLE_TICK.toNanos();
        if (!stopped) {
            updateLending();
        }
        while (!stopped) {
            ranAt = OptionalLong.of(BootClock.nanos());
            poller.watch(loans.descriptor(), this::receiveEvents, hasRoom() && !lacksDescriptors, false);
            Duration timeout = isIdle() ? IDLE_TICK : RecoveryPolicy.TICK;
            List<Runnable> ready = poller.await(turns.isEmpty() ? timeout : Duration.ZERO);
            if (stopped) {
                return;
            }
            ready.forEach(Runnable::run);
            long startedAt = BootClock.nanos();
            while (!turns.isEmpty() && BootClock.nanos() - startedAt < MAX_ROUND) {
                turns.next().run();
                flushAll();
            }
            long now = BootClock.nanos();
            if (now - tickedAt >= (isIdle() ? IDLE_TICK : policy.tickInterval()).toNanos() || isTickUrgent()) {
                tick(now);
                tickedAt = BootClock.nanos();
            }
            pacing.setDemand(policy.demand(now));
            flushAll();
            if (ready.size() < Poller.MAX_READY && turns.isEmpty() && relayed.hasQueuedThreads()) {
                relayed.release();
            }
        }
    }

    private boolean isIdle() {
        return handedOver.getCount() == 0 && connections.isEmpty() && report.proxiedClients() == 0;
    }

    private boolean isTickUrgent() {
        return suspended && suspendedAt.isEmpty();
    }

    /** Flushes the connections that have had a turn or have got output, and counts their memory again. */
    private void flushAll() {
        while (!unflushed.isEmpty()) {
            List<ProxyConnection> due = List.copyOf(unflushed);
            unflushed.clear();
            for (ProxyConnection connection : due) {
                long now = BootClock.nanos();
                connection.flush(interposer.hasLease(now), now);
                retainedBytes += connection.takeGrowth();
                if (connection.isClosed()) {
                    connections.remove(connection.loanId(), connection);
                }
            }
            if (unflushed.isEmpty() && retainedBytes > MAX_RETAINED_BYTES) {
                limitMemory();
            }
        }
    }

    /** Closes connections until the others are within the memory limit. */
    private void limitMemory() {
        List<ProxyConnection> open =
                connections.values().stream().filter(each -> !each.isClosed()).toList();
        Evictions.choose(open, MAX_RETAINED_BYTES - MIN_FREED_BYTES)
                .forEach(each -> each.evict("the proxy's buffers exceed " + (MAX_RETAINED_BYTES >> 20) + " MiB"));
    }

    /** Returns how many clients the proxy can serve. Each takes two descriptors. */
    private int capacity() {
        return Math.max(maxDescriptors - SPARE_DESCRIPTORS, maxDescriptors / 4) / 2;
    }

    private boolean hasRoom() {
        return connections.size() < capacity() + MAX_EXCESS;
    }

    /** The policy must know the appends of mfsmaster's earlier iterations before it sees a reply to a late mount. */
    private void receiveAppends() {
        if (policy.isHandingOver()) {
            receiveEvents();
            presumeAppends();
        }
    }

    /** If a report of the interposer is lost, any file of a late mount may have been appended to. */
    private void presumeAppends() {
        if (!hasLostReports && interposer.hasLostReports()) {
            hasLostReports = true;
            LOG.log(
                    Level.WARNING,
                    "the recovery proxy has missed reports of appends, so the older writes of all absent mounts fail");
            long now = BootClock.nanos();
            int left = MAX_PRESUMED_APPENDS;
            for (long session : policy.sessionsWithUnknownReservations(now)) {
                for (PrimitiveIterator.OfLong files = host.openFilesOf(session); files.hasNext() && left > 0; left--) {
                    policy.appended(NO_SESSION, files.nextLong(), now);
                }
            }
        }
    }

    private void receiveEvents() {
        try {
            for (int count = 0; count < MAX_EVENTS && hasRoom(); count++) {
                Optional<LoanEvent> event = loans.receive();
                lacksDescriptors = false;
                if (event.isEmpty()) {
                    return;
                }
                handle(event.get(), BootClock.nanos());
            }
        } catch (IOException e) {
            switch (e instanceof LinuxException failure ? failure.errno() : 0) {
                case Errno.EPIPE -> stopped = true; // The guard reports mfsmaster's exit.
                case Errno.EMFILE -> lacksDescriptors = true;
                default -> throw new UncheckedIOException("could not receive a socket: " + e.getMessage(), e);
            }
        }
    }

    private void handle(LoanEvent event, long now) throws IOException {
        switch (event) {
            case LoanEvent.Lent loan -> borrow(loan, now);
            case LoanEvent.Declined(long id) ->
                Optional.ofNullable(connections.get(id)).ifPresent(connection -> connection.declined(now));
            case LoanEvent.Appended(long session, long inode) -> policy.appended(session, inode, now);
        }
    }

    private void borrow(LoanEvent.Lent loan, long now) throws IOException {
        var connection = new ProxyConnection(loan, context, now);
        if (connections.putIfAbsent(loan.id(), connection) != null) {
            connection.closeSockets();
            throw new IOException("mfsmaster has lent two sockets with the ID " + loan.id());
        }
        unflushed.add(connection);
        reportReload();
        if (connections.size() <= capacity()) {
            connection.admit();
        } else if (policy.needsLoan(loan.session())) {
            connection.admit();
            limitConnections();
        } else {
            connection.handOver();
        }
    }

    /** Closes a connection if there are too many. Its mount keeps reconnecting until the proxy has room. */
    private void limitConnections() {
        List<ProxyConnection> kept = connections.values().stream()
                .filter(each -> !each.isClosed() && !each.isReturning())
                .toList();
        if (kept.size() > capacity()) {
            ProxyConnection surplus = Evictions.surplus(kept);
            surplus.evict(descriptorAdvice());
            recordDisruption("the connection of " + surplus + " was closed, because " + descriptorAdvice());
        }
    }

    /**
     * Handles a connection that an unexpected exception has closed. Its client reconnects and tries again. That
     * affects no other client, and is no reason for a switchover, because a client may be able to cause it.
     */
    private void failed(ProxyConnection connection, RuntimeException e) {
        // A client may be able to repeat the failure at will.
        LOG.log(hasFailed ? Level.DEBUG : Level.ERROR, "the recovery proxy failed for " + connection, e);
        hasFailed = true;
        recordDisruption("the connection of " + connection + " was closed after an internal error ("
                + e.getClass().getSimpleName() + ")");
    }

    private String descriptorAdvice() {
        return "the agent may open only " + maxDescriptors + " files. Raise that limit (LimitNOFILE) to at least 65536";
    }

    private void recordDisruption(String description) {
        disruption = disruption.or(() -> Optional.of(description));
    }

    /**
     * Records that a client of the previous master has reconnected. Several mounts can share an address, so a second
     * connection of the same session must not be counted as another mount.
     */
    private void countReconnection(ProxyConnection connection) {
        long session = connection.session();
        InetAddress address = connection.host();
        if (policy.isHandingOver()) {
            LOG.log(
                    resumedSessions.add(session) ? Level.INFO : Level.DEBUG,
                    "recovering the late mount on {0} (session {1})",
                    address.getHostAddress(),
                    String.valueOf(session));
        } else if (awaitedClients.contains(address) // Bounds the number of recorded sessions.
                && resumedSessions.add(session)
                && awaitedClients.remove(address)
                && awaitedClients.isEmpty()) {
            policy.allConnectionsRestored();
        }
    }

    private void tick(long now) {
        connections.values().forEach(connection -> connection.tick(now));
        while (!endedMounts.isEmpty()) {
            policy.mountEnded(endedMounts.remove(), now);
        }
        while (!silentMounts.isEmpty()) {
            policy.hostIsSilent(silentMounts.remove());
        }
        Optional<Long> heldSince = repliesHeldSince.get().filter(since -> now - since >= LONG_HOLD.toNanos());
        boolean unreachable = suspended || heldSince.isPresent();
        if (unreachable && suspendedAt.isEmpty()) {
            suspendedAt = OptionalLong.of(heldSince.orElse(now));
        }
        suspendedAt.ifPresent(since -> policy.suspended(Duration.ofNanos(now - since), now));
        if (!unreachable) {
            suspendedAt = OptionalLong.empty();
            advance(now);
        }
        publish(suspendedAt.orElse(now));
        updateLending();
        if (policy.isHandedOver()) {
            awaitReturns(now);
        }
        presumeAppends();
        if (lacksDescriptors) {
            receiveEvents();
        }
    }

    /** Only the next tick hands clients over, so the interposer reports every append that the policy does not see. */
    private synchronized void updateLending() {
        reportReload();
        hasStoppedLending = !policy.needsLoans();
        if (hasStoppedLending) {
            interposer.stopLending();
        } else {
            interposer.lend(!report.unknownReservations().isEmpty());
        }
    }

    /** Ends the handover when the sockets are back. A client can keep its own by never completing a message. */
    private void awaitReturns(long now) {
        returningSince = OptionalLong.of(returningSince.orElse(now));
        if (now - returningSince.getAsLong() >= MooseConstants.SILENCE_TIMEOUT.toNanos()
                || connections.values().stream().noneMatch(ProxyConnection::isReturning)) {
            handedOver.countDown();
        }
    }

    private void advance(long now) {
        policy.updatePacing(pacing.turn());
        policy.tick(host.registration(), now);
        if (!policy.isHandingOver() && policy.isRecovered(now)) {
            resumedSessions.clear(); // From now on it has the late mounts, each of which is logged once.
            policy.startHandover(now);
            survey(now);
        }
        if (now - surveyedAt >= SURVEY_INTERVAL) {
            survey(now);
        }
    }

    /** Does the work that is too expensive for each tick. */
    private void survey(long now) {
        surveyedAt = now;
        absentMounts = policy.absentMounts(now);
        waitingFor = policy.pendingWork(now).findFirst();
        if (!policy.isHandingOver() && host.isOverloaded()) {
            policy.turnedAway(now);
        }
        if (waitingFor.isPresent() && now - reportedAt >= REPORT_INTERVAL) {
            reportedAt = now;
            long pending = policy.pendingWork(now).count();
            LOG.log(
                    Level.INFO,
                    "recovery after the takeover is waiting for {0}{1}",
                    String.join(
                            "; ", policy.pendingWork(now).limit(MAX_REPORTED).toList()),
                    pending > MAX_REPORTED ? "; and " + (pending - MAX_REPORTED) + " more" : "");
        }
    }

    private void publish(long now) {
        List<AppendRisks.File> knownRisks = report.appendRisks().files();
        int logged = report.resends().failed().size();
        report = ProxyReport.of(policy, connections.size(), now);
        report.resends().failed().stream()
                .skip(logged)
                .forEach(request -> LOG.log(
                        Level.WARNING,
                        "a request failed with EIO because it may have been executed already; check its result: {0}",
                        request.summary() + " (" + request.details() + ")"));
        if (handedOver.getCount() == 0) { // The recovery logs the earlier ones.
            report.appendRisks().files().stream()
                    .skip(knownRisks.size())
                    .forEach(file -> LOG.log(
                            Level.WARNING,
                            "appends to inode {0} continued while session {1} was absent, so its older writes fail",
                            String.valueOf(file.inode()),
                            String.valueOf(file.session())));
        }
    }
}
