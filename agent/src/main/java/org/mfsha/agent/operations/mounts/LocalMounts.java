package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.SocketOwners;
import org.mfsha.linux.net.TcpConnections.Connection;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api.IdentifiedMounts;
import org.mfsha.node.control.Api.IdentifyMounts;
import org.mfsha.node.control.Api.Mount;
import org.mfsha.node.control.Api.MountConnection;
import org.mfsha.node.control.Api.Mounts;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.storage.BootId;
import org.mfsha.node.workers.Failures;

/**
 * Records the sessions of this host's mounts in a {@link MountLedger}, and has the leader remove them after a reboot.
 * {@link #run} needs its own thread; any thread may call {@link #former}.
 *
 * <p>A session is local if a process of this host runs MooseFS's client, and holds the session's connection. Its
 * address would prove nothing, because other hosts can be behind it, through NAT or a tunnel. The mount itself is never
 * accessed: that blocks while there is no master, and would keep an automounter from unmounting it.
 */
public final class LocalMounts {
    private static final Logger LOG = System.getLogger(LocalMounts.class.getName());
    private static final Set<String> CLIENT_PROGRAMS = Set.of("mfsmount", "mfsbdev");
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The interval while services may be waiting for the locks of former mounts. */
    private static final Duration BOOT_INTERVAL = Duration.ofMillis(100);

    /** The leader's list of connections omits those from a virtual IP, so a scan also takes place without a change. */
    private static final Duration SCAN_INTERVAL = Duration.ofSeconds(30);

    /**
     * How often the leader is asked about the same connections. One may not have its session yet, because mfsmaster
     * holds its reply for up to 35 s. It never gets one if it belongs to another file system.
     */
    private static final int MAX_ATTEMPTS = 40;

    /** A session that stays connected for this long is not that of a former mount. */
    private static final Duration MAX_CONNECTED = MooseConstants.SILENCE_TIMEOUT.multipliedBy(2);

    /** Sends the requests that {@link NodeMounts} answers. */
    interface Leader {
        /** Returns whether this node knows a leader. Does not block. */
        boolean exists();

        /** See {@link NodeMounts#identify}. */
        IdentifiedMounts identify(IdentifyMounts request) throws OperationException, InterruptedException;

        /** See {@link NodeMounts#remove}. */
        Mounts remove(Mounts former) throws OperationException, InterruptedException;
    }

    private final Path file;
    private final int clientPort;
    private final KnownConnections known;
    private final Leader leader;
    private volatile MountLedger ledger;
    private MountLedger stored;
    private List<ClientConnection> listed = List.of();
    private List<ClientConnection> listedLocally = List.of();
    private Set<Connection> scanned = Set.of();
    private int attempts;
    private long scanAt = BootClock.nanos();
    private OptionalLong connectedSince = OptionalLong.empty();

    /**
     * Reads the ledger. A damaged file is logged and replaced.
     *
     * @param clientPort mfsmaster's port for mounts
     * @param known the leader's connections, which show when this host has a new one
     * @throws IOException if the ID of this boot cannot be read
     */
    LocalMounts(Node self, Path dataPath, int clientPort, KnownConnections known, Leader leader) throws IOException {
        this.file = dataPath.resolve("local-mounts");
        this.clientPort = clientPort;
        this.known = known;
        this.leader = leader;
        String bootId = BootId.read();
        this.stored = read(file).orElse(MountLedger.empty(bootId, self));
        MountLedger own = stored.onNode(self);
        if (!own.current().equals(stored.current()) || !own.former().equals(stored.former())) {
            LOG.log(Level.WARNING, "{0} may be a copy from another host, so its mounts keep their locks", file);
        }
        this.ledger = own.inBoot(bootId);
    }

