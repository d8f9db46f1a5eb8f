package org.mfsha.agent.cluster.copies;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.storage.KnownChunkservers;

/** Keeps a connection to one chunkserver, whose end reveals that its host may have lost power. Thread-safe. */
final class Watch {
    private static final Logger LOG = System.getLogger(Watch.class.getName());

    private final String server;
    private final KnownChunkservers known;
    private final SuspectCopies suspects;

    @GuardedBy("this")
    private Optional<ChunkserverProbe> connection = Optional.empty();

    private volatile boolean isConnected;
    private volatile boolean wasTried;

    /** @param server {@code ADDRESS:PORT}, as mfsmaster lists it */
    Watch(String server, KnownChunkservers known, SuspectCopies suspects) {
        this.server = server;
        this.known = known;
        this.suspects = suspects;
    }

    /** Returns whether the last {@link #confirm} has succeeded. Does not block. */
    boolean isConnected() {
        return isConnected;
    }

    /** Returns whether any {@link #confirm} has ended. Does not block. */
    boolean wasTried() {
        return wasTried;
    }

    /**
     * Returns whether the chunkserver answers now. Any interruption up to that answer is recorded by then. Must be
     * called every few seconds, because a chunkserver closes an idle connection (csserv.c, CSSERV_TIMEOUT).
     */
    synchronized boolean confirm() {
        boolean wasOpen = connection.isPresent();
        isConnected = ping() || (wasOpen && ping());
        wasTried = true;
        return isConnected;
    }

    @GuardedBy("this")
    private boolean ping() {
        try {
            if (connection.isEmpty()) {
                connection = Optional.of(connect());
            }
            long sentAt = BootClock.nanos();
            connection.get().ping(MooseConstants.SILENCE_TIMEOUT);
            suspects.answered(server, sentAt);
            return true;
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "chunkserver {0} does not answer: {1}", server, e.getMessage());
            isConnected = false;
            suspects.interrupted(server);
            close();
            return false;
        }
    }

    /** Opens a further connection. */
    ChunkserverProbe connect() throws IOException {
        int colon = server.indexOf(':');
        return known.connect(new InetSocketAddress(
                Inet4Address.ofLiteral(server.substring(0, colon)), Integer.parseInt(server.substring(colon + 1))));
    }

    synchronized void close() {
        connection.ifPresent(Watch::close);
        connection = Optional.empty();
    }

    static void close(ChunkserverProbe probe) {
        try {
            probe.close();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not close a connection to a chunkserver: {0}", e.getMessage());
        }
    }
}
