package org.mfsha.lab.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostDisk;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.HostProfile;
import org.mfsha.lab.Installation;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Lab.HostStatus;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.HostProcess;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/**
 * Implements {@code bin/lab}, the command line for running MooseFS test clusters on this machine. Each subcommand is a
 * method that delegates to {@link Lab}, so tests can do everything that the command can.
 */
@Command(
        name = "lab",
        description = "Runs complete MooseFS clusters on this machine, with a "
                + "network namespace for each host. Requires root.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Hosts: candidates m1 m2 ..., witnesses w1 ..., chunkservers cs1 ..., metaloggers ml1 ...,",
            "clients client1 ... Labs are stored in $MFSHA_LAB_HOME (default: build/lab).",
            "",
            "  bin/lab up && cd $(bin/lab mount)    start a cluster and enter its mount",
            "  bin/lab poweroff m1                  simulate a power failure of m1"
        })
public final class LabCommand implements Callable<Integer> {
    private static final String DEFAULT_HELP = " (default: ${DEFAULT-VALUE})";
    private static final String PROCESS_HELP =
            "agent (only the agent's JVM), all, or the name of a program such as mfsmaster or mfschunkserver";

    @Option(
            names = "--name",
            scope = ScopeType.INHERIT,
            defaultValue = "lab",
            description = "name of the lab (default: ${DEFAULT-VALUE}); labs are isolated from each other")
    private String name = "lab";

    @Spec
    private CommandSpec spec;

    /** Runs a command line and exits with status 0 on success, 1 on failure, or 2 on a usage error. */
    public static void main(String[] arguments) {
        CommandLine line = new CommandLine(new LabCommand());
        line.setExecutionExceptionHandler((problem, failed, _) -> {
            PrintWriter err = failed.getErr();
            if (problem instanceof IOException || problem instanceof TimeoutException) {
                err.println("lab: " + problem.getMessage());
            } else {
                problem.printStackTrace(err);
            }
            err.flush();
            return 1;
        });
        System.exit(line.execute(arguments));
    }

    @Override
    public Integer call() {
        throw new ParameterException(spec.commandLine(), "missing subcommand");
    }

