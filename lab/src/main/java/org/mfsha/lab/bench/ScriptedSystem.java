package org.mfsha.lab.bench;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;

/**
 * Runs the traditional MooseFS failover setup as the system under test. Each machine has the master package and a
 * metalogger, and an external failover manager calls scripts that turn the metalogger's machine into the master.
 */
final class ScriptedSystem implements SystemUnderTest {
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

    private final Lab lab;
    private final String managerProgram;
    private final int settleSeconds;
    private final List<String> scripts;
    private final ManagerCommandBuilder failoverManager;

    /** Builds the command that starts the external failover manager on a machine. */
    private interface ManagerCommandBuilder {
        List<String> forHost(Host host) throws IOException;
    }

    /**
     * Creates the setup for the candidates of a lab that has not been started.
     *
     * @param settleSeconds how long a machine waits after acquiring the virtual IP before it starts the restore
     * @param scripts the names of the resources to install in addition to {@code become-master}
     */
    private ScriptedSystem(
            Lab lab,
            String managerProgram,
            int settleSeconds,
            List<String> scripts,
            ManagerCommandBuilder failoverManager) {
        this.lab = lab;
        this.managerProgram = managerProgram;
        this.settleSeconds = settleSeconds;
        this.scripts = scripts;
        this.failoverManager = failoverManager;
    }

    /** Creates the "how-to" setup that operators have used since 2010: ucarp, metaloggers and scripts. */
    static ScriptedSystem howTo(Lab lab) {
        return new ScriptedSystem(
                lab,
                "ucarp",
                3,
                List.of("vip-up", "vip-down"),
                host -> ucarpCommand(host, 0, scriptDirectory(host), configuration(host)));
    }

    /**
     * Returns the command that starts ucarp with default timing. It is the same on every machine except for the skew.
     * ucarp runs in the foreground so that its output can be logged.
     *
     * @param skew the extra delay before this host claims the virtual IP, in 1/256 s; 0 is ucarp's default
     * @param scripts the directory that contains {@code vip-up} and {@code vip-down}
     * @param configuration the file that both scripts receive as their last argument
     */
    static List<String> ucarpCommand(Host host, int skew, Path scripts, Path configuration) {
        String options = "ucarp -i eth0 -s " + host.address() + " -v 10 -p secret -a " + Lab.VIRTUAL_IP + " -k " + skew;
        List<String> command = new ArrayList<>(List.of(options.split(" ", -1)));
        command.addAll(List.of("-u", scripts.resolve("vip-up").toString()));
        command.addAll(List.of("-d", scripts.resolve("vip-down").toString()));
        command.addAll(List.of("-x", configuration.toString(), "-z"));
        return command;
    }

    /**
     * Creates a setup with keepalived, notify scripts and a check for the mfsmaster process. The metaloggers and the
     * restore script are the same as in {@link #howTo}.
     */
    static ScriptedSystem keepalived(Lab lab) {
        return new ScriptedSystem(
                lab,
                "keepalived",
                0,
                List.of("notify-master", "step-down", "check-master"),
                ScriptedSystem::keepalivedCommand);
    }

    private static List<String> keepalivedCommand(Host host) throws IOException {
        String text = resource("keepalived.conf")
                .replace("@HOST@", host.name())
                .replace("@PRIORITY@", host.name().equals(FIRST_LEADER) ? "150" : "100")
                .replace("@VIRTUAL_IP@", Lab.VIRTUAL_IP)
                .replace("@SCRIPTS@", scriptDirectory(host).toString())
                .replace("@CONFIG@", configuration(host).toString());
        Path file = Files.writeString(host.etc("keepalived.conf"), text);
        return Keepalived.command(file, stateFile(host, "keepalived.pid").getParent());
    }

    /** Returns the configuration file of a machine's scripts. */
    static Path configuration(Host host) {
        return host.etc("failover.conf");
    }

    /** Returns the directory of a machine's scripts. */
    static Path scriptDirectory(Host host) {
        return host.etc("scripts");
    }

    /** Returns the path of a state file that the scripts maintain. */
    static Path stateFile(Host host, String file) {
        return host.var("failover").resolve(file);
    }

    @Override
    public Lab lab() {
        return lab;
    }

    @Override
    public void start(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        List<Host> machines = lab.hosts(HostKind.CANDIDATE);
        for (Host machine : machines) {
            configure(machine);
        }
        Host first = machines.getFirst();
        startMaster(first, timeout);
        if (lab.spec().files() == 0) { // A metalogger can download a new file system only when it has been saved.
            stopMaster(first.name());
            startMaster(first, timeout);
        }
        startFailoverManager(first);
        awaitLeader(first.name(), timeout);
        for (Host machine : machines) {
            start(machine, "mfsmetalogger");
            if (lab.chunkserverHosts().contains(machine)) {
                lab.start(machine.name());
            }
        }
        lab.startHostsWithoutAgents();
        for (Host other : machines.subList(1, machines.size())) {
            awaitCheckpoint(other, timeout);
            startFailoverManager(other);
        }
    }

    private void startMaster(Host host, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        start(host, "mfsmaster");
        Await.until("mfsmaster on " + host.name(), timeout, () -> isListening(host));
    }

