package org.mfsha.agent.network.crypto;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import org.mfsha.node.key.ClusterKey;

/** Encrypts the datagrams that this node sends during one incarnation. Thread-safe. */
final class DatagramEncryptor {
    private static final class Channel {
        /** The ciphers by key fingerprint. They share the counter, so a rotation never repeats a nonce. */
        private final Map<String, Aead> ciphers = new HashMap<>();

        private long counter;
        private IncarnationSalt echo = IncarnationSalt.NONE;
    }

    private final KeyRing keys;
    private final String self;
    private final long incarnation;
    private final IncarnationSalt salt;

    @GuardedBy("this")
    private final Map<String, Channel> channels = new HashMap<>();

    DatagramEncryptor(KeyRing keys, String self, long incarnation, IncarnationSalt salt) {
        this.keys = keys;
        this.self = self;
        this.incarnation = incarnation;
        this.salt = salt;
    }

    synchronized byte[] encrypt(String receiver, byte[] payload) {
        Channel channel = channel(receiver);
        channel.counter++;
        byte[] header = new DatagramHeader(self, incarnation, salt, channel.echo, channel.counter).encode();
        byte[] associatedData = DatagramKeys.associatedData(header, receiver);
        ClusterKey key = keys.forPeer(receiver);
        Aead aead = channel.ciphers.computeIfAbsent(
                key.fingerprint(), _ -> new Aead(DatagramKeys.derive(key, self, receiver, incarnation, salt)));
        byte[] ciphertext = aead.encrypt(channel.counter, associatedData, payload, 0, payload.length);
        byte[] datagram = new byte[header.length + ciphertext.length];
        System.arraycopy(header, 0, datagram, 0, header.length);
        System.arraycopy(ciphertext, 0, datagram, header.length, ciphertext.length);
        return datagram;
    }

    /** Sets the salt of the receiver's current incarnation, which all later datagrams to that node echo. */
    synchronized void setEcho(String receiver, IncarnationSalt receiverSalt) {
        channel(receiver).echo = receiverSalt;
    }

    @GuardedBy("this")
    private Channel channel(String receiver) {
        return channels.computeIfAbsent(receiver, _ -> new Channel());
    }
}
