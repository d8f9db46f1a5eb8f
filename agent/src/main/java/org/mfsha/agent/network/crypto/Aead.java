package org.mfsha.agent.network.crypto;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/**
 * Authenticated encryption with AES-256-GCM under one key, using a counter as the nonce (NIST SP 800-38D, 8.2.1). The
 * caller must never encrypt twice with the same counter. Not thread-safe.
 */
final class Aead {
    /** The length of the authentication tag that encryption appends. */
    static final int TAG_BYTES = 16;

    private static final int NONCE_BYTES = 12;

    private final SecretKey key;
    private final Cipher cipher;

    Aead(SecretKey key) {
        this.key = key;
        try {
            this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support AES-GCM", e);
        }
    }

    /** Returns the ciphertext followed by the 16-byte authentication tag. */
    byte[] encrypt(long counter, byte[] associatedData, byte[] plaintext, int offset, int length) {
        try {
            initCipher(Cipher.ENCRYPT_MODE, counter);
            cipher.updateAAD(associatedData);
            return cipher.doFinal(plaintext, offset, length);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM encryption failed", e);
        }
    }

    /**
     * Returns the plaintext; empty if authentication fails because the key, counter, associated data or ciphertext does
     * not match.
     */
    Optional<byte[]> decrypt(long counter, byte[] associatedData, byte[] ciphertext, int offset, int length) {
        if (length < TAG_BYTES) {
            return Optional.empty();
        }
        try {
            initCipher(Cipher.DECRYPT_MODE, counter);
            cipher.updateAAD(associatedData);
            return Optional.of(cipher.doFinal(ciphertext, offset, length));
        } catch (AEADBadTagException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM decryption failed", e);
        }
    }

    private void initCipher(int mode, long counter) throws GeneralSecurityException {
        byte[] nonce =
                ByteBuffer.allocate(NONCE_BYTES).putInt(0).putLong(counter).array();
        cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * 8, nonce));
    }
}
