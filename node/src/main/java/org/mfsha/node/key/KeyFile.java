package org.mfsha.node.key;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.SecureRandom;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Reads and writes the file that stores the {@link ClusterKey}. It consists of comment lines, the header
 * {@code mfsha-key-v1}, and a line of 64 hexadecimal digits. During a rotation there are two such lines, with the new
 * key first. As in {@code mfsha.cfg}, a byte order mark, quotes, the letter case and a comment behind a line do not
 * matter. Only the owner may have permissions on the file.
 */
public final class KeyFile {
    /** The first line that is not a comment. */
    public static final String HEADER = "mfsha-key-v1";

    /** The maximum size of a key file. */
    public static final int MAX_BYTES = 4096;

    private KeyFile() {}

    /**
     * Generates a key, writes it to a new file with mode 0600, and fsyncs the file.
     *
     * @throws KeyException if the file exists (an existing key is never overwritten) or cannot be written
     */
    public static ClusterKey create(Path file, SecureRandom random) throws KeyException {
        return copy(file, generate(random));
    }

    /** Returns a new key in the form of {@link #export}, without writing it. */
    public static String generate(SecureRandom random) {
        byte[] bytes = new byte[ClusterKey.BYTES];
        random.nextBytes(bytes);
        return HEADER + "\n" + HexFormat.of().formatHex(bytes) + "\n";
    }

    /** Validates the result of {@link #export}, and returns the fingerprint of its key. */
    public static String fingerprint(String exported) throws KeyException {
        return parse("the supplied key", contentLines(exported)).getFirst().fingerprint();
    }

    /**
     * Returns the header line and the key line, for transfer to another node. The result contains the secret key.
     *
     * @throws KeyException under the same conditions as {@link #read}, and during a rotation
     */
    public static String export(Path file) throws KeyException {
        List<String> lines = readLines(file);
        requireOneKey(file.toString(), lines);
        return String.join("\n", lines) + "\n";
    }

    /**
     * Writes the result of {@link #export} to a new file with mode 0600, and fsyncs the file.
     *
     * @throws KeyException if the exported key is invalid, or the file exists or cannot be written
     */
    public static ClusterKey copy(Path file, String exported) throws KeyException {
        ClusterKey key = parse("the supplied key", contentLines(exported)).getFirst();
        write(file, exported);
        return key;
    }

    /**
     * Starts a rotation by adding a key in front of the existing one. Does nothing if it is the newest key already.
     *
     * @param text the content of a key file with one key
     * @throws KeyException if either is invalid, another rotation is in progress, or the file cannot be replaced
     */
    public static ClusterKey addNewKey(Path file, String text) throws KeyException {
        List<String> added = contentLines(text);
        ClusterKey key = parse("the supplied key", added).getFirst();
        requireOneKey("the supplied key", added);
        List<String> lines = readLines(file);
        if (!lines.get(1).equalsIgnoreCase(added.get(1))) {
            if (lines.size() > 2) {
                throw new KeyException(file
                        + " contains two keys, because another rotation is in "
                        + "progress: run `mfsha rotate-key finish` first."
                        + " If the nodes were given different new keys, delete the first "
                        + "key from that file, and run this command again");
            }
            replace(file, List.of(HEADER, added.get(1), lines.get(1)));
        }
        return key;
    }

    /** Ends a rotation by keeping only the newest key. */
    public static void dropOldKey(Path file) throws KeyException {
        replace(file, readLines(file).subList(0, 2));
    }

    private static void requireOneKey(String file, List<String> lines) throws KeyException {
        if (lines.size() > 2) {
            throw new KeyException(file
                    + " contains two keys, because a rotation is in progress: run `mfsha rotate-key finish` first");
        }
    }

    /** Replaces the file atomically, so that a crash cannot leave the node without a key. */
    private static void replace(Path file, List<String> lines) throws KeyException {
        try {
            DurableFile.replace(file.toRealPath(), DurableFile.OWNER_ONLY, content(String.join("\n", lines) + "\n"));
        } catch (IOException e) {
            throw new KeyException("could not replace " + file + ": " + e, e);
        }
    }

