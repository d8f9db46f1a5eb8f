package org.mfsha.agent.config;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;

/**
 * The values of the keys of {@code mfsha.cfg} that must be equal on all nodes, which {@code mfsha apply} distributes.
 * No such key names a program or a path, so another node cannot choose those. Immutable.
 */
public final class SharedSettings {
    /** Contains all keys that {@link ConfigChecks} compares with one of them, except ELECTION. */
    private static final List<Key> KEYS = List.of(
            Key.SYNCHRONOUS,
            Key.FAILBACK_SECONDS,
            Key.METALOGGERS,
            Key.MASTER_HANG_MILLIS,
            Key.START_TIMEOUT_MILLIS,
            Key.CHUNKSERVER_WAIT_MILLIS,
            Key.REPLICATIONS_DELAY_SECONDS,
            Key.LEASE_MILLIS,
            Key.RENEW_MILLIS,
            Key.DETECTION_MILLIS,
            Key.DRIFT_MARGIN_MILLIS,
            Key.SETTLE_MILLIS);

    /** Excludes line breaks, with which a value could define another key. */
    private static final Pattern ENCODED = Pattern.compile("([A-Z_]+)=([ -~]*)");

    private static final int MAX_SUMMARY_CHARS = 40;

    private final Map<Key, String> values = new EnumMap<>(Key.class);

    private SharedSettings(Map<String, String> all) {
        for (Key key : KEYS) {
            String value = all.getOrDefault(key.name(), key.defaultText().orElse(""));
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

    private String value(Key key) {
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

    private Stream<Key> differences(SharedSettings other) {
        return KEYS.stream().filter(key -> !value(key).equals(other.value(key)));
    }

    /** Describes each value that differs from an earlier one. */
    public List<String> changesSince(SharedSettings before) {
        return differences(before)
                .map(key -> key + ": " + before.format(key) + " -> " + format(key) + restartNote(key))
                .toList();
    }

    private static String restartNote(Key key) {
        if (key == Key.LEASE_MILLIS) {
            return " (after a restart of ALL agents together; an agent that restarts alone leaves the quorum)";
        }
        return key.isReloadable() ? "" : " (after a restart of the agent)";
    }

    private String format(Key key) {
        return value(key).isEmpty() ? "unset" : value(key);
    }

    /** Returns the values that a node of this kind uses, shortened so that they fit into a datagram. */
    public Map<String, String> summary(NodeKind kind) {
        Map<String, String> summary = new TreeMap<>();
        for (Key key : KEYS) {
            if (kind.hasReplica() || !key.isReloadable()) { // The reloadable keys concern only mfsmaster.
                String text = format(key);
                summary.put(
                        key.name(),
                        text.length() <= MAX_SUMMARY_CHARS
                                ? text
                                : "%.20s... (hash %08x)".formatted(text, (int) SharedConfig.digest(text)));
            }
        }
        return summary;
    }

    private Map<String, String> edits(Path file) throws ConfigException {
        return differences(read(file)).collect(Collectors.toMap(Key::name, this::value));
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
        Map<String, String> source = new HashMap<>(running.source().values());
        KEYS.stream()
                .filter(Key::isReloadable)
                .map(Key::name)
                .forEach(key ->
                        source.compute(key, (_, _) -> edited.source().values().get(key)));
        return new Config(
                running.cluster(),
                running.virtualIps(),
                running.timing(),
                merge(running.master(), edited.master()),
                running.local(),
                running.http(),
                running.archive(),
                running.hooks(),
                running.warnings(),
                new ConfigSource(file, source));
    }

    private static MasterConfig merge(MasterConfig local, MasterConfig shared) {
        return new MasterConfig(
                local.program(),
                local.cfg(),
                local.ports(),
                local.dataPath(),
                shared.hangMillis(),
                shared.startTimeoutMillis(),
                shared.chunkserverWaitMillis(),
                local.replicaMaxAgeHours(),
                local.verifyHours(),
                shared.replicationsDelaySeconds(),
                local.maxClockOffsetSeconds(),
                shared.synchronous(),
                shared.failbackSeconds(),
                local.downloadBytesPerSecond(),
                shared.metaloggers());
    }

    /** Durably replaces the values that differ in a file. Validate them with {@link #appliedTo} first. */
    public void writeTo(Path file) throws ConfigException, IOException {
        Map<String, String> edits = edits(file);
        if (!edits.isEmpty()) {
            ConfigEditor.update(file, edits);
        }
    }
}
