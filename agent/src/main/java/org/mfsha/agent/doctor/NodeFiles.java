package org.mfsha.agent.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.master.MasterProgram;

/**
 * The settings of one candidate's mfsmaster, as agents tell them to each other.
 *
 * @param node its name
 * @param version what its mfsmaster says its version is
 * @param texts the files it has
 */
public record NodeFiles(String node, String version, Map<SettingsFile, String> texts) {
    private static final String FILES = "files";

    public NodeFiles {
        texts = Map.copyOf(texts);
    }

    /** This node's. Reads only. */
    public static NodeFiles here(String node, MasterConfig master) throws IOException {
        return here(node, master.program(), master.cfg());
    }

    static NodeFiles here(String node, Path program, Path cfg) throws IOException {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (SettingsFile file : SettingsFile.values()) {
            file.read(cfg).ifPresent(text -> texts.put(file, text));
        }
        return new NodeFiles(node, MasterProgram.version(program), texts);
    }

    /** What one file says there. */
    public Optional<String> text(SettingsFile file) {
        return Optional.ofNullable(texts.get(file));
    }

    /** For JSON. */
    public Map<String, Object> toMap() {
        Map<String, Object> files = new LinkedHashMap<>();
        texts.forEach((file, text) -> files.put(file.usualName(), text));
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("node", node);
        map.put("version", version);
        map.put(FILES, files);
        return map;
    }

    /** From JSON; files that this version does not know are left out. */
    public static NodeFiles fromMap(Map<?, ?> map) {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        if (map.get(FILES) instanceof Map<?, ?> files) {
            files.forEach((name, text) ->
                    SettingsFile.named(String.valueOf(name)).ifPresent(file -> texts.put(file, String.valueOf(text))));
        }
        return new NodeFiles(String.valueOf(map.get("node")), String.valueOf(map.get("version")), texts);
    }
}
