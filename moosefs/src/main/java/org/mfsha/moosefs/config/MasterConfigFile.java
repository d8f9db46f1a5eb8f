package org.mfsha.moosefs.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The contents of an {@code mfsmaster.cfg} file. Immutable.
 *
 * <p>The file consists of {@code KEY = VALUE} lines. A {@code #} starts a comment at the beginning of a line or after a
 * tab. The last definition of a key applies, and malformed lines are ignored (cfg.c, cfg_reload).
 */
public final class MasterConfigFile {
    /** Delays chunk replication after mfsmaster starts. Reloaded on SIGHUP (chunks.c, chunk_load_cfg_common). */
    public static final String REPLICATIONS_DELAY_INIT = "REPLICATIONS_DELAY_INIT";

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

    private static final Pattern DEFINITION = Pattern.compile(
            "[ \\t]*([!-<>-~]+)[ \\t]*=[ \\t]*([^\\t\\r]*?) *(?:\\t[ \\t]*(?:#.*)?)?\\r?", Pattern.DOTALL);

    /** Matches the key that mfsmaster would read from a line, whether or not the rest of the line is valid. */
    private static final Pattern LEADING_KEY = Pattern.compile("[ \\t]*([!-<>-~]+)");

    private static final String REPLACED_PREFIX = "# replaced by mfsha: ";

    /** The longest line that every supported mfsmaster reads in one piece, even after {@link #with} has replaced it. */
    public static final int MAX_LINE_LENGTH = MAX_LINE_BYTES - REPLACED_PREFIX.length();

    private final List<String> lines;

    private MasterConfigFile(List<String> lines) {
        this.lines = List.copyOf(lines);
    }

    /** Reads and parses a configuration file. */
    public static MasterConfigFile read(Path file) throws IOException {
        return parse(Files.readString(file, StandardCharsets.ISO_8859_1));
    }

    /** Parses the text of a configuration file. Like mfsmaster, accepts any input. */
    public static MasterConfigFile parse(String text) {
        return new MasterConfigFile(text.lines().toList());
    }

    /** Returns the effective value of a key, or empty if the key is not defined. */
    public Optional<String> value(String key) {
        return lines.reversed().stream()
                .map(MasterConfigFile::definition)
                .flatMap(Optional::stream)
                .filter(matcher -> matcher.group(1).equals(key))
                .map(matcher -> matcher.group(2))
                .findFirst();
    }

    /** Returns the number, from 1, of the line that has the effective value of a key; empty if it is not defined. */
    public OptionalInt lineOf(String key) {
        return IntStream.rangeClosed(1, lines.size())
                .filter(number -> definition(lines.get(number - 1))
                        .filter(matcher -> matcher.group(1).equals(key))
                        .isPresent())
                .max();
    }

    /** Returns all defined keys with their effective values, sorted by key. */
    public SortedMap<String, String> values() {
        SortedMap<String, String> values = new TreeMap<>();
        lines.stream()
                .map(MasterConfigFile::definition)
                .flatMap(Optional::stream)
                .forEach(matcher -> values.put(matcher.group(1), matcher.group(2)));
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
        List<String> changed = new ArrayList<>();
        for (String line : lines) {
            boolean overridden = definition(line)
                    .map(matcher -> overrides.containsKey(matcher.group(1)))
                    .orElse(false);
            changed.add(overridden ? REPLACED_PREFIX + line : line);
        }
        new TreeMap<>(overrides).forEach((key, value) -> changed.add(key + " = " + value));
        return new MasterConfigFile(changed);
    }

    /**
     * Returns a copy in which mfsmaster cannot find a definition of the selected keys, even if the text is malicious.
     * Overlong lines are truncated, because mfsmaster would read their excess as another line.
     */
    public MasterConfigFile without(Predicate<String> keys) {
        return new MasterConfigFile(lines.stream()
                .map(line -> line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH)))
                .filter(line -> !defines(line, keys))
                .toList());
    }

    /** Returns the number, from 1, of the first line that exceeds {@link #MAX_LINE_LENGTH} and is not a comment. */
    public OptionalInt overlongLine() {
        return IntStream.range(0, lines.size())
                .filter(index -> lines.get(index).length() > MAX_LINE_LENGTH
                        && !lines.get(index).strip().startsWith("#"))
                .map(index -> index + 1)
                .findFirst();
    }

    /**
     * Returns the first word of a line that has no effect although it is not a comment: it is malformed, or has an
     * invalid {@link #CHANGELOG_SAVE_MODE}, which mfsha replaces. The rest of the line may be a secret.
     */
    public Optional<String> ignoredKey() {
        return lines.stream()
                .filter(line -> !line.isBlank()
                        && !line.strip().startsWith("#")
                        && definition(line).isEmpty())
                .map(line -> line.strip().split("\\W", 2)[0])
                .findFirst()
                .or(() -> value(CHANGELOG_SAVE_MODE)
                        .filter(mode -> !mode.matches("[012](\\s.*)?"))
                        .map(_ -> CHANGELOG_SAVE_MODE));
    }

    /** Returns a copy followed by the lines of another file that define the selected keys. */
    public MasterConfigFile plus(MasterConfigFile other, Predicate<String> keys) {
        List<String> all = new ArrayList<>(lines);
        other.lines.stream().filter(line -> defines(line, keys)).forEach(all::add);
        return new MasterConfigFile(all);
    }

    private static boolean defines(String line, Predicate<String> keys) {
        Matcher key = LEADING_KEY.matcher(line);
        return !line.startsWith("#") && key.lookingAt() && keys.test(key.group(1));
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
        return String.join("\n", lines) + "\n";
    }

    private static Optional<Matcher> definition(String line) {
        if (line.startsWith("#")) {
            return Optional.empty();
        }
        Matcher matcher = DEFINITION.matcher(line);
        return matcher.matches() ? Optional.of(matcher) : Optional.empty();
    }

    private static void validate(String key, String value) {
        boolean printable = value.chars().allMatch(c -> c >= ' ' && c < 127);
        if (!key.matches("[A-Z][A-Z0-9_]*") || !printable || key.length() + value.length() > MAX_LINE_BYTES) {
            throw new IllegalArgumentException("setting cannot be written to mfsmaster.cfg: " + key + " = " + value);
        }
    }
}
