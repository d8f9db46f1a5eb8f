package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.KnownChunkservers;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.cluster.status.AppendOutcome;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.cluster.status.RecoveryStatus.Phase;
import org.mfsha.agent.cluster.status.ResendOutcome;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Key;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.recovery.AppendRisks;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.Registration;
import org.mfsha.moosefs.recovery.ResendReport;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Manages the recovery of a newly promoted mfsmaster: proxies its clients, and monitors chunk registration.
 *
 * <p>Call {@link #prepare} before the node acquires the virtual IP, {@link #start} when mfsmaster is listening, and
 * {@link #close} when the node stops serving. A failure of the proxy never fails the takeover; it is reported by
 * {@link #proxyProblem}. Thread-safe.
 */
public final class Recovery implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Recovery.class.getName());
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_LOGGED_SESSIONS = 100;

    /**
     * The outage duration that is assumed if the real one is unknown. It is long enough for clients to have reached
     * their maximum retry delay.
     */
    private static final Duration UNKNOWN_OUTAGE = Duration.ofHours(1);

    /**
     * For this long after its start, MooseFS 4 refuses writes to chunks that lack a copy, because their chunkservers
     * may yet connect (chunks.c, chunk_univ_multi_modify). The proxy knows which ones to await, so the period is
     * skipped if a chunkserver was lost with the previous leader.
     */
    private static final Duration STARTUP_PERIOD = Duration.ofSeconds(6);

    /**
     * The peers of the previous leader, which the recovery awaits.
     *
     * @param chunkservers its last known connections to chunkservers
     * @param clients its last known connections to clients
     * @param lostHost its dotted IPv4 addresses if its host may be down, otherwise empty
     * @param outage the time since it was last known to serve its clients; empty if it never reported its connections
     */
    public record FormerPeers(
            List<ClientConnection> chunkservers,
            List<ClientConnection> clients,
            Set<String> lostHost,
            Optional<Duration> outage) {
        /** Returns the connections of the chunkservers that were not on the lost host. */
        public List<ClientConnection> awaitedChunkservers() {
            return chunkservers.stream()
                    .filter(connection ->
                            !lostHost.contains(connection.client().getAddress().getHostAddress()))
                    .toList();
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
        /** Registers the placeholder chunkservers. The proxy relays nothing until this has returned. */
        void beforeClients();

        /** Returns what still delays the chunk jobs, if anything. Called only when registration has finished. */
        Optional<String> blockerAfterRegistration();

        /** Called once, when registration has finished and no blocker is left. */
        void onRegistered();
    }

    /** Changes a setting of mfsmaster. The call is retried after a failure. */
    public interface Reconfiguration {
        /** Writes the configuration. */
        void apply() throws IOException;
    }

    /** The reasons why clients may temporarily be unable to reach mfsmaster. */
    public enum Pause {
        /** The lease has expired, and the guard has suspended mfsmaster. */
        LEASE_LOST,
        /** The firewall blocks the clients for a switchover. */
        DRAINING
    }

    private record Running(
            long startedAt, RegistrationMonitor monitor, Optional<ProxyLoop> loop, PortMove move, Thread thread) {}

    private final VirtualIp virtualIp;
    private final List<ClientConnection> awaitedChunkservers;
    private final List<ClientConnection> formerClients;
    private final Registration.Expectation expectation;
    private final Pacing pacing;
    private final long outageStartNanos;
    private final KnownChunkservers chunkservers;
    private final FormerPeers formerPeers;
    private final Set<Pause> pauses = EnumSet.noneOf(Pause.class);
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Optional<ProxySockets> sockets = Optional.empty();
    private volatile Optional<Running> running = Optional.empty();
    private volatile Optional<String> proxyFailure = Optional.empty();
    private volatile Optional<Duration> duration = Optional.empty();
    private volatile Set<Long> notCarriedOver = Set.of();
    private volatile boolean appendsPreserved;
    private volatile PreviousMounts mounts = new PreviousMounts(Map.of(), Map.of());

    private Recovery(
            VirtualIp virtualIp,
            FormerPeers formerPeers,
            KnownChunkservers chunkservers,
            Pacing pacing,
            Config config) {
        this.virtualIp = virtualIp;
        this.formerPeers = formerPeers;
        this.chunkservers = chunkservers;
        this.pacing = pacing;
        this.formerClients = formerPeers.clients();
        this.awaitedChunkservers = formerPeers.awaitedChunkservers();
        this.expectation = new Registration.Expectation(
                awaitedChunkservers.size(),
                formerPeers.lostHost(),
                Duration.ofMillis(config.value(Key.CHUNKSERVER_WAIT_MILLIS)),
                Duration.ofSeconds(config.value(Key.REPLICATIONS_DELAY_SECONDS)));
        this.outageStartNanos =
                BootClock.nanos() - formerPeers.outage().orElse(UNKNOWN_OUTAGE).toNanos();
    }

    /** Starts to listen on the client port. The connections are held until {@link #start}. */
    public static Recovery prepare(
            VirtualIp virtualIp, FormerPeers formerPeers, Cluster cluster, Interposer interposer, Config config) {
        // The benchmarks create this file for their comparison with an unpaced registration.
        boolean paced = Files.notExists(config.local().dataPath().resolve("no-pacing"));
        var pacing = new Pacing(
                paced ? interposer::startRegistrationTurn : _ -> {},
                formerPeers.chunkservers().size());
        var recovery = new Recovery(virtualIp, formerPeers, cluster.chunkservers(), pacing, config);
        recovery.sockets = recovery.openProxy();
        if (recovery.isProxying()
                && recovery.awaitedChunkservers.size()
                        < formerPeers.chunkservers().size()) {
            interposer.backdateStart(STARTUP_PERIOD);
        }
        return recovery;
    }

    /** Loads and links the code that {@link #prepare} needs, so that this does not delay a takeover. */
    public static void warmUp() {
        try {
            Selector.open().close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "the recovery proxy will not work on this host: {0}", e.getMessage());
        }
    }

    private Optional<ProxySockets> openProxy() {
        try {
            return Optional.of(new ProxySockets.Transparent(virtualIp.openProxy()));
        } catch (IOException e) {
            proxyFailed(e);
            return Optional.empty();
        }
    }

    /** Returns whether clients connect to the proxy. */
    public boolean isProxying() {
        return sockets.isPresent();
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

    /** Starts the recovery threads for the promoted standby. Must be called only once. */
    public void start(PreviousMaster previous, Standby promoted, MasterLauncher launcher, ChunkJobs jobs) {
        long now = BootClock.nanos();
        Path replicaDir = promoted.replica().directory();
        Runnable reload = promoted.master()::reload;
        mounts = previous.mounts();
        notCarriedOver = previous.notCarriedOver();
        appendsPreserved = previous.appendsPreserved();
        var policy = new RecoveryPolicy(previous, now);
        var monitor = new RegistrationMonitor(virtualIp, expectation, jobs, chunkservers, closed);
        var move = new PortMove(virtualIp, () -> launcher.allowClients(replicaDir), reload, closed);
        Optional<ProxyLoop> loop = sockets.map(opened -> new ProxyLoop(
                opened, move::prepare, move::start, policy, pacing, monitor::progress, formerAddresses()));
        Thread polling = Workers.start("registration", () -> monitor.run(pacing));
        Thread thread = Workers.unstarted("recovery-proxy", () -> run(jobs, loop, move, polling, now));
        running = Optional.of(new Running(now, monitor, loop, move, thread));
        thread.start();
    }

    /** Returns nothing at a large site, where the list may lack the newest mounts. */
    private List<InetAddress> formerAddresses() {
        return formerClients.size() >= VirtualIp.LISTED_PER_SECOND
                ? List.of()
                : formerClients.stream()
                        .map(former -> former.client().getAddress())
                        .toList();
    }

    private void run(ChunkJobs jobs, Optional<ProxyLoop> loop, PortMove move, Thread polling, long startedAt) {
        jobs.beforeClients();
        try {
            Duration unsafe = MasterProbe.initialize(new InetSocketAddress(
                    virtualIp.clientEndpoint().getAddress(), virtualIp.ports().privateClients()));
            var _ = closed.await(unsafe.toNanos(), TimeUnit.NANOSECONDS);
            if (loop.isPresent()) {
                loop.get().run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            proxyFailed(e);
        }
        try {
            while (closed.getCount() > 0 && !move.start().await(100, TimeUnit.MILLISECONDS)) {
                // The move reports its failures.
            }
            releasePorts();
            reportAppendRisks();
            while (closed.getCount() > 0 && !polling.join(Duration.ofMillis(100))) {
                // Without the proxy, the recovery still lasts until registration has finished.
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (closed.getCount() > 0) {
            duration = Optional.of(Duration.ofNanos(BootClock.nanos() - startedAt));
            RecoveryStatus result = status();
            LOG.log(
                    Level.INFO,
                    "recovery completed after {0} ms; all clients are connected directly; {1} requests were delayed,"
                            + " and {2} resent requests got their original reply",
                    result.elapsedMillis(),
                    result.delayedRequestsTotal(),
                    loop.map(ended -> ended.counters().replayedReplies()).orElse(0));
        }
    }

    private AppendRisks appendRisks() {
        return running.flatMap(Running::loop).map(ProxyLoop::appendRisks).orElse(AppendRisks.NONE);
    }

    private AppendOutcome appendOutcome() {
        AppendRisks risks = appendRisks();
        // No paths, because the status is served without authentication.
        List<String> files = risks.files().stream()
                .map(file -> "inode " + file.inode() + " (" + mounts.hostOf(file.session()) + ")")
                .toList();
        return new AppendOutcome(appendsPreserved, files.size(), files, risks.absentSessions());
    }

    private void reportAppendRisks() {
        AppendRisks risks = appendRisks();
        List<Long> inodes = risks.inodes();
        Map<Long, String> paths = new HashMap<>();
        if (!inodes.isEmpty() && closed.getCount() > 0) {
            try (MasterProbe probe = virtualIp.probeMaster(STOP_TIMEOUT)) {
                for (long inode : inodes) {
                    paths.put(inode, Printable.of(probe.path(inode)));
                }
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not request the paths of files from mfsmaster: {0}", e.getMessage());
            }
        }
        for (AppendRisks.File file : risks.files()) {
            LOG.log(
                    Level.WARNING,
                    "appends to {0} continued without waiting for the mount on {1};"
                            + " if that mount was appending too, records may be missing",
                    paths.getOrDefault(file.inode(), "a file") + " (inode " + file.inode() + ")",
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
    public Set<Long> sessionsWithUnknownReservations(Predicate<Long> isConnected) {
        Phase phase = status().phase();
        if (phase != Phase.HANDOVER && phase != Phase.COMPLETE) {
            return notCarriedOver;
        }
        return (proxyFailure.isPresent() ? notCarriedOver : appendRisks().absentSessions())
                .stream().filter(isConnected.negate()).collect(Collectors.toUnmodifiableSet());
    }

    private void proxyFailed(Exception e) {
        LOG.log(Level.ERROR, "the recovery proxy failed; clients now connect to mfsmaster directly", e);
        proxyFailure = Optional.of(Failures.message(e).lines().findFirst().orElse(e.toString()));
    }

    private void releasePorts() {
        try {
            virtualIp.releaseClientPorts();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not close the listener of the recovery proxy: {0}", e.getMessage());
        }
    }

    /** Returns why neither the proxy nor mfsmaster accepts new clients, if that has lasted for several seconds. */
    public Optional<String> portProblem() {
        return running.flatMap(current -> current.move().problem());
    }

    /** Returns the current progress, or the final result. Valid only after {@link #start}. */
    public RecoveryStatus status() {
        Running current = running.orElseThrow();
        Optional<Duration> total = duration;
        Registration.Progress progress = current.monitor().progress();
        ProxyLoop.Counters counters = current.loop().map(ProxyLoop::counters).orElse(ProxyLoop.Counters.NONE);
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
                proxyFailure,
                Optional.of(appendOutcome()),
                total.isPresent()
                        ? Optional.empty()
                        : current.monitor()
                                .waitingFor()
                                .or(() -> current.loop().flatMap(ProxyLoop::waitingFor))
                                .or(current.move()::waitingFor),
                pacing.turn().isPresent(),
                current.loop().map(ProxyLoop::resends).flatMap(Recovery::resendOutcome));
    }

    private static Optional<ResendOutcome> resendOutcome(ResendReport report) {
        // No file names, because the status is served without authentication.
        List<String> failed =
                report.failed().stream().map(ResendReport.Failure::summary).toList();
        return report.equals(ResendReport.NONE)
                ? Optional.empty()
                : Optional.of(new ResendOutcome(failed.size(), failed, report.absentSessions()));
    }

    /** Returns the failure of the proxy, if any. It is listed for as long as this node is serving. */
    public Optional<Problem> proxyProblem() {
        return proxyFailure
                .map(reason -> "the recovery proxy failed, so appends may have been overwritten: " + reason)
                .map(ProblemId.RECOVERY_PROXY_FAILED::problem);
    }

    /** Returns the error, if any, that hides the progress of the registration. */
    public Optional<Problem> registrationProblem() {
        return running.flatMap(current -> current.monitor().problem()).map(ProblemId.TASK_FAILED::problem);
    }

    /**
     * Returns the established connections plus those of the previous leader's peers that are still expected to
     * reconnect. If this leader also fails, its successor must wait for those peers as well.
     */
    public List<ClientConnection> withAwaitedPeers(List<ClientConnection> established) {
        Running current = running.orElseThrow();
        List<ClientConnection> awaited = new ArrayList<>();
        if (!current.monitor().progress().finished()) {
            awaited.addAll(awaitedChunkservers);
        }
        if (duration.isEmpty()
                && !current.loop().map(loop -> loop.counters().handingOver()).orElse(false)) {
            awaited.addAll(formerClients);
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
        return running.flatMap(Running::loop).map(ProxyLoop::unresolvedOutage).orElse(Duration.ZERO);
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
        if (current.loop().isPresent() && current.loop().get().counters().proxiedClients() > 0) {
            current.loop().get().awaitRelayed(deadlineNanos);
        }
    }

    /** Ends the monitoring of the registration without waiting. {@link #close} must follow. */
    public void cancel() {
        closed.countDown();
    }

    /** Closes all proxied connections without notifying the clients. */
    @Override
    public void close() {
        cancel();
        running.ifPresentOrElse(Recovery::stop, this::releasePorts);
    }

    private static void stop(Running current) {
        current.loop().ifPresent(ProxyLoop::stop);
        try {
            if (!current.thread().join(STOP_TIMEOUT)) {
                LOG.log(Level.WARNING, "the recovery proxy did not stop within {0} s", STOP_TIMEOUT.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
