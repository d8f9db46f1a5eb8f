package org.mfsha.agent.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/** Updates individual values in an operator's configuration file and preserves all other lines. */
public final class ConfigEditor {
    private static final Pattern DEFINITION = Pattern.compile("([ \t]*([A-Z_]+)[ \t]*=[ \t]*).*");

    private ConfigEditor() {}

    /**
     * Returns the text with the given values replaced in place. A key that was not set replaces its commented-out
     * example.
     */
    static String update(String text, Map<String, String> values) {
        Map<String, String> remaining = new LinkedHashMap<>(values);
        List<String> lines = new ArrayList<>();
        for (String line : text.lines().toList()) {
            Matcher definition = DEFINITION.matcher(line);
            boolean matches = definition.matches() && remaining.containsKey(definition.group(2));
            lines.add(matches ? definition.group(1) + remaining.remove(definition.group(2)) : line);
        }
        remaining.values().removeIf(String::isEmpty);
        return ConfigTemplate.of(String.join("\n", lines)).fillIn(remaining);
    }

    /**
     * Updates a file atomically and durably, and saves its previous content as {@code FILE.old}. Thread-safe.
     *
     * @param values the new values by key; an empty value unsets the key
     */
    public static synchronized void update(Path file, Map<String, String> values) throws IOException {
        Path real = file.toRealPath(); // The file may be a symbolic link.
        DurableFile.replaceWithBackup(real, Content.of(update(Files.readString(real), values), StandardCharsets.UTF_8));
    }
}
