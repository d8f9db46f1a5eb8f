package org.mfsha.agent.cli;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.Inet4Address;
import java.nio.charset.Charset;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cli.setup.ClusterInit;
import org.mfsha.agent.cli.setup.HostNetwork;
import org.mfsha.agent.cli.setup.InitOptions;
import org.mfsha.agent.cli.setup.MetadataImport;
import org.mfsha.agent.cli.setup.NewNode;
import org.mfsha.agent.cli.setup.SetupException;
import org.mfsha.agent.cli.setup.SetupReport;
import org.mfsha.agent.cluster.crypto.KeyException;
import org.mfsha.agent.cluster.crypto.KeyFile;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "init",
        description = "Set up this host as the first node of a new cluster. If an mfsmaster is already running, "
                + "run this command on its host. Writes the configuration file and the cluster key, and "
                + "prints the next steps. It does not start any service or overwrite existing settings. "
                + "Prompts for values that are not given as options.")
final class InitCommand extends BaseCommand {
    @Mixin
    private SetupOptions setupOptions;

    @Option(
            names = {"-y", "--yes"},
            description = "do not prompt; use the given options and the detected defaults")
    private boolean yes;

    @Option(names = "--name", paramLabel = "NAME", description = "name of this node (default: the host name)")
    private Optional<String> name = Optional.empty();

    @Option(
            names = "--virtual-ip",
            paramLabel = "ADDRESS[/PREFIX]",
            description = "virtual IP at which clients reach the master (default: the "
                    + "address that the name mfsmaster resolves to)")
    private Optional<String> virtualIp = Optional.empty();

    @Option(
            names = "--candidate",
            split = ",",
            paramLabel = "NAME[@ADDRESS]",
            description = "another host that can run mfsmaster; may be repeated")
    private List<String> candidates = List.of();

    @Option(
            names = "--witness",
            split = ",",
            paramLabel = "NAME[@ADDRESS]",
            description = "a host that votes but does not run mfsmaster; may be repeated")
    private List<String> witnesses = List.of();

    @Option(
            names = "--import",
            description = "only declare that MASTER_DATA_PATH on this host has the current metadata, so that the "
                    + "agent imports it once; for a configuration that was written by hand, or to import "
                    + "outdated metadata deliberately")
    private boolean importOnly;

    @Override
    public Integer call() throws CommandException {
        PrintWriter out = out();
        try {
            if (importOnly) {
                permitImport(new ConfigReader().read(setupOptions.configFile()), out);
                return ExitStatus.OK;
            }
            NewNode.requireUnconfigured(setupOptions.configFile());
            HostNetwork network = HostNetwork.ofThisHost();
            InitOptions options = new InitOptions(name, candidates, witnesses, virtualIp, setupOptions.extraSettings());
            NewNode node = NewNode.write(
                    setupOptions.configFile(),
                    ClusterInit.settings(network, yes ? options : promptForMissing(options, network, out)),
                    file -> KeyFile.read(file).getFirst(),
                    file -> KeyFile.create(file, new SecureRandom()));
            MetadataImport.permit(node.config());
            out.print(SetupReport.forFirstNode(node, setupOptions.configFile()));
            out.flush();
            return ExitStatus.OK;
        } catch (ConfigException | KeyException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (SetupException | IOException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    private void permitImport(Config config, PrintWriter out) throws IOException, CommandException {
        Optional<String> warning = MetadataImport.warning(config);
        if (warning.isPresent()) {
            DataLossOptions.confirm(
                    spec, yes, warning.get(), config.cluster().self().name());
        }
        MetadataImport.force(config);
        out.println("The agent on this host will import the metadata in "
                + config.master().dataPath() + " once.");
        out.flush();
    }

    private static InitOptions promptForMissing(InitOptions given, HostNetwork network, PrintWriter out)
            throws IOException {
        var prompt = new Prompt(new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())), out);
        Optional<String> virtualIp = given.virtualIp().isPresent()
                ? given.virtualIp()
                : prompt.readValue(
                        "Virtual IP at which clients reach the master",
                        network.resolveMasterHost().map(Inet4Address::getHostAddress));
        List<String> candidates = given.candidates().isEmpty()
                ? prompt.readList("Other candidates, hosts that can run mfsmaster (NAME or NAME@ADDRESS)")
                : given.candidates();
        List<String> witnesses = given.witnesses().isEmpty() && candidates.size() < 2
                ? prompt.readList("Witness, a host that only votes, such as a chunkserver "
                        + "(needed with fewer than three candidates)")
                : given.witnesses();
        return new InitOptions(given.name(), candidates, witnesses, virtualIp, given.extraSettings());
    }
}
