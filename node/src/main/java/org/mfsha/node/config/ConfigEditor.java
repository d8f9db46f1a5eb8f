package org.mfsha.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/** Updates individual values in an operator's configuration file and preserves all other lines. */
public final class ConfigEditor {
    /** The byte order mark of UTF-8, with one character for each byte. */
    private static final String BOM = "\357\273\277";

    private ConfigEditor() {}

    /**
     * Returns the text with the given values replaced in place. A key that was not set replaces its commented-out
     * example.
     */
    static String update(String text, Map<String, String> values) {
        Map<String, String> remaining = new LinkedHashMap<>(values);
        List<String> lines = new ArrayList<>();
        for (String line : text.lines().toList()) {
            lines.add(Definition.parse(line)
                    .filter(definition -> remaining.containsKey(definition.name()))
                    .map(definition -> definition.with(requireNonNull(remaining.remove(definition.name()))))
                    .orElse(line));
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
        // With one character for each byte, comments in any encoding stay as they are.
        String bytes = new String(ConfigFile.bytes(real), ISO_8859_1);
        String bom = bytes.startsWith(BOM) ? BOM : "";
        Map<String, String> encoded = new LinkedHashMap<>(values);
        encoded.replaceAll((_, value) -> new String(value.getBytes(UTF_8), ISO_8859_1));
        String updated = bom + update(bytes.substring(bom.length()), encoded);
        DurableFile.replaceWithBackup(
                real, Content.of(bytes.contains("\r\n") ? updated.replace("\n", "\r\n") : updated, ISO_8859_1));
    }
}
