package org.mfsha.cli.commands;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.cli.doctor.ClusterChecks;
import org.mfsha.cli.doctor.DoctorReport;
import org.mfsha.cli.doctor.HostChecks;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.ConfigurationCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "doctor",
        description = "Check that this host meets the requirements of mfsha and, if the agent is running, check "
                + "the cluster too. Prints each problem with its impact and a remedy. Nothing is modified. "
                + "The exit status is 10 if there are critical problems, 9 if there are only warnings, and 0 "
                + "otherwise. The findings in SILENCED_FINDINGS do not count.")
final class DoctorCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Option(names = "--json", description = "print the output as JSON")
    private boolean json;

    @Option(
            names = {"-v", "--verbose"},
            description = "also list each check that has passed")
    private boolean verbose;

    @Override
    public Integer call() throws CommandException {
        DoctorReport report = DoctorReport.of(checks(agent.configFile()));
        out().print(
                        json
                                ? RecordJson.pretty(report.toMap()) + "\n"
                                : FileNames.addTo(report.text(verbose), agent.configFile()) + report.silencingHint());
        return report.worst()
                .map(severity -> switch (severity) {
                    case CRITICAL -> ExitStatus.CRITICAL;
                    case WARNING -> ExitStatus.WARNINGS;
                    case NOTE -> ExitStatus.OK;
                })
                .orElse(ExitStatus.OK);
    }

    /** Runs all checks for the node that has the given configuration file. */
    static List<Check> checks(Path configFile) {
        try {
            Config config = new ConfigReader().read(configFile);
            boolean hasRunBefore = Files.exists(config.local().dataPath().resolve("voter-state"));
            ClusterChecks clusterChecks =
                    ClusterChecks.of(new ControlClient(config.local().controlSocket(), TIMEOUT));
            List<Check> checks = new ArrayList<>(clusterChecks.checks(config.cluster(), hasRunBefore));
            checks.addAll(0, HostChecks.of(config, clusterChecks.agentState(hasRunBefore)));
            return checks;
        } catch (ConfigException e) {
            return List.of(new ConfigurationCheck(e.problems(), ""));
        }
    }
}
