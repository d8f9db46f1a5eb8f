package org.mfsha.node.archive;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Runs an unmodified mfsmaster on its own loopback address to produce reference metadata: the file system is mounted
 * and modified, and mfsmaster saves its metadata when it is stopped. The mount is kept across restarts, because a
 * restart drops a closed session without writing a changelog entry that deletes it.
 */
final class ReferenceMaster implements AutoCloseable {
    static final Path PROGRAM = Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    private final Path home;
    private final String host;
    private boolean mounted;

    ReferenceMaster(Path home) throws IOException {
        this.home = home;
        var random = ThreadLocalRandom.current();
        host = "127." + random.nextInt(1, 255) + "." + random.nextInt(1, 255) + "." + random.nextInt(1, 255);
        assumeTrue(Files.isExecutable(PROGRAM), "mfsmaster is not installed");
        assumeTrue(Files.exists(Path.of("/usr/bin/mfsmount")), "mfsmount is not installed");
        Files.createDirectories(data());
        Files.createDirectories(mount());
        Files.writeString(data().resolve("metadata.mfs"), "MFSM NEW");
        Files.writeString(home.resolve("exports.cfg"), "* / rw,alldirs,maproot=0:0\n* . rw\n");
        Files.writeString(configuration(), """
                WORKING_USER = root
                WORKING_GROUP = root
                DATA_PATH = %s
                EXPORTS_FILENAME = %s/exports.cfg
                MATOML_LISTEN_HOST = %s
                MATOCS_LISTEN_HOST = %s
                MATOCL_LISTEN_HOST = %s
                CHANGELOG_SAVE_MODE = 1
                NICE_LEVEL = 0
                """.formatted(data(), home, host, host, host));
    }

    interface MountAction {
        void run(Path mount) throws IOException;
    }

    Path data() {
        return home.resolve("data");
    }

    Path configuration() {
        return home.resolve("mfsmaster.cfg");
    }

    private Path mount() {
        return home.resolve("mount");
    }

    /**
     * Starts mfsmaster, runs the action on the mount and stops mfsmaster. Afterwards {@code metadata.mfs} holds the
     * final state.
     */
    void serve(MountAction action) throws IOException, InterruptedException {
        Process master = new ProcessBuilder(
                        PROGRAM.toString(), "-f", "-a", "-c", configuration().toString())
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(home.resolve("log").toFile()))
                .start();
        try {
            awaitReady(master);
            if (!mounted) {
                run("timeout", "20", "mfsmount", "-H", host, mount() + "");
                mounted = true;
            }
            action.run(mount());
            master.destroy(); // SIGTERM makes mfsmaster save its metadata.
            if (!master.waitFor(2, TimeUnit.MINUTES)) {
                throw new IOException("mfsmaster did not stop within 2 minutes");
            }
        } finally {
            master.destroyForcibly();
        }
    }

    private void awaitReady(Process master) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        var port = new InetSocketAddress(host, MasterPorts.DEFAULT.clients());
        while (true) {
            try (MasterProbe probe = MasterProbe.connect(port, Duration.ofSeconds(10))) {
                probe.version();
                return;
            } catch (IOException e) {
                if (!master.isAlive() || System.nanoTime() > deadline) {
                    throw new IOException("mfsmaster did not start:\n" + Files.readString(home.resolve("log")), e);
                }
                master.waitFor(20, TimeUnit.MILLISECONDS);
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (mounted) {
            run("timeout", "20", "umount", "-l", mount().toString());
        }
    }

    private static void run(String... command) throws IOException {
        Process tool = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (tool.onExit().join().exitValue() != 0) {
            throw new IOException("command failed: " + String.join(" ", command));
        }
    }
}
