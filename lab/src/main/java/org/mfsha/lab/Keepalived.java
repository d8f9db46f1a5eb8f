package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs keepalived as the external failover manager of a lab, with the configuration that mfsha ships. */
public final class Keepalived {
    private Keepalived() {}

    /** Starts keepalived on each candidate on which it is not running. Does not wait for an election. */
    public static void start(Lab lab) throws IOException {
        List<Host> candidates = lab.hosts(HostKind.CANDIDATE);
        for (Host host : candidates) {
            if (host.processes(new ProcessSelector.Named("keepalived")).isEmpty()) {
                host.start(
                        "keepalived", configure(host, candidates.indexOf(host)).toArray(String[]::new));
            }
        }
    }

    /**
     * Writes the host's configuration and returns the command that starts keepalived.
     *
     * @param rank 0 to 2; the host with the lowest value gets the highest VRRP priority
     */
    public static List<String> configure(Host host, int rank) throws IOException {
        Path root = LabNames.root().toAbsolutePath();
        Path mfsha = root.resolve("bin/mfsha");
        Path shipped = root.resolve("packaging/keepalived");
        Path etc = host.etc("mfsha.cfg");
        // enable_script_security rejects scripts below a directory that non-root users can write to, such as /tmp.
        String text = Files.readString(shipped.resolve("keepalived.conf.example"))
                .replace("    enable_script_security\n", "")
                .replace("/usr/bin/mfsha external-check", mfsha + " external-check -c " + etc)
                .replace("/usr/share/mfsha/keepalived", shipped.toString())
                .replace("priority 100", "priority " + (150 - 50 * rank));
        Path configuration = Files.writeString(host.etc("keepalived.conf"), text);
        // Not on the host's disk: after a power cut, an empty pid file would keep keepalived from starting.
        Path pids = Files.createDirectories(host.directory().resolve("keepalived"));
        List<String> command = new ArrayList<>(List.of("env", "MFSHA=" + mfsha, "MFSHA_CONFIG=" + etc));
        command.addAll(command(configuration, pids));
        return command;
    }

    /** Returns the command that runs keepalived in the foreground, with its pid files in the directory {@code pids}. */
    public static List<String> command(Path configuration, Path pids) {
        return List.of(
                "keepalived",
                "--dont-fork",
                "--log-console",
                "--log-detail",
                "--vrrp",
                "--use-file=" + configuration,
                "--pid=" + pids.resolve("keepalived.pid"),
                "--vrrp_pid=" + pids.resolve("vrrp.pid"),
                // keepalived 2.3 locks these files even though it does not start their processes.
                "--checkers_pid=" + pids.resolve("checkers.pid"),
                "--bfd_pid=" + pids.resolve("bfd.pid"));
    }
}
