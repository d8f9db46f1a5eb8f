package org.mfsha.agent.config;

import java.nio.file.Path;
import java.util.Map;

/**
 * The file from which a configuration was read and the values it yielded. Used to reload the file and detect changes.
 *
 * @param values the effective values by key, including defaults
 */
public record ConfigSource(Path file, Map<String, String> values) {
    /** The source of a configuration that was not read from a file. */
    static final ConfigSource NONE = new ConfigSource(ConfigReader.DEFAULT_FILE, Map.of());

    public ConfigSource {
        values = Map.copyOf(values);
    }
}