    private static Content content(String lines) {
        return Content.of(
                "# Shared secret of an mfsha cluster. Keep it private, and copy it to every node with mode 0600.\n"
                        + lines,
                StandardCharsets.US_ASCII);
    }

    private static void write(Path file, String lines) throws KeyException {
        try {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) { // The attempt would delete an operator's FILE.new.
                throw new FileAlreadyExistsException(file.toString());
            }
            DurableFile.createAtomically(file, DurableFile.OWNER_ONLY, content(lines));
        } catch (FileAlreadyExistsException e) {
            String remedy = " and is not overwritten, because nodes that use the old "
                    + "key could no longer communicate with this one;"
                    + " to create a new key, move the file away first";
            throw new KeyException(file + " already exists" + remedy, e);
        } catch (NoSuchFileException e) {
            throw new KeyException(
                    "could not write " + file + ": its directory does not exist; create the directory first", e);
        } catch (IOException e) {
            throw new KeyException("could not write " + file + ": " + e.getMessage() + "; try running as root", e);
        }
    }

    /**
     * Reads the keys from a file: one, or during a rotation the new and the old one.
     *
     * @throws KeyException if the file is missing, is accessible to the group or to others, or is not a valid key file
     */
    public static List<ClusterKey> read(Path file) throws KeyException {
        return parse(file.toString(), readLines(file));
    }

    private static List<String> readLines(Path file) throws KeyException {
        try {
            if (!DurableFile.OWNER_ONLY.containsAll(permissions(file))) {
                throw new KeyException(
                        "group or other users have access to key file " + file + "; run: chmod 600 " + file);
            }
            List<String> lines = contentLines(new String(BoundedInput.read(file, MAX_BYTES), StandardCharsets.UTF_8));
            parse(file.toString(), lines);
            return lines;
        } catch (NoSuchFileException e) {
            String remedy = "; create it once with 'mfsha keygen " + file + "' and copy it to every node";
            throw new KeyException("key file " + file + " does not exist" + remedy, e);
        } catch (BoundedInput.TooLargeException e) {
            throw new KeyException(e.getMessage() + ", so it is not a valid key file", e);
        } catch (AccessDeniedException e) {
            throw new KeyException("could not read key file " + file + ": permission denied; try running as root", e);
        } catch (IOException e) {
            throw new KeyException("could not read key file " + file + ": " + e.getMessage(), e);
        }
    }

    private static Set<PosixFilePermission> permissions(Path file) throws IOException {
        Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
        permissions.addAll(Files.getPosixFilePermissions(file));
        permissions.remove(PosixFilePermission.OWNER_EXECUTE);
        return permissions;
    }

    private static List<String> contentLines(String text) {
        return text.lines()
                .map(line -> line.replaceFirst("(?s)#.*", "").replaceFirst("^\uFEFF", ""))
                .map(line -> line.strip().replaceFirst("^([\"'])(.*)\\1$", "$2").toLowerCase(Locale.ROOT))
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private static List<ClusterKey> parse(String file, List<String> lines) throws KeyException {
        if (lines.isEmpty() || !lines.getFirst().equals(HEADER)) {
            throw new KeyException(file + " is not a valid mfsha key file: the line " + HEADER + " is missing");
        }
        List<String> keys = lines.subList(1, lines.size());
        if (keys.isEmpty()
                || keys.size() > 2
                || !keys.stream().allMatch(key -> key.matches("[0-9a-fA-F]{" + 2 * ClusterKey.BYTES + "}"))) {
            String remedy = "; copy it again from a working node";
            throw new KeyException(file + " is damaged: " + HEADER
                    + " must be followed by one line of 64 hexadecimal digits, or by two during a rotation" + remedy);
        }
        return keys.stream()
                .map(key -> new ClusterKey(HexFormat.of().parseHex(key)))
                .toList();
    }
}
