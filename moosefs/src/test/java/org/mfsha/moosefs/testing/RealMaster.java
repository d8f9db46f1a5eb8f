package org.mfsha.moosefs.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Runs an unmodified mfsmaster with its own data directory, on its own loopback address so that its ports do not
 * conflict with other processes.
 */
public final class RealMaster implements AutoCloseable {
    private static final Path BINARY =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    private final Path home;
    private final Path data;
    private final String host;
    private final List<Path> mounts = new ArrayList<>();
    private Process process;
    private String settings = "";
    private String exports = "* / rw,alldirs,maproot=0:0\n* . rw\n";

    private RealMaster(Path home, Path data, String host) {
        this.home = home;
        this.data = data;
        this.host = host;
    }

    /** Starts mfsmaster on a new, empty installation under {@code home}. */
    public static RealMaster startFresh(Path home) throws IOException, InterruptedException {
        Path data = Files.createDirectories(home.resolve("data"));
        Files.writeString(data.resolve("metadata.mfs"), "MFSM NEW");
        return startOn(home, data);
    }

    /** Like {@link #startFresh(Path)}, with further lines in mfsmaster.cfg, and with other exports. */
    public static RealMaster startFresh(Path home, String settings, String exports)
            throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(BINARY), "mfsmaster is not installed");
        Path data = Files.createDirectories(home.resolve("data"));
        Files.writeString(data.resolve("metadata.mfs"), "MFSM NEW");
        var master = new RealMaster(home, data, randomLoopbackAddress());
        master.settings = settings;
        master.exports = exports;
        master.start();
        return master;
    }

    /** Starts an mfsmaster that restores the metadata in {@code data}. */
    public static RealMaster startOn(Path home, Path data) throws IOException, InterruptedException {
        return startOn(home, data, randomLoopbackAddress());
    }

    /** Starts an mfsmaster that restores the metadata in {@code data} and listens on the given local address. */
    public static RealMaster startOn(Path home, Path data, String host) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(BINARY), "mfsmaster is not installed");
        Files.createDirectories(home);
        RealMaster master = new RealMaster(home, data, host);
        master.start();
        return master;
    }

    /** Stops mfsmaster, and starts it with further lines in mfsmaster.cfg. */
    public void restartWith(String lines) throws IOException, InterruptedException {
        stop();
        settings = lines + "\n";
        start();
    }

    /** Starts mfsmaster, which restores the metadata from its checkpoints and changelogs. */
    public void start() throws IOException, InterruptedException {
        start("-fa");
    }

    /** Starts mfsmaster as its systemd unit does, so that it loads only {@code metadata.mfs}. */
    public void startWithoutRestore() throws IOException, InterruptedException {
        start("-f");
    }

    private void start(String options) throws IOException, InterruptedException {
        Files.writeString(home.resolve("exports.cfg"), exports);
        Files.writeString(home.resolve("mfsmaster.cfg"), config() + settings);
        process = new ProcessBuilder(
                        BINARY.toString(),
                        options,
                        "-c",
                        home.resolve("mfsmaster.cfg").toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                .start();
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (true) {
            try (MasterProbe probe = MasterProbe.connect(clients(), Duration.ofSeconds(10))) {
                probe.version();
                return;
            } catch (IOException e) {
                if (!process.isAlive() || System.nanoTime() > deadline) {
                    kill();
                    throw new IOException("mfsmaster did not start:\n" + Files.readString(log()), e);
                }
                process.waitFor(20, TimeUnit.MILLISECONDS);
            }
        }
    }

    public Path data() {
        return data;
    }

    public Path log() {
        return home.resolve("log");
    }

    public InetSocketAddress metaloggers() {
        return new InetSocketAddress(host, MasterPorts.DEFAULT.metaloggers());
    }

    public InetSocketAddress clients() {
        return new InetSocketAddress(host, MasterPorts.DEFAULT.clients());
    }

    /** Mounts the file system under {@code home} and returns the mount point. {@link #close} unmounts it. */
    public Path mount() throws IOException {
        Path mountPoint = Files.createDirectories(home.resolve("mnt" + mounts.size()));
        mounts.add(mountPoint);
        run("timeout", "20", "mfsmount", "-H", host, mountPoint.toString());
        return mountPoint;
    }

    public void unmount(Path mountPoint) throws IOException {
        mounts.remove(mountPoint);
        run("timeout", "20", "umount", "-l", mountPoint.toString());
    }

    /** Like {@link #mount}, but returns the mfsmount process, so that the caller can kill it. */
    public Process mountInForeground() throws IOException, InterruptedException {
        Path mountPoint = Files.createDirectories(home.resolve("mnt" + mounts.size()));
        Process mount = new ProcessBuilder("mfsmount", "-f", "-H", host, mountPoint.toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!Files.readString(Path.of("/proc/self/mounts")).contains(" " + mountPoint + " ")) {
            if (mount.waitFor(20, TimeUnit.MILLISECONDS) || System.nanoTime() > deadline) {
                mount.destroyForcibly();
                throw new IOException("could not mount " + mountPoint);
            }
        }
        mounts.add(mountPoint);
        return mount;
    }

    /** Stops mfsmaster gracefully, so that it saves its metadata. */
    public void stop() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(2, TimeUnit.MINUTES)) {
            kill();
            throw new AssertionError("mfsmaster did not stop");
        }
    }

    public void kill() {
        process.destroyForcibly().onExit().join();
    }

    public void signal(String name) throws IOException {
        run("kill", "-" + name, String.valueOf(process.pid()));
    }

    @Override
    public void close() throws IOException {
        try {
            while (!mounts.isEmpty()) {
                // -f fails pending requests. A killed mfsmount never exits if one of its own threads has sent one.
                // A user namespace may not permit -f.
                String script = "umount -f -l \"$0\" || umount -l \"$0\"";
                run("timeout", "20", "sh", "-c", script, mounts.removeLast().toString());
            }
        } finally {
            kill();
        }
    }

    private String config() {
        return """
            WORKING_USER = root
            WORKING_GROUP = root
            DATA_PATH = %s
            EXPORTS_FILENAME = %s/exports.cfg
            MATOML_LISTEN_HOST = %s
            MATOCS_LISTEN_HOST = %s
            MATOCL_LISTEN_HOST = %s
            CHANGELOG_SAVE_MODE = 1
            NICE_LEVEL = 0
            """.formatted(data, home, host, host, host);
    }

    /** Runs a command and throws an exception if its exit status is not zero. */
    public static void run(String... command) throws IOException {
        Process tool = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (tool.onExit().join().exitValue() != 0) {
            throw new IOException("command failed: " + String.join(" ", command));
        }
    }

    /** Returns a random loopback address. The chance that it is already in use is one in millions. */
    public static String randomLoopbackAddress() {
        var random = ThreadLocalRandom.current();
        return "127." + random.nextInt(1, 255) + "." + random.nextInt(1, 255) + "." + random.nextInt(1, 255);
    }
}
