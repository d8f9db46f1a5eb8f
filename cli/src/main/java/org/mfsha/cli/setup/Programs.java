package org.mfsha.cli.setup;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.mfsha.linux.Processes;

/** Runs the programs with which the setup changes this host, and with which {@code mfsha leave} undoes that. */
final class Programs {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private Programs() {}

    /** Returns whether a program's directory is among those in which a command without a path is searched. */
    static boolean isInPath(Path program) {
        return List.of(PATH.split(":", -1)).contains(String.valueOf(program.getParent()));
    }

    /** Returns whether systemd runs, and has a unit for an agent with this configuration file. */
    static boolean hasSystemd(Path configFile) {
        return Files.isDirectory(Path.of("/run/systemd/system"))
                && configFile.toAbsolutePath().normalize().toString().matches("/etc/mfs/([^/]+/)?mfsha\\.cfg");
    }

    /**
     * Prepares a command with a fixed working directory and environment. The operator's directory, PWD and PATH may be
     * on MooseFS, where an access would hang.
     */
    static ProcessBuilder builder(String... command) {
        var builder = new ProcessBuilder("/usr/bin/env").directory(new File("/"));
        builder.command().addAll(List.of(command));
        builder.environment().clear();
        builder.environment().put("PATH", PATH);
        // Debian's update-rc.d would reload systemd in spite of --no-reload.
        builder.environment().put("SYSTEMCTL_SKIP_SYSV", "1");
        return builder;
    }

    /** Returns whether a command exits with status 0. */
    static boolean succeeds(String... command) throws IOException, InterruptedException {
        return finish(command).succeeded();
    }

    /** Returns a property of a systemd unit, such as {@code ActiveState}. */
    static String property(String unit, String name) throws IOException, InterruptedException {
        return run("systemctl", "show", "--value", "--property=" + name, unit);
    }

    /** Runs a command and returns its output, which must fit into a pipe. Fails unless the command succeeds. */
    static String run(String... command) throws IOException, InterruptedException {
        Processes.Exited program = finish(command);
        String output = program.output();
        if (!program.succeeded()) {
            throw new IOException("`" + String.join(" ", command) + "` failed: " + (program.errors() + output).strip());
        }
        return output;
    }

    private static Processes.Exited finish(String... command) throws IOException, InterruptedException {
        return Processes.run(builder(command), TIMEOUT)
                .orElseThrow(() -> new IOException(
                        "`" + String.join(" ", command) + "` did not end within " + TIMEOUT.toMinutes() + " minutes"));
    }
}
