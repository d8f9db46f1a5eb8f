package org.mfsha.moosefs.wire;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Proves the knowledge of a secret to mfsmaster (matocsserv.c, matocsserv_check_password; exports.c; 4.59.2). */
final class Challenge {
    /** The length of mfsmaster's challenge. */
    static final int BYTES = 32;

    private Challenge() {}

    /** Returns the MD5 digest of the secret between the two halves of the challenge. */
    static byte[] response(byte[] challenge, byte[] secret) {
        try {
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            md5.update(challenge, 0, BYTES / 2);
            md5.update(secret);
            md5.update(challenge, BYTES / 2, BYTES / 2);
            return md5.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks MD5", e);
        }
    }
}
