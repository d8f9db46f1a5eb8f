package org.mfsha.node.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.mfsha.moosefs.files.BoundedInput;

/** Reads the content of {@code mfsha.cfg} in bounded memory. */
public final class ConfigFile {
    /** A larger file cannot plausibly be an mfsha configuration. The hook client has the same limit. */
    private static final int MAX_BYTES = 256 * BoundedInput.KIB;

    /** The file cannot be a configuration file. The message has the reason, but not the path. */
    static final class UnusableException extends IOException {
        private static final long serialVersionUID = 1;

        UnusableException(String message) {
            super(message);
        }
    }

    private ConfigFile() {}

    /**
     * Returns the text, without a byte order mark. A byte that is not valid in UTF-8 becomes U+FFFD, so that a comment
     * can have any encoding.
     *
     * @throws IOException if the file cannot be read, is too large, or is not text
     */
    public static String read(Path file) throws IOException {
        return new String(bytes(file), StandardCharsets.UTF_8).replaceFirst("^\uFEFF", "");
    }

    static byte[] bytes(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = BoundedInput.read(in, "the file", MAX_BYTES);
            for (byte each : bytes) {
                if (each == 0) {
                    throw new UnusableException("the file contains zero bytes, as UTF-16 does");
                }
            }
            return bytes;
        } catch (BoundedInput.TooLargeException e) {
            throw new UnusableException(e.getMessage());
        }
    }
}
