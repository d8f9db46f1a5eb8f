package org.mfsha.node.installation;

import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.mfsha.linux.ProcessState;
import org.mfsha.linux.Processes;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.Ownership;

/**
 * A short-lived mfsmaster with an empty file system, for the {@link InterposerProbe}. It listens on free loopback
 * ports, admits no mount and no chunkserver, and is killed when this process exits. Not thread-safe.
 */
final class EmptyMaster implements AutoCloseable {
    private static final Inet4Address LOOPBACK = Inet4Address.ofLiteral("127.0.0.1");
    private static final long POLL_MILLIS = 5;
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_PAYLOAD_BYTES = 1_024;

    /** mfsmaster does not start without an export (exports.c, exports_init). No host has this address. */
    private static final String EXPORTS = "0.0.0.1 / ro\n";

    private final Process process;
    private final Path directory;
    private final Duration timeout;
    private final long startNanos = System.nanoTime();
    private long sleptNanos = startNanos;

    /** Reports a timeout during which mfsmaster was waiting for the CPU or the disk, and not for an event. */
    static final class OverloadException extends IOException {
        private static final long serialVersionUID = 1;

        OverloadException(String message) {
            super(message);
        }
    }

    /** A condition for {@link #await}. */
    interface Condition {
        boolean holds() throws IOException;
    }

    private EmptyMaster(Process process, Path directory, Duration timeout) {
        this.process = process;
        this.directory = directory;
        this.timeout = timeout;
    }

    /** Creates the files in a directory, whose earlier content is deleted, and returns the ports that they name. */
    static MasterPorts prepare(Path directory, MasterUser user) throws IOException {
        Ownership ownership = Ownership.of(user);
        FileTrees.delete(directory);
        ownership.restrictAccess(Files.createDirectory(directory));
        Path data = Files.createDirectory(directory.resolve("data"));
        ConfigStore.writeForMaster(data.resolve("metadata.mfs"), InitialMetadata.NEW_INSTALLATION, ownership);
        ownership.applyWithEntries(data);
        ConfigStore.writeForMaster(directory.resolve("exports"), EXPORTS, ownership);
        MasterPorts ports = freePorts();
        String settings = """
                WORKING_USER = %s
                WORKING_GROUP = %s
                DATA_PATH = %3$s/data
                EXPORTS_FILENAME = %3$s/exports
                TOPOLOGY_FILENAME = /dev/null
                MATOML_LISTEN_HOST = 127.0.0.1
                MATOCS_LISTEN_HOST = 127.0.0.1
                MATOCL_LISTEN_HOST = 127.0.0.1
                AUTH_CODE = %4$s
                CHANGELOG_SAVE_MODE = 1
                DISABLE_OOM_KILLER = 0
                SYSLOG_IDENT = mfsha-self-test
                SYSLOG_MIN_LEVEL = ERROR
                """.formatted(user.user(), user.group(), directory, UUID.randomUUID());
        ConfigStore.writeForMaster(
                directory.resolve("mfsmaster.cfg"),
                MasterConfigFile.parse(settings).with(ports.settings()).text(),
                ownership);
        return ports;
    }

    private static MasterPorts freePorts() throws IOException {
        try (var first = new ServerSocket(0, 1, LOOPBACK);
                var second = new ServerSocket(0, 1, LOOPBACK);
                var third = new ServerSocket(0, 1, LOOPBACK)) {
            return new MasterPorts(first.getLocalPort(), second.getLocalPort(), third.getLocalPort());
        }
    }

    /**
     * Starts mfsmaster in a directory from {@link #prepare}.
     *
     * @param timeout limits all later waits together
     */
    static EmptyMaster start(Path program, Path directory, Interposer interposer, Duration timeout) throws IOException {
        String cfg = directory.resolve("mfsmaster.cfg").toString();
        ProcessBuilder builder = MasterProgram.processBuilder(
                        ConfigValidator.killedWithThisProcess(program.toString(), "-f", "-c", cfg, "start"))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        interposer.addTo(builder.environment());
        Process process = Processes.start(builder);
        OfflineRestore.raiseOomScore(process.pid());
        return new EmptyMaster(process, directory, timeout);
    }

    /** Waits until the process executes mfsmaster itself, and no longer a script, and returns its ID. */
    long awaitPid() throws IOException, InterruptedException {
        await("start", () -> Files.exists(directory.resolve("data").resolve(MasterProcess.LOCK_FILE)));
        return process.pid();
    }

    /** Connects to a port as soon as mfsmaster listens there. */
    PacketChannel connect(int port) throws IOException, InterruptedException {
        while (true) {
            try {
                return PacketChannel.connect(new InetSocketAddress(LOOPBACK, port), remaining(), MAX_PAYLOAD_BYTES);
            } catch (ConnectException _) {
                pause("accept a connection at 127.0.0.1");
            }
        }
    }

    /**
     * Polls a condition, because neither mfsmaster nor the interposer signals its progress.
     *
     * @param action what mfsmaster must do, for the message of the exception
     * @throws IOException if mfsmaster exits, or if the timeout expires
     */
    void await(String action, Condition condition) throws IOException, InterruptedException {
        while (!condition.holds()) {
            pause(action);
        }
    }

    /** Returns whether a listening mfsmaster is another process than the one that was started. */
    boolean isChildOfProgram() throws IOException {
        return MasterProcess.lockHolder(directory.resolve("data").resolve(MasterProcess.LOCK_FILE))
                .filter(pid -> pid != process.pid())
                .isPresent();
    }

    private void pause(String action) throws IOException, InterruptedException {
        if (ProcessState.of(process.pid()) == ProcessState.SLEEPING) {
            sleptNanos = System.nanoTime();
        }
        if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
            var messages = new MasterOutput();
            output().forEach(messages::accept);
            throw new IOException("it exited with status " + process.exitValue() + ": " + messages.cause(true));
        }
        if (remaining().isNegative()) {
            String message = "it did not " + action + " within " + timeout.toSeconds() + " s";
            throw System.nanoTime() - sleptNanos < RECENT_NANOS
                    ? new IOException(message)
                    : new OverloadException("mfsmaster is too slow on this host: " + message);
        }
    }

    private Duration remaining() {
        return timeout.minusNanos(System.nanoTime() - startNanos);
    }

    /** Returns the lines that mfsmaster and the dynamic loader have printed. */
    List<String> output() throws IOException {
        return MasterOutput.lastLines(directory.resolve("output"));
    }

    /** Kills mfsmaster together with its children, which would otherwise log an error. */
    @Override
    public void close() throws IOException {
        try {
            process.getOutputStream().close();
            boolean _ = process.waitFor(EXIT_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            process.destroyForcibly();
        }
    }
}
