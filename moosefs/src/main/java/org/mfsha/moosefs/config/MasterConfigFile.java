package org.mfsha.moosefs.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.BoundedInput;

/**
 * The contents of {@code mfsmaster.cfg}, or of the configuration file of a chunkserver or a metalogger, as that daemon
 * reads it on this host. Immutable.
 *
 * <p>The file consists of {@code KEY = VALUE} lines; see {@link ConfigLine}. The last definition of a key applies.
 * Callers get numbers from {@link #uint8} and {@link #uint32}, whichever type the daemon uses for the key.
 */
public final class MasterConfigFile {
    /** Delays chunk replication after mfsmaster starts. Reloaded on SIGHUP (chunks.c, chunk_load_cfg_common). */
    public static final String REPLICATIONS_DELAY_INIT = "REPLICATIONS_DELAY_INIT";

    /** The shortest time for one pass over all chunks, in seconds. The default is 300 (chunks.c). */
    public static final String CHUNKS_LOOP_MIN_TIME = "CHUNKS_LOOP_MIN_TIME";

    /** Limits the concurrent replications to one chunkserver. Reloaded on SIGHUP (chunks.c, chunk_reload). */
    public static final String CHUNKS_WRITE_REP_LIMIT = "CHUNKS_WRITE_REP_LIMIT";

    /** The password of the chunkservers. Reloaded on SIGHUP (matocsserv.c). */
    public static final String AUTH_CODE = "AUTH_CODE";

    /** With the value 1, every changelog entry is written to the file immediately. Reloaded on SIGHUP (changelog.c). */
    public static final String CHANGELOG_SAVE_MODE = "CHANGELOG_SAVE_MODE";

    /** The directory for metadata files and changelogs. Read only at startup (main.c). */
    public static final String DATA_PATH = "DATA_PATH";

    /** The listen address for clients. Reloaded on SIGHUP (matoclserv.c). */
    public static final String CLIENTS_HOST = "MATOCL_LISTEN_HOST";

    /** The listen address for chunkservers. Reloaded on SIGHUP (matocsserv.c). */
    public static final String CHUNKSERVERS_HOST = "MATOCS_LISTEN_HOST";

    /** The listen address for metaloggers. Reloaded on SIGHUP (matomlserv.c). */
    public static final String METALOGGERS_HOST = "MATOML_LISTEN_HOST";

    /** mfsmaster reads each line into a 1000-byte buffer and treats any excess as a separate line (cfg.c). */
    private static final int MAX_LINE_BYTES = 990;

    /** The maximum size of each of MooseFS's configuration files. */
    public static final int MAX_BYTES = BoundedInput.MIB;

    private static final Pattern LINE = Pattern.compile("[^\n]*+\n|[^\n]++");

    private static final String REPLACED_PREFIX = "# replaced by mfsha: ";

    /** The longest line that every supported mfsmaster reads in one piece, even after {@link #with} has replaced it. */
    public static final int MAX_LINE_LENGTH = MAX_LINE_BYTES - REPLACED_PREFIX.length();

    /**
     * A line with text that the daemon ignores, although it is not a comment.
     *
     * @param number the number of the line, from 1
     * @param defect completes the sentence "line N ...", and quotes nothing
     */
    public record IgnoredLine(int number, String defect) {}

    private final List<ConfigLine> lines;

    private MasterConfigFile(Stream<ConfigLine> lines) {
        this.lines = lines.toList();
    }

    /** Reads and parses a configuration file of up to {@link #MAX_BYTES}. */
    public static MasterConfigFile read(Path file) throws IOException {
        return parse(new String(BoundedInput.read(file, MAX_BYTES), StandardCharsets.ISO_8859_1));
    }

    /** Parses the bytes of a configuration file, given as ISO 8859-1. Like mfsmaster, accepts any input. */
    public static MasterConfigFile parse(String text) {
        return parse(text, ConfigLine.HAS_SIGNED_CHARS);
    }

    /** Like {@link #parse(String)}, but the same on every processor: a value can have bytes above 127. */
    public static MasterConfigFile parseForComparison(String text) {
        return parse(text, false);
    }

    static MasterConfigFile parse(String text, boolean signedChars) {
        return new MasterConfigFile(LINE.matcher(text)
                .results()
                .map(line -> ConfigLine.parse(withoutTerminator(line.group()), signedChars)));
    }

    private static String withoutTerminator(String line) {
        return line.substring(0, line.length() - (line.endsWith("\r\n") ? 2 : line.endsWith("\n") ? 1 : 0));
    }

    private static ConfigLine line(String text) {
        return ConfigLine.parse(text, ConfigLine.HAS_SIGNED_CHARS);
    }

