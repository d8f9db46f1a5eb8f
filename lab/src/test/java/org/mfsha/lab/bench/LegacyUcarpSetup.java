package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Commands;

/**
 * Runs ucarp, metaloggers and the failover scripts of the how-to on the candidates of a lab. Many operators migrate to
 * mfsha from this setup.
 */
public final class LegacyUcarpSetup {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private final ScriptedSystem howTo;

    private LegacyUcarpSetup(ScriptedSystem howTo) {
        this.howTo = howTo;
    }

    /**
     * Starts the setup in a lab in which nothing is running yet. The first host becomes the master.
     *
     * @param metadata a complete {@code metadata.mfs}
     */
    public static LegacyUcarpSetup start(Lab lab, Path metadata)
            throws IOException, InterruptedException, TimeoutException {
        var system = new LegacyUcarpSetup(ScriptedSystem.howTo(lab));
        Path data = lab.host(SystemUnderTest.FIRST_LEADER).var("mfs");
        Files.copy(metadata, data.resolve("metadata.mfs"), StandardCopyOption.REPLACE_EXISTING);
        Commands.run("chown", "-R", "--reference=" + data, data.toString());
        system.howTo.start(TIMEOUT);
        return system;
    }

    /** Kills ucarp on a host with SIGKILL. Its down script does not run, so the virtual IP stays where it is. */
    public void killUcarp(Host host) throws IOException, InterruptedException {
        String pid = Files.readString(ScriptedSystem.stateFile(host, "failover-manager.pid"))
                .strip();
        Commands.Result kill = Commands.tryRun(List.of("kill", "-KILL", pid));
        if (kill.exit() != 0
                && Files.exists(Path.of("/proc", pid))) { // The failover scripts may have stopped it already.
            throw new IOException("could not kill ucarp: " + kill.output());
        }
    }

    /**
     * Starts ucarp with mfsha's hooks, as described in the documentation.
     *
     * @param skew how much later than other hosts this host claims the virtual IP, in units of 1/256 s
     * @param extraOptions additional ucarp options for this host
     * @return the log file of ucarp
     */
    public static Path startUcarpWithMfshaHooks(Host host, int skew, String... extraOptions) throws IOException {
        Path root = Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath();
        launchUcarp(host, root.resolve("bin").resolve("mfsha"), skew, extraOptions);
        return host.logDirectory().resolve("ucarp-mfsha.log");
    }

    /** Stops the metalogger on a host. */
    public void stopMetalogger(Host host) throws IOException, InterruptedException {
        Commands.run(host.namespace()
                .inside(List.of(
                        "mfsmetalogger", "-c", host.etc("mfsmetalogger.cfg").toString(), "stop")));
    }

    /** Returns the host that holds the virtual IP and has a listening mfsmaster, or an empty list if there is none. */
    public List<String> leader() throws IOException, InterruptedException {
        return howTo.leader().stream().toList();
    }

    /**
     * Starts ucarp with mfsha's hooks.
     *
     * @param program {@code bin/mfsha} of the checkout that contains the hooks
     * @param skew the extra delay before this host claims the virtual IP, in 1/256 s
     * @param extraOptions additional options for ucarp
     * @return the process id of ucarp, whose output is written to {@code ucarp-mfsha.log}
     */
    private static long launchUcarp(Host host, Path program, int skew, String... extraOptions) throws IOException {
        Path hooks = program.getParent().resolveSibling("packaging").resolve("ucarp");
        List<String> command = new ArrayList<>(List.of("env", "MFSHA=" + program));
        command.addAll(ScriptedSystem.ucarpCommand(host, skew, hooks, host.etc("mfsha.cfg")));
        command.addAll(List.of(extraOptions));
        return Commands.start(
                host.namespace().inside(command), host.logDirectory().resolve("ucarp-mfsha.log"));
    }
}
