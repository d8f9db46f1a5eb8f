package org.mfsha.node.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The entries of a configuration file during validation. Collects all problems, each with the line of its key. */
final class Settings {
    private final Map<Key<?>, ConfigParser.Entry> entries;
    private final List<ConfigProblem> problems;
    private final ConfigSource source;

    Settings(Path file, Map<Key<?>, ConfigParser.Entry> entries, List<ConfigProblem> problems) {
        this.entries = entries;
        this.problems = problems;
        Map<String, String> values = new HashMap<>();
        entries.forEach((key, entry) -> values.put(key.name, entry.value()));
        this.source = new ConfigSource(file, values);
    }

    ConfigSource source() {
        return source;
    }

    boolean isSet(Key<?> key) {
        return entries.containsKey(key);
    }

    <T> T value(Key<T> key) {
        return source.value(key);
    }

    /** Reports each of the keys whose value does not have the declared type. */
    void validate(List<Key<?>> keys) {
        for (Key<?> key : keys) {
            if (isSet(key)) {
                var _ = key.parse(source.text(key), (message, remedy) -> report(key, message, remedy));
            }
        }
    }

    ConfigProblem problem(Key<?> key, String message, String remedy) {
        int line = Optional.ofNullable(entries.get(key))
                .map(ConfigParser.Entry::line)
                .orElse(0);
        return new ConfigProblem(source.file(), line, message, remedy);
    }

    void report(Key<?> key, String message, String remedy) {
        problems.add(problem(key, message, remedy));
    }
}
