package org.mfsha.agent.admin.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.control.Api;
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

    /** Converts this record and the node's list of candidates to the result of {@link Api#SETTINGS}. */
    public Api.MasterSettings toSettings(List<String> candidates) {
        List<Api.NamedText> files = texts.entrySet().stream()
                .map(entry -> new Api.NamedText(entry.getKey().defaultName(), entry.getValue()))
                .toList();
        return new Api.MasterSettings(node, version, files, candidates);
    }

    /** Reverses {@link #toSettings}. Files that this version of mfsha does not know are ignored. */
    static NodeFiles of(Api.MasterSettings settings) {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (Api.NamedText file : settings.files()) {
            SettingsFile.byName(file.name()).ifPresent(known -> texts.put(known, file.text()));
        }
        return new NodeFiles(settings.node(), settings.version(), texts);
    }
}
