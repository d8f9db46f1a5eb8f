package org.mfsha.lab.system;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;

/** Manages a named network namespace, which {@code ip netns} registers under {@code /run/netns}. */
public record NetworkNamespace(String name) {
    private static final Path DIRECTORY = Path.of("/run/netns");
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);
    private static final NativeFunction OPEN =
            NativeFunction.bind("open", NativeFunction.INT, NativeFunction.POINTER, NativeFunction.INT);
    private static final NativeFunction SETNS =
            NativeFunction.bind("setns", NativeFunction.INT, NativeFunction.INT, NativeFunction.INT);
    private static final int CLONE_NEWNET = 0x40000000;

    /** Returns all namespaces whose names start with this prefix, sorted by name. */
    public static List<NetworkNamespace> startingWith(String prefix) throws IOException {
        try (Stream<Path> entries = Files.list(DIRECTORY)) {
            return entries.map(entry -> entry.getFileName().toString())
                    .filter(name -> name.startsWith(prefix))
                    .sorted()
                    .map(NetworkNamespace::new)
                    .toList();
        } catch (NoSuchFileException noDirectory) {
            return List.of();
        }
    }

    /** Returns the path of the namespace's handle. */
    public Path path() {
        return DIRECTORY.resolve(name);
    }

    /** Returns whether the namespace exists. */
    public boolean exists() {
        return Files.exists(path());
    }

    /** Creates the namespace, brings {@code lo} up, and disables IPv6 and binding to non-local addresses. */
    public void create() throws IOException, InterruptedException {
        Commands.run("ip", "netns", "add", name);
        ip("link", "set", "lo", "up");
        Commands.run(inside(List.of(
                "sh",
                "-c",
                "echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6; echo 1 "
                        + ">/proc/sys/net/ipv6/conf/default/disable_ipv6;"
                        + " echo 0 >/proc/sys/net/ipv4/ip_nonlocal_bind")));
    }

    /** Runs {@code ip} with these arguments in the namespace and returns its output. */
    public String ip(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("ip", "-n", name));
        command.addAll(List.of(arguments));
        return Commands.run(command);
    }

    /** Wraps a command so that it runs in the namespace. The command shares the mount namespace of its caller. */
    public List<String> inside(List<String> command) {
        List<String> inside = new ArrayList<>(List.of("nsenter", "--net=" + path(), "--"));
        inside.addAll(command);
        return inside;
    }

    /**
     * Runs code on a new thread inside the namespace. A socket that it opens stays in the namespace and can be used by
     * any thread.
     *
     * @throws IOException if the code fails or does not return within a minute
     */
    public <T> T call(Callable<T> work) throws IOException, InterruptedException {
        try {
            return Await.within("call in " + name, CALL_TIMEOUT, () -> {
                try (Arena arena = Arena.ofConfined();
                        var handle = FileDescriptor.owning(OPEN.call(arena.allocateFrom(path().toString()), 0))) {
                    SETNS.call(handle.number(), CLONE_NEWNET);
                }
                return work.call();
            });
        } catch (TimeoutException timeout) {
            throw new IOException(timeout.getMessage(), timeout);
        }
    }

    /**
     * Returns whether a process is in this namespace. A process started with {@link #inside} enters it only after a
     * moment.
     */
    public boolean contains(long pid) throws IOException {
        return hasLink(pid, link());
    }

    /** Returns the target of {@code /proc/PID/ns/net} for a process in this namespace (namespaces(7)). */
    private String link() throws IOException {
        return "net:[" + Files.getAttribute(path(), "unix:ino") + "]";
    }

    private static boolean hasLink(long pid, String link) {
        return ProcFs.link(pid, "ns/net").filter(link::equals).isPresent();
    }

    /**
     * Returns the ids of all processes in the namespace except zombies, or an empty list if the namespace does not
     * exist.
     */
    public List<Long> pids() throws IOException {
        return exists() ? pids(link()) : List.of();
    }

    private static List<Long> pids(String link) throws IOException {
        List<Long> pids = new ArrayList<>();
        for (long pid : ProcFs.pids()) {
            if (hasLink(pid, link)) {
                pids.add(pid);
            }
        }
        return pids;
    }

    /** Kills all processes in the namespace. Repeats until none is left, because a process may fork in the meantime. */
    public void killAll() throws IOException, InterruptedException {
        if (exists()) {
            killAll(link());
        }
    }

    private void killAll(String link) throws IOException, InterruptedException {
        try {
            Await.until("processes in " + name + " to exit", KILL_TIMEOUT, () -> {
                List<Long> pids = pids(link);
                Signals.KILL.send(pids);
                return pids.isEmpty();
            });
        } catch (TimeoutException stuck) {
            throw new IOException("processes " + pids(link) + " in " + name + " did not exit after SIGKILL", stuck);
        }
    }

    /** Deletes the namespace and its network devices, and kills any process that would keep it alive. */
    public void delete() throws IOException, InterruptedException {
        if (exists()) {
            // While the namespace is open, no other one can get its inode number.
            try (var _ = Files.newInputStream(path())) {
                String link = link();
                Commands.run("ip", "netns", "delete", name);
                killAll(link); // Another thread may have started a process, which nothing could find later.
            }
        }
    }
}
