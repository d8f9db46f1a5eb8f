package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Real programs that lock a file for as long as they run, and that refuse to start if it is locked. */
public enum LockingService {
    /** Holds a {@code flock}. */
    FLOCK("exec flock --nonblock --no-fork \"$0\" sh -c 'echo started; exec sleep 1d'"),

    /** Holds POSIX locks in a transaction that never ends. */
    SQLITE("{ echo 'create table if not exists t(x); begin exclusive; insert into t values (1);';"
            + " echo '.shell echo started'; exec sleep 1d; } | { sqlite3 -bail \"$0\" || kill 0; }"),

    /** Runs a paused virtual machine, which holds POSIX locks on its image. Needs {@code scripts/setup --qemu}. */
    QEMU("[ -e \"$0\" ] || truncate --size 64M \"$0\";"
            + " qemu-system-x86_64 -S -nodefaults -display none -m 16 -daemonize -pidfile \"$1\""
            + " -drive \"file=$0,format=raw,if=virtio\" && echo started && exec sleep 1d");

    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private final String script;

    LockingService(String script) {
        this.script = script;
    }

    /**
     * A service that holds its lock. It ends with its host.
     *
     * @param pid that of the shell which has started it
     */
    public record Running(long pid, Path pidFile) {
        /** Returns whether it has not exited. */
        public boolean isAlive() {
            return Files.exists(Path.of("/proc/" + pid + "/ns/net"));
        }

        /** Kills all its processes. Their mount releases the lock if it is still connected. */
        public void stop() throws IOException, InterruptedException {
            // The programs may have ended with their host.
            var _ = Commands.tryRun(List.of("sh", "-c", "kill -KILL -$0 $(cat \"$1\")", "" + pid, pidFile.toString()));
        }
    }

    /** Returns the name of this service's file in a directory. */
    public Path fileIn(Path directory) {
        return directory.resolve(name().toLowerCase(Locale.ROOT));
    }

    /**
     * Starts the service once on a host, with its file in a directory of that host's mount.
     *
     * @return empty if it has exited, because the file is locked
     */
    public Optional<Running> tryStart(Host host, Path directory)
            throws IOException, InterruptedException, TimeoutException {
        Path log = Files.createTempFile(host.logDirectory(), "service", ".log");
        Path pidFile = Files.createTempFile(host.directory(), "service", ".pid");
        List<String> command = List.of("sh", "-c", script, fileIn(directory).toString(), pidFile.toString());
        var service = new Running(Commands.start(host.namespace().inside(command), log), pidFile);
        Await.until(
                this + " to start or exit on " + host.name(),
                TIMEOUT,
                () -> Files.readString(log).contains("started") || !service.isAlive());
        String output = Files.readString(log);
        if (output.contains("started")) {
            return Optional.of(service);
        }
        if (!output.isBlank() && !output.matches("(?s).*(is locked|Failed to get).*")) {
            throw new LabException(this + " has failed on " + host.name() + ": " + output);
        }
        return Optional.empty();
    }

    /** Waits until a node has recorded a mount of its host, which takes up to two seconds. */
    public static void awaitRecorded(Host node, Path mountPoint)
            throws IOException, InterruptedException, TimeoutException {
        Path ledger = node.var("mfsha").resolve("local-mounts");
        String recorded = mountPoint
                .toString()
                .substring(0, Math.min(80, mountPoint.toString().length()));
        Await.until(
                node.name() + " to record its mount",
                TIMEOUT,
                () -> Files.exists(ledger)
                        && Files.readString(ledger)
                                .replaceFirst("\"former\".*", "")
                                .contains(recorded));
    }
}
