package org.mfsha.lab.containers;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.lab.system.Commands;

/** A disposable system with Docker and LXC, started by the script {@code engine}. Closing it kills all containers. */
final class Engine implements AutoCloseable {
    static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    static final String SCRIPTS = "lab/src/test/resources/org/mfsha/lab/containers/";
    private static final String SCRIPT = ROOT.resolve(SCRIPTS + "engine").toString();

    private final Process script;
    private final String initPid;

    private Engine(Process script, String initPid) {
        this.script = script;
        this.initPid = initPid;
    }

    static Engine start() throws IOException {
        Commands.prepare();
        Process script =
                new ProcessBuilder(SCRIPT, "run").redirectErrorStream(true).start();
        var reader = script.inputReader(StandardCharsets.UTF_8);
        String line = String.valueOf(reader.readLine());
        if (!line.matches("\\d+")) {
            throw new IOException("could not start the container engines: " + line + "\n" + reader.readAllAsString());
        }
        return new Engine(script, line);
    }

    /** Runs a shell command in the system and returns its output. Fails if the command fails. */
    String run(String command) throws IOException, InterruptedException {
        return Commands.run(enter(command));
    }

    /** Runs a shell command in the system and returns its result even if it fails. */
    Commands.Result attempt(String command) throws IOException, InterruptedException {
        return Commands.tryRun(enter(command));
    }

    private List<String> enter(String command) {
        return List.of(SCRIPT, "enter", initPid, "sh", "-ec", command);
    }

    /** Returns the path under which a file of the system is accessible from the host. */
    Path file(String path) {
        return Path.of("/proc", initPid, "root" + path);
    }

    @Override
    public void close() throws IOException {
        script.getOutputStream().close();
        script.onExit().join();
    }
}
