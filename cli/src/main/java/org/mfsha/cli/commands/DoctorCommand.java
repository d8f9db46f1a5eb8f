package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.cli.doctor.ClusterChecks;
import org.mfsha.cli.doctor.DoctorReport;
import org.mfsha.cli.doctor.HostChecks;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.ConfigurationCheck;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.workers.Failures;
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

    @Option(
            names = "--all",
            description = "check every node, the others over ssh. The JSON has one member for each node. The exit "
                    + "status is that of the worst report, but 1 instead of 0 or 9 if a node could not be checked")
    private boolean all;

    @Option(
            names = "--ssh-user",
            paramLabel = "USER",
            defaultValue = "root",
            description = "user who logs in for --all; any other than root needs sudo without a password "
                    + "(default: ${DEFAULT-VALUE})")
    private String sshUser;

    private final String sshProgram;

    DoctorCommand() {
        this("ssh");
    }

    DoctorCommand(String sshProgram) {
        this.sshProgram = sshProgram;
    }

    @Override
    public Integer call() throws ConfigException, InterruptedException {
        if (all) {
            return examineAll();
        }
        RemoteDoctor.Report report = examineThisHost();
        out().print(report.output());
        return report.exitStatus();
    }

    private RemoteDoctor.Report examineThisHost() {
        DoctorReport report = DoctorReport.of(checks(agent.configFile()));
        int exitStatus = report.worst()
                .map(severity -> switch (severity) {
                    case CRITICAL -> ExitStatus.CRITICAL;
                    case WARNING -> ExitStatus.WARNINGS;
                    case NOTE -> ExitStatus.OK;
                })
                .orElse(ExitStatus.OK);
        return new RemoteDoctor.Report(
                exitStatus,
                json
                        ? RecordJson.pretty(report.toMap()) + "\n"
                        : FileNames.addTo(report.text(verbose), agent.configFile()) + report.silencingHint());
    }

    private int examineAll() throws ConfigException, InterruptedException {
        ClusterConfig cluster = new ConfigReader().read(agent.configFile()).cluster();
        Map<String, Object> reports = new LinkedHashMap<>();
        int worst = ExitStatus.OK;
        boolean isComplete = true;
        for (Node node : cluster.nodes()) {
            print("== " + node.name() + " ==");
            try {
                RemoteDoctor.Report report = node.equals(cluster.self()) ? examineThisHost() : examine(node);
                reports.put(node.name(), json ? RecordJson.parse(Object.class, report.output()) : report.output());
                print(Printable.lines(report.output()));
                worst = Math.max(worst, report.exitStatus());
            } catch (IOException | IllegalArgumentException e) {
                reports.put(node.name(), Map.of("error", Failures.message(e)));
                print("NOT CHECKED: " + Failures.message(e) + "\n");
                isComplete = false;
            }
        }
        if (json) {
            out().println(RecordJson.pretty(reports));
        }
        return isComplete || worst == ExitStatus.CRITICAL ? worst : ExitStatus.FAILED;
    }

    private RemoteDoctor.Report examine(Node node) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(
                List.of("--config", agent.configFile().toAbsolutePath().toString()));
        if (json || verbose) {
            arguments.add(json ? "--json" : "--verbose");
        }
        return new RemoteDoctor(sshProgram, sshUser)
                .run(Addresses.format(node.addresses().primary()), arguments);
    }

    private void print(String text) {
        if (!json) {
            out().println(text);
        }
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
