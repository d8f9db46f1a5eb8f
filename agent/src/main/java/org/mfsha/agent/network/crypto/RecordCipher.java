package org.mfsha.agent.network.crypto;

import java.util.Optional;

/** Encrypts or decrypts, in order, the records of one direction of a TCP connection. Not thread-safe. */
public final class RecordCipher {
    /** The number of bytes that encryption adds to a record. */
    public static final int OVERHEAD_BYTES = Aead.TAG_BYTES;

    private final Aead aead;
    private long counter;

    RecordCipher(Aead aead) {
        this.aead = aead;
    }

    /** Encrypts the next record. */
    public byte[] encrypt(byte[] associatedData, byte[] plaintext, int offset, int length) {
        return aead.encrypt(counter++, associatedData, plaintext, offset, length);
    }

    /** Decrypts the next record; empty if it fails authentication, which includes a record that is out of sequence. */
    public Optional<byte[]> decrypt(byte[] associatedData, byte[] ciphertext) {
        return aead.decrypt(counter++, associatedData, ciphertext, 0, ciphertext.length);
    }
}
