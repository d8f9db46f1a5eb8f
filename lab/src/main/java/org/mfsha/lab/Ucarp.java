package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Runs ucarp as the external failover manager of a lab, with the scripts that mfsha ships. */
public final class Ucarp {
    private Ucarp() {}

    /** Configures the candidates of a lab that has not been started, and starts ucarp on them. */
    public static void prepare(Lab lab) throws IOException {
        for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
            Files.writeString(candidate.etc("mfsha.cfg"), "ELECTION = external\n", StandardOpenOption.APPEND);
        }
        start(lab);
    }

    /** Starts ucarp on each candidate on which it is not running. Does not wait for an election. */
    public static void start(Lab lab) throws IOException {
        List<Host> candidates = lab.hosts(HostKind.CANDIDATE);
        for (Host host : candidates) {
            if (host.processes(new ProcessSelector.Named("ucarp")).isEmpty()) {
                host.start("ucarp", command(host, candidates.indexOf(host)).toArray(String[]::new));
            }
        }
    }

    /**
     * Returns the command that starts ucarp. The skew increases in the same steps as in
     * docs/guide/external-election.md.
     *
     * @param rank 0 to 2; the host with the lowest value claims the virtual IP first
     */
    public static List<String> command(Host host, int rank) {
        Path root = LabNames.root().toAbsolutePath();
        return List.of(
                "env",
                "MFSHA=" + root.resolve("bin/mfsha"),
                "ucarp",
                "--interface=eth0",
                "--srcip=" + host.address(),
                "--vhid=10",
                "--pass=secret",
                "--addr=" + Lab.VIRTUAL_IP,
                "--advskew=" + (10 + 100 * rank),
                "--upscript=" + root.resolve("packaging/ucarp/vip-up"),
                "--downscript=" + root.resolve("packaging/ucarp/vip-down"),
                "--xparam=" + host.etc("mfsha.cfg"),
                "--shutdown");
    }
}
