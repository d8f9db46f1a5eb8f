package org.mfsha.node.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * The values of all settings as text, from which every typed value is converted when it is read. Immutable.
 *
 * @param file the file from which the values were read
 * @param values the values by the name of their key; a missing key has its default
 */
public record ConfigSource(Path file, Map<String, String> values) {
    /** The {@link #file} of a configuration that was not read from a file. */
    static final Path NO_FILE = Path.of("/nonexistent/mfsha.cfg");

    /**
     * The default path of the guard. The script that starts mfsha sets the property to the guard that is installed with
     * it.
     */
    private static final String DEFAULT_GUARD = System.getProperty("mfsha.guard", "/usr/lib/mfsha/mfsha-guard");

    public ConfigSource {
        values = Map.copyOf(values);
    }

    /** Returns the effective text, which is empty if the key is not set and has no default. */
    String text(Key<?> key) {
        return values.getOrDefault(key.name, key.defaultText);
    }

    /**
     * Returns the value of a key. If the value is invalid, returns the default, so that validation can continue and
     * report all problems.
     */
    <T> T value(Key<T> key) {
        return find(key).or(() -> key.parse(key.defaultText, (_, _) -> {})).orElseThrow();
    }

    private <T> Optional<T> find(Key<T> key) {
        return key.parse(text(key), (_, _) -> {});
    }

    /** Returns a copy that has the given values. An empty value unsets its key. */
    ConfigSource with(Map<String, String> changes) {
        Map<String, String> changed = new HashMap<>(values);
        changed.putAll(changes);
        changed.values().removeIf(String::isEmpty);
        return new ConfigSource(file, changed);
    }

    List<Node> nodes() {
        return Stream.of(NodeKind.values())
                .flatMap(kind -> value(Key.listing(kind)).stream())
                .toList();
    }

    LocalConfig local() {
        Path dataPath = value(Key.DATA_PATH);
        return new LocalConfig(
                value(Key.KEY_FILE),
                dataPath,
                find(Key.CONTROL_SOCKET).orElseGet(() -> dataPath.resolve("control.sock")),
                find(Key.GUARD_PROGRAM).orElseGet(() -> Path.of(DEFAULT_GUARD)));
    }

    MasterConfig master(MasterPorts ports) {
        return new MasterConfig(value(Key.MASTER_PROGRAM), value(Key.MASTER_CFG), ports, value(Key.MASTER_DATA_PATH));
    }

    MasterFiles masterFiles() {
        return new MasterFiles(value(Key.DATA_PATH), value(Key.MASTER_PROGRAM), value(Key.MASTER_CFG));
    }
}
