package org.mfsha.moosefs.simulation;

import static java.util.Objects.requireNonNull;
import static org.mfsha.moosefs.simulation.Events.MILLI;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.placement.PlacementSettings;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.placeholders.PlaceholderPolicy;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Drives the real {@link RecoveryPolicy} and {@link Registration} for one mfsmaster, as the agent's {@code Recovery},
 * {@code ProxyLoop} and {@code RegistrationMonitor} do with sockets.
 */
final class Leader {
    /**
     * What a leader learns from its predecessor.
     *
     * @param outageStart since when clients may have been retrying
     * @param lostHost the address of a chunkserver on the predecessor's host, if that may be down
     */
    record Predecessor(Set<Chunkserver> chunkservers, Set<Long> clients, Set<String> lostHost, long outageStart) {}

    private static final long SPACE_BYTES = 1L << 40;

    private final Simulation simulation;
    private final Events events;
    private final Master master;
    private final Predecessor predecessor;
    private final RecoveryPolicy policy;
    private final Registration registration;
    private final PlaceholderPolicy placeholders = new PlaceholderPolicy();
    private final Set<Long> notCarriedOver;
    private final Map<Long, Duration> departed;
    private final Set<Long> awaitedClients;
    private final Set<Chunkserver> awaitedChunkservers;
    private final Map<Connection, Client> clients = new HashMap<>();
    private final Set<Mount> lateMounts = new HashSet<>();
    private final Set<List<Long>> reportedAppends = new HashSet<>();
    private Registration.Progress progress = Registration.Progress.NONE;
    private OptionalLong drainingSince = OptionalLong.empty();
    private long lastMessageAt;
    private boolean isTicking;

    Leader(
            Simulation simulation,
            Master master,
            InheritedState inherited,
            PreviousMounts mounts,
            ChunkResolution chunks,
            Set<Evidence> evidence,
            Set<Long> carriedOver,
            Predecessor predecessor) {
        this.simulation = simulation;
        this.events = simulation.events;
        this.master = master;
        this.predecessor = predecessor;
        long now = events.now();
        var outage = Duration.ofNanos(now - predecessor.outageStart);
        AbsentMounts absent = simulation.fetchedAbsentMounts();
        absent.mounts().forEach(_ -> simulation.count("absent mounts inherited"));
        var previous = new PreviousMaster(inherited, mounts, chunks, carriedOver, List.of(), evidence, outage, absent);
        policy = new RecoveryPolicy(previous, now);
        departed = previous.departed();
        notCarriedOver = previous.notCarriedOver();
        awaitedClients = new HashSet<>(predecessor.clients);
        awaitedChunkservers = predecessor.chunkservers.stream()
                .filter(server -> !predecessor.lostHost.contains(server.address()))
                .collect(Collectors.toSet());
        registration = new Registration(
                new Registration.Expectation(
                        awaitedChunkservers.size(), predecessor.lostHost, Duration.ofSeconds(6), Duration.ofMinutes(1)),
                now);
        monitorChunks();
        poll();
        tick();
        // After every second takeover, the absent mounts were on the lost host. No data may depend on when that is
        // known.
        long choice = now / MILLI % 4;
        if (choice < 2) {
            events.after(choice * 1_100 * MILLI, this::reportSilentHost);
        }
    }

    private void reportSilentHost() {
        for (Mount mount : simulation.mounts) {
            if (master.isAlive() && (mount.isDead() || mount.remainingCut() > 0)) {
                events.trace(0, () -> "the host of " + mount + " is silent");
                simulation.count("silent hosts");
                policy.hostIsSilent(mount.session);
            }
        }
    }

    /** Takes a connection whose session mfsmaster has just accepted, if the interposer lends it. */
    void borrow(Connection connection) {
        if (!policy.needsLoans()) {
            return;
        }
        long session = connection.mount.session;
        connection.lend(new Connection.Loan(
                request -> onRequest(requireNonNull(clients.get(connection)), request),
                reply -> policy.onReply(requireNonNull(clients.get(connection)), reply, events.now()),
                () -> clients.remove(connection)));
        int code = connection.mount.mustRegister ? ClientPackets.NEW_SESSION : Wire.RECONNECT;
        Client client = policy.open(connection, new ClientSession(session, code, version(), 0), events.now());
        if (connection.isProxied()) {
            clients.put(connection, client);
        }
        if (policy.isHandingOver()) {
            simulation.count("returns after the handover");
            lateMounts.add(connection.mount);
        }
        if (awaitedClients.remove(session) && awaitedClients.isEmpty()) {
            policy.allConnectionsRestored();
        }
    }

    void beforeReload() {
        policy.reloading(events.now());
        if (!isTicking) {
            tick();
        }
    }

    /** Handles a connection that mfsmaster has closed. */
    void closed(Connection connection) {
        Optional.ofNullable(clients.remove(connection)).ifPresent(client -> policy.close(client, events.now()));
        connection.close();
    }