    private void stopMaster(String host) throws IOException, InterruptedException, TimeoutException {
        List<String> kill = new ArrayList<>(List.of("kill"));
        lab.processes(host, ProcessSelector.MFSMASTER).forEach(master -> kill.add(Long.toString(master.pid())));
        Commands.tryRun(kill); // a child forked to save the metadata may have exited already
        Await.until(
                "exit of mfsmaster on " + host,
                STOP_TIMEOUT,
                () -> lab.processes(host, ProcessSelector.MFSMASTER).isEmpty());
    }

    private static void start(Host host, String program) throws IOException {
        String path = host.moosefs().program(program).toString();
        Commands.start(
                host.namespace()
                        .inside(List.of(path, "-c", host.etc(program + ".cfg").toString(), "start")),
                host.logDirectory().resolve(program + ".log"));
    }

    /** Starts the failover manager and records its process id, so that the scripts can stop it. */
    private void startFailoverManager(Host host) throws IOException {
        long pid = Commands.start(
                host.namespace().inside(failoverManager.forHost(host)),
                host.logDirectory().resolve("failover-manager.log"));
        Files.writeString(stateFile(host, "failover-manager.pid"), Long.toString(pid));
    }

    @Override
    public void awaitReady(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        awaitLeader(FIRST_LEADER, timeout);
        for (Host machine : lab.hosts(HostKind.CANDIDATE)) {
            awaitCheckpoint(machine, timeout);
        }
    }

    private void awaitLeader(String host, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                host + " as the leader",
                timeout,
                () -> leader().filter(host::equals).isPresent());
    }

    /** Waits until a machine's metalogger has a complete checkpoint, which a restore on that machine requires. */
    private static void awaitCheckpoint(Host host, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Path checkpoint = host.var("mfs").resolve("metadata_ml.mfs.back");
        Await.until("a checkpoint of the metalogger on " + host.name(), timeout, () -> {
            try {
                return Files.exists(checkpoint) && MetadataFile.open(checkpoint).version() > 0;
            } catch (MetadataException incomplete) {
                return false;
            }
        });
    }

    /** Returns the machines that have the virtual IP and whose mfsmaster is listening. */
    @Override
    public List<String> leaders() throws IOException, InterruptedException {
        List<String> leaders = new ArrayList<>();
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            if (isListening(host) && lab.hasVirtualIp(host.name())) {
                leaders.add(host.name());
            }
        }
        return leaders;
    }

    @Override
    public ProcessSelector manager() {
        return new ProcessSelector.Named(managerProgram);
    }

    private boolean isListening(Host host) throws IOException {
        return lab.processes(host.name(), ProcessSelector.MFSMASTER).stream()
                .anyMatch(process -> HostProcess.isListening(
                        process.pid(), lab.spec().ports().clients()));
    }

    /**
     * Performs a manual switchover, because neither tool supports one. Like an operator, this stops mfsmaster, which
     * saves its metadata first so that nothing is lost, and then stops the failover manager.
     */
    @Override
    public void switchOver(String leader) throws IOException, InterruptedException, TimeoutException {
        stopMaster(leader);
        String managerPid = Files.readString(stateFile(lab.host(leader), "failover-manager.pid"))
                .strip();
        Commands.run("kill", managerPid);
        Await.until(
                "exit of the failover manager on " + leader,
                STOP_TIMEOUT,
                () -> HostProcess.read(Long.parseLong(managerPid)).isEmpty());
    }

    private void configure(Host host) throws IOException {
        Files.createDirectories(stateFile(host, ""));
        Files.createDirectories(scriptDirectory(host));
        List<String> all = new ArrayList<>(scripts);
        all.add("become-master");
        for (String script : all) {
            Path file = Files.writeString(scriptDirectory(host).resolve(script), resource(script));
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        setSaveMode(host);
        List<String> metalogger =
                new ArrayList<>(List.of("DATA_PATH = " + host.var("mfs"), "MASTER_HOST = " + Lab.VIRTUAL_IP));
        Files.readAllLines(host.etc("mfsmaster.cfg")).stream()
                .filter(line -> line.startsWith("WORKING_"))
                .forEach(metalogger::add);
        Files.write(host.etc("mfsmetalogger.cfg"), metalogger);
        Path moosefs = host.moosefs().root();
        Files.write(
                configuration(host),
                List.of(
                        "INTERFACE=eth0",
                        "VIRTUAL_IP=" + Lab.VIRTUAL_IP,
                        "PREFIX_LENGTH=24",
                        "MASTER_CFG=" + host.etc("mfsmaster.cfg"),
                        "METALOGGER_CFG=" + host.etc("mfsmetalogger.cfg"),
                        "DATA_PATH=" + host.var("mfs"),
                        "STATE=" + stateFile(host, ""),
                        "SCRIPTS=" + scriptDirectory(host),
                        "LOG=" + host.logDirectory().resolve("become-master.log"),
                        "SETTLE_SECONDS=" + settleSeconds,
                        // keepalived runs scripts with its own PATH.
                        "PATH=" + moosefs + "/usr/sbin:" + moosefs + "/usr/bin:$PATH"));
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = ScriptedSystem.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("could not find resource " + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /**
     * Makes a stock mfsmaster write its changelog as mfsha's does. With the default mode, 0, it would not be
     * comparable.
     */
    private static void setSaveMode(Host host) throws IOException {
        Files.writeString(host.etc("mfsmaster.cfg"), "CHANGELOG_SAVE_MODE = 1\n", StandardOpenOption.APPEND);
    }
}
