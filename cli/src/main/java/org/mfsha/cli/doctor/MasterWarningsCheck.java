package org.mfsha.cli.doctor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.installation.ConfigValidator;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Reports the warnings that mfsmaster prints for this host's MooseFS configuration, such as a line of the exports that
 * it ignores. A running agent makes the same check itself.
 *
 * @param subject the file that the warnings concern
 */
record MasterWarningsCheck(String subject, List<String> warnings) implements Check {
    /** Runs mfsmaster on a copy of the files, and returns a check for each file that has warnings. */
    static List<Check> of(MasterConfig master) throws IOException, InterruptedException {
        List<String> all = ConfigValidator.warningsOfHost(master);
        List<Check> checks = new ArrayList<>();
        for (SettingsFile file : SettingsFile.values()) {
            List<String> warnings = all.stream()
                    .filter(warning -> warning.startsWith(file.defaultName()))
                    .toList();
            if (!warnings.isEmpty()) {
                checks.add(new MasterWarningsCheck(file.path(master.cfg()).toString(), warnings));
            }
        }
        return checks;
    }

    @Override
    public List<Problem> findings() {
        return List.of(ProblemId.CONFIG_WARNING.local(
                "mfsmaster warns about " + subject,
                String.join("\n", warnings),
                "correct the file or create the missing account, because `mfsha apply` refuses a file with warnings"));
    }
}