    private void onRequest(Client client, Packet request) {
        lastMessageAt = events.now();
        try {
            policy.onRequest(client, request, events.now());
        } catch (ProtocolException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reports an append as the interposer does, which leaves repetitions out. */
    void appended(long session, long inode) {
        if (policy.isHandingOver()
                && !policy.sessionsWithUnknownReservations(events.now()).isEmpty()
                && reportedAppends.add(List.of(session, inode))) {
            policy.appended(session, inode, events.now());
        }
    }

    /** Returns whether the mount has returned after the handover, and is still lent. No append can wait for it. */
    boolean isRecoveringLate(Mount mount) {
        return lateMounts.contains(mount) && clients.keySet().stream().anyMatch(lent -> lent.mount.equals(mount));
    }

    /** Returns whether the handover has started, and the mount had had its time to reconnect. */
    boolean hasStoppedAwaiting(Mount mount) {
        return policy.isHandingOver()
                && (!predecessor.clients.contains(mount.session)
                        || events.now() - master.startedAt >= 15 * Events.SECOND);
    }

    boolean isHandingOver() {
        return policy.isHandingOver();
    }

    /** Returns what a standby fetches. */
    AbsentMounts absentMounts() {
        return policy.absentMounts(events.now());
    }

    private void poll() {
        if (!master.isAlive() || progress.settled()) {
            return;
        }
        boolean finished = progress.finished();
        if (!finished) {
            registration.observe(chunkservers(), master.chunks.progress(), events.now());
        }
        ChunkserverList list = chunkservers();
        registration.observeSpace(list, master.chunks.hasSpace() ? SPACE_BYTES * simulation.chunkservers.size() : 0);
        progress = registration.progress(events.now());
        if (progress.finished() && !finished) {
            events.trace(0, () -> "registration has finished");
            updatePlaceholders();
            master.chunks.allowReplication();
            registration.replicationAllowed(events.now());
        }
        events.after(Math.clamp((events.now() - master.startedAt) / 20, 20 * MILLI, 500 * MILLI), this::poll);
    }

    private MooseVersion version() {
        return MooseVersion.ofWire(Wire.version(simulation.settings.major()));
    }

    private ChunkserverList chunkservers() {
        var placeholder = new ChunkserverList.Chunkserver("0.0.0.1", 0, version(), true, false, Disks.REGULAR);
        return new ChunkserverList(
                simulation.chunkservers.stream()
                        .map(server -> new ChunkserverList.Chunkserver(
                                server.address(),
                                9422,
                                version(),
                                master.chunks.isConnected(server),
                                false,
                                Disks.REGULAR,
                                0,
                                false,
                                SPACE_BYTES,
                                0))
                        .toList(),
                Collections.nCopies(master.chunks.placeholders, placeholder));
    }

    /** Polls as {@code ChunkMonitor} does. */
    private void monitorChunks() {
        if (master.isAlive()) {
            updatePlaceholders();
            events.after(Events.SECOND, this::monitorChunks);
        }
    }

    private void updatePlaceholders() {
        var site = new Site(
                version(),
                chunkservers(),
                master.chunks.progress(),
                Optional.empty(),
                PlacementSettings.DEFAULT,
                address -> address);
        master.chunks.placeholders = placeholders
                .decide(new PlaceholderPolicy.Sample(site, progress.finished()))
                .count();
    }

    private void tick() {
        isTicking = master.isAlive() && (!hasFinished() || policy.needsLoans());
        if (!isTicking) {
            return;
        }
        long now = events.now();
        OptionalLong suspendedAt = drainingSince.isPresent() ? drainingSince : master.repliesHeldSince(300 * MILLI);
        if (suspendedAt.isPresent()) {
            policy.suspended(Duration.ofNanos(now - suspendedAt.getAsLong()), now);
        } else {
            policy.tick(progress, now);
            if (!policy.isHandingOver() && policy.isRecovered(now)) {
                events.trace(0, () -> "the handover starts");
                policy.startHandover(now);
            }
        }
        // The proxy ticks every 5 ms. Fewer ticks during long waits make the runs much faster.
        long idle = now - lastMessageAt;
        events.after(idle < 20 * MILLI ? 5 * MILLI : idle < Events.SECOND ? 40 * MILLI : 100 * MILLI, this::tick);
    }

    boolean hasDeparted(Mount mount) {
        return departed.containsKey(mount.session);
    }

    boolean hasFinished() {
        return policy.isHandingOver() && clients.isEmpty();
    }

    String waitingFor() {
        return policy.pendingWork(events.now()).collect(Collectors.joining("; "));
    }

    void drain() {
        drainingSince = OptionalLong.of(events.now());
    }

    AppendRisks risks() {
        AppendRisks risks = policy.appendRisks(drainingSince.orElse(events.now()));
        events.addToDigest(risks.inodes() + " " + risks.absentSessions() + " " + policy.delayedTotal() + " "
                + policy.resendReport(events.now()) + " " + policy.demand(events.now()));
        return risks;
    }

    /** Returns the sessions for which a switchover cannot carry all reservations over. */
    Set<Long> sessionsWithUnknownReservations() {
        return policy.isHandingOver() ? policy.sessionsWithUnknownReservations(events.now()) : notCarriedOver;
    }

    /** Adds the peers that this leader still awaits, and the outage that its clients may not have overcome. */
    Predecessor withAwaitedPeers(Predecessor current) {
        Set<Chunkserver> servers = new HashSet<>(current.chunkservers);
        Set<Long> sessions = new HashSet<>(current.clients);
        if (!progress.finished()) {
            servers.addAll(awaitedChunkservers);
        }
        if (!policy.isHandingOver()) {
            sessions.addAll(predecessor.clients);
        }
        long earlierOutage = policy.unresolvedOutage(events.now()).toNanos();
        return new Predecessor(servers, sessions, current.lostHost, current.outageStart - earlierOutage);
    }
}
