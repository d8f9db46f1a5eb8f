package org.mfsha.agent.leader.chunks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.mfsha.moosefs.recovery.placeholders.PlaceholderPolicy;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.PlaceholderChunkserver;

/**
 * Keeps as many placeholder chunkservers registered with this leader's mfsmaster as {@link PlaceholderPolicy} demands,
 * and removes surplus placeholders from mfsmaster's list. Thread-safe.
 */
final class Placeholders implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Placeholders.class.getName());

    /** The number of the placeholder that {@link #raiseNextVersions} registers. The policy needs far fewer. */
    private static final int REPORTER = 255;

    private final InetSocketAddress chunkserverPort;
    private final Supplier<Optional<String>> authCode;
    private final Duration timeout;

    @GuardedBy("this")
    private final PlaceholderPolicy policy = new PlaceholderPolicy();

    /** By their numbers, which start at 1. */
    @GuardedBy("this")
    private final SortedMap<Integer, PlaceholderChunkserver> connected = new TreeMap<>();

    @GuardedBy("this")
    private boolean closed;

    @GuardedBy("this")
    private boolean isComplete;

    /**
     * @param chunkserverPort the address at which mfsmaster accepts chunkservers
     * @param authCode supplies mfsmaster's current AUTH_CODE
     * @param timeout for each reply of mfsmaster
     */
    Placeholders(InetSocketAddress chunkserverPort, Supplier<Optional<String>> authCode, Duration timeout) {
        this.chunkserverPort = chunkserverPort;
        this.authCode = authCode;
        this.timeout = timeout;
    }

    /** Sends the keep-alives, and forgets the placeholders whose connections have ended. Does not wait for a reply. */
    synchronized void keepAlive() {
        for (var entry : new TreeMap<>(connected).entrySet()) {
            try {
                entry.getValue().keepAlive();
            } catch (IOException e) {
                LOG.log(
                        Level.INFO,
                        "placeholder chunkserver {0} was disconnected: {1}",
                        entry.getKey(),
                        e.getMessage());
                connected.remove(entry.getKey());
                closeConnection(entry.getValue());
            }
        }
    }

    /**
     * Registers or withdraws placeholders. Whatever fails is tried again by the next call.
     *
     * @param master the connection on which the sample was taken
     * @return the harm that the placeholders may now do
     */
    synchronized Optional<PlaceholderPolicy.Interference> update(MasterProbe master, PlaceholderPolicy.Sample sample)
            throws IOException {
        if (closed) {
            return Optional.empty();
        }
        PlaceholderPolicy.Decision decision = policy.decide(sample);
        int before = connected.size();
        try {
            resize(decision.count(), sample.site().master());
            return decision.interference();
        } finally {
            if (connected.size() != before) {
                LOG.log(Level.INFO, "mfsmaster now has {0} placeholder chunkservers", connected.size());
            }
            // Also after a failure, because mfsmaster would wait for a placeholder that is listed but absent.
            removeDisconnected(
                    master, connected.size() == before ? sample.site().list() : master.chunkservers());
        }
    }

    /** Registers a further placeholder for a moment; see {@link PlaceholderChunkserver#reportDamaged}. */
    synchronized void raiseNextVersions(MasterProbe master, MooseVersion version, Collection<Long> chunks)
            throws IOException {
        try (var reporter =
                PlaceholderChunkserver.register(chunkserverPort, REPORTER, version, authCode.get(), timeout)) {
            reporter.reportDamaged(chunks);
            reporter.disconnect();
        }
        removeDisconnected(master, master.chunkservers());
    }

    /** Returns whether the latest {@link #update} has registered all required placeholders. */
    synchronized boolean isComplete() {
        return isComplete;
    }

    @GuardedBy("this")
    private void resize(int wanted, MooseVersion version) throws IOException {
        isComplete = false;
        for (int number = 1; number <= wanted; number++) {
            if (!connected.containsKey(number)) {
                connected.put(
                        number,
                        PlaceholderChunkserver.register(chunkserverPort, number, version, authCode.get(), timeout));
            }
        }
        isComplete = true;
        while (!connected.tailMap(wanted + 1).isEmpty()) {
            connected.pollLastEntry().getValue().disconnect();
        }
    }

    private static void removeDisconnected(MasterProbe master, ChunkserverList list) throws IOException {
        for (ChunkserverList.Chunkserver placeholder : list.placeholders()) {
            if (!placeholder.connected()) {
                master.removeChunkserver(placeholder.socketAddress());
            }
        }
    }

    private static void closeConnection(PlaceholderChunkserver placeholder) {
        try {
            placeholder.close();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not close the connection of a placeholder chunkserver: {0}", e.getMessage());
        }
    }

    /** Closes the connections. Call this only when mfsmaster has stopped, because it could otherwise lower a goal. */
    @Override
    public synchronized void close() {
        closed = true;
        connected.values().forEach(Placeholders::closeConnection);
        connected.clear();
    }
}
