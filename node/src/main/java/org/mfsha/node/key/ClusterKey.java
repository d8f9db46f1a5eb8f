package org.mfsha.node.key;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.KDF;
import javax.crypto.SecretKey;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The cluster's shared secret: 32 random bytes that every node holds. It is never used directly; all keys are derived
 * from it with HKDF-SHA-256 (RFC 5869). Immutable and thread-safe. {@code toString} does not reveal the secret.
 */
public final class ClusterKey {
    /** The length of the secret in bytes. */
    public static final int BYTES = 32;

    private final SecretKey secret;
    private final String fingerprint;

    /** @throws IllegalArgumentException if the array is not exactly 32 bytes long */
    public ClusterKey(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new IllegalArgumentException("a cluster key must have " + BYTES + " bytes, not " + bytes.length);
        }
        this.secret = new SecretKeySpec(bytes, "HKDF");
        this.fingerprint = HexFormat.of().formatHex(deriveBytes("mfsha fingerprint", new byte[0], 4));
    }

    /**
     * Derives an AES-256 key for one purpose.
     *
     * @param purpose a label for the key's use; keys with different labels are independent
     * @param context further input to the derivation, unambiguously encoded
     */
    public SecretKey derive(String purpose, byte[] context) {
        return new SecretKeySpec(deriveBytes(purpose, context, BYTES), "AES");
    }

    /**
     * Returns eight hexadecimal digits with which operators can compare the keys of different nodes. The fingerprint
     * does not reveal the key.
     */
    public String fingerprint() {
        return fingerprint;
    }

    private byte[] deriveBytes(String purpose, byte[] context, int length) {
        byte[] label = purpose.getBytes(StandardCharsets.US_ASCII);
        byte[] info = new byte[label.length + 1 + context.length];
        System.arraycopy(label, 0, info, 0, label.length);
        System.arraycopy(context, 0, info, label.length + 1, context.length);
        try {
            KDF hkdf = KDF.getInstance("HKDF-SHA256");
            return hkdf.deriveData(HKDFParameterSpec.ofExtract().addIKM(secret).thenExpand(info, length));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support HKDF-SHA256 (JEP 510)", e);
        }
    }

    @Override
    public String toString() {
        return "ClusterKey(secret)";
    }
}
