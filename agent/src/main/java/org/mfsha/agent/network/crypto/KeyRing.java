package org.mfsha.agent.network.crypto;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.mfsha.node.key.ClusterKey;

/**
 * Holds the cluster keys that this node accepts, and selects the one to use for each peer. There are two keys during a
 * rotation, and one otherwise. A peer gets the new key only after it has shown that it has that key, so the nodes can
 * add it, and later drop the old one, in any order. Thread-safe.
 */
public final class KeyRing {
    private volatile List<ClusterKey> keys;
    /** For each peer, the fingerprint of the newest key that it is known to have. */
    private final Map<String, String> peerFingerprints = new ConcurrentHashMap<>();

    /** @param keys one or two keys, the newest first */
    public KeyRing(List<ClusterKey> keys) {
        this.keys = List.copyOf(keys);
    }

    /** Returns a ring with a single key. */
    public static KeyRing of(ClusterKey key) {
        return new KeyRing(List.of(key));
    }

    /** Replaces the keys. It applies to the next datagram and the next connection. */
    public void replace(List<ClusterKey> newKeys) {
        keys = List.copyOf(newKeys);
    }

    /** Returns the accepted keys, the newest first. */
    public List<ClusterKey> all() {
        return keys;
    }

    /** Returns the key with which to encrypt for a peer. */
    public ClusterKey forPeer(String peer) {
        List<ClusterKey> current = keys;
        return has(peer, current.getFirst()) ? current.getFirst() : current.getLast();
    }

    /** Returns the accepted key with the given fingerprint. */
    public Optional<ClusterKey> byFingerprint(String fingerprint) {
        return keys.stream()
                .filter(key -> key.fingerprint().equals(fingerprint))
                .findFirst();
    }

    /** Records the fingerprint of a peer's newest key, from an authenticated message. */
    public synchronized void setNewestOf(String peer, String fingerprint) {
        peerFingerprints.put(peer, fingerprint);
        notifyAll();
    }

    /**
     * Waits until the key is the newest on all given peers, or until the timeout. Returns the peers on which it is not.
     */
    public synchronized List<String> awaitPeers(List<String> peers, ClusterKey key, Duration timeout)
            throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!peers.stream().allMatch(peer -> has(peer, key)) && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return peers.stream().filter(peer -> !has(peer, key)).toList();
    }

    private boolean has(String peer, ClusterKey key) {
        return key.fingerprint().equals(peerFingerprints.get(peer));
    }
}