    private Lab lab() throws IOException {
        return Lab.open(name);
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Creates a lab, starts all its daemons and mounts the file system on its clients.")
    void up(
            @Option(
                            names = "--candidates",
                            paramLabel = "N",
                            defaultValue = "2",
                            description = "number of candidates" + DEFAULT_HELP)
                    int candidates,
            @Option(
                            names = "--witnesses",
                            paramLabel = "N",
                            defaultValue = "1",
                            description = "number of witnesses" + DEFAULT_HELP)
                    int witnesses,
            @Option(
                            names = "--chunkservers",
                            paramLabel = "N",
                            defaultValue = "2",
                            description = "number of chunkservers" + DEFAULT_HELP)
                    int chunkservers,
            @Option(
                            names = "--metaloggers",
                            paramLabel = "N",
                            defaultValue = "0",
                            description = "number of metaloggers" + DEFAULT_HELP)
                    int metaloggers,
            @Option(
                            names = "--clients",
                            paramLabel = "N",
                            defaultValue = "2",
                            description = "number of clients" + DEFAULT_HELP)
                    int clients,
            @Option(
                            names = "--files",
                            paramLabel = "N",
                            defaultValue = "0",
                            description = "generate N files of one chunk each; the "
                                    + "chunkservers register two copies of every chunk,"
                                    + " but only a sample of the files can be read and written")
                    long files,
            @Option(
                            names = "--bare",
                            description =
                                    "run plain MooseFS without agents: mfsmaster runs on m1, and there is no failover")
                    boolean bare,
            @Option(
                            names = "--profile",
                            paramLabel = "NAME",
                            defaultValue = "PLAIN",
                            description = "network of the candidates: ${COMPLETION-CANDIDATES}" + DEFAULT_HELP)
                    HostProfile profile,
            @Option(
                            names = "--disks",
                            paramLabel = "TYPE",
                            description = "give each node and chunkserver a file system on a loop device, so that"
                                    + " poweroff loses unsynced data: ${COMPLETION-CANDIDATES}")
                    Optional<HostDisk.FileSystem> disks,
            @Option(
                            names = "--moosefs",
                            paramLabel = "[HOST=]VERSION",
                            defaultValue = "",
                            description = "MooseFS version for all hosts or for one host: --moosefs "
                                    + "4.59 --moosefs m2=3 (see scripts/moosefs)")
                    List<String> versions,
            @ArgGroup(exclusive = false) SiteOptions siteOptions)
            throws IOException, InterruptedException, TimeoutException {
        Optional<SiteOptions> small = Optional.ofNullable(siteOptions).filter(options -> options.layout.isSmall());
        LabSpec labSpec = LabSpec.named(name)
                .withHosts(candidates, witnesses, chunkservers, clients)
                .withMetaloggers(metaloggers)
                .withFiles(files);
        if (small.isPresent()) {
            labSpec = labSpec.withHosts(
                    small.get().layout.candidates(), small.get().layout.witnesses(), 0, clients);
        }
        Lab lab = Lab.up(bare ? labSpec.asBare() : labSpec, created -> {
            install(created, versions);
            profile.assign(created);
            if (small.isPresent()) {
                small.get().site().prepare(created);
            }
            if (disks.isPresent()) {
                disks.get().assign(created);
            }
        });
        if (small.isPresent()) {
            small.get().site().complete(lab);
        }
        out().println("lab " + name + " is up");
        for (Host host : lab.hosts()) {
            boolean mounts = host.kind() == HostKind.CLIENT || (small.isPresent() && host.kind() == HostKind.CANDIDATE);
            String mountInfo = mounts ? "mounted at " + lab.mount(host.name()) : "";
            out().printf("  %-8s %-12s %s%n", host.name(), host.address(), mountInfo);
        }
        if (files > 0) {
            long interval = labSpec.installation().sampleInterval();
            out().printf(
                            "Read and write only files whose number is a multiple of %d, "
                                    + "such as %s. The others have no data on disk.%n",
                            interval, Installation.path(interval));
        }
    }

    private static void install(Lab lab, List<String> versions) throws IOException, InterruptedException {
        for (String argument : versions) {
            if (argument.isEmpty()) {
                continue; // The option was not given.
            }
            int separator = argument.indexOf('=');
            MooseFs version = MooseFs.version(argument.substring(separator + 1));
            for (Host host : separator < 0 ? lab.hosts() : List.of(lab.host(argument.substring(0, separator)))) {
                lab.install(host.name(), version);
            }
        }
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Shows the link state, processes and agent status of every host.")
    void status() throws IOException, InterruptedException {
        for (HostStatus hostStatus : lab().status()) {
            out().printf(
                            "%-8s %-12s %-5s %s%s%n",
                            hostStatus.host().name(),
                            hostStatus.host().address(),
                            hostStatus.linked() ? "" : "CUT",
                            hostStatus.processes().stream()
                                    .map(LabCommand::describe)
                                    .collect(Collectors.joining(", ")),
                            hostStatus.agent().map(LabCommand::describe).orElse(""));
        }
    }

    private static String describe(HostProcess process) {
        return process.name() + "[" + process.pid() + (process.state() == 'T' ? " frozen]" : "]");
    }

    private static String describe(AgentStatus agent) {
        String role = agent.node(agent.node())
                .map(node -> node.role() + (node.hot() ? ", hot" : ""))
                .orElse("role unknown");
        return "  " + role + ", epoch " + agent.epoch() + ", leader "
                + agent.leader().orElse("none");
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Runs a command on a host, for example: lab exec m1 -- ip addr")
    int exec(
            @Parameters(index = "0", paramLabel = "HOST") String host,
            @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND") List<String> command)
            throws IOException, InterruptedException {
        List<String> inside = lab().host(host).namespace().inside(command);
        return new ProcessBuilder(inside).inheritIO().start().waitFor();
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Isolates a host from the network. Its interface keeps the carrier.")
    void cut(
            @Parameters(paramLabel = "HOST") String host,
            @Option(names = "--unplug", description = "simulate an unplugged cable: the interface loses the carrier")
                    boolean unplug)
            throws IOException, InterruptedException {
        if (unplug) {
            lab().unplug(host);
        } else {
            lab().cut(host);
        }
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Restores the network link of a host. Nothing else on the host is changed.")
    void heal(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().heal(host);
    }

    /** The arguments that select processes on a host. */
    static final class Target {
        @Parameters(index = "0", paramLabel = "HOST")
        private String host;

        @Parameters(index = "1", paramLabel = "PROCESS", description = PROCESS_HELP)
        private String process;
    }

    private interface Signal {
        int send(Lab lab, String host, ProcessSelector processes) throws IOException, InterruptedException;
    }

    private void send(Signal signal, Target target) throws IOException, InterruptedException {
        var processes = new ProcessSelector.Named(target.process);
        Lab.requireMatch(signal.send(lab(), target.host, processes), processes, target.host);
    }

    @Command(mixinStandardHelpOptions = true, description = "Kills processes on a host (SIGKILL).")
    void kill(@Mixin Target target) throws IOException, InterruptedException {
        send(Lab::kill, target);
    }

    @Command(mixinStandardHelpOptions = true, description = "Freezes processes on a host (SIGSTOP).")
    void freeze(@Mixin Target target) throws IOException, InterruptedException {
        send(Lab::freeze, target);
    }

    @Command(mixinStandardHelpOptions = true, description = "Resumes frozen processes on a host (SIGCONT).")
    void thaw(@Mixin Target target) throws IOException, InterruptedException {
        send(Lab::thaw, target);
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Simulates a power failure of these hosts: cuts their links, kills all processes, and removes"
                    + " additional addresses and firewall rules. After `up --disks`, unsynced data is lost.")
    void poweroff(@Parameters(paramLabel = "HOST", arity = "1..*") String[] hosts)
            throws IOException, InterruptedException {
        lab().powerOff(hosts);
    }

    @Command(mixinStandardHelpOptions = true, description = "Restores the link of a host and starts its daemons.")
    void poweron(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().powerOn(host);
    }

    @Command(mixinStandardHelpOptions = true, description = "Starts the daemons of a host that are not running.")
    void start(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().start(host);
    }

    @Command(
            mixinStandardHelpOptions = true,
            description =
                    "Mounts the file system on a client unless it is already mounted, and prints the mount point.")
    void mount(
            @Parameters(paramLabel = "CLIENT", defaultValue = "client1", description = "default: ${DEFAULT-VALUE}")
                    String client)
            throws IOException, InterruptedException {
        out().println(lab().mount(client));
    }

    @Command(mixinStandardHelpOptions = true, description = "Prints the last lines of each log file of a host.")
    void logs(
            @Parameters(paramLabel = "HOST") String host,
            @Option(
                            names = "--lines",
                            paramLabel = "N",
                            defaultValue = "40",
                            description = "number of lines per log file (default: ${DEFAULT-VALUE})")
                    int lines)
            throws IOException {
        lab().logTail(host, lines).forEach(out()::println);
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Removes a lab, even a partially created one. Does nothing if the lab does not exist.")
    void down() throws IOException, InterruptedException {
        Lab.down(name);
    }
}
