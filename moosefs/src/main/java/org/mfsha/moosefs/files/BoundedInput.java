package org.mfsha.moosefs.files;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads an operator's input up to a limit, and refuses a larger one without reading the rest. "Limits of inputs" in
 * docs/reference/platforms.md lists all limits.
 */
public final class BoundedInput {
    /** The bytes in a KiB. Every limit is a multiple of it. */
    public static final int KIB = 1024;

    /** The bytes in a MiB. */
    public static final int MIB = 1024 * KIB;

    /** The input exceeds its limit. The message names both. */
    public static final class TooLargeException extends IOException {
        private static final long serialVersionUID = 1;

        private TooLargeException(String name, int limit) {
            super(name + " is larger than " + (limit % MIB == 0 ? limit / MIB + " MiB" : limit / KIB + " KiB"));
        }

        @Override
        public String getMessage() {
            return requireNonNull(super.getMessage());
        }
    }

    private BoundedInput() {}

    /** Returns the content of a file, or throws {@link TooLargeException}. */
    public static byte[] read(Path file, int maxBytes, OpenOption... options) throws IOException {
        try (InputStream in = Files.newInputStream(file, options)) {
            return read(in, file.toString(), maxBytes);
        }
    }

    /**
     * Returns the rest of a stream, or throws {@link TooLargeException}.
     *
     * @param name names the input in that exception
     */
    public static byte[] read(InputStream in, String name, int maxBytes) throws IOException {
        byte[] content = in.readNBytes(maxBytes + 1);
        if (content.length > maxBytes) {
            throw new TooLargeException(name, maxBytes);
        }
        return content;
    }

    /**
     * Returns the next line without its LF or CRLF, or empty at the end of the input.
     *
     * @param in should be buffered
     * @param name names the input in a {@link TooLargeException}
     */
    public static Optional<String> readLine(Reader in, String name, int maxChars) throws IOException {
        var line = new StringBuilder();
        int next = in.read();
        if (next < 0) {
            return Optional.empty();
        }
        for (; next >= 0 && next != '\n'; next = in.read()) {
            if (line.length() == maxChars) {
                throw new TooLargeException("a line of " + name, maxChars);
            }
            line.append((char) next);
        }
        return Optional.of(line.toString().replaceFirst("\r\\z", ""));
    }
}
