package org.mfsha.agent.recovery;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.vip.MasterConnections;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.LoanChannel;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.recovery.resends.ResendReport;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.AppendOutcome;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.RecoveryStatus.Phase;
import org.mfsha.node.status.ResendOutcome;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Manages the recovery of a newly promoted mfsmaster: proxies its clients, and monitors chunk registration. When the
 * recovery is complete, only the proxy's thread is left, for the mounts that return later.
 *
 * <p>Call {@link #prepare} before the node acquires the virtual IP, {@link #start} when mfsmaster is listening, and
 * {@link #close} when the node stops serving. No client is served without the proxy. If that fails as a whole,
 * mfsmaster is killed, so that another takeover follows. Thread-safe.
 */
public final class Recovery implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Recovery.class.getName());
    private static final int MAX_LOGGED_SESSIONS = 100;
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    /**
     * The outage duration that is assumed if the real one is unknown. It is long enough for clients to have reached
     * their maximum retry delay.
     */
    private static final Duration UNKNOWN_OUTAGE = Duration.ofHours(1);

    /**
     * For this long after its start, MooseFS 4 refuses writes to chunks that lack a copy, because their chunkservers
     * may yet connect (chunks.c, chunk_univ_multi_modify). The proxy knows which ones to await, so the period is
     * skipped if a chunkserver was lost with the previous leader, or before it.
     */
    private static final Duration STARTUP_PERIOD = Duration.ofSeconds(6);

    /**
     * The peers of the previous leader, which the recovery awaits.
     *
     * @param chunkservers its last known connections to chunkservers
     * @param clients its last known connections to clients
     * @param lostHost its dotted IPv4 addresses if its host may be down, and those of the evicted hosts
     * @param outage the time since it was last known to serve its clients; empty if it never reported its connections
     */
    public record FormerPeers(
            List<ClientConnection> chunkservers,
            List<ClientConnection> clients,
            Set<String> lostHost,
            Optional<Duration> outage) {
        /** Returns the connections of the chunkservers that were not on the lost host. */
        public List<ClientConnection> awaitedChunkservers() {
            return outsideLostHost(chunkservers);
        }

        private List<ClientConnection> outsideLostHost(List<ClientConnection> connections) {
            return connections.stream()
                    .filter(connection ->
                            !lostHost.contains(connection.client().getAddress().getHostAddress()))
                    .toList();
        }

        /** Returns a copy in which the host with these dotted IPv4 addresses counts as lost too. */
        FormerPeers withLostHost(Set<String> addresses) {
            Set<String> lost = new HashSet<>(lostHost);
            lost.addAll(addresses);
            return new FormerPeers(chunkservers, clients, lost, outage);
        }

        /** Returns the elements that remain if each of {@code removed} takes away one with the same key. */
        public static <T> List<T> without(Collection<T> elements, Collection<T> removed, Function<T, Object> key) {
            Map<Object, Integer> counts = new HashMap<>();
            removed.forEach(element -> counts.merge(key.apply(element), 1, Integer::sum));
            return elements.stream()
                    .filter(element -> counts.merge(key.apply(element), -1, Integer::sum) < 0)
                    .toList();
        }
    }

    /** The leader's control of mfsmaster's chunk jobs, which depends on the progress of the recovery. */
    public interface ChunkJobs {
        /** Tries to register the placeholder chunkservers. No client is served until this has returned true. */
        boolean prepareForClients();

        /** Returns what still delays the chunk jobs, if anything. Called only when registration has finished. */
        Optional<String> blockerAfterRegistration();

        /** Called once, when registration has finished and no blocker is left. */
        void onRegistered();
    }

    /** The reasons why clients may temporarily be unable to reach mfsmaster. */
    public enum Pause {
        /** The lease has expired, and the guard has suspended mfsmaster. */
        LEASE_LOST,
        /** The firewall blocks the clients for a switchover. */
        DRAINING
    }

    private record Running(long startedAt, RegistrationMonitor monitor, Optional<ProxyLoop> loop) {}

    private final MasterEndpoint endpoint;
    private final MasterConnections connections;
    private final GuardedMaster master;
    private final LoanChannel loans;
    private final Duration writeTimeout;
    private final Duration replicationTimeout;
    private final int agentPort;
    private final Pacing pacing;
    private final long outageStartNanos;
    private final KnownChunkservers chunkservers;
    private final Set<Pause> pauses = EnumSet.noneOf(Pause.class);
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile FormerPeers formerPeers;
    private volatile Optional<Running> running = Optional.empty();
    private volatile Optional<String> proxyFailure = Optional.empty();
    private volatile Optional<Duration> duration = Optional.empty();
    private volatile Set<Long> notCarriedOver = Set.of();
    private volatile boolean appendsPreserved;
    private volatile PreviousMounts mounts = PreviousMounts.NONE;

    private Recovery(
            MasterEndpoint endpoint,
            MasterConnections connections,
            GuardedMaster master,
            LoanChannel loans,
            FormerPeers formerPeers,
            KnownChunkservers chunkservers,
            Pacing pacing,
            Config config) {
        this.endpoint = endpoint;
        this.connections = connections;
        this.master = master;
        this.loans = loans;
        this.formerPeers = formerPeers;
        this.chunkservers = chunkservers;
        this.pacing = pacing;
        this.writeTimeout = Duration.ofMillis(config.value(Key.CHUNKSERVER_WAIT_MILLIS));
        this.replicationTimeout = Duration.ofSeconds(config.value(Key.REPLICATIONS_DELAY_SECONDS));
        this.agentPort = config.cluster().agentPort();
        this.outageStartNanos =
                BootClock.nanos() - formerPeers.outage().orElse(UNKNOWN_OUTAGE).toNanos();
    }

    /**
     * Makes the clients of a standby's mfsmaster wait for the proxy, which {@link #start} starts.
     *
     * @throws IOException if the interposer cannot lend their sockets
     */
    public static Recovery prepare(
            MasterEndpoint endpoint,
            MasterConnections connections,
            FormerPeers formerPeers,
            KnownChunkservers chunkservers,
            GuardedMaster master,
            Config config)
            throws IOException {
        Interposer interposer = master.interposer();
        LoanChannel loans = interposer.openLoans();
        var pacing = new Pacing(
                interposer::startRegistrationTurn, formerPeers.chunkservers().size());
        int connected = formerPeers.chunkservers().size();
        int expected = Math.max(connected, chunkservers.all().size());
        if (connected > 0 && formerPeers.awaitedChunkservers().size() < expected) {
            interposer.backdateStart(STARTUP_PERIOD);
        }
        return new Recovery(endpoint, connections, master, loans, formerPeers, chunkservers, pacing, config);
    }

    /** Loads and links the code that {@link #prepare} needs, so that this does not delay a takeover. */
    public static void warmUp() {
        try {
            LoanChannel.warmUp();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "the recovery proxy will not work on this host: {0}", e.getMessage());
        }
    }

    /** Returns the peers of the previous leader. */
    public FormerPeers formerPeers() {
        return formerPeers;
    }

    /** Returns the pacing of the registration, which the caller must drive. */
    public Pacing pacing() {
        return pacing;
    }

    /** Returns an upper bound for the outage so far. It includes the replay, which can be long. */
    public Duration outage() {
        return Duration.ofNanos(BootClock.nanos() - outageStartNanos);
    }

    /** Starts the recovery threads. Must be called only once. */
    public void start(PreviousMaster previous, ChunkJobs jobs) {
        long now = BootClock.nanos();
        mounts = previous.mounts();
        notCarriedOver = previous.notCarriedOver();
        appendsPreserved = previous.appendsPreserved();
        var policy = new RecoveryPolicy(previous, now);
        var monitor = new RegistrationMonitor(endpoint, expectation(), jobs, chunkservers, closed);
        Optional<ProxyLoop> loop = createLoop(policy, new LocalHost(monitor, previous.inherited()));
        var current = new Running(now, monitor, loop);
        running = Optional.of(current);
        Workers.start("recovery-proxy", () -> runProxy(jobs, current));
        Workers.start("recovery", () -> runUntilComplete(current));
    }

    private Registration.Expectation expectation() {
        FormerPeers peers = formerPeers;
        return new Registration.Expectation(
                peers.awaitedChunkservers().size(), peers.lostHost(), writeTimeout, replicationTimeout);
    }

    /** Returns the sessions that were unmounted before the takeover, but still exist. Valid after {@link #start}. */
    public Set<Long> unmountedSessions() {
        return mounts.unmounted();
    }

    /** Stops waiting for a mount that has ended; see {@link RecoveryPolicy#mountEnded}. Valid after {@link #start}. */
    public void mountEnded(long session) {
        running.flatMap(Running::loop).ifPresent(loop -> loop.mountEnded(session));
    }

    /** Must precede a reload of mfsmaster that may change the exports; see {@link RecoveryPolicy#reloading}. */
    public void beforeReload() {
        running.flatMap(Running::loop).ifPresent(ProxyLoop::beforeReload);
    }

    /** Stops waiting for the chunkservers of a host that is off, given its dotted IPv4 addresses. */
    public synchronized void hostIsOff(Set<String> addresses) {
        formerPeers = formerPeers.withLostHost(addresses);
        running.ifPresent(current -> current.monitor().expect(expectation()));
    }

    private Optional<ProxyLoop> createLoop(RecoveryPolicy policy, ProxyLoop.Host host) {
        try {
            return Optional.of(new ProxyLoop(master.interposer(), loans, policy, pacing, host, formerAddresses()));
        } catch (IOException e) {
            host.onFailure(e);
            return Optional.empty();
        }
    }

    private final class LocalHost implements ProxyLoop.Host {
        private final RegistrationMonitor monitor;
        private final InheritedState inherited;

        LocalHost(RegistrationMonitor monitor, InheritedState inherited) {
            this.monitor = monitor;
            this.inherited = inherited;
        }

        @Override
        public Registration.Progress registration() {
            return monitor.progress();
        }

        @Override
        public boolean isOverloaded() {
            try {
                return connections.isOverloaded();
            } catch (IOException e) {
                LOG.log(Level.DEBUG, "could not read mfsmaster's backlog: {0}", e.getMessage());
                return false;
            }
        }

        @Override
        public PrimitiveIterator.OfLong openFilesOf(long session) {
            return inherited.openFilesOf(session);
        }

        /** A switchover would not do, because it assumes that the clients have received all replies. */
        @Override
        public void onFailure(Exception cause) {
            LOG.log(Level.ERROR, "the recovery proxy failed; killing mfsmaster, so that a takeover follows", cause);
            proxyFailure =
                    Optional.of(Failures.message(cause).lines().findFirst().orElse(cause.toString()));
            master.kill();
        }
    }

    /**
     * Returns nothing at a large site, where the list may lack the newest mounts. Omits the mounts of the lost host: an
     * append that waits for them also holds up its own mount's cache invalidations and locks.
     */
    private List<InetAddress> formerAddresses() {
        return formerPeers.clients().size() >= MasterConnections.LISTED_PER_SECOND
                ? List.of()
                : formerPeers.outsideLostHost(formerPeers.clients()).stream()
                        .map(former -> former.client().getAddress())
                        .toList();
    }

    private void runProxy(ChunkJobs jobs, Running current) throws InterruptedException {
        boolean isDelayed = false;
        while (!jobs.prepareForClients() && !closed.await(RETRY_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
            isDelayed = true;
        }
        if (current.loop().isEmpty()) {
            return;
        }
        ProxyLoop loop = current.loop().get();
        Duration unsafe = MasterProbe.initialize(endpoint.clientEndpoint());
        if (closed.await(unsafe.toNanos(), TimeUnit.NANOSECONDS)) {
            loop.stop(); // It then admits no client, and only closes its channel.
        } else if (isDelayed) {
            loop.delayedSince(current.startedAt());
        }
        try {
            loop.run();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not close the channel of the recovery proxy: {0}", e.getMessage());
        }
    }

    private void runUntilComplete(Running current) throws InterruptedException {
        var watch = new LostHostWatch(formerPeers.lostHost(), agentPort, mounts);
        current.loop()
                .ifPresent(
                        loop -> Workers.startVirtual("watch-lost-host", () -> watch.run(loop::hostIsSilent, closed)));
        current.monitor().run(pacing);
        while (closed.getCount() > 0
                && proxyFailure.isEmpty()
                && !current.loop().orElseThrow().awaitHandover(Duration.ofMillis(100))) {
            // The policy bounds this wait.
        }
        reportAppendRisks();
        if (closed.getCount() > 0 && proxyFailure.isEmpty()) {
            duration = Optional.of(Duration.ofNanos(BootClock.nanos() - current.startedAt()));
            RecoveryStatus result = status();
            LOG.log(
                    Level.INFO,
                    "recovery completed after {0} ms; all clients are connected directly; {1} requests were delayed,"
                            + " and {2} resent requests got their original reply",
                    result.elapsedMillis(),
                    result.delayedRequestsTotal(),
                    report().replayedReplies());
        }
    }

    private ProxyReport report() {
        return running.flatMap(Running::loop).map(ProxyLoop::report).orElse(ProxyReport.NONE);
    }

    /** Returns the mounts that have missed this takeover or an earlier one, and have not been recovered since. */
    public AbsentMounts absentMounts() {
        return running.flatMap(Running::loop).map(ProxyLoop::absentMounts).orElse(AbsentMounts.NONE);
    }

    private AppendOutcome appendOutcome(LongFunction<Optional<String>> mountName) {
        AppendRisks risks = report().appendRisks();
        List<String> files = risks.files().stream()
                .map(file -> "inode " + file.inode() + " (" + mounts.hostOf(file.session()) + ")")
                .toList();
        return new AppendOutcome(
                appendsPreserved,
                files.size(),
                files,
                risks.absentSessions(),
                describe(risks.absentSessions(), mountName));
    }

    private Optional<String> describe(List<Long> sessions, LongFunction<Optional<String>> mountName) {
        Stream<String> names =
                sessions.stream().map(session -> mountName.apply(session).orElse(mounts.hostOf(session)));
        return sessions.isEmpty() ? Optional.empty() : Optional.of(PeerCounts.firstOf(names, sessions.size()));
    }

    private void reportAppendRisks() {
        AppendRisks risks = report().appendRisks();
        for (AppendRisks.File file : risks.files()) {
            LOG.log(
                    Level.WARNING,
                    "appends to inode {0} continued without waiting for the mount on {1};"
                            + " if that mount was appending too, records may be missing",
                    file.inode(),
                    mounts.hostOf(file.session()));
        }
        if (!risks.absentSessions().isEmpty()) {
            LOG.log(
                    Level.WARNING,
                    "these mounts had files open, and did not reconnect in time: {0}",
                    risks.absentSessions().stream()
                            .limit(MAX_LOGGED_SESSIONS)
                            .map(session ->
                                    mounts.hosts().getOrDefault(session, "unknown host") + " (session " + session + ")")
                            .collect(Collectors.joining(", ")));
        }
    }

    /**
     * Returns the sessions that may still hold append reservations which this mfsmaster does not know. A successor must
     * wait for them even after a switchover.
     */
    public Set<Long> sessionsWithUnknownReservations() {
        Phase phase = status().phase();
        if (phase != Phase.HANDOVER && phase != Phase.COMPLETE) {
            return notCarriedOver;
        }
        return report().unknownReservations();
    }

    /** Returns why the proxy has ended, or has closed the connection of a client. */
    private Optional<String> failure() {
        return proxyFailure.or(() -> running.flatMap(Running::loop).flatMap(ProxyLoop::disruption));
    }

    /** Returns why the proxy cannot admit clients at the moment. It keeps trying. */
    public Optional<String> obstacle() {
        return running.flatMap(Running::loop).flatMap(loop -> loop.obstacle(BootClock.nanos()));
    }

    /** Closes the channel if no loop owns it. Clients keep waiting. */
    private void closeLoans() {
        try {
            loans.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not close the channel of the recovery proxy: {0}", e.getMessage());
        }
    }

    /** Returns the current progress, or the final result. Valid only after {@link #start}. */
    public RecoveryStatus status() {
        return status(_ -> Optional.empty());
    }

    /** Like {@link #status()}, with a function that may know a better name for a session than its address. */
    public RecoveryStatus status(LongFunction<Optional<String>> mountName) {
        Running current = running.orElseThrow();
        Optional<Duration> total = duration;
        Registration.Progress progress = current.monitor().progress();
        ProxyReport counters = report();
        Phase phase = total.isPresent()
                ? Phase.COMPLETE
                : counters.handingOver() ? Phase.HANDOVER : progress.settled() ? Phase.CLIENTS : Phase.REGISTRATION;
        return new RecoveryStatus(
                total.isEmpty(),
                phase,
                total.orElseGet(() -> Duration.ofNanos(BootClock.nanos() - current.startedAt()))
                        .toMillis(),
                current.monitor().duration().map(Duration::toMillis),
                progress.chunkserversConnected(),
                progress.chunkserversExpected(),
                progress.copiesRegistered(),
                progress.copiesExpected(),
                progress.remaining().map(Duration::toMillis),
                counters.proxiedClients(),
                counters.proxiedClientsTotal(),
                counters.delayedRequests(),
                counters.delayedTotal(),
                counters.resolvedCreates(),
                failure(),
                Optional.of(appendOutcome(mountName)),
                total.isPresent()
                        ? Optional.empty()
                        : current.monitor().waitingFor().or(() -> current.loop().flatMap(ProxyLoop::waitingFor)),
                pacing.turn().isPresent(),
                resendOutcome(counters.resends(), mountName),
                Optional.of(counters.longestDelay().toMillis()));
    }

    private Optional<ResendOutcome> resendOutcome(ResendReport report, LongFunction<Optional<String>> mountName) {
        List<String> failed =
                report.failed().stream().map(ResendReport.Failure::summary).toList();
        return report.equals(ResendReport.NONE)
                ? Optional.empty()
                : Optional.of(new ResendOutcome(
                        failed.size(), failed, report.absentSessions(), describe(report.absentSessions(), mountName)));
    }

    /** Returns the failure of the proxy, if any. It is listed for as long as this node is serving. */
    public Optional<Problem> proxyProblem() {
        return failure()
                .map(reason -> ProblemId.RECOVERY_PROXY_FAILED.local(
                        "the recovery proxy failed for a client, which had to reconnect",
                        reason,
                        "run `mfsha doctor` on the leader, and check the latest operations of that client"));
    }

    /** Returns the error, if any, that hides the progress of the registration. */
    public Optional<Problem> registrationProblem() {
        return running.flatMap(current -> current.monitor().problem());
    }

    /**
     * Returns the established connections plus those of the previous leader's peers that are still expected to
     * reconnect. If this leader also fails, its successor must wait for those peers as well.
     */
    public List<ClientConnection> withAwaitedPeers(List<ClientConnection> established) {
        Running current = running.orElseThrow();
        List<ClientConnection> awaited = new ArrayList<>();
        if (!current.monitor().progress().finished()) {
            awaited.addAll(formerPeers.awaitedChunkservers());
        }
        if (duration.isEmpty() && !report().handingOver()) {
            awaited.addAll(formerPeers.clients());
        }
        // A peer that has reconnected has another port.
        return Stream.concat(
                        established.stream(),
                        FormerPeers.without(
                                awaited,
                                established,
                                each -> List.of(each.client().getAddress(), each.port()))
                                .stream())
                .toList();
    }

    /**
     * Returns the time that the next leader must add to the length of the outage if this master fails now, because
     * clients are still retrying requests from the previous outage. Returns zero if the proxy is not running. See
     * {@link RecoveryPolicy#unresolvedOutage}.
     */
    public Duration unresolvedOutage() {
        return report().unresolvedOutage();
    }

    /**
     * Records that clients cannot reach mfsmaster for the given reason, or that this reason no longer applies. The
     * proxy's timeouts are suspended while any reason applies.
     */
    public synchronized void paused(Pause reason, boolean isPaused) {
        if (isPaused) {
            pauses.add(reason);
        } else {
            pauses.remove(reason);
        }
        running.flatMap(Running::loop).ifPresent(loop -> loop.suspended(!pauses.isEmpty()));
    }

    /**
     * Suspends the proxy's timeouts whenever synchronous replication holds replies for a long time. The proxy would
     * otherwise assume that a client has nothing more to resend, although the client is only waiting for a reply.
     *
     * @param heldSince supplies when the oldest held reply started to wait, on {@code CLOCK_BOOTTIME}; must not block
     */
    public void watchHeldReplies(Supplier<Optional<Long>> heldSince) {
        running.flatMap(Running::loop).ifPresent(loop -> loop.watchHeldReplies(heldSince));
    }

    /**
     * Waits until the proxy has relayed everything that mfsmaster has sent so far, or until the deadline
     * ({@code CLOCK_BOOTTIME}).
     */
    public void awaitRelayed(long deadlineNanos) throws InterruptedException {
        Running current = running.orElseThrow();
        if (current.loop().isPresent() && report().proxiedClients() > 0) {
            current.loop().get().awaitRelayed(deadlineNanos);
        }
    }

    /** Ends the monitoring of the registration without waiting. {@link #close} must follow. */
    public void cancel() {
        closed.countDown();
    }

    /** Makes the proxy close the lent sockets. Does not wait, because it sends nothing once the lease has ended. */
    @Override
    public void close() {
        cancel();
        running.flatMap(Running::loop).ifPresentOrElse(ProxyLoop::stop, this::closeLoans);
    }
}
