package org.mfsha.lab;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Describes one host of a lab: its name, address and directories. Also starts and lists the processes on the host.
 *
 * @param lab the name of the lab
 * @param name the host name, such as {@code m1}
 * @param address the permanent IP address of the host
 * @param directory contains {@code etc}, {@code var}, {@code log} and, on a client or a candidate, {@code mnt}
 */
public record Host(String lab, HostKind kind, String name, String address, Path directory) {
    /** Returns the network namespace that simulates this host. */
    public NetworkNamespace namespace() {
        return LabNames.namespace(lab, name);
    }

    /** Returns the path of a configuration file of this host. */
    public Path etc(String file) {
        return directory.resolve("etc").resolve(file);
    }

    /** Returns the path of a data directory of this host. */
    public Path var(String file) {
        return directory.resolve("var").resolve(file);
    }

    /** Returns the MooseFS installed on this host. Its root is a symbolic link, which {@link Lab#install} replaces. */
    public MooseFs moosefs() {
        return new MooseFs(directory.resolve("moosefs"));
    }

    /** Returns the directory that contains the logs of this host's daemons. */
    public Path logDirectory() {
        return directory.resolve("log");
    }

    /** Returns the directory on which a client mounts the file system. */
    public Path mountPoint() {
        return directory.resolve("mnt");
    }

    /**
     * Returns the path of the agent's control socket. It is outside the lab's home directory, because a socket path is
     * limited to 107 bytes (unix(7)).
     */
    public Path controlSocket() {
        return LabNames.runDirectory(lab).resolve(name).resolve("mfsha.sock");
    }

    /** Returns the file with the ID of this host's current boot. It exists only while the host is on. */
    public Path bootIdFile() {
        return directory.resolve("boot-id");
    }

    /** Returns the ID of this host's current boot; empty while it is off. */
    public Optional<String> bootId() throws IOException {
        return Files.exists(bootIdFile()) ? Optional.of(Files.readString(bootIdFile())) : Optional.empty();
    }

    /** Returns whether this kind of host runs an agent. */
    public boolean hasAgent() {
        return kind == HostKind.CANDIDATE || kind == HostKind.WITNESS;
    }

    List<Link> links() {
        return PrivateNodeNetwork.has(this)
                ? List.of(Link.of(this), PrivateNodeNetwork.link(this))
                : List.of(Link.of(this));
    }

    List<HostProcess> processes(ProcessSelector selector) throws IOException {
        return namespace().pids().stream()
                .map(HostProcess::read)
                .flatMap(Optional::stream)
                .filter(process -> selector.matches(this, process))
                .toList();
    }

    /**
     * Starts a long-running program in the background. Its output is appended to {@code log/PROGRAM.log}.
     *
     * @return the process id
     */
    long start(String log, String... command) throws IOException {
        // Reset the signal dispositions, as systemd does. Otherwise all daemons of a lab started with nohup would
        // ignore SIGHUP.
        List<String> daemon = new ArrayList<>(List.of("env", "--default-signal"));
        daemon.addAll(HostFaults.environment(this));
        daemon.addAll(List.of(command));
        return Commands.start(namespace().inside(daemon), logDirectory().resolve(log + ".log"));
    }

    /**
     * Returns the log files of this host, sorted by name. On a candidate, the logs of every mfsmaster that the agent
     * has started follow.
     */
    List<Path> logs() throws IOException {
        List<Path> logs = new ArrayList<>();
        for (Path logRoot : List.of(logDirectory(), var("mfsha").resolve("run"))) {
            if (Files.isDirectory(logRoot)) {
                try (Stream<Path> files = Files.list(logRoot)) {
                    files.filter(file -> file.getFileName().toString().endsWith(".log"))
                            .sorted()
                            .forEach(logs::add);
                }
            }
        }
        return logs;
    }

    /** Returns the last lines of a file, or an empty list if the file does not exist. */
    static List<String> tail(Path file, int lines) throws IOException {
        String text = new String(readLog(file).orElse(new byte[0]), StandardCharsets.ISO_8859_1);
        List<String> all = text.lines().toList();
        return all.subList(Math.max(0, all.size() - lines), all.size());
    }

    /** Returns empty if the file does not exist. An agent can delete the log of an earlier mfsmaster at any time. */
    static Optional<byte[]> readLog(Path file) throws IOException {
        try {
            return Optional.of(Files.readAllBytes(file));
        } catch (NoSuchFileException absent) {
            return Optional.empty();
        }
    }
}
