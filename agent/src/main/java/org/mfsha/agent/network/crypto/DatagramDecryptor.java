package org.mfsha.agent.network.crypto;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.node.key.ClusterKey;

/**
 * Decrypts and validates the datagrams that this node receives during one incarnation. Accepts any sender that has the
 * cluster key, because the membership may change. Memory use is bounded by the number of distinct authenticated sender
 * names. Not thread-safe.
 */
final class DatagramDecryptor {
    /** The state of a sender's latest incarnation, with its ciphers by key fingerprint. */
    private record Incarnation(long number, IncarnationSalt salt, Map<String, Aead> ciphers, ReplayWindow window) {}

    private final KeyRing keys;
    private final String self;
    private final IncarnationSalt salt;
    private final Map<String, Incarnation> incarnations = new HashMap<>();
    private final Map<String, Long> firstIncarnations = new HashMap<>();
    private final RateLimiter rateLimiter = new RateLimiter();

    DatagramDecryptor(KeyRing keys, String self, IncarnationSalt salt) {
        this.keys = keys;
        this.self = self;
        this.salt = salt;
    }

    DecryptResult decrypt(byte[] datagram, int length, Optional<InetAddress> nodeAddress, long nowNanos) {
        Optional<DatagramHeader.Parsed> parsed = DatagramHeader.parse(datagram, length);
        if (parsed.isEmpty()) {
            return new DecryptResult.Rejected(DropReason.MALFORMED);
        }
        DatagramHeader header = parsed.get().header();
        if (header.sender().equals(self)) {
            return new DecryptResult.Rejected(DropReason.UNKNOWN_SENDER);
        }
        Optional<Incarnation> established = established(header);
        if (established.isEmpty()
                && !rateLimiter.tryAcquire(nodeAddress, header.echo().equals(salt), nowNanos)) {
            return new DecryptResult.Rejected(DropReason.RATE_LIMITED);
        }
        // A new incarnation is stored only after a datagram has been authenticated with it.
        Incarnation incarnation = established.orElseGet(
                () -> new Incarnation(header.incarnation(), header.salt(), new HashMap<>(), new ReplayWindow()));
        byte[] headerBytes = parsed.get().bytes();
        byte[] associatedData = DatagramKeys.associatedData(headerBytes, self);
        List<ClusterKey> accepted = keys.all();
        for (ClusterKey key : accepted) {
            Aead aead = incarnation
                    .ciphers()
                    .computeIfAbsent(
                            key.fingerprint(),
                            _ -> new Aead(DatagramKeys.derive(
                                    key, header.sender(), self, header.incarnation(), header.salt())));
            Optional<byte[]> payload = aead.decrypt(
                    header.counter(), associatedData, datagram, headerBytes.length, length - headerBytes.length);
            if (payload.isPresent()) {
                DecryptResult result = admit(header, incarnation, payload.get());
                // A peer that has dropped the old key can no longer be reached with it, not even to start an
                // incarnation.
                // Conversely, a peer that has restarted may have lost the new key.
                boolean showsKey = established.isEmpty() || key.equals(accepted.getFirst());
                if (accepted.size() > 1 && showsKey && !(result instanceof DecryptResult.Rejected)) {
                    keys.setNewestOf(header.sender(), key.fingerprint());
                }
                return result;
            }
        }
        return new DecryptResult.Rejected(DropReason.UNDECRYPTABLE);
    }

    /** Returns the salt of the sender's latest authenticated incarnation. */
    Optional<IncarnationSalt> saltOf(String sender) {
        return Optional.ofNullable(incarnations.get(sender)).map(Incarnation::salt);
    }

    void rejectBefore(String sender, long incarnation) {
        firstIncarnations.merge(sender, incarnation, Math::max);
    }

    private Optional<Incarnation> established(DatagramHeader header) {
        return Optional.ofNullable(incarnations.get(header.sender()))
                .filter(known ->
                        known.number() == header.incarnation() && known.salt().equals(header.salt()));
    }

    private DecryptResult admit(DatagramHeader header, Incarnation incarnation, byte[] payload) {
        Incarnation known = incarnations.get(header.sender());
        if (incarnation.number() < firstIncarnations.getOrDefault(header.sender(), 0L)
                || (known != null && incarnation.number() < known.number())) {
            return new DecryptResult.Rejected(DropReason.OLD_SESSION);
        }
        if (known != null
                && incarnation.number() == known.number()
                && !incarnation.salt().equals(known.salt())) {
            return new DecryptResult.Rejected(DropReason.SESSION_CLASH);
        }
        if (!incarnation.window().admit(header.counter())) {
            return new DecryptResult.Rejected(DropReason.REPEATED);
        }
        incarnations.put(header.sender(), incarnation);
        return header.echo().equals(salt)
                ? new DecryptResult.Message(header.sender(), header.incarnation(), payload)
                : new DecryptResult.UnknownIncarnation(header.sender());
    }
}
