package org.mfsha.node.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A configuration file template such as {@code mfsha.cfg.dist}, in which every key is documented and commented out.
 * Immutable.
 */
public final class ConfigTemplate {
    private static final String BUNDLED_RESOURCE = "mfsha.cfg.dist";
    private static final Pattern EXAMPLE = Pattern.compile("#[ \t]*([A-Z_]+)[ \t]*=.*");

    private final List<String> lines;

    private ConfigTemplate(List<String> lines) {
        this.lines = List.copyOf(lines);
    }

    /** Returns the template that is bundled with mfsha. */
    public static ConfigTemplate bundled() {
        try (InputStream resource = ConfigTemplate.class.getResourceAsStream(BUNDLED_RESOURCE)) {
            if (resource == null) {
                throw new IllegalStateException(
                        "the mfsha installation is incomplete: missing resource " + BUNDLED_RESOURCE);
            }
            return of(new String(resource.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates a template from the given text, for example from the unedited file that a package installs. */
    public static ConfigTemplate of(String text) {
        return new ConfigTemplate(text.lines().toList());
    }

    /** Returns whether the template sets no key, that is, whether it has only comments and blank lines. */
    public boolean isBlank() {
        return lines.stream().map(String::strip).allMatch(line -> line.isEmpty() || line.startsWith("#"));
    }

    /**
     * Returns the text with each given value in place of its commented-out example. Keys that have no example are
     * appended.
     */
    public String fillIn(Map<String, String> values) {
        Map<String, String> remaining = new LinkedHashMap<>(values);
        remaining.replaceAll((_, value) -> Definition.quoted(value));
        List<String> filled = new ArrayList<>();
        for (String line : lines) {
            Matcher example = EXAMPLE.matcher(line);
            boolean matches = example.matches() && remaining.containsKey(example.group(1));
            filled.add(matches ? example.group(1) + " = " + remaining.remove(example.group(1)) : line);
        }
        remaining.forEach((key, value) -> filled.add(key + " = " + value));
        return String.join("\n", filled) + "\n";
    }

    /**
     * Parses {@code KEY=VALUE} lines supplied by the operator.
     *
     * @throws ConfigException listing every malformed line and every unknown key
     */
    public static Map<String, String> parse(Path origin, List<String> definitions) throws ConfigException {
        List<ConfigProblem> problems = new ArrayList<>();
        Map<String, String> values = new LinkedHashMap<>();
        ConfigParser.parse(origin, String.join("\n", definitions), problems)
                .forEach((key, entry) -> values.put(key.name, entry.value()));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return values;
    }
}