    private static Optional<MountLedger> read(Path file) {
        try {
            return DurableFile.read(file).map(lines -> RecordJson.parse(MountLedger.class, String.join("", lines)));
        } catch (IOException | IllegalArgumentException e) {
            LOG.log(
                    Level.WARNING,
                    "ignoring {0}, so the mounts before the last reboot keep their locks: {1}",
                    file,
                    e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the mounts of earlier boots whose locks the leader has not released yet. */
    public Mounts former() {
        return new Mounts(ledger.former());
    }

    /** Runs until the latch is released. */
    public void run(CountDownLatch stopped) throws InterruptedException {
        while (!stopped.await((ledger.former().isEmpty() ? INTERVAL : BOOT_INTERVAL).toNanos(), TimeUnit.NANOSECONDS)) {
            if (!leader.exists()) {
                continue;
            }
            try {
                if (isScanDue()) {
                    identifyCurrent(); // First, because a running mount can have the session of a former one.
                }
                if (!ledger.former().isEmpty()) {
                    removeFormer();
                }
                store();
            } catch (OperationException e) {
                LOG.log(Level.DEBUG, () -> "could not update this host's mounts with the leader: " + e.getMessage());
            } catch (IOException e) {
                LOG.log(
                        Level.WARNING,
                        "could not record the mounts of this host, so a reboot may not release their locks: {0}",
                        Failures.message(e));
                var _ = stopped.await(SCAN_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            }
        }
    }

    private boolean isScanDue() {
        List<ClientConnection> all = known.to(clientPort);
        if (!all.equals(listed)) {
            listed = all;
            List<Host.AssignedAddress> own = Host.local().addresses();
            List<ClientConnection> local = all.stream()
                    .filter(each -> own.stream()
                            .anyMatch(address ->
                                    address.address().equals(each.client().getAddress())))
                    .toList();
            scanAt = local.equals(listedLocally) ? scanAt : BootClock.nanos();
            listedLocally = local;
        }
        return BootClock.nanos() - scanAt >= 0;
    }

    private void identifyCurrent() throws IOException, OperationException, InterruptedException {
        Set<Connection> connections = SocketOwners.connectionsOf(CLIENT_PROGRAMS, clientPort);
        if (!connections.equals(scanned)) {
            scanned = connections;
            attempts = 0;
        }
        if (attempts < MAX_ATTEMPTS && !connections.isEmpty()) {
            IdentifiedMounts found = leader.identify(new IdentifyMounts(describe(connections), ledger.current()));
            // The port of a connection that has ended meanwhile could now belong to a host behind this one.
            if (SocketOwners.connectionsOf(CLIENT_PROGRAMS, clientPort).containsAll(connections)) {
                ledger = ledger.withCurrent(Stream.concat(found.connected().stream(), found.known().stream())
                        .toList());
                attempts = found.connected().size() == connections.size() ? MAX_ATTEMPTS : attempts + 1;
            }
        }
        scanAt = BootClock.nanos() + (attempts < MAX_ATTEMPTS && !connections.isEmpty() ? 0 : SCAN_INTERVAL.toNanos());
    }

    private static List<MountConnection> describe(Set<Connection> connections) {
        return connections.stream()
                .limit(MountLedger.MAX_MOUNTS)
                .map(connection -> new MountConnection(
                        connection.local().getAddress().getHostAddress(),
                        connection.local().getPort(),
                        connection.remote().getAddress().getHostAddress()))
                .toList();
    }

    private void removeFormer() throws OperationException, InterruptedException {
        List<Mount> connected = leader.remove(former()).mounts();
        long now = BootClock.nanos();
        connectedSince = OptionalLong.of(connectedSince.orElse(now));
        if (!connected.isEmpty() && now - connectedSince.getAsLong() >= MAX_CONNECTED.toNanos()) {
            LOG.log(Level.WARNING, "keeping sessions from before the reboot, because they are in use: {0}", connected);
            connected = List.of();
        }
        ledger = ledger.retainFormer(connected);
    }

    private void store() throws IOException {
        MountLedger latest = ledger;
        if (!latest.equals(stored)) {
            DurableFile.rewrite(file, List.of(RecordJson.toLine(latest)));
            stored = latest;
        }
    }
}
