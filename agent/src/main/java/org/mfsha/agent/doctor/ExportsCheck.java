package org.mfsha.agent.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.agent.config.SettingsFile;

/**
 * Whether anybody may mount. Without an entry mfsmaster does not start (exports.c, 3.0.117).
 *
 * @param file where the exports are
 * @param entries how many there are
 */
public record ExportsCheck(Path file, int entries) implements Check {
    static ExportsCheck of(Path masterCfg) throws IOException {
        String text = SettingsFile.EXPORTS.read(masterCfg).orElse("");
        return new ExportsCheck(
                SettingsFile.EXPORTS.path(masterCfg),
                SettingsFile.EXPORTS.essence(text).size());
    }

    @Override
    public String subject() {
        return file.toString();
    }

    @Override
    public List<Finding> findings() {
        return entries > 0
                ? List.of()
                : List.of(Finding.critical(
                        file + " is missing or empty",
                        "mfsmaster does not start without it",
                        "copy it from the present master's host"));
    }
}
