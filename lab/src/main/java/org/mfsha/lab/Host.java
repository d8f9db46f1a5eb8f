package org.mfsha.lab;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * A host of a lab: who it is, where its things are, what runs there.
 *
 * @param lab the name of its lab
 * @param name its name, such as {@code m1}
 * @param address its own address
 * @param directory holds {@code etc}, {@code var}, {@code log} and, on a client, {@code mnt}
 */
public record Host(String lab, HostKind kind, String name, String address, Path directory) {
    /** The network namespace that is this host. */
    public NetworkNamespace namespace() {
        return LabNames.namespace(lab, name);
    }

    /** A file of its configuration. */
    public Path etc(String file) {
        return directory.resolve("etc").resolve(file);
    }

    /** A directory of its data. */
    public Path var(String file) {
        return directory.resolve("var").resolve(file);
    }

    /** The MooseFS that is installed here: a link, which an upgrade replaces ({@link Lab#install}). */
    public MooseFs moosefs() {
        return new MooseFs(directory.resolve("moosefs"));
    }

    /** Where its daemons log. */
    public Path logDirectory() {
        return directory.resolve("log");
    }

    /** Where a client mounts the file system. */
    public Path mountPoint() {
        return directory.resolve("mnt");
    }

    /** The agent's control socket. Short whatever the lab's home: such a path has 107 bytes at most (unix(7)). */
    public Path controlSocket() {
        return LabNames.runDirectory(lab).resolve(name).resolve("mfsha.sock");
    }

    /** Whether an agent belongs here. */
    public boolean hasAgent() {
        return kind == HostKind.CANDIDATE || kind == HostKind.WITNESS;
    }

    List<HostProcess> processes(ProcessSelector selector) throws IOException {
        return namespace().pids().stream()
                .map(HostProcess::look)
                .flatMap(Optional::stream)
                .filter(process -> selector.matches(this, process))
                .toList();
    }

    /**
     * Starts a long-running program in the background; its output is appended to {@code log/PROGRAM.log}.
     *
     * @return its process id
     */
    long start(String log, String... command) throws IOException {
        // As systemd starts a daemon: whoever starts the lab with nohup ignores SIGHUP, and so would the whole cluster.
        List<String> daemon = new ArrayList<>(List.of("env", "--default-signal"));
        daemon.addAll(HostFaults.environment(this));
        daemon.addAll(List.of(command));
        return Commands.start(namespace().inside(daemon), logDirectory().resolve(log + ".log"));
    }

    /** Its log files by name; on a candidate those of every mfsmaster that its agent started follow. */
    List<Path> logs() throws IOException {
        List<Path> logs = new ArrayList<>();
        for (Path place : List.of(logDirectory(), var("mfsha").resolve("run"))) {
            if (Files.isDirectory(place)) {
                try (Stream<Path> files = Files.list(place)) {
                    files.filter(file -> file.getFileName().toString().endsWith(".log"))
                            .sorted()
                            .forEach(logs::add);
                }
            }
        }
        return logs;
    }

    /** The last lines of a file; none if there is no such file. */
    static List<String> tail(Path file, int lines) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        List<String> all =
                Files.readString(file, StandardCharsets.ISO_8859_1).lines().toList();
        return all.subList(Math.max(0, all.size() - lines), all.size());
    }
}
