package org.mfsha.node.storage;

import java.io.IOException;
import java.io.Serial;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Reads and writes the format number of DATA_PATH or of an archive, which is the only content of the file {@value
 * #FILE} in that directory. A directory without the file has format 1.
 *
 * <p>A release raises the number when it first writes something that an earlier one would misread, or take for damage.
 * Every program checks the number before it reads or changes anything else in the directory. The layout of this file
 * therefore never changes.
 */
public final class DataFormat {
    /** The name of the file. */
    public static final String FILE = "format";

    /** The format that this release writes. It reads this one and all lower ones. */
    public static final int CURRENT = 1;

    private static final int MAX_BYTES = 1024;

    /** Thrown if a directory has a newer format, or no valid number. The message states the remedy. */
    public static final class UnsupportedException extends IOException {
        @Serial
        private static final long serialVersionUID = 1L;

        private UnsupportedException(String message) {
            super(message);
        }
    }

    private DataFormat() {}

    /**
     * Checks a node's DATA_PATH and its archive, which need not exist. Changes nothing.
     *
     * @throws UnsupportedException if this release must not use one of them
     */
    public static void requireReadableNode(Path dataPath) throws IOException {
        requireReadable(dataPath);
        requireReadable(dataPath.resolve("archive"));
    }

    /** Like {@link #requireReadableNode}, for one directory. */
    public static void requireReadable(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.isDirectory(directory) || Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        // The attributes are read first, because opening a FIFO would block.
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        String number = attributes.isRegularFile() && attributes.size() <= MAX_BYTES
                ? Files.readString(file, StandardCharsets.ISO_8859_1).strip()
                : "";
        if (!number.matches("[1-9][0-9]{0,8}")) {
            throw new UnsupportedException(
                    file + " does not contain a format number, so nothing was read or changed; if no"
                            + " later release of mfsha has used that directory, write the number "
                            + CURRENT + " into the file");
        }
        if (Integer.parseInt(number) > CURRENT) {
            throw new UnsupportedException(directory + " has format " + number + ", but this release of mfsha"
                    + " reads only formats up to " + CURRENT + ", so nothing was read or changed; keep the data, and"
                    + " install the newer release that wrote it");
        }
    }

    /**
     * Writes the number durably into an existing directory, unless it has one.
     *
     * @throws IOException also if {@link #requireReadable} fails
     */
    public static void record(Path directory) throws IOException {
        requireReadable(directory);
        Path file = directory.resolve(FILE);
        if (Files.notExists(file)) {
            DurableFile.replace(
                    file, DurableFile.DEFAULT_MODE, DurableFile.Content.of(CURRENT + "\n", StandardCharsets.US_ASCII));
        }
    }
}
