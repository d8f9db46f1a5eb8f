package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the exports file has at least one entry. mfsmaster does not start otherwise (exports.c, 3.0.117).
 *
 * @param file the exports file
 * @param entries the number of entries in the file
 */
public record ExportsCheck(Path file, int entries) implements Check {
    static ExportsCheck of(Path masterCfg) throws IOException {
        String text = SettingsFile.EXPORTS.read(masterCfg).orElse("");
        return new ExportsCheck(
                SettingsFile.EXPORTS.path(masterCfg),
                SettingsFile.EXPORTS.significantLines(text).size());
    }

    @Override
    public String subject() {
        return file.toString();
    }

    @Override
    public List<Problem> findings() {
        return entries > 0
                ? List.of()
                : List.of(ProblemId.CONFIG_ERROR.local(
                        file + " is missing or empty",
                        "mfsmaster does not start without at least one export",
                        "copy the file from the host of the current master"));
    }
}
