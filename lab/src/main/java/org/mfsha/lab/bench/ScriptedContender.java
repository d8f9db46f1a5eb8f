package org.mfsha.lab.bench;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.load.Moment;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.MetadataException;

/**
 * Machines that each have the master's package and a metalogger, and scripts that turn one into the other when an elector
 * says so: the classic set-up.
 */
final class ScriptedContender implements Contender {
    private static final Duration END_LIMIT = Duration.ofMinutes(2);
    private static final String LISTENING = "restore-to-listening";

    private final Lab lab;
    private final int settleSeconds;
    private final List<String> scripts;
    private final Elector elector;

    /** Gives the command that starts what elects on a machine. */
    private interface Elector {
        List<String> on(Host host) throws IOException;
    }

    /**
     * On the candidates of a lab in which nothing runs yet.
     *
     * @param settleSeconds how long a new holder of the address waits before it acts
     * @param scripts names of the resources that are installed beside {@code become-master}
     */
    private ScriptedContender(Lab lab, int settleSeconds, List<String> scripts, Elector elector) {
        this.lab = lab;
        this.settleSeconds = settleSeconds;
        this.scripts = scripts;
        this.elector = elector;
    }

    /** ucarp, metaloggers and scripts, as administrators build it since 2010. */
    static ScriptedContender howTo(Lab lab) {
        return new ScriptedContender(
                lab, 3, List.of("vip-up", "vip-down"), host -> ucarp(host, 0, scripts(host), configuration(host)));
    }

    /**
     * The command that starts ucarp, the same on every machine but for the skew: default timing, and in the foreground so that
     * what it says can be kept.
     *
     * @param skew how much later than others it takes the address, in 256ths of a second; 0 is ucarp's default
     * @param scripts where {@code vip-up} and {@code vip-down} are
     * @param configuration what both get as their last argument
     */
    static List<String> ucarp(Host host, int skew, Path scripts, Path configuration) {
        String options =
                "ucarp -i eth0 -s " + host.address() + " -v 10 -p secret -a " + Lab.SHARED_ADDRESS + " -k " + skew;
        List<String> command = new ArrayList<>(List.of(options.split(" ", -1)));
        command.addAll(List.of("-u", scripts.resolve("vip-up").toString()));
        command.addAll(List.of("-d", scripts.resolve("vip-down").toString()));
        command.addAll(List.of("-x", configuration.toString(), "-z"));
        return command;
    }

    /** keepalived with notify scripts and a check for the mfsmaster process; metaloggers and the restore of the how-to. */
    static ScriptedContender keepalived(Lab lab) {
        return new ScriptedContender(
                lab, 0, List.of("notify-master", "step-down", "check-master"), ScriptedContender::keepalived);
    }

    private static List<String> keepalived(Host host) throws IOException {
        String text = resource("keepalived.conf")
                .replace("@HOST@", host.name())
                .replace("@PRIORITY@", host.name().equals(FIRST) ? "150" : "100")
                .replace("@SHARED_ADDRESS@", Lab.SHARED_ADDRESS)
                .replace("@SCRIPTS@", scripts(host).toString())
                .replace("@CONFIG@", configuration(host).toString());
        Path file = Files.writeString(host.etc("keepalived.conf"), text);
        List<String> command = new ArrayList<>(
                List.of("keepalived", "--dont-fork", "--log-console", "--log-detail", "--vrrp", "--use-file"));
        command.addAll(
                List.of(file.toString(), "--pid", state(host, "keepalived.pid").toString()));
        command.addAll(List.of("--vrrp_pid", state(host, "vrrp.pid").toString()));
        return command;
    }

    /** The settings of a machine's scripts. */
    static Path configuration(Host host) {
        return host.etc("failover.conf");
    }

    /** Where a machine's scripts are. */
    static Path scripts(Host host) {
        return host.etc("scripts");
    }

    /** A file that the scripts keep. */
    static Path state(Host host, String file) {
        return host.var("failover").resolve(file);
    }

    @Override
    public Lab lab() {
        return lab;
    }

    @Override
    public void start(Duration limit) throws IOException, InterruptedException, TimeoutException {
        List<Host> machines = lab.hosts(HostKind.CANDIDATE);
        for (Host machine : machines) {
            configure(machine);
        }
        Host first = machines.getFirst();
        start(first, "mfsmaster");
        Await.until("mfsmaster on " + first.name(), limit, () -> listens(first));
        startElector(first);
        awaitLeader(first.name(), limit);
        for (Host machine : machines) {
            start(machine, "mfsmetalogger");
        }
        lab.startHostsWithoutAgents();
        for (Host other : machines.subList(1, machines.size())) {
            awaitBase(other, limit);
            startElector(other);
        }
    }

    private static void start(Host host, String program) throws IOException {
        String path = host.moosefs().program(program).toString();
        Commands.start(
                host.namespace()
                        .inside(List.of(path, "-c", host.etc(program + ".cfg").toString(), "start")),
                host.logDirectory().resolve(program + ".log"));
    }

    /** Notes its process id, so that the scripts can end it. */
    private void startElector(Host host) throws IOException {
        long pid = Commands.start(
                host.namespace().inside(elector.on(host)), host.logDirectory().resolve("elector.log"));
        Files.writeString(state(host, "elector.pid"), Long.toString(pid));
    }

