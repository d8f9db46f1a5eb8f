package org.mfsha.moosefs.recovery.caches;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.mfsha.moosefs.recovery.clients.BlockedFiles;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.Wait;
import org.mfsha.moosefs.recovery.late.LateMountView;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Keeps mounts from reading old data from their caches. Not thread-safe.
 *
 * <p>The master sends its notifications only to connected clients, so the proxy replaces those that a mount has missed.
 * A request that waits in the proxy can also keep its mount from applying any invalidation. While a mount may have old
 * data for either reason, it gets no file lock, and keeps no pages when it opens a file. Changes of its open files wait
 * for the {@link BlockedReaders}.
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
    private final LockView locks;
    private final LateMountView late;
    private final Phase phase;
    private final MissedInvalidations missed;
    private final BlockedReaders readers;
    private final BlockedFiles<Reader> blocked = new BlockedFiles<>();

    /** Contains the connections whose mounts understand the proxy's invalidations. */
    private final Map<Client, MountCache> mounts = new HashMap<>();

    /** Contains the connections that continue a session, if their mounts understand the proxy's invalidations. */
    private final Map<Client, CacheRefresh> refreshes = new HashMap<>();

    private OptionalLong reloadedAt = OptionalLong.empty();

    /**
     * Creates the protection.
     *
     * @param carriedOver the sessions whose reservations the new master has
     */
    public Caches(
            InheritedState inherited,
            Set<Long> carriedOver,
            Sessions sessions,
            LockView locks,
            LateMountView late,
            Phase phase) {
        this.inherited = inherited;
        this.sessions = sessions;
        this.locks = locks;
        this.late = late;
        this.phase = phase;
        this.missed = new MissedInvalidations(inherited);
        this.readers = new BlockedReaders(inherited, carriedOver, sessions, locks, phase);
    }

    /** Adds a connection that the policy keeps. */
    public void add(Client client, long now) {
        if (client.isSupportedVersion()) {
            var cache = new MountCache(client, sessions, locks, now);
            mounts.put(client, cache);
            if (!client.isReadOnly()) {
                readers.add(client.session(), cache);
            }
        }
    }

    /** Starts the invalidations for a connection that continues a session of the previous master. */
    public void resumed(Client client, long now) {
        MountCache cache = mounts.get(client);
        if (cache == null) {
            return;
        }
        CacheRefresh refresh = refreshFor(client, cache);
        if (!phase.isHandingOver()) {
            refresh.invalidate(missed.of(client.session()), now);
        }
        if (hasMissedUnknownWrites(client.session(), now)) {
            refresh.invalidateAll(inherited.openFilesOf(client.session()));
        }
    }

    private CacheRefresh refreshFor(Client client, MountCache cache) {
        return refreshes.computeIfAbsent(
                client, _ -> new CacheRefresh(client::toMaster, cache, client.acceptsRanges()));
    }

    /** See {@code RecoveryPolicy.reloading}. */
    public void reloading(long time) {
        reloadedAt = OptionalLong.of(time);
    }

    /** Returns whether a reload may have disconnected mounts, of which some may return at any later time. */
    public boolean hasReloaded() {
        return reloadedAt.isPresent();
    }

    /**
     * Returns whether a reload may have disconnected this connection's session. The master refuses the reconnection of
     * such a mount, which then registers like a new one, and keeps its session (mastercomm.c, fs_connect).
     */
    public boolean mayFollowReload(ClientSession accepted) {
        return hasReloaded() && !accepted.isReconnection();
    }

    /** Starts to invalidate the open files of a connection that {@link #mayFollowReload}. */
    public void resumedAfterReload(Client client, long now) {
        cacheOf(client).ifPresent(cache -> {
            cache.mayResendUntil(now + Sessions.resendTime(now - reloadedAt.orElseThrow()));
            refreshFor(client, cache).invalidateListed(client.session(), now);
        });
    }

    /** A mount that reconnects promptly has missed only the latest writes, which even an incomplete list has. */
    private boolean hasMissedUnknownWrites(long session, long now) {
        return late.contains(session)
                && (phase.isHandingOver()
                        || late.wasAbsentBefore(session)
                        || (missed.mayBeIncomplete() && sessions.haveHadTimeToReconnect(now)));
    }

    /**
     * Returns whether a request for a file lock, or the reply that grants it, must wait for invalidations. A lock can
     * protect other files than its own.
     */
    public boolean delaysLock(Request request, long now) {
        return request.acquiresLock()
                && (!isRefreshed(request.client())
                        || cacheOf(request.client())
                                .filter(cache -> cache.mayHaveOldData(Messages.inode(request.packet()), now))
                                .isPresent());
    }

    private boolean isRefreshed(Client client) {
        return refreshOf(client).map(CacheRefresh::isFinished).orElse(true);
    }

    /** Returns whether a truncation must wait for the other mounts that have the file open. */
    public boolean delaysTruncation(Request request, long now) {
        return request.truncates() && !reachesAllCaches(Messages.inode(request.packet()), now);
    }

    /** Returns whether the end of a write or a truncation must wait until other mounts can apply its invalidation. */
    public boolean awaitsReaders(Request request, long now) {
        return readers.delays(request, now);
    }

    /** Records why a request waits now, or that it does not. */
    public void waits(Request request, Wait wait, long now) {
        cacheOf(request.client()).ifPresent(cache -> cache.waits(request, wait, now));
        refreshOf(request.client())
                .ifPresent(refresh -> refresh.requested(request.packet().type()));
    }

    /** Forgets a request that has been answered or abandoned. */
    public void remove(Request request, long now) {
        cacheOf(request.client()).ifPresent(cache -> cache.remove(request, now));
    }

    private boolean reachesAllCaches(long inode, long now) {
        return phase.sinceTakeover(now) >= TRUNCATION_TIMEOUT
                || !blocked.isBlocked(
                        inode,
                        Reader.DISCONNECTED,
                        inherited.readersOf(inode),
                        session -> !sessions.isConnected(session)
                                && !sessions.hasDeparted(session)
                                && !sessions.isUnreachable(session));
    }

    /** Returns the message to send for a request. An old write's end must not direct others to a replaced chunk. */
    public Packet adaptRequest(Request request, Packet message) {
        if (request.type() != Messages.WRITE_CHUNK_END || !request.catchingUp()) {
            return message;
        }
        CacheRefresh refresh = refreshes.get(request.client());
        return missed.forwardEnd(message, refresh != null && refresh.coversAllFiles());
    }

    /** Handles a message from the master. Returns whether the mount must not get it. */
    public boolean consumes(Client client, Packet reply, long now) {
        return Messages.isNotification(reply)
                ? cacheOf(client).filter(cache -> cache.replaces(reply, now)).isPresent()
                : refreshOf(client)
                        .filter(refresh -> refresh.onReply(reply, now))
                        .isPresent();
    }

    /** Returns the reply to deliver for a request without a {@link Request#slot}. */
    public Packet adaptReply(Request request, Packet reply, long now) {
        return isCurrent(request.client(), now) ? reply : Messages.withoutKeptPages(reply);
    }

    /** Records any reply to a request. An absent mount misses the notification of a truncation. */
    public void answered(Request request, Packet reply) {
        if (request.truncates()) {
            missed.truncated(request, reply);
        } else if (request.type() == Messages.OPEN
                && Messages.status(reply) == Messages.OK
                && !request.client().isReadOnly()) {
            readers.opened(request.session(), Messages.inode(request.packet()));
        }
    }

    /** Records the last reply to a request that has a {@link Request#slot}, and returns the one to deliver. */
    public Packet adaptChunkReply(Request request, Packet reply) {
        long granted = request.grantedChunk(reply);
        if (granted != 0) {
            missed.written(request.session(), request.slot().orElseThrow(), granted);
        }
        // The mount may apply an invalidation after this reply.
        boolean getsInvalidations = refreshOf(request.client())
                        .filter(CacheRefresh::hasInvalidations)
                        .isPresent()
                || cacheOf(request.client())
                        .filter(MountCache::getsInvalidations)
                        .isPresent();
        return getsInvalidations ? Messages.withLocationOfHole(reply) : reply;
    }

    /** Call this in each tick, before the delayed requests are reconsidered. */
    public void expire() {
        blocked.clear();
        readers.expire();
    }

    /**
     * Offers a connection's next invalidations to its endpoint. Those of all connections together would not fit into
     * the memory or the time of one tick.
     */
    public void offerInvalidations(Client client, long now) {
        cacheOf(client).ifPresent(cache -> {
            if (!isCurrent(client, now)) {
                client.endpoint().offer(time -> advance(client, cache, time), now);
            }
            cache.expire(now);
        });
    }

    private void advance(Client client, MountCache cache, long now) {
        refreshOf(client).ifPresent(refresh -> refresh.tick(now));
        cache.advance(now);
    }

    /** Returns whether the mount has had time to apply all its invalidations. */
    public boolean isCurrent(Client client, long now) {
        return isRefreshed(client)
                && cacheOf(client).map(cache -> cache.isCurrent(now)).orElse(true);
    }

    /** Sends what a connection must get before its handover, which a timeout can force. */
    public void leaving(Client client, long now) {
        cacheOf(client).ifPresent(cache -> cache.releaseAll(now));
    }

    /** Returns the approximate memory held for a connection, in bytes. */
    public int retainedBytes(Client client) {
        return refreshOf(client).map(CacheRefresh::retainedBytes).orElse(0)
                + cacheOf(client).map(MountCache::retainedBytes).orElse(0);
    }

    /** Forgets a connection that has ended or has been handed over. */
    public void remove(Client client) {
        refreshes.remove(client);
        Optional.ofNullable(mounts.remove(client)).ifPresent(cache -> readers.remove(client.session(), cache));
    }

    private Optional<MountCache> cacheOf(Client client) {
        return Optional.ofNullable(mounts.get(client));
    }

    private Optional<CacheRefresh> refreshOf(Client client) {
        return Optional.ofNullable(refreshes.get(client));
    }
}
