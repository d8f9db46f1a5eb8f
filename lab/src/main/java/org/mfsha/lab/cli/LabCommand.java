package org.mfsha.lab.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Installation;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Lab.HostView;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.HostProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** {@code bin/lab}: whole MooseFS clusters on this machine. A method for each verb, nothing that a test could not do itself. */
@Command(
        name = "lab",
        description = "Whole MooseFS clusters on this machine, each host a network namespace. Needs root.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Hosts: candidates m1 m2 ..., witnesses w1 ..., chunkservers cs1 ..., metaloggers ml1 ...,",
            "clients client1 ... Labs live in $MFSHA_LAB_HOME (build/lab).",
            "",
            "  bin/lab up && cd $(bin/lab mount)    a cluster, and your shell inside it",
            "  bin/lab poweroff m1                  and see what the mount does"
        })
public final class LabCommand implements Callable<Integer> {
    private static final String COUNT = "how many (default: ${DEFAULT-VALUE})";
    private static final String WHAT =
            "agent (the Java process of mfsha only), all, or a program such as mfsmaster, mfschunkserver";

    @Option(
            names = "--name",
            scope = ScopeType.INHERIT,
            defaultValue = "lab",
            description = "which lab (default: ${DEFAULT-VALUE}); several do not disturb each other")
    private String name = "lab";

    @Spec
    private CommandSpec spec;

