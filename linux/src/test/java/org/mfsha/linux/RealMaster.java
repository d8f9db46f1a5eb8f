package org.mfsha.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assertions;

/** Provides a data directory, a configuration and a loopback address for a real mfsmaster, which runs as user mfs. */
public final class RealMaster implements AutoCloseable {
    private final Path root;
    private final String host;
    private final List<Process> started = new ArrayList<>();

    private RealMaster(Path root) {
        var random = ThreadLocalRandom.current();
        this.root = root;
        // A random loopback address avoids port conflicts with other processes.
        this.host = "127." + random.nextInt(1, 255) + "." + random.nextInt(1, 255) + "." + random.nextInt(1, 255);
    }

    /**
     * Prepares a standby directory with a checkpoint at version 2, saved by a real mfsmaster. No process is left
     * running.
     */
    public static RealMaster withCheckpoint() throws IOException, InterruptedException {
        RealMaster master = new RealMaster(Files.createTempDirectory("mfsha-linux-"));
        Files.createDirectory(master.data());
        Files.copy(Path.of("/var/lib/mfs/metadata.mfs.empty"), master.data().resolve("metadata.mfs"));
        Files.writeString(master.root.resolve("exports"), "* / rw,alldirs,maproot=0\n");
        master.configure();
        run("chown", "-R", "mfs:mfs", master.root.toString());
        Process first = master.start("-f", "start");
        master.awaitLog("initialized", first);
        first.destroy();
        Assertions.assertTrue(
                first.waitFor(2, TimeUnit.MINUTES), "the first mfsmaster did not save its metadata and exit in time");
        master.prepareStandbyDirectory();
        return master;
    }

    public Path data() {
        return root.resolve("data");
    }

    public Path changelog() {
        return data().resolve("changelog.0.mfs");
    }

    public List<String> command() {
        return List.of(
                "mfsmaster", "-f", "-a", "-c", root.resolve("mfsmaster.cfg").toString(), "start");
    }

    public String log() throws IOException {
        return Files.readString(root.resolve("log"));
    }

    private void prepareStandbyDirectory() throws IOException, InterruptedException {
        Path checkpoint = root.resolve("base");
        Files.move(data().resolve("metadata.mfs"), checkpoint, StandardCopyOption.REPLACE_EXISTING);
        try (var files = Files.list(data())) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.move(checkpoint, data().resolve("metadata.mfs.back"));
        Files.createFile(changelog());
        run("chown", "-R", "mfs:mfs", root.toString());
    }

    private void configure() throws IOException {
        String text = "WORKING_USER = mfs\nWORKING_GROUP = mfs\nEXPORTS_FILENAME = " + root + "/exports\nDATA_PATH = "
                + data() + "\n";
        for (String name : List.of("MATOML", "MATOCS", "MATOCL")) {
            text += name + "_LISTEN_HOST = " + host + "\n";
        }
        Files.writeString(root.resolve("mfsmaster.cfg"), text);
        run("chmod", "755", root.toString());
    }

    private Process start(String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("mfsmaster", "-c", root + "/mfsmaster.cfg"));
        command.addAll(List.of(options));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("log").toFile())
                .start();
        started.add(process);
        return process;
    }

    private void awaitLog(String text, Process process) throws IOException, InterruptedException {
        Await.until("mfsmaster's log contains " + text, () -> {
            Assertions.assertTrue(process.isAlive(), () -> "mfsmaster exited unexpectedly; its directory is " + root);
            return log().contains(text);
        });
    }

    static void run(String... command) throws IOException {
        try {
            Process process = new ProcessBuilder(command).inheritIO().start();
            Assertions.assertTrue(process.waitFor(60, TimeUnit.SECONDS), () -> String.join(" ", command));
            Assertions.assertEquals(0, process.exitValue(), () -> String.join(" ", command));
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (Process process : started) {
            process.destroyForcibly().onExit().orTimeout(60, TimeUnit.SECONDS).join();
        }
        run("rm", "-rf", root.toString());
    }
}
