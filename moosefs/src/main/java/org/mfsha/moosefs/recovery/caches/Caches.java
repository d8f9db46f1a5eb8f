package org.mfsha.moosefs.recovery.caches;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.moosefs.recovery.clients.BlockedFiles;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.late.LateMountView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Keeps mounts from reading old data from their caches. The master sends its notifications only to connected clients,
 * so the proxy replaces those that a mount has missed. Not thread-safe.
 */
public final class Caches {
    /**
     * How long a truncation waits for the other sessions that have the file open. The master announces the new length
     * only to connected clients. The time covers the sleep of a client whose first attempt to reconnect has failed.
     */
    private static final long TRUNCATION_TIMEOUT =
            MooseConstants.RECONNECT_INTERVAL.plusMillis(500).toNanos();

    private enum Reader {
        DISCONNECTED
    }

    private final InheritedState inherited;
    private final Sessions sessions;
    private final LateMountView late;
    private final Phase phase;
    private final MissedInvalidations missed;
    private final BlockedFiles<Reader> blocked = new BlockedFiles<>();

    /** Contains the connections that continue a session, if their mounts understand the proxy's invalidations. */
    private final Map<Client, CacheRefresh> refreshes = new HashMap<>();

    /** Creates the protection. */
    public Caches(InheritedState inherited, Sessions sessions, LateMountView late, Phase phase) {
        this.inherited = inherited;
        this.sessions = sessions;
        this.late = late;
        this.phase = phase;
        this.missed = new MissedInvalidations(inherited);
    }

    /** Starts the invalidations for a connection that continues a session of the previous master. */
    public void resumed(Client client, long now) {
        if (!client.isSupportedVersion()) {
            return;
        }
        var refresh = new CacheRefresh(client::toMaster, client::toClient, client.acceptsRanges(), now);
        refreshes.put(client, refresh);
        if (!phase.isHandingOver()) {
            refresh.invalidate(missed.of(client.session()), now);
        }
        if (hasMissedUnknownWrites(client.session(), now)) {
            refresh.invalidateAll(inherited.openFilesOf(client.session()));
        }
    }

    /** A mount that reconnects promptly has missed only the latest writes, which even an incomplete list has. */
    private boolean hasMissedUnknownWrites(long session, long now) {
        return late.contains(session)
                && (phase.isHandingOver()
                        || late.wasAbsentBefore(session)
                        || (missed.mayBeIncomplete() && sessions.haveHadTimeToReconnect(now)));
    }

    /**
     * Returns whether a request must wait. A request for a file lock waits for the invalidations of its file, and a
     * truncation for the other mounts that have the file open.
     */
    public boolean delays(Request request, long now) {
        if (request.truncates()) {
            return !reachesAllCaches(Messages.inode(request.packet()), now);
        }
        return refreshOf(request.client())
                .filter(refresh -> refresh.delays(request))
                .isPresent();
    }

    private boolean reachesAllCaches(long inode, long now) {
        return phase.sinceTakeover(now) >= TRUNCATION_TIMEOUT
                || !blocked.isBlocked(
                        inode,
                        Reader.DISCONNECTED,
                        inherited.readersOf(inode),
                        session -> !sessions.isConnected(session) && !sessions.hasDeparted(session));
    }

    /** Returns the message to send for a request. An old write's end must not direct others to a replaced chunk. */
    public Packet adaptRequest(Request request, Packet message) {
        if (request.type() != Messages.WRITE_CHUNK_END || !request.catchingUp()) {
            return message;
        }
        CacheRefresh refresh = refreshes.get(request.client());
        return missed.forwardEnd(message, refresh != null && refresh.coversAllFiles());
    }

    /** Handles a message from the master. Returns whether it answers a query of this class, and must be dropped. */
    public boolean consumes(Client client, Packet reply, long now) {
        return refreshOf(client).filter(refresh -> refresh.onReply(reply, now)).isPresent();
    }

    /** Records any reply to a request. An absent mount misses the notification of a truncation. */
    public void answered(Request request, Packet reply) {
        if (request.truncates()) {
            missed.truncated(request, reply);
        }
    }

    /** Records the last reply to a request that has a {@link Request#slot}, and returns the one to deliver. */
    public Packet adaptChunkReply(Request request, Packet reply) {
        long granted = request.grantedChunk(reply);
        if (granted != 0) {
            missed.written(request.session(), request.slot().orElseThrow(), granted);
        }
        return refreshOf(request.client()).map(refresh -> refresh.adapt(reply)).orElse(reply);
    }

    /** Call this in each tick, before the delayed requests are reconsidered. */
    public void expire() {
        blocked.clear();
    }

    /**
     * Offers a connection's next invalidations to its endpoint. Those of all connections together would not fit into
     * the memory or the time of one tick.
     */
    public void offerInvalidations(Client client, long now) {
        refreshOf(client)
                .filter(refresh -> !refresh.isFinished())
                .ifPresent(refresh -> client.endpoint().offer(time -> refresh.tick(client.requests(), time), now));
    }

    /** Returns whether the mount has had time to apply all its invalidations. */
    public boolean isRefreshed(Client client) {
        return refreshOf(client).map(CacheRefresh::isFinished).orElse(true);
    }

    /** Returns the approximate memory held for a connection, in bytes. */
    public int retainedBytes(Client client) {
        return refreshOf(client).map(CacheRefresh::retainedBytes).orElse(0);
    }

    /** Forgets a connection that has ended or has been handed over. */
    public void remove(Client client) {
        refreshes.remove(client);
    }

    private Optional<CacheRefresh> refreshOf(Client client) {
        return Optional.ofNullable(refreshes.get(client));
    }
}