    /** Runs a command line and ends the process with its status: 0 done, 1 failed, 2 misused. */
    public static void main(String[] arguments) {
        CommandLine line = new CommandLine(new LabCommand());
        line.setExecutionExceptionHandler((problem, failed, _) -> {
            PrintWriter err = failed.getErr();
            if (problem instanceof IOException) {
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
        throw new ParameterException(spec.commandLine(), "which verb?");
    }

    private Lab lab() throws IOException {
        return Lab.open(name);
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Makes a lab, starts everything in it and mounts it on its clients.")
    void up(
            @Option(names = "--candidates", paramLabel = "N", defaultValue = "2", description = COUNT) int candidates,
            @Option(names = "--witnesses", paramLabel = "N", defaultValue = "1", description = COUNT) int witnesses,
            @Option(names = "--chunkservers", paramLabel = "N", defaultValue = "2", description = COUNT)
                    int chunkservers,
            @Option(names = "--metaloggers", paramLabel = "N", defaultValue = "0", description = COUNT) int metaloggers,
            @Option(names = "--clients", paramLabel = "N", defaultValue = "2", description = COUNT) int clients,
            @Option(
                            names = "--files",
                            paramLabel = "N",
                            defaultValue = "0",
                            description =
                                    "generate N files of one chunk each; the chunkservers register two copies of every chunk,"
                                            + " but only a sample of the files can be read and written")
                    long files,
            @Option(names = "--bare", description = "no agents: plain MooseFS, its master on m1, nobody takes over")
                    boolean bare,
            @Option(
                            names = "--moosefs",
                            paramLabel = "[HOST=]VERSION",
                            defaultValue = "",
                            description =
                                    "the MooseFS of all hosts, or of one: --moosefs 4.59 --moosefs m2=3 (see bin/moosefs)")
                    List<String> versions)
            throws IOException, InterruptedException {
        LabSpec wanted = LabSpec.named(name)
                .withHosts(candidates, witnesses, chunkservers, clients)
                .withMetaloggers(metaloggers)
                .withFiles(files);
        Lab lab = Lab.up(bare ? wanted.asBare() : wanted, made -> install(made, versions));
        out().println("lab " + name + " is up");
        for (Host host : lab.hosts()) {
            String where = host.kind() == HostKind.CLIENT ? "mounted at " + host.mountPoint() : "";
            out().printf("  %-8s %-12s %s%n", host.name(), host.address(), where);
        }
        if (files > 0) {
            long interval = wanted.installation().sampleInterval();
            out().printf(
                            "Read and write only files whose number is a multiple of %d, such as %s. The others have no data on disk.%n",
                            interval, Installation.path(interval));
        }
    }

    private static void install(Lab lab, List<String> versions) throws IOException, InterruptedException {
        for (String wanted : versions) {
            if (wanted.isEmpty()) {
                continue; // none was asked for
            }
            int name = wanted.indexOf('=');
            MooseFs version = MooseFs.version(wanted.substring(name + 1));
            for (Host host : name < 0 ? lab.hosts() : List.of(lab.host(wanted.substring(0, name)))) {
                lab.install(host.name(), version);
            }
        }
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Shows every host: its link, what runs there, what its agent says.")
    void status() throws IOException, InterruptedException {
        for (HostView view : lab().status()) {
            out().printf(
                            "%-8s %-12s %-5s %s%s%n",
                            view.host().name(),
                            view.host().address(),
                            view.linked() ? "" : "CUT",
                            view.processes().stream().map(LabCommand::describe).collect(Collectors.joining(", ")),
                            view.agent().map(LabCommand::describe).orElse(""));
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

    @Command(mixinStandardHelpOptions = true, description = "Runs a command on a host: lab exec m1 -- ip addr")
    int exec(
            @Parameters(index = "0", paramLabel = "HOST") String host,
            @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND") List<String> command)
            throws IOException, InterruptedException {
        List<String> inside = lab().host(host).namespace().inside(command);
        return new ProcessBuilder(inside).inheritIO().start().waitFor();
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Cuts a host off the network. The host itself sees its link up.")
    void cut(
            @Parameters(paramLabel = "HOST") String host,
            @Option(names = "--unplug", description = "pull the cable: the host sees its link down") boolean unplug)
            throws IOException, InterruptedException {
        if (unplug) {
            lab().unplug(host);
        } else {
            lab().cut(host);
        }
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Mends the network link of a host. Nothing else changes there.")
    void heal(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().heal(host);
    }

    /** Processes of a host. */
    static final class Target {
        @Parameters(index = "0", paramLabel = "HOST")
        private String host;

        @Parameters(index = "1", paramLabel = "WHAT", description = WHAT)
        private String what;
    }

    private interface Signal {
        int send(Lab lab, String host, ProcessSelector processes) throws IOException, InterruptedException;
    }

    private void send(Signal signal, Target target) throws IOException, InterruptedException {
        var processes = new ProcessSelector.Named(target.what);
        Lab.requireMet(signal.send(lab(), target.host, processes), processes, target.host);
    }

    @Command(mixinStandardHelpOptions = true, description = "Kills processes of a host (SIGKILL).")
    void kill(@Mixin Target target) throws IOException, InterruptedException {
        send(Lab::kill, target);
    }

    @Command(mixinStandardHelpOptions = true, description = "Stops processes of a host (SIGSTOP).")
    void freeze(@Mixin Target target) throws IOException, InterruptedException {
        send(Lab::freeze, target);
    }

    @Command(mixinStandardHelpOptions = true, description = "Continues frozen processes of a host (SIGCONT).")
    void thaw(@Mixin Target target) throws IOException, InterruptedException {
        send(Lab::thaw, target);
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Takes a host's power: link cut, all processes killed, extra addresses and filters gone.")
    void poweroff(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().powerOff(host);
    }

    @Command(mixinStandardHelpOptions = true, description = "Brings a host back: link mended, its daemons started.")
    void poweron(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().powerOn(host);
    }

    @Command(mixinStandardHelpOptions = true, description = "Starts what belongs on a host and does not run there.")
    void start(@Parameters(paramLabel = "HOST") String host) throws IOException, InterruptedException {
        lab().start(host);
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Mounts the file system on a client, unless it is mounted, and prints where.")
    void mount(
            @Parameters(paramLabel = "CLIENT", defaultValue = "client1", description = "default: ${DEFAULT-VALUE}")
                    String client)
            throws IOException, InterruptedException {
        out().println(lab().mount(client));
    }

    @Command(mixinStandardHelpOptions = true, description = "Prints the ends of a host's logs.")
    void logs(
            @Parameters(paramLabel = "HOST") String host,
            @Option(
                            names = "--lines",
                            paramLabel = "N",
                            defaultValue = "40",
                            description = "of each log (default: ${DEFAULT-VALUE})")
                    int lines)
            throws IOException {
        lab().logTail(host, lines).forEach(out()::println);
    }

    @Command(
            mixinStandardHelpOptions = true,
            description = "Removes a lab, or what is left of one. None at all is no error.")
    void down() throws IOException, InterruptedException {
        Lab.down(name);
    }
}
