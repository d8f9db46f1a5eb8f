package org.mfsha.agent.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a configuration file into keys and values with their line numbers. As in MooseFS (mfscommon/cfg.c 3.0.117), a
 * comment is a whole line that starts with {@code #}, and whitespace around keys and values is ignored.
 */
final class ConfigParser {
    /** The maximum file size. A larger file cannot plausibly be an mfsha configuration. */
    static final int MAX_CHARS = 256 * 1024;

    private static final Pattern DEFINITION = Pattern.compile("[ \t]*([!-<>-~]+)[ \t]*=[ \t]*(.*)");

    private ConfigParser() {}

    record Entry(int line, String value) {}

    /** Parses all lines and adds a problem for each invalid one. A key with an empty value is treated as not set. */
    static Map<Key<?>, Entry> parse(Path file, String text, List<ConfigProblem> problems) {
        if (text.length() > MAX_CHARS) {
            problems.add(new ConfigProblem(
                    file,
                    0,
                    "the file is larger than " + MAX_CHARS + " characters",
                    "check that this is the mfsha configuration file"));
            return Map.of();
        }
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
        Matcher matcher = DEFINITION.matcher(line);
        if (!matcher.matches()) {
            problems.add(new ConfigProblem(
                    file, number, "invalid line: " + truncate(line), "use KEY = VALUE, or start a comment with #"));
            return;
        }
        String name = matcher.group(1);
        String value = matcher.group(2).strip();
        Key.byName(name)
                .ifPresentOrElse(
                        key -> add(file, new Entry(number, value), key, entries, problems),
                        () -> problems.add(unknownKey(file, number, name)));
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
        return new ConfigProblem(file, number, "unknown key " + truncate(name), String.join(" ", hints));
    }

    private static String truncate(String text) {
        return text.length() <= 60 ? text : text.substring(0, 60) + "...";
    }
}
