package org.mfsha.cli.undelete;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.RootSession;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.moosefs.wire.SessionList;
import org.mfsha.node.config.Node;
import org.mfsha.node.workers.Workers;

/**
 * Holds the session of the only undeletion in the cluster, and keeps it alive. Two at a time could both continue the
 * same unfinished file.
 */
public final class ExclusiveSession implements AutoCloseable {
    /** Identifies the session in mfsmaster's lists. No mount has this name, because it is not an absolute path. */
    static final String NAME = "mfsha undelete";

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long KEEP_ALIVE_MILLIS = 1_000;

    private final RootSession session;
    private final ScheduledExecutorService keepAlive = Workers.scheduler("undelete-keep-alive");

    private ExclusiveSession(RootSession session) {
        this.session = session;
        Workers.repeat(keepAlive, KEEP_ALIVE_MILLIS, () -> {
            try {
                session.keepAlive();
            } catch (IOException _) {
                // The next request fails too, and reports the cause.
            }
        });
    }

    /**
     * Opens a session as a mount on this host would, and removes the sessions that killed commands have left.
     *
     * @param exports provides the passwords for the route's source
     * @param nodes the hosts that can run the command; any other client can give its session the same name
     * @throws IOException if the exports do not admit root from that source, or if another undeletion is running
     */
    public static ExclusiveSession open(Route route, ExportTable exports, List<Node> nodes) throws IOException {
        try (MasterProbe probe = MasterProbe.connect(route, TIMEOUT)) {
            var opened = new ExclusiveSession(register(route, probe.version(), exports));
            try {
                for (SessionList.Session other : probe.sessions().sessions()) {
                    if (other.mountPoint().equals(NAME)
                            && nodes.stream().anyMatch(node -> node.hasAddress(InetAddress.ofLiteral(other.address())))
                            && other.id() != opened.session.id()
                            && !probe.removeSession(other.id())) {
                        throw new IOException("another `mfsha undelete` is running on " + other.address()
                                + "; wait until it has ended");
                    }
                }
                return opened;
            } catch (IOException e) {
                opened.close();
                throw e;
            }
        }
    }

    private static RootSession register(Route route, MooseVersion master, ExportTable exports) throws IOException {
        List<Optional<String>> passwords = new ArrayList<>();
        exports.passwords(route.source()).forEach(password -> passwords.add(Optional.of(password)));
        passwords.add(Optional.empty());
        for (Optional<String> password : passwords) {
            try {
                RootSession session = RootSession.open(route, master, NAME, password, TIMEOUT);
                if (session.isPrivileged()) {
                    return session;
                }
                session.close();
            } catch (RootSession.RefusedException _) {
                // The password belongs to the export of another directory.
            }
        }
        throw new IOException("the exports do not let root on this host write to all of MooseFS. Add this line to"
                + " mfsexports.cfg, and run `mfsha apply`:\n  "
                + route.source().getHostAddress() + " / rw,admin,maproot=0:0");
    }

    /** Returns the session. */
    public RootSession session() {
        return session;
    }

    /** Ends the session without waiting, for an exit on a signal. Thread-safe. */
    public void abandon() {
        try {
            session.abandon();
        } catch (IOException _) {
            // The session is closed already, or the next command removes it.
        }
    }

    @Override
    public void close() {
        keepAlive.shutdown();
        try {
            session.close();
        } catch (IOException _) {
            // The work is done or has failed already. The next command removes the session.
        }
    }
}
