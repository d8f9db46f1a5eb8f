package org.mfsha.cli.commands;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.cli.setup.ClusterInit;
import org.mfsha.cli.setup.ClusterSetup;
import org.mfsha.cli.setup.HostNetwork;
import org.mfsha.cli.setup.HostSetup;
import org.mfsha.cli.setup.InitOptions;
import org.mfsha.cli.setup.MetadataImport;
import org.mfsha.cli.setup.SetupException;
import org.mfsha.cli.setup.SetupReport;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.KeyException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "init",
        description = "Set up a new cluster. If an mfsmaster is already running, run this command on its host; it "
                + "keeps serving until `mfsha adopt`. The command checks all hosts over ssh, shows the changes, and "
                + "asks once. It then configures the nodes and their chunkservers, and starts the agents. If it "
                + "fails or is interrupted, run it again; `mfsha leave` undoes it. Without HOST, it sets up only "
                + "this host, starts no agent, and prompts for values that are not given as options.")
final class InitCommand extends BaseCommand {
    private static final String DRY_RUN = "This was a dry run, so no host was changed.";

    @Mixin
    private SetupOptions setupOptions;

    @Parameters(
            paramLabel = "HOST",
            description = "another host that can run mfsmaster, as NAME or NAME@ADDRESS; it and the witnesses are "
                    + "set up over ssh")
    private List<String> hosts = List.of();

    @Option(
            names = "--ssh-user",
            paramLabel = "USER",
            defaultValue = "root",
            description = "user who logs in to the other hosts; any other than root uses sudo there, which may ask "
                    + "for a password (default: ${DEFAULT-VALUE})")
    private String sshUser;

    @Option(names = "--dry-run", description = "only check the hosts and show the changes")
    private boolean dryRun;

    @Option(
            names = "--address",
            paramLabel = "ADDRESS",
            description = "this host's own address, which is added if the running mfsmaster's address is its only "
                    + "one (default: its other address in that subnet, or the one that its name resolves to)")
    private Optional<String> address = Optional.empty();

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
            description = "instead of HOST: a candidate that you will set up with `mfsha join`; may be repeated")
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
    public Integer call() throws CommandException, InterruptedException {
        if (!hosts.isEmpty() && !candidates.isEmpty()) {
            throw usageError("name the other candidates either as HOST or with --candidate");
        }
        if (importOnly && (dryRun || !hosts.isEmpty())) {
            throw usageError("--import cannot be combined with HOST or --dry-run");
        }
        PrintWriter out = out();
        try {
            if (importOnly) {
                permitImport(new ConfigReader().read(setupOptions.configFile()), out);
            } else if (hosts.isEmpty()) {
                setUpThisHost();
            } else {
                setUpCluster();
            }
            return ExitStatus.OK;
        } catch (ConfigException | KeyException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        } catch (SetupException | IOException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    private void setUpThisHost()
            throws SetupException, ConfigException, KeyException, IOException, InterruptedException {
        HostNetwork network = HostNetwork.ofThisHost();
        InitOptions given = options(candidates);
        HostSetup setup = HostSetup.ofFirstNode(
                setupOptions.configFile(),
                ClusterInit.settings(network, yes ? given : promptForMissing(given, network)));
        print(dryRun ? SetupReport.plan(setup) + "\n" + DRY_RUN : SetupReport.forFirstNode(setup, setup.prepare()));
    }

    private void setUpCluster()
            throws SetupException, ConfigException, KeyException, IOException, InterruptedException {
        List<String> others =
                hosts.stream().flatMap(list -> Stream.of(list.split(",", -1))).toList();
        List<String> all = Stream.concat(others.stream(), witnesses.stream()).toList();
        ClusterSetup.requireNodeNames(all);
        if (ClusterSetup.isComplete(setupOptions.configFile(), all)) {
            print("The cluster is already set up, so no host was changed. See `mfsha status`.");
            return;
        }
        HostSetup local = HostSetup.ofFirstNode(
                setupOptions.configFile(), ClusterInit.settings(HostNetwork.ofThisHost(), options(others)));
        try (var setup = new ClusterSetup(local, all, sshUser, this::print)) {
            boolean hasChanges = setup.check();
            if (dryRun) {
                print(DRY_RUN);
            } else if (yes || !hasChanges || Prompt.ofStandardInput(out()).confirm()) {
                setup.apply();
            } else {
                throw new SetupException("cancelled; no host was changed. Answer yes, or add --yes");
            }
        }
    }

    private InitOptions options(List<String> others) throws ConfigException {
        return new InitOptions(name, others, witnesses, virtualIp, address, setupOptions.extraSettings());
    }

    private void print(String text) {
        out().println(Printable.lines(text));
        out().flush();
    }

    private void permitImport(Config config, PrintWriter out) throws IOException, CommandException, SetupException {
        HostSetup.requireMovableVirtualIp(config);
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

    private InitOptions promptForMissing(InitOptions given, HostNetwork network) throws IOException {
        Prompt prompt = Prompt.ofStandardInput(out());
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
        return new InitOptions(given.name(), candidates, witnesses, virtualIp, given.address(), given.extraSettings());
    }
}
