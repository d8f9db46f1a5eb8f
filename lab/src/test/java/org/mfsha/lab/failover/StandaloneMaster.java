package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Runs an unmanaged mfsmaster as an operator would without mfsha: on a single host that has the master's address
 * permanently.
 */
public final class StandaloneMaster {
    private static final String NEW_INSTALLATION = "MFSM NEW";

    private final Host host;
    private long pid;

    private StandaloneMaster(Host host) {
        this.host = host;
    }

    /** Starts the mfsmaster of a new installation, which has not saved any metadata yet. */
    static StandaloneMaster startNewInstallation(Host host) throws IOException, InterruptedException, TimeoutException {
        Path metadata = host.var("mfs").resolve("metadata.mfs");
        Files.writeString(metadata, NEW_INSTALLATION);
        Commands.run("chown", "--reference=" + host.var("mfs"), metadata.toString());
        var master = new StandaloneMaster(host);
        master.start();
        return master;
    }

    /** Waits until a backup job finds no file in the host's data directory, and checks that mfsmaster refuses it. */
    static void awaitDirectoryOutOfUse(Host host) throws IOException, InterruptedException, TimeoutException {
        Await.until("the outdated files to be renamed", Cluster.TIMEOUT, () -> {
            try (Stream<Path> files = Files.list(host.var("mfs"))) {
                return Files.isDirectory(host.var("mfs/.mfsmaster.lock"))
                        && files.noneMatch(
                                file -> file.getFileName().toString().matches("(metadata|changelog|stats)[.].*"));
            }
        });
        for (String command : List.of("start", "restart", "stop", "reload", "test")) {
            Commands.Result result = Commands.tryRun(host.namespace()
                    .inside(List.of(
                            "mfsmaster",
                            "-f",
                            "-a",
                            "-c",
                            host.etc("mfsmaster.cfg").toString(),
                            command)));
            assertThat(result.exit()).as(command).isOne();
            assertThat(result.output()).as(command).contains("can't create lockfile");
        }
    }

    /**
     * Starts an mfsmaster that serves at the virtual IP. If this MooseFS version has no mfssupervisor to request a
     * save, restarts mfsmaster once so that it has saved its metadata.
     */
    public static StandaloneMaster startOnVirtualIp(Host host)
            throws IOException, InterruptedException, TimeoutException {
        host.namespace().ip("address", "add", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
        StandaloneMaster master = startNewInstallation(host);
        if (!Files.exists(host.moosefs().program("mfssupervisor"))) {
            master.stop();
            master.start();
        }
        return master;
    }

    /** Starts mfsmaster and waits until it is serving. */
    void start() throws IOException, InterruptedException, TimeoutException {
        Path log = host.logDirectory().resolve("old-master.log");
        Files.deleteIfExists(log);
        pid = Commands.start(
                host.namespace()
                        .inside(List.of(
                                host.moosefs().program("mfsmaster").toString(),
                                "-f",
                                "-a",
                                "-c",
                                host.etc("mfsmaster.cfg").toString())),
                log);
        Await.until(
                "mfsmaster on " + host.name(),
                Cluster.TIMEOUT,
                () -> Files.readString(log).contains("daemon initialized properly"));
    }

    /** Stops mfsmaster with SIGTERM, so that it saves its metadata before it exits. */
    void stop() throws IOException, InterruptedException, TimeoutException {
        signal("TERM");
        Await.until("mfsmaster to exit on " + host.name(), Cluster.TIMEOUT, () -> !isRunning());
    }

    void signal(String name) throws IOException, InterruptedException {
        Commands.run("kill", "-" + name, Long.toString(pid));
    }

    boolean isRunning() {
        return HostProcess.read(pid).isPresent();
    }
}
