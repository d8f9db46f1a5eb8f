package org.mfsha.node.config;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Splits a configuration file into keys and values with their line numbers; see {@link Definition} for the syntax. */
final class ConfigParser {
    /** Text that is copied from a web page often has these, and a path with one would name a new directory. */
    private static final Pattern INVISIBLE_EDGE = Pattern.compile("^[\\p{Z}\\p{Cf}]|[\\p{Z}\\p{Cf}](?:$|#)");

    private ConfigParser() {}

    record Entry(int line, String value) {}

    /** Parses all lines and adds a problem for each invalid one. A key with an empty value is treated as not set. */
    static Map<Key<?>, Entry> parse(Path file, String text, List<ConfigProblem> problems) {
        Map<Key<?>, Entry> entries = new LinkedHashMap<>();
        List<String> lines = text.lines().toList();
        for (int index = 0; index < lines.size(); index++) {
            String line = lines.get(index).strip();
            if (!line.isEmpty() && !line.startsWith("#")) {
                parseLine(file, index + 1, line, entries, problems);
            }
        }
        return entries;
    }

    private static void parseLine(
            Path file, int number, String line, Map<Key<?>, Entry> entries, List<ConfigProblem> problems) {
        Optional<Definition> definition = Definition.parse(line);
        Optional<Key<?>> key = definition.flatMap(found -> Key.byName(found.name()));
        if (definition.isEmpty()) {
            // The line is not quoted, because it may be the cluster key.
            problems.add(new ConfigProblem(file, number, "invalid line", "use KEY = VALUE, or start a comment with #"));
        } else if (key.isEmpty()) {
            problems.add(unknownKey(file, number, truncate(definition.get().name())));
        } else {
            checkValue(file, number, line, definition.get()).ifPresent(problems::add);
            add(file, new Entry(number, key.get().canonical(definition.get().value())), key.get(), entries, problems);
        }
    }

    private static Optional<ConfigProblem> checkValue(Path file, int number, String line, Definition definition) {
        String name = definition.name();
        String value = definition.value();
        String written = line.substring(definition.head().length());
        boolean isQuoted = !written.startsWith(value);
        if (value.indexOf('\uFFFD') >= 0) {
            return Optional.of(
                    new ConfigProblem(file, number, name + " has a value that is not UTF-8", "save the file as UTF-8"));
        }
        if (!isQuoted && INVISIBLE_EDGE.matcher(value).find()) {
            return Optional.of(new ConfigProblem(
                    file,
                    number,
                    name + " has a no-break space or another invisible character beside its value",
                    "type the line again, or enclose the value in quotes if that character belongs to it"));
        }
        if (!isQuoted && Definition.isAmbiguousWithoutQuotes(value)) {
            return Optional.of(new ConfigProblem(
                    file,
                    number,
                    name + " = " + truncate(value) + " is ambiguous",
                    "enclose the whole value in quotes, and put a blank before the # of a comment"));
        }
        // Up to 0.7.0, the comment was part of the value, and so of the directory's name.
        if (name.equals(Key.DATA_PATH.name) && written.startsWith("/") && !written.equals(value) && exists(written)) {
            return Optional.of(new ConfigProblem(
                    file,
                    number,
                    "an earlier release has stored this node's data in a directory whose name includes the comment",
                    "to keep using it, write DATA_PATH = " + Definition.quoted(written)));
        }
        return Optional.empty();
    }

    /** {@link File} accepts any text as a path, whatever the locale is. */
    private static boolean exists(String path) {
        return new File(path).exists();
    }

    private static void add(
            Path file, Entry entry, Key<?> key, Map<Key<?>, Entry> entries, List<ConfigProblem> problems) {
        if (entry.value().isEmpty()) {
            return;
        }
        Entry earlier = entries.putIfAbsent(key, entry);
        if (earlier != null) {
            String message = key + " is already set on line " + earlier.line();
            problems.add(new ConfigProblem(file, entry.line(), message, "remove one of the two lines"));
        }
    }

    private static ConfigProblem unknownKey(Path file, int number, String name) {
        List<String> hints = new ArrayList<>();
        Key.closestTo(name).ifPresent(key -> hints.add("did you mean " + key + "?"));
        hints.add("see mfsha.cfg.dist for all valid keys");
        return new ConfigProblem(file, number, "unknown key " + name, String.join(" ", hints));
    }

    private static String truncate(String text) {
        return text.length() <= 60 ? text : text.substring(0, 60) + "...";
    }
}
