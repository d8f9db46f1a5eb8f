package org.mfsha.agent.config;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.SynchronousStandbys;

/**
 * The values of the keys of {@code mfsha.cfg} that must be equal on all nodes, which {@code mfsha apply} distributes.
 * No such key names a program or a path, so another node cannot choose those. Immutable.
 */
public final class SharedSettings {
    private static final List<Key<?>> KEYS =
            Key.ALL.stream().filter(Key::isClusterWide).toList();

    /** Excludes line breaks, with which a value could define another key. */
    private static final Pattern ENCODED = Pattern.compile("([A-Z_]+)=([ -~]*)");

    private static final int MAX_SUMMARY_CHARS = 40;

    private final Map<Key<?>, String> values = new HashMap<>();

    private SharedSettings(Map<String, String> all) {
        for (Key<?> key : KEYS) {
            String value = all.getOrDefault(key.name, key.defaultText);
            values.put(key, Stream.of(value.split(",", -1)).map(String::strip).collect(Collectors.joining(", ")));
        }
    }

    /** Returns the values of a configuration. */
    public static SharedSettings of(Config config) {
        return new SharedSettings(config.source().values());
    }

    /** Reads the values from a file without validating them. */
    public static SharedSettings read(Path file) throws ConfigException {
        return new SharedSettings(new ConfigReader().readExplicitSettings(file));
    }

    private String value(Key<?> key) {
        return requireNonNull(values.get(key));
    }

    /** Encodes the values as one line. */
    public String encode() {
        return KEYS.stream().map(key -> key + "=" + value(key)).collect(Collectors.joining(";"));
    }

    /** Decodes the untrusted output of {@link #encode}, and ignores keys that are not shared. */
    public static SharedSettings decode(String line) throws IOException {
        Map<String, String> all = new HashMap<>();
        for (String item : line.split(";", -1)) {
            Matcher matcher = ENCODED.matcher(item);
            if (!matcher.matches()) {
                throw new IOException("invalid encoding of the cluster-wide settings");
            }
            if (!matcher.group(2).isBlank()) {
                all.put(matcher.group(1), matcher.group(2));
            }
        }
        return new SharedSettings(all);
    }

    private Stream<Key<?>> differences(SharedSettings other) {
        return KEYS.stream().filter(key -> !value(key).equals(other.value(key)));
    }

    /** Describes each value that differs from an earlier one. */
    public List<String> changesSince(SharedSettings before) {
        return differences(before)
                .map(key -> key + ": " + before.format(key) + " -> " + format(key) + key.effect.note)
                .toList();
    }

    private String format(Key<?> key) {
        return value(key).isEmpty() ? "unset" : value(key);
    }

    /** Returns the values that a node of this kind uses. Long ones are hashed, as release 0.5.0 compares them. */
    public Map<String, String> summary(NodeKind kind) {
        Map<String, String> summary = new TreeMap<>();
        for (Key<?> key : KEYS) {
            if (kind.hasReplica() || key.scope == Key.Scope.CLUSTER) {
                String text = format(key);
                summary.put(
                        key.name,
                        text.length() <= MAX_SUMMARY_CHARS
                                ? text
                                : "%.20s... (hash %08x)".formatted(text, (int) SharedConfig.digest(text)));
            }
        }
        return summary;
    }

    /** Returns the mode of replication in a peer's {@link #summary}; empty if it has none that is known here. */
    public static Optional<SynchronousStandbys.Mode> synchronousIn(Map<String, String> summary) {
        return Stream.of(SynchronousStandbys.Mode.values())
                .filter(mode -> mode.name().equalsIgnoreCase(summary.get(Key.SYNCHRONOUS.name)))
                .findFirst();
    }

    private Map<String, String> edits(Path file) throws ConfigException {
        return differences(read(file)).collect(Collectors.toMap(Key::toString, this::value));
    }

    /**
     * Returns a running agent's configuration with the reloadable ones of these values. Changes nothing.
     *
     * @throws ConfigException if the agent could not start after {@link #writeTo} its file
     * @throws IOException if the file needs a change but is read-only
     */
    public Config appliedTo(Config running) throws ConfigException, IOException {
        Path file = running.source().file();
        Map<String, String> edits = edits(file);
        if (!edits.isEmpty()
                && !(Files.isWritable(file)
                        && Files.isWritable(file.toRealPath().resolveSibling(".")))) {
            throw new IOException(
                    file + " or its directory is read-only: make it writable, or set " + edits + " in it");
        }
        Config edited = new ConfigReader().read(file, ConfigEditor.update(Files.readString(file), edits));
        return running.with(KEYS.stream()
                .filter(Key::isReloadable)
                .collect(Collectors.toMap(Key::toString, edited.source()::text)));
    }

    /** Durably replaces the values that differ in a file. Validate them with {@link #appliedTo} first. */
    public void writeTo(Path file) throws ConfigException, IOException {
        Map<String, String> edits = edits(file);
        if (!edits.isEmpty()) {
            ConfigEditor.update(file, edits);
        }
    }
}
