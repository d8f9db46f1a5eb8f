package org.mfsha.cli.commands;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigTemplate;
import picocli.CommandLine.Option;

/** Options shared by {@code init} and {@code join}: the configuration file to write, and additional settings for it. */
final class SetupOptions {
    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            defaultValue = "/etc/mfs/mfsha.cfg",
            description = "configuration file to write (default: ${DEFAULT-VALUE})")
    private Path configFile;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "additional setting to write to the configuration file; may be repeated")
    private List<String> extraSettings = List.of();

    Path configFile() {
        return configFile;
    }

    Map<String, String> extraSettings() throws ConfigException {
        return ConfigTemplate.parse(Path.of("--set"), extraSettings);
    }
}
