package org.mfsha.agent.config;

import java.net.Inet4Address;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.mfsha.core.NodeKind;

/**
 * Converts the raw values of a configuration file to typed values. An invalid value is recorded as a problem and
 * replaced by the default, so that one pass reports all problems.
 */
final class Settings {
    static final int MAX_NODES = 15;
    static final int MAX_NAME_CHARS = 32;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

    private final Path file;
    private final Map<Key, ConfigParser.Entry> entries;
    private final List<ConfigProblem> problems;

    Settings(Path file, Map<Key, ConfigParser.Entry> entries, List<ConfigProblem> problems) {
        this.file = file;
        this.entries = entries;
        this.problems = problems;
    }

    /** Returns the file path and the effective values, including defaults. */
    ConfigSource source() {
        Map<String, String> values = new HashMap<>();
        for (Key key : Key.values()) {
            text(key).ifPresent(value -> values.put(key.name(), value));
        }
        return new ConfigSource(file, values);
    }

    boolean isSet(Key key) {
        return entries.containsKey(key);
    }

    Optional<String> text(Key key) {
        return Optional.ofNullable(entries.get(key))
                .map(ConfigParser.Entry::value)
                .or(key::defaultText);
    }

    ConfigProblem problem(Key key, String message, String remedy) {
        int line = Optional.ofNullable(entries.get(key))
                .map(ConfigParser.Entry::line)
                .orElse(0);
        return new ConfigProblem(file, line, message, remedy);
    }

    void report(Key key, String message, String remedy) {
        problems.add(problem(key, message, remedy));
    }

    /** Returns the value as an integer within the key's inclusive bounds. */
    long number(Key key) {
        String text = text(key).orElseThrow();
        Optional<Long> value = parseLong(text).filter(number -> number >= key.min() && number <= key.max());
        if (value.isEmpty()) {
            report(
                    key,
                    key + " = " + text + " is not an integer in the range " + key.min() + " to " + key.max(),
                    "the default is " + key.defaultText().orElseThrow());
        }
        return value.orElseGet(() -> parseLong(key.defaultText().orElseThrow()).orElseThrow());
    }

    /**
     * Returns the value as a byte size in MooseFS's notation, such as {@code 256MiB}, {@code 1.5TB} or {@code 4096}.
     */
    long size(Key key) {
        String text = text(key).orElseThrow();
        Optional<Long> value = ByteSize.parse(text).filter(bytes -> bytes >= key.min());
        if (value.isEmpty()) {
            report(
                    key,
                    key + " = " + text + " is not a valid size of at least " + ByteSize.format(key.min()),
                    "use a value such as " + key.defaultText().orElseThrow() + " (the default)");
        }
        return value.orElseGet(
                () -> ByteSize.parse(key.defaultText().orElseThrow()).orElseThrow());
    }

    /** Returns the value as an absolute path, or the fallback if the value is missing or invalid. */
    Path path(Key key, Path fallback) {
        Optional<String> text = text(key);
        if (text.isEmpty()) {
            return fallback;
        }
        Optional<Path> path = parsePath(text.get()).filter(Path::isAbsolute);
        if (path.isEmpty()) {
            report(key, key + " = " + text.get() + " is not an absolute path", "use a path that starts with /");
        }
        return path.map(Path::normalize).orElse(fallback);
    }

    /**
     * Parses a list of the form {@code name@address, name@address}. Reports the invalid entries and returns the valid
     * ones.
     */
    List<Node> nodes(Key key, NodeKind kind) {
        List<Node> nodes = new ArrayList<>();
        for (String item : text(key).orElse("").split(",", -1)) {
            if (!item.isBlank()) {
                node(key, kind, item.strip()).ifPresent(nodes::add);
            }
        }
        if (nodes.size() > MAX_NODES) {
            report(key, key + " lists " + nodes.size() + " nodes", "reduce the list to at most " + MAX_NODES);
        }
        return nodes;
    }

    /** Parses a list of IPv4 addresses and networks. Reports the invalid entries and returns the valid ones. */
    List<Subnet> subnets(Key key) {
        List<Subnet> subnets = new ArrayList<>();
        for (String item : text(key).map(list -> List.of(list.split(",", -1))).orElse(List.of())) {
            Subnet.parse(item.strip())
                    .ifPresentOrElse(
                            subnets::add,
                            () -> report(
                                    key,
                                    key + ": '" + item.strip() + "' is not an IPv4 address or network",
                                    "use entries such as 10.77.0.31 or 10.77.1.0/24"));
        }
        return subnets;
    }

    private Optional<Node> node(Key key, NodeKind kind, String item) {
        int at = item.indexOf('@');
        String name = at < 0 ? item : item.substring(0, at);
        String example =
                "use an entry such as m1@10.77.0.11 or m1@10.77.0.11+fd00::11 (host names are not allowed as addresses)";
        if (at < 0) {
            report(key, key + ": " + item + " is not in the form NAME@ADDRESS", example);
            return Optional.empty();
        }
        if (!NAME.matcher(name).matches() || name.length() > MAX_NAME_CHARS) {
            String remedy = "use at most " + MAX_NAME_CHARS
                    + " letters, digits, dots, dashes or underscores, starting with a letter or digit";
            report(key, key + ": '" + name + "' is not a valid node name", remedy);
            return Optional.empty();
        }
        try {
            return Optional.of(new Node(name, Addresses.parse(item.substring(at + 1)), kind));
        } catch (IllegalArgumentException e) {
            report(key, key + ": " + item + ": " + e.getMessage(), example);
            return Optional.empty();
        }
    }

    /** Parses a dotted IPv4 address without a DNS lookup. */
    static Optional<Inet4Address> parseIpv4(String text) {
        return Addresses.parseLiteral(text)
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast);
    }

    static Optional<Long> parseLong(String text) {
        try {
            return Optional.of(Long.parseLong(text));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    private static Optional<Path> parsePath(String text) {
        try {
            return Optional.of(Path.of(text));
        } catch (InvalidPathException e) {
            return Optional.empty();
        }
    }
}
