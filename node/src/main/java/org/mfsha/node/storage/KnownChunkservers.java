package org.mfsha.node.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.AddressRemap;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverProbe;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.workers.Workers;

/**
 * Stores the chunkservers that the leader's mfsmaster has last listed, and connects to them. Each voter updates the
 * list every few seconds, so that it has one when the leader fails. Thread-safe.
 */
public final class KnownChunkservers {
    private static final Logger LOG = System.getLogger(KnownChunkservers.class.getName());

    /** {@link #absentSince} ignores an older list, because its disconnected chunkservers may have returned. */
    private static final long MAX_AGE = Duration.ofSeconds(30).toNanos();

    private volatile AddressRemap remap = AddressRemap.NONE;

    @GuardedBy("this")
    private List<ChunkserverList.Chunkserver> servers = List.of();

    @GuardedBy("this")
    private Map<InetSocketAddress, Long> absentSince = Map.of();

    @GuardedBy("this")
    private long listedAt;

    /** For each disconnected chunkserver, when it was first listed as such. */
    @GuardedBy("this")
    private final Map<InetSocketAddress, Long> missedAt = new HashMap<>();

    /** Reads the settings about chunkservers from an mfsmaster.cfg. */
    public void configure(Path masterCfg) throws IOException {
        remap = AddressRemap.of(MasterConfigFile.read(masterCfg));
    }

    /** Requests the list from the serving mfsmaster, stores it, and returns it. */
    public ChunkserverList update(MasterProbe master) throws IOException {
        ChunkserverList list = master.chunkservers();
        accept(list, master.info().metaVersion(), BootClock.nanos());
        return list;
    }

    /** Stores a list that mfsmaster has sent before the changelog entry with the given version. */
    public synchronized void accept(ChunkserverList list, long nextVersion, long now) {
        Map<InetSocketAddress, Long> earlier = absentSince(now);
        servers = list.servers();
        listedAt = now;
        absentSince = servers.stream()
                .filter(server -> !server.connected())
                .map(ChunkserverList.Chunkserver::socketAddress)
                .distinct()
                .collect(Collectors.toUnmodifiableMap(
                        server -> server, server -> earlier.getOrDefault(server, nextVersion)));
        missedAt.keySet().retainAll(earlier.keySet());
        missedAt.keySet().retainAll(absentSince.keySet());
        for (InetSocketAddress server : absentSince.keySet()) {
            missedAt.putIfAbsent(server, now);
        }
    }

    /** Returns the endpoints that have been disconnected for so long that no write in progress can use them. */
    public synchronized List<String> longAbsent(long now) {
        List<String> endpoints = new ArrayList<>();
        for (ChunkserverList.Chunkserver server : servers) {
            long absence = listedAt - missedAt.getOrDefault(server.socketAddress(), listedAt);
            if (now - listedAt < MAX_AGE && absence > TimeUnit.SECONDS.toNanos(InheritedState.MAX_WRITE_SECONDS)) {
                endpoints.add(server.endpoint());
            }
        }
        return endpoints;
    }

    /** Returns the latest list; empty if this node has never reached an mfsmaster. */
    public synchronized List<ChunkserverList.Chunkserver> all() {
        return servers;
    }

    /**
     * Returns the disconnected chunkservers, each with the version of the first changelog entry that it is known to
     * have missed. The result is empty if the list is too old.
     *
     * @param now nanoseconds on {@code CLOCK_BOOTTIME}
     */
    public synchronized Map<InetSocketAddress, Long> absentSince(long now) {
        return now - listedAt < MAX_AGE ? absentSince : Map.of();
    }

    /** Returns a host's address, and the one with which mfsmaster lists its chunkservers. The two may be equal. */
    public Stream<InetAddress> addressesOf(InetAddress host) {
        return Stream.of(host, InetAddress.ofLiteral(remap.listed(host.getHostAddress())));
    }

    /** Returns the {@code ADDRESS:PORT} under which mfsmaster lists a chunkserver that announces this address. */
    public String endpointOf(InetSocketAddress announced) {
        return remap.listed(announced.getAddress().getHostAddress()) + ":" + announced.getPort();
    }

    /** Connects to a chunkserver at its listed address, or at the one from which it connects to mfsmaster. */
    public ChunkserverProbe connect(InetSocketAddress listed) throws IOException {
        String original = remap.original(listed.getAddress().getHostAddress());
        return ChunkserverProbe.connect(
                listed, original, task -> Workers.startVirtual("connect-chunkserver", task::run));
    }

    /** Returns whether a chunkserver accepts a connection. Blocks for up to two seconds. */
    public boolean isReachable(ChunkserverList.Chunkserver server) {
        try (var _ = connect(server.socketAddress())) {
            return true;
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not connect to chunkserver {0}: {1}", server.endpoint(), e.getMessage());
            return false;
        }
    }
}