    /** Returns the effective value of a key, or empty if the key is not defined. */
    public Optional<String> value(String key) {
        return lines.reversed().stream()
                .filter(line -> line.key().equals(key))
                .flatMap(line -> line.value().stream())
                .findFirst();
    }

    /** Returns the number that the daemon reads for a key with cfg_getuint32, or empty if the key is not defined. */
    public Optional<Long> uint32(String key) {
        return value(key).map(text -> Integer.toUnsignedLong((int) ConfigNumbers.integer(text)));
    }

    /** Like {@link #uint32}, for cfg_getuint8. */
    public Optional<Integer> uint8(String key) {
        return value(key).map(text -> Byte.toUnsignedInt((byte) ConfigNumbers.integer(text)));
    }

    /** Returns the number, from 1, of the line that has the effective value of a key; empty if it is not defined. */
    public OptionalInt lineOf(String key) {
        return IntStream.rangeClosed(1, lines.size())
                .filter(number -> lines.get(number - 1).key().equals(key)
                        && lines.get(number - 1).value().isPresent())
                .max();
    }

    /** Returns all defined keys with their effective values, sorted by key. */
    public SortedMap<String, String> values() {
        SortedMap<String, String> values = new TreeMap<>();
        lines.forEach(line -> line.value().ifPresent(value -> values.put(line.key(), value)));
        return values;
    }

    /**
     * Returns a copy with the given keys set. Existing definitions of these keys are commented out, and the new ones
     * are appended in alphabetical order. Other lines are unchanged.
     *
     * @throws IllegalArgumentException if a key or value cannot be represented in this file format
     */
    public MasterConfigFile with(Map<String, String> overrides) {
        overrides.forEach(MasterConfigFile::validate);
        return new MasterConfigFile(Stream.concat(
                lines.stream()
                        .map(line -> overrides.containsKey(line.key()) ? line(REPLACED_PREFIX + line.text()) : line),
                new TreeMap<>(overrides)
                        .entrySet().stream().map(each -> line(each.getKey() + " = " + each.getValue()))));
    }

    /**
     * Returns a copy in which mfsmaster cannot find a definition of the selected keys, even if the text is malicious.
     * Overlong lines are truncated, because mfsmaster would read their excess as another line.
     */
    public MasterConfigFile without(Predicate<String> keys) {
        return new MasterConfigFile(lines.stream()
                .map(line -> line.text().length() > MAX_LINE_LENGTH
                        ? line(line.text().substring(0, MAX_LINE_LENGTH))
                        : line)
                .filter(line -> !hasKey(line, keys)));
    }

    /** Returns the number, from 1, of the first line that exceeds {@link #MAX_LINE_LENGTH} and is not a comment. */
    public OptionalInt overlongLine() {
        return IntStream.range(0, lines.size())
                .filter(index -> lines.get(index).text().length() > MAX_LINE_LENGTH
                        && !lines.get(index).text().strip().startsWith("#"))
                .map(index -> index + 1)
                .findFirst();
    }

    /** Returns the lines whose text the daemon ignores, which it often does without a warning. */
    public Stream<IgnoredLine> ignoredLines() {
        return IntStream.range(0, lines.size())
                .boxed()
                .flatMap(index -> lines.get(index).defect().stream().map(defect -> new IgnoredLine(index + 1, defect)));
    }

    /** Returns a copy followed by the lines of another file that define the selected keys. */
    public MasterConfigFile plus(MasterConfigFile other, Predicate<String> keys) {
        return new MasterConfigFile(
                Stream.concat(lines.stream(), other.lines.stream().filter(line -> hasKey(line, keys))));
    }

    private static boolean hasKey(ConfigLine line, Predicate<String> keys) {
        return !line.key().isEmpty() && keys.test(line.key());
    }

    /**
     * Returns a copy with SYSLOG_MIN_LEVEL lowered to NOTICE if it is higher. In MooseFS 4 this setting also filters
     * standard error (mfslog.c), where mfsmaster reports that it is terminating or has rejected a changelog entry.
     */
    public MasterConfigFile withWarningsLogged() {
        return value("SYSLOG_MIN_LEVEL")
                        .filter(level -> level.matches("(?i)[WE].*"))
                        .isPresent()
                ? with(Map.of("SYSLOG_MIN_LEVEL", "NOTICE"))
                : this;
    }

    /** Returns the text to write to a file. */
    public String text() {
        return lines.stream().map(ConfigLine::text).collect(Collectors.joining("\n", "", "\n"));
    }

    private static void validate(String key, String value) {
        boolean printable = value.chars().allMatch(c -> c >= ' ' && c < 127);
        if (!key.matches("[A-Z][A-Z0-9_]*") || !printable || key.length() + value.length() > MAX_LINE_BYTES) {
            throw new IllegalArgumentException("setting cannot be written to mfsmaster.cfg: " + key + " = " + value);
        }
    }
}
