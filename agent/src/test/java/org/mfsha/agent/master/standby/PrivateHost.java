package org.mfsha.agent.master.standby;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.MasterLauncher.Kernel;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * Provides an isolated host for a real mfsmaster under the real guard: a private network namespace with one interface,
 * a directory, and an agent configuration. Requires root. Only code inside {@link #run}, and the processes that it
 * starts, run in the namespace. Must be used by one test at a time.
 */
public final class PrivateHost implements AutoCloseable {
    private static final NativeFunction OPEN =
            NativeFunction.bind("open", NativeFunction.INT, NativeFunction.POINTER, NativeFunction.INT);
    private static final NativeFunction SETNS =
            NativeFunction.bind("setns", NativeFunction.INT, NativeFunction.INT, NativeFunction.INT);
    private static final int CLONE_NEWNET = 0x40000000;
    private static final int TIMEOUT_SECONDS = 60;

    /** The name of both the namespace and the interface. */
    private final String tag =
            "ag" + Integer.toHexString(ThreadLocalRandom.current().nextInt(0x1000000));

    private final Path root;
    private final Config config;
    private final ReplicaDirStore store;
    private final MasterLauncher launcher;
    private Optional<Path> checkpointDirectory = Optional.empty();
    private boolean closed;

    /** Test code that runs on the host. */
    public interface HostAction {
        void run() throws Exception;
    }

    public PrivateHost() throws IOException {
        startCarrierThreads();
        root = Files.createTempDirectory("mfsha-agent-");
        try {
            createNamespace();
            execute("chmod", "755", root.toString());
            execute("ip", "-n", tag, "link", "set", "lo", "up");
            execute("ip", "-n", tag, "link", "add", tag, "type", "veth", "peer", "name", "peer");
            execute("ip", "-n", tag, "addr", "add", "10.0.0.1/24", "dev", tag);
            execute("ip", "-n", tag, "link", "set", tag, "up");
            execute("ip", "-n", tag, "link", "set", "peer", "up");
            Files.writeString(root.resolve("exports"), "* / rw,alldirs,maproot=0:0\n");
            Files.writeString(
                    root.resolve("mfsmaster.cfg"),
                    "WORKING_USER = mfs\nWORKING_GROUP = mfs\nEXPORTS_FILENAME = " + root + "/exports\n");
            config = config(Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster"));
            launcher = new MasterLauncher(config, root.resolve("data/run"), () -> false, Kernel.ofThisHost());
            store = new ReplicaDirStore(root.resolve("data"), launcher.ownership());
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** The namespace would outlive a JVM that is terminated, so a shutdown hook removes it. */
    private synchronized void createNamespace() throws IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }));
        execute("ip", "netns", "add", tag);
    }

    /**
     * Starts all carrier threads of the virtual thread scheduler. Carriers are created on demand and inherit the
     * network namespace of the thread that triggers their creation, so later tests could otherwise run in this host's
     * namespace.
     */
    private static void startCarrierThreads() {
        int processors = Runtime.getRuntime().availableProcessors();
        var running = new AtomicInteger();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
        for (int i = 0; i < processors; i++) {
            Thread.ofVirtual().start(() -> {
                running.incrementAndGet();
                while (running.get() < processors && System.nanoTime() < deadline) {
                    Thread.onSpinWait(); // A thread that blocked would release its carrier to the next thread.
                }
            });
        }
    }

    public Config config() {
        return config;
    }

    /** Returns an mfsha.cfg with the paths of {@link #config}, for the candidates a and b and a witness. */
    public String configText() {
        return """
                NODE_NAME = a
                CANDIDATES = a@10.0.0.1, b@10.0.0.2
                WITNESSES = w@10.0.0.3
                VIRTUAL_IP = 10.0.0.100/24
                INTERFACE = %s
                KEY_FILE = %s
                DATA_PATH = %s
                GUARD_PROGRAM = %s
                MASTER_PROGRAM = %s
                MASTER_CFG = %s
                MASTER_DATA_PATH = %s
                """.formatted(
                        tag,
                        config.local().keyFile(),
                        config.local().dataPath(),
                        config.local().guardProgram(),
                        config.master().program(),
                        config.master().cfg(),
                        config.master().dataPath());
    }

    public VirtualIpConfig virtualIp() {
        return config.virtualIp().orElseThrow();
    }

    public ReplicaDirStore store() {
        return store;
    }

    public MasterLauncher launcher() {
        return launcher;
    }

    /** Returns a launcher whose mfsmaster runs normally but has its standard error discarded. */
    public MasterLauncher silentLauncher() throws IOException {
        return launcherWithRedirection("2>/dev/null");
    }

    /** Returns a launcher that starts mfsmaster through a shell script with the given redirection. */
    public MasterLauncher launcherWithRedirection(String redirection) throws IOException {
        return launcherWithScript("exec \"$@\" " + redirection);
    }

    /** Returns a launcher that runs a shell script with mfsmaster's command line as its arguments. */
    public MasterLauncher launcherWithScript(String script) throws IOException {
        Path program = root.resolve("wrapped-mfsmaster");
        Files.writeString(program, "#!/bin/bash\nset -- " + config.master().program() + " \"$@\"\n" + script + "\n");
        execute("chmod", "755", program.toString());
        return new MasterLauncher(config(program), root.resolve("data/run"), () -> false, Kernel.ofThisHost());
    }

    /**
     * Returns a launcher whose guards leave the virtual IP to an unmanaged mfsmaster until their own mfsmaster is
     * serving.
     */
    public MasterLauncher launcherForAdoption() {
        return new MasterLauncher(config, root.resolve("data/run"), () -> true, Kernel.ofThisHost());
    }

    /** Runs test code on a thread inside the namespace. */
    public void run(HostAction action) throws Exception {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            enter();
            action.run();
            return true;
        });
        Thread.ofPlatform().daemon().name("on-" + tag).start(task);
        try {
            task.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case Exception cause -> throw cause;
                case Error cause -> throw cause;
                default -> throw e;
            }
        }
    }

    /**
     * Adds the virtual IP to the host and starts an unmanaged mfsmaster. Must be called inside {@link #run}.
     *
     * @param directory the data directory of mfsmaster; an empty file system is created if it contains no metadata
     */
    public void startUnmanagedMaster(Path directory) throws IOException, InterruptedException {
        startUnmanagedMaster(directory, config.master().program());
    }

    /** Does the same with another copy of the program. */
    public void startUnmanagedMaster(Path directory, Path program) throws IOException, InterruptedException {
        Files.createDirectories(directory);
        if (Files.notExists(directory.resolve("metadata.mfs"))) {
            launcher.createEmptyMetadata(directory);
        }
        Path configuration = directory.resolve("mfsmaster.cfg");
        Files.writeString(configuration, Files.readString(config.master().cfg()) + "DATA_PATH = " + directory + "\n");
        execute("ip", "-n", tag, "addr", "add", virtualIp().cidr(), "dev", tag);
        Process master = new ProcessBuilder(program.toString(), "-f", "-a", "-c", configuration.toString(), "start")
                .redirectErrorStream(true)
                .start();
        // If mfsmaster exits, its output is closed and the loop ends.
        String line = master.inputReader().readLine();
        while (line != null && !line.contains("initialized properly")) {
            line = master.inputReader().readLine();
        }
        if (line == null) {
            throw new IOException("could not start mfsmaster in " + directory);
        }
    }

    /**
     * Creates a replica of an empty file system with the given changelog entries. Each entry is the text after the
     * version and the colon.
     */
    public ReplicaDir createReplica(String... entries) throws IOException, InterruptedException {
        if (checkpointDirectory.isEmpty()) {
            checkpointDirectory = Optional.of(Files.createTempDirectory(root, "base"));
            launcher.createEmptyMetadata(checkpointDirectory.get());
        }
        ReplicaDir empty = ReplicaDirAssembler.assemble(
                ReplicaDirSource.scan(checkpointDirectory.get()), store.nextReplicaDir(), OptionalLong.empty());
        if (entries.length == 0) {
            return empty;
        }
        long version = empty.nextVersion();
        for (String entry : entries) {
            Files.writeString(
                    empty.changelog(),
                    version++ + ": " + entry + "\n",
                    StandardCharsets.ISO_8859_1,
                    StandardOpenOption.APPEND);
        }
        return new ReplicaDir(empty.directory(), empty.checkpointVersion(), version, empty.metadataId(), List.of());
    }

    /** Returns the command lines of all processes that refer to this host's directory. */
    public List<String> processes() {
        return ProcessHandle.allProcesses()
                .map(process -> process.info().commandLine())
                .flatMap(Optional::stream)
                .filter(line -> line.contains(root.toString()))
                .toList();
    }

    private void enter() throws IOException {
        try (Arena arena = Arena.ofConfined();
                FileDescriptor namespace =
                        FileDescriptor.owning(OPEN.call(arena.allocateFrom("/run/netns/" + tag), 0))) {
            SETNS.call(namespace.number(), CLONE_NEWNET);
        }
    }

    private Config config(Path program) throws IOException {
        Path guard = Path.of(System.getProperty("mfsha.root"), "build", "native", "mfsha-guard");
        if (!Files.isExecutable(guard)) {
            throw new IOException(guard + " is missing: run make build");
        }
        return TestConfig.ofCandidate("a", "10.0.0.1")
                .virtualIp(new VirtualIpConfig((Inet4Address) InetAddress.getByName("10.0.0.100"), 32, tag))
                .set("MASTER_PROGRAM", program)
                .set("MASTER_CFG", root.resolve("mfsmaster.cfg"))
                .set("MASTER_DATA_PATH", root.resolve("installation"))
                .set("DATA_PATH", root.resolve("data"))
                .set("KEY_FILE", root.resolve("key"))
                .set("GUARD_PROGRAM", guard)
                .set("START_TIMEOUT_MILLIS", 10_000)
                .set("CHUNKSERVER_WAIT_MILLIS", 1_000)
                .set("SYNCHRONOUS", "off")
                .build();
    }

    /** Runs a command that must succeed within ten seconds, and returns its output. */
    public static String execute(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (!process.waitFor(10, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException(String.join(" ", command) + ": " + output);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
        return output;
    }

    /** Kills any processes that a failed test left in the namespace, and removes the namespace and the directory. */
    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        try (Stream<String> pids = Files.exists(Path.of("/run/netns", tag))
                ? execute("ip", "netns", "pids", tag).lines()
                : Stream.empty()) {
            pids.map(String::trim)
                    .filter(pid -> !pid.isEmpty())
                    .map(Long::parseLong)
                    .filter(pid -> pid != ProcessHandle.current().pid())
                    .map(ProcessHandle::of)
                    .flatMap(Optional::stream)
                    .forEach(ProcessHandle::destroyForcibly);
        }
        if (Files.exists(Path.of("/run/netns", tag))) {
            execute("ip", "netns", "del", tag);
        }
        execute("rm", "-rf", root.toString());
    }
}
