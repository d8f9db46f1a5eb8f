package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Commands;

/** ucarp, metaloggers and the how-to's scripts on the candidates of a lab: where many come from. */
public final class ClassicSystem {
    private static final Duration LIMIT = Duration.ofSeconds(40);

    private final ScriptedContender howTo;

    private ClassicSystem(ScriptedContender howTo) {
        this.howTo = howTo;
    }

    /**
     * Starts everything in a lab where nothing runs yet; the first machine is master.
     *
     * @param metadata a complete {@code metadata.mfs}
     */
    public static ClassicSystem start(Lab lab, Path metadata)
            throws IOException, InterruptedException, TimeoutException {
        var system = new ClassicSystem(ScriptedContender.howTo(lab));
        Path data = lab.host(Contender.FIRST).var("mfs");
        Files.copy(metadata, data.resolve("metadata.mfs"), StandardCopyOption.REPLACE_EXISTING);
        Commands.run("chown", "-R", "--reference=" + data, data.toString());
        system.howTo.start(LIMIT);
        return system;
    }

    /** Ends a machine's ucarp without its down script: the address stays where it is, whatever that script does. */
    public void killElector(Host machine) throws IOException, InterruptedException {
        String pid = Files.readString(ScriptedContender.state(machine, "elector.pid"))
                .strip();
        Commands.Result kill = Commands.attempt(List.of("kill", "-KILL", pid));
        if (kill.exit() != 0 && Files.exists(Path.of("/proc", pid))) { // Its own scripts end it, too.
            throw new IOException("ucarp cannot be killed: " + kill.output());
        }
    }

    /**
     * Starts ucarp with the hooks that mfsha ships, as its guide says.
     *
     * @param skew how much later than others it takes the address, in 256ths of a second
     * @param more options for this machine only
     * @return the file with what ucarp says
     */
    public static Path startMfshasElector(Host machine, int skew, String... more) throws IOException {
        Path root = Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath();
        Mfsha.startUcarp(machine, root.resolve("bin").resolve("mfsha"), skew, more);
        return machine.logDirectory().resolve("ucarp-mfsha.log");
    }

    /** Ends a machine's metalogger. */
    public void stopMetalogger(Host machine) throws IOException, InterruptedException {
        Commands.run(machine.namespace()
                .inside(List.of(
                        "mfsmetalogger", "-c", machine.etc("mfsmetalogger.cfg").toString(), "stop")));
    }

    /** The machine whose mfsmaster listens where the address is. */
    public List<String> leader() throws IOException, InterruptedException {
        return howTo.leader().stream().toList();
    }
}
