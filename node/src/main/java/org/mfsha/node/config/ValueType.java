package org.mfsha.node.config;

import static org.mfsha.node.config.ElectionMode.EXTERNAL;
import static org.mfsha.node.config.ElectionMode.MAJORITY;

import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.SynchronousStandbys.Mode;

/**
 * The syntax and the range of a setting's value. Immutable.
 *
 * @param range the range as {@code mfsha.cfg.dist} states it; empty for a type that is not numeric
 * @param ignoresCase whether the value consists of keywords, which the parser gets in lower case
 * @param parser returns the value, or reports a problem and returns empty. For a list, it reports the invalid items and
 *     returns the valid ones
 */
record ValueType<T>(String range, boolean ignoresCase, Function<Input, Optional<T>> parser) {
    private static final int MAX_NODES = 15;
    private static final int MAX_NAME_CHARS = 32;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

    static final ValueType<String> TEXT = new ValueType<>("", input -> Optional.of(input.text()));

    static final ValueType<String> KEYWORDS = new ValueType<>("", true, TEXT.parser());

    static final ValueType<Path> PATH =
            simple(ValueType::absolutePath, "is not an absolute path", "use a path that starts with /");

    static final ValueType<ListenAddresses> LISTEN_ADDRESSES = new ValueType<>("", true, ValueType::listenAddresses);

    static final ValueType<List<Subnet>> SUBNETS = new ValueType<>("", input -> Optional.of(subnets(input)));

    static final ValueType<Level> SEVERITY = choice(
            Map.of("debug", Level.DEBUG, "info", Level.INFO, "warning", Level.WARNING, "error", Level.ERROR),
            "use debug, info, warning or error");

    static final ValueType<ElectionMode> ELECTION_MODE = choice(
            Map.of("internal", MAJORITY, "majority", MAJORITY, "external", EXTERNAL),
            "use internal (the agents elect the leader) or external (ucarp or keepalived elects it)");

    static final ValueType<Mode> REPLICATION_MODE = choice(
            Map.of("off", Mode.OFF, "on", Mode.ON, "strict", Mode.STRICT),
            "use off (clients never wait for a standby), on (they wait while a synchronous standby is available)"
                    + " or strict (they always wait)");

    ValueType(String range, Function<Input, Optional<T>> parser) {
        this(range, false, parser);
    }

    /**
     * A text to convert.
     *
     * @param report receives each problem and its remedy
     */
    record Input(String key, String text, String defaultText, BiConsumer<String, String> report) {
        private <T> Optional<T> reject(String problem, String remedy) {
            report.accept(key + " = " + text + " " + problem, remedy);
            return Optional.empty();
        }

        private <T> Optional<T> rejectItem(String problem, String remedy) {
            report.accept(key + ": " + problem, remedy);
            return Optional.empty();
        }

        private Stream<String> items() {
            return text.isEmpty() ? Stream.of() : Stream.of(text.split(",", -1)).map(String::strip);
        }
    }

    /** Returns the type of an integer within inclusive bounds. */
    static ValueType<Long> number(long min, long max) {
        String range = min + " to " + max;
        return new ValueType<>(
                range,
                input -> parseLong(input.text())
                        .filter(number -> number >= min && number <= max)
                        .or(() -> input.reject(
                                "is not an integer in the range " + range, "the default is " + input.defaultText())));
    }

    /** Returns the type of a number of bytes in the notation of {@link ByteSize}. */
    static ValueType<Long> size(long min) {
        String range = "at least " + ByteSize.format(min);
        return new ValueType<>(
                min == 0 ? "" : range,
                input -> ByteSize.parse(input.text())
                        .filter(bytes -> bytes >= min)
                        .or(() -> input.reject(
                                "is not a valid size of " + range,
                                "use a value such as " + input.defaultText() + " (the default)")));
    }

    /** Returns the type of a list of the form {@code name@address, name@address}. */
    static ValueType<List<Node>> nodes(NodeKind kind) {
        return new ValueType<>("", input -> {
            List<Node> nodes = input.items()
                    .filter(item -> !item.isEmpty())
                    .flatMap(item -> node(input, kind, item).stream())
                    .toList();
            if (nodes.size() > MAX_NODES) {
                String problem = input.key() + " lists " + nodes.size() + " nodes";
                input.report().accept(problem, "reduce the list to at most " + MAX_NODES);
            }
            return Optional.of(nodes);
        });
    }

    private static <T> ValueType<T> choice(Map<String, T> values, String remedy) {
        return new ValueType<>(
                "",
                true,
                input -> Optional.ofNullable(values.get(input.text())).or(() -> input.reject("is invalid", remedy)));
    }

    private static <T> ValueType<T> simple(Function<String, Optional<T>> parser, String problem, String remedy) {
        return new ValueType<>("", input -> parser.apply(input.text()).or(() -> input.reject(problem, remedy)));
    }

    private static Optional<ListenAddresses> listenAddresses(Input input) {
        String remedy = "use " + ListenAddresses.CLUSTER + " and any further addresses, separated by commas; or only *"
                + " for all IPv4 addresses, or only :: for all IPv4 and IPv6 addresses";
        List<String> items = input.items().toList();
        List<Optional<InetAddress>> explicit = items.stream()
                .filter(item -> !item.equals(ListenAddresses.CLUSTER))
                .map(item -> Addresses.parseLiteral(item.equals("*") ? "0.0.0.0" : item))
                .toList();
        if (items.isEmpty() || explicit.contains(Optional.<InetAddress>empty())) {
            return input.reject("is not a list of IP addresses", remedy);
        }
        List<InetAddress> addresses =
                explicit.stream().flatMap(Optional::stream).toList();
        return items.size() > 1 && addresses.stream().anyMatch(InetAddress::isAnyLocalAddress)
                ? input.reject("combines a wildcard with other items", remedy)
                : Optional.of(new ListenAddresses(items.contains(ListenAddresses.CLUSTER), addresses));
    }

    private static List<Subnet> subnets(Input input) {
        String remedy = "use entries such as 10.77.0.31 or 10.77.1.0/24";
        return input.items()
                .map(item -> Subnet.parse(item)
                        .or(() -> input.rejectItem("'" + item + "' is not an IPv4 address or network", remedy)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<Node> node(Input input, NodeKind kind, String item) {
        String example = "use an entry such as m1@10.77.0.11 or m1@10.77.0.11+fd00::11"
                + " (host names are not allowed as addresses)";
        int at = item.indexOf('@');
        if (at < 0) {
            return input.rejectItem(item + " is not in the form NAME@ADDRESS", example);
        }
        String name = item.substring(0, at);
        if (!NAME.matcher(name).matches() || name.length() > MAX_NAME_CHARS) {
            String remedy = "use at most " + MAX_NAME_CHARS
                    + " letters, digits, dots, dashes or underscores, starting with a letter or digit";
            return input.rejectItem("'" + name + "' is not a valid node name", remedy);
        }
        try {
            return Optional.of(new Node(name, Addresses.parse(item.substring(at + 1)), kind));
        } catch (IllegalArgumentException e) {
            return input.rejectItem(item + ": " + e.getMessage(), example);
        }
    }

    private static Optional<Path> absolutePath(String text) {
        try {
            return Optional.of(Path.of(text)).filter(Path::isAbsolute).map(Path::normalize);
        } catch (InvalidPathException _) {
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
        } catch (NumberFormatException _) {
            return Optional.empty();
        }
    }
}
