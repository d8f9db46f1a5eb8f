package org.mfsha.agent.network.crypto;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * Encrypts outgoing and decrypts incoming datagrams for one incarnation, that is, one run of this node's agent.
 * Thread-safe.
 */
public final class DatagramSecurity {
    /** The maximum number of bytes that the header and the authentication tag add to a payload. */
    public static final int MAX_OVERHEAD_BYTES = DatagramHeader.MAX_BYTES + Aead.TAG_BYTES;

    private final DatagramEncryptor encryptor;
    private final DatagramDecryptor decryptor;

    /**
     * @param self this node's name, 1 to 32 ASCII characters
     * @param incarnation the incarnation number, which must be higher than in all earlier runs of this node's agent
     */
    public DatagramSecurity(KeyRing keys, String self, long incarnation, SecureRandom random) {
        int nameBytes = self.getBytes(StandardCharsets.US_ASCII).length;
        if (nameBytes < 1 || nameBytes > DatagramHeader.MAX_NAME_BYTES) {
            throw new IllegalArgumentException("a node name must have 1 to 32 characters: " + self);
        }
        IncarnationSalt salt = IncarnationSalt.random(random);
        this.encryptor = new DatagramEncryptor(keys, self, incarnation, salt);
        this.decryptor = new DatagramDecryptor(keys, self, salt);
    }

    /** Encrypts a payload for one node and returns the complete datagram. */
    public byte[] encrypt(String receiver, byte[] payload) {
        return encryptor.encrypt(receiver, payload);
    }

    /**
     * Decrypts and validates the first {@code length} bytes of a received datagram.
     *
     * @param nodeAddress the source address, if it belongs to a cluster node
     * @param receivedNanos the {@link System#nanoTime} at which the datagram arrived
     */
    public DecryptResult decrypt(byte[] datagram, int length, Optional<InetAddress> nodeAddress, long receivedNanos) {
        synchronized (decryptor) {
            DecryptResult result = decryptor.decrypt(datagram, length, nodeAddress, receivedNanos);
            switch (result) {
                case DecryptResult.Message(String sender, long _, byte[] _) -> updateEcho(sender);
                case DecryptResult.UnknownIncarnation(String sender) -> updateEcho(sender);
                case DecryptResult.Rejected _ -> {}
            }
            return result;
        }
    }

    /** Rejects all further datagrams of a sender whose incarnation is lower than the given one. */
    public void rejectBefore(String sender, long incarnation) {
        synchronized (decryptor) {
            decryptor.rejectBefore(sender, incarnation);
        }
    }

    private void updateEcho(String sender) {
        decryptor.saltOf(sender).ifPresent(salt -> encryptor.setEcho(sender, salt));
    }
}