    @Override
    public void awaitCalm(Duration limit) throws IOException, InterruptedException, TimeoutException {
        awaitLeader(FIRST, limit);
        awaitBase(lab.host(lab.besides(FIRST)), limit);
    }

    private void awaitLeader(String host, Duration limit) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                host + " to lead", limit, () -> leader().filter(host::equals).isPresent());
    }

    /** Waits until a machine's metalogger has a whole base: from then on a restore there can succeed. */
    private static void awaitBase(Host host, Duration limit)
            throws IOException, InterruptedException, TimeoutException {
        Path base = host.var("mfs").resolve("metadata_ml.mfs.back");
        Await.until("base of the metalogger on " + host.name(), limit, () -> {
            try {
                return Files.exists(base) && BaseFile.open(base).version() > 0;
            } catch (MetadataException incomplete) {
                return false;
            }
        });
    }

    /** The machine that has the shared address and whose master listens. */
    @Override
    public Optional<String> leader() throws IOException, InterruptedException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            if (listens(host) && lab.hasSharedAddress(host.name())) {
                return Optional.of(host.name());
            }
        }
        return Optional.empty();
    }

    private boolean listens(Host host) throws IOException {
        return lab.processes(host.name(), ProcessSelector.MFSMASTER).stream()
                .anyMatch(process -> HostProcess.isListening(
                        process.pid(), lab.spec().ports().clients()));
    }

    /**
     * Nobody of them has a handover. An administrator stops the master, which saves its metadata first, so that nothing is
     * lost, and then the elector.
     */
    @Override
    public void handOver(String leader) throws IOException, InterruptedException, TimeoutException {
        List<String> kill = new ArrayList<>(List.of("kill"));
        lab.processes(leader, ProcessSelector.MFSMASTER).forEach(master -> kill.add(Long.toString(master.pid())));
        Commands.attempt(kill); // a saver that it had forked may be gone by now
        Await.until(
                "end of mfsmaster on " + leader,
                END_LIMIT,
                () -> lab.processes(leader, ProcessSelector.MFSMASTER).isEmpty());
        String elector =
                Files.readString(state(lab.host(leader), "elector.pid")).strip();
        Commands.run("kill", elector);
        Await.until(
                "end of the elector on " + leader,
                END_LIMIT,
                () -> HostProcess.look(Long.parseLong(elector)).isEmpty());
    }

    @Override
    public Optional<Trace> takeover(Moment event, String successor) throws IOException {
        Path phases = state(lab.host(successor), "phases");
        return Files.exists(phases) ? trace(event.epochMillis(), Files.readAllLines(phases)) : Optional.empty();
    }

    /**
     * Reads what the scripts stamp: one line a step, {@code NAME NANOSECONDS}, written when the step has ended.
     *
     * @param epochMillis when the event was; older stamps belong to another takeover
     * @return the takeover after it; empty if it did not come to a listening master
     */
    static Optional<Trace> trace(long epochMillis, List<String> lines) {
        Map<String, Long> phases = new LinkedHashMap<>();
        double previous = epochMillis;
        for (String line : lines) {
            String[] fields = line.split(" ", 2);
            double at = Long.parseLong(fields[1]) / 1e6;
            if (at < epochMillis) {
                continue;
            }
            phases.put(fields[0], Math.round((at - previous) * 1000));
            previous = at;
            if (fields[0].equals(LISTENING)) {
                return Optional.of(new Trace(at - epochMillis, phases));
            }
        }
        return Optional.empty();
    }

    private void configure(Host host) throws IOException {
        Files.createDirectories(state(host, ""));
        Files.createDirectories(scripts(host));
        List<String> all = new ArrayList<>(scripts);
        all.add("become-master");
        for (String script : all) {
            Path file = Files.writeString(scripts(host).resolve(script), resource(script));
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        List<String> metalogger =
                new ArrayList<>(List.of("DATA_PATH = " + host.var("mfs"), "MASTER_HOST = " + Lab.SHARED_ADDRESS));
        Files.readAllLines(host.etc("mfsmaster.cfg")).stream()
                .filter(line -> line.startsWith("WORKING_"))
                .forEach(metalogger::add);
        Files.write(host.etc("mfsmetalogger.cfg"), metalogger);
        Path moosefs = host.moosefs().root();
        Files.write(
                configuration(host),
                List.of(
                        "INTERFACE=eth0",
                        "SHARED_ADDRESS=" + Lab.SHARED_ADDRESS,
                        "PREFIX_LENGTH=24",
                        "MASTER_CFG=" + host.etc("mfsmaster.cfg"),
                        "METALOGGER_CFG=" + host.etc("mfsmetalogger.cfg"),
                        "DATA_PATH=" + host.var("mfs"),
                        "STATE=" + state(host, ""),
                        "SCRIPTS=" + scripts(host),
                        "LOG=" + host.logDirectory().resolve("become-master.log"),
                        "SETTLE_SECONDS=" + settleSeconds,
                        // keepalived starts scripts with a PATH of its own.
                        "PATH=" + moosefs + "/usr/sbin:" + moosefs + "/usr/bin:$PATH"));
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = ScriptedContender.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("no resource " + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
