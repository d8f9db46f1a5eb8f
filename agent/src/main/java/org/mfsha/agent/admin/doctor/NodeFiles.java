package org.mfsha.agent.admin.doctor;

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
 * The MooseFS configuration files and the mfsmaster version of one candidate. Agents exchange them to detect
 * differences between candidates.
 *
 * @param node the name of the candidate
 * @param version the version string printed by its mfsmaster executable
 * @param texts the content of each file that exists on the candidate
 */
public record NodeFiles(String node, String version, Map<SettingsFile, String> texts) {
    private static final String FILES = "files";

    public NodeFiles {
        texts = Map.copyOf(texts);
    }

    /** Reads the files and the mfsmaster version of this node. */
    public static NodeFiles readLocal(String node, MasterConfig master) throws IOException {
        return readLocal(node, master.program(), master.cfg());
    }

    static NodeFiles readLocal(String node, Path program, Path cfg) throws IOException {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (SettingsFile file : SettingsFile.values()) {
            file.read(cfg).ifPresent(text -> texts.put(file, text));
        }
        return new NodeFiles(node, MasterProgram.version(program), texts);
    }

    /** Returns the content of the given file, or empty if the candidate does not have it. */
    public Optional<String> text(SettingsFile file) {
        return Optional.ofNullable(texts.get(file));
    }

    /** Converts this record to a map for JSON serialization. */
    public Map<String, Object> toMap() {
        Map<String, Object> files = new LinkedHashMap<>();
        texts.forEach((file, text) -> files.put(file.defaultName(), text));
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("node", node);
        map.put("version", version);
        map.put(FILES, files);
        return map;
    }

    /** Parses the output of {@link #toMap}. Files that this version of mfsha does not know are ignored. */
    public static NodeFiles fromMap(Map<?, ?> map) {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        if (map.get(FILES) instanceof Map<?, ?> files) {
            files.forEach((name, text) ->
                    SettingsFile.byName(String.valueOf(name)).ifPresent(file -> texts.put(file, String.valueOf(text))));
        }
        return new NodeFiles(String.valueOf(map.get("node")), String.valueOf(map.get("version")), texts);
    }
}
