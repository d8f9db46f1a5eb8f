package org.mfsha.node.config;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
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
    private static final Pattern PRINTABLE = Pattern.compile("[ -~]*");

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

    /** Returns the values by the names of their keys. */
    public Map<String, String> toMap() {
        return KEYS.stream().collect(Collectors.toMap(key -> key.name, this::value));
    }

    /**
     * Reads the untrusted result of another node's {@link #toMap}, and ignores keys that are not shared.
     *
     * @throws IOException if a value is not printable ASCII
     */
    public static SharedSettings received(Map<String, String> values) throws IOException {
        if (!values.values().stream().allMatch(PRINTABLE.asMatchPredicate())) {
            throw new IOException("a cluster-wide setting contains a character that is not printable ASCII");
        }
        Map<String, String> explicit = new HashMap<>(values);
        explicit.values().removeIf(String::isBlank);
        return new SharedSettings(explicit);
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

    /** Returns the values that a node of this kind uses, as they are shown to the operator. */
    public Map<String, String> summary(NodeKind kind) {
        return KEYS.stream()
                .filter(key -> kind.hasReplica() || key.scope == Key.Scope.CLUSTER)
                .collect(Collectors.toMap(key -> key.name, this::format, (first, _) -> first, TreeMap::new));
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
        Config edited = new ConfigReader().read(file, ConfigEditor.update(ConfigFile.read(file), edits));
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
