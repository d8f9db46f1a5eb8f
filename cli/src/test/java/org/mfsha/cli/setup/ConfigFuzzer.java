package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.FakeHost;
import org.mfsha.node.config.SharedConfig;

/** Fuzzes the parsers of mfsha.cfg, mfsmaster.cfg, the shared MooseFS configuration and join tokens. */
public final class ConfigFuzzer {
    private ConfigFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        String text = new String(input, StandardCharsets.UTF_8);
        try {
            new ConfigReader(new FakeHost()).read(Path.of("/etc/mfs/mfsha.cfg"), text);
        } catch (ConfigException e) {
            assertThat(e.problems())
                    .isNotEmpty()
                    .noneMatch(problem -> problem.remedy().isBlank());
        }
        try {
            JoinToken.parse(text);
        } catch (SetupException _) {
            // Invalid input.
        }
        MasterConfigFile master = MasterConfigFile.parse(text);
        assertThat(MasterConfigFile.parse(master.text()).values()).isEqualTo(master.values());

        SharedConfig shared;
        try {
            shared = SharedConfig.decode(text.lines().toList());
        } catch (IOException _) {
            return; // Invalid input.
        }
        assertThat(SharedConfig.decode(shared.encode())).isEqualTo(shared);
    }
}
