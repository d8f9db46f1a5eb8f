package org.mfsha.node.installation;

import java.io.BufferedReader;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.PinnedProcess;
import org.mfsha.linux.ProcessState;
import org.mfsha.linux.net.Listeners;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * A handle to an unmanaged mfsmaster process, that is, one that mfsha did not start. The process is identified by the
 * POSIX lock that it holds in its data directory while it runs (main.c, wdlock, 3.0.117), so no other process can be
 * mistaken for it. Thread-safe.
 */
public final class MasterProcess {
    private static final Logger LOG = System.getLogger(MasterProcess.class.getName());
    public static final String LOCK_FILE = ".mfsmaster.lock";
    private static final String PROCESS_NAME = "mfsmaster";
    private static final Duration CHILD_EXIT_TIMEOUT = Duration.ofSeconds(1);

    private final Path directory;
    private final PinnedProcess process;
    private volatile boolean killed;
    private volatile List<PinnedProcess> childProcesses = List.of();

    private MasterProcess(Path directory, PinnedProcess process) {
        this.directory = directory;
        this.process = process;
    }

    /**
     * Finds the mfsmaster that is running in a data directory.
     *
     * @throws IOException if another program holds mfsmaster's lock, or the lock holder cannot be determined
     */
    public static Optional<MasterProcess> find(Path directory) throws IOException {
        Path lock = directory.resolve(LOCK_FILE);
        Optional<Long> holder = lockHolder(lock);
        boolean heldByThisProcess = holder.equals(
                Optional.of(ProcessHandle.current().pid())); // the agent takes the lock to exclude other processes
        if (holder.isEmpty() || heldByThisProcess) {
            return Optional.empty();
        }
        Optional<PinnedProcess> process = PinnedProcess.of(holder.get());
        // Check the holder again: the pid could have been reused until the process was pinned.
        if (process.isEmpty() || !holder.equals(lockHolder(lock))) {
            return Optional.empty();
        }
        if (!isMaster(holder.get())) {
            process.get().close();
            throw new IOException(lock + " is locked by process " + holder.get()
                    + ", which is not an mfsmaster; stop that process manually");
        }
        return Optional.of(new MasterProcess(directory, process.get()));
    }

    /** Returns the process id. */
    public long pid() {
        return process.pid();
    }

    /** Returns the data directory of the process. */
    public Path directory() {
        return directory;
    }

    /** Returns whether the process is still running. */
    public boolean isAlive() {
        try {
            return !process.hasExited();
        } catch (LinuxException e) {
            throw new IllegalStateException("could not poll the process descriptor of mfsmaster", e);
        }
    }

    /**
     * Compares the ports on which the process really listens with those that mfsha has read from mfsmaster.cfg. If they
     * differ, the clients or chunkservers that use the real ports would hang after an adoption.
     *
     * @return the difference and its remedy, or empty if the process listens on all the expected ports
     */
    public Optional<Problem> portMismatch(MasterPorts expected) throws IOException {
        Set<Integer> actual = Listeners.tcpPortsOf(pid());
        if (actual.containsAll(expected.all())) {
            return Optional.empty();
        }
        String remedy = actual.isEmpty()
                ? "wait until it has loaded its metadata"
                : "set its real ports in mfsmaster.cfg on every candidate, and restart the agents that are running";
        return Optional.of(ProblemId.CONFIG_ERROR.local(
                "the unmanaged mfsmaster (pid " + pid() + ") listens on "
                        + (actual.isEmpty() ? "no port" : "the ports " + actual) + ", but mfsha would use " + expected,
                remedy));
    }

    /** Prepares for {@link #kill} by finding the child processes, which is slow. */
    public void prepareKill() throws IOException {
        List<PinnedProcess> found = new ArrayList<>();
        for (ProcessHandle child : ProcessHandle.of(pid()).stream()
                .flatMap(ProcessHandle::children)
                .toList()) {
            PinnedProcess.of(child.pid()).ifPresent(found::add);
        }
        childProcesses = List.copyOf(found);
    }

    /**
     * Kills the process. It stops immediately without saving its metadata, but the kernel may need seconds to free its
     * memory. Its idle children are killed first, because the changelog writer logs an error if it outlives its parent
     * (bgsaver.c, bgsaver_worker; 4.59.2). A child that still has entries to write is left running.
     */
    public void kill() throws IOException {
        process.stop();
        try {
            for (PinnedProcess child : childProcesses) {
                if (ProcessState.of(child.pid()) == ProcessState.SLEEPING) {
                    child.kill();
                }
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not kill a subprocess of the unmanaged mfsmaster: {0}", e.getMessage());
        } finally {
            process.kill();
            killed = true;
        }
    }

    /** Returns whether {@link #kill} has succeeded. The process may not have exited yet. */
    public boolean wasKilled() {
        return killed;
    }

    /**
     * Waits until the process has exited, then waits briefly for its children and kills those that remain. Afterwards
     * the changelog is complete. The child that writes the changelog exits on its own, but a child that saves metadata
     * would run until the save has finished.
     *
     * @throws IOException if the process does not exit within the timeout
     */
    public void awaitExit(Duration timeout) throws IOException {
        if (!process.awaitExit(timeout)) {
            throw new IOException("mfsmaster " + pid() + " did not exit within " + timeout.toMillis() + " ms");
        }
        for (PinnedProcess child : childProcesses) {
            if (!child.awaitExit(CHILD_EXIT_TIMEOUT)) {
                child.kill();
            }
        }
    }

    /**
     * Returns the pid of the process that holds a POSIX lock on a file (proc_locks(5)). The file is not opened, because
     * closing it would release any lock that this process holds on it.
     */
    static Optional<Long> lockHolder(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        // On some file systems, /proc/locks and stat(2) report different devices. The holder's open files then identify
        // the file, but reading them requires CAP_SYS_PTRACE, which a container usually lacks.
        String inode = ":" + Files.getAttribute(file, "unix:ino");
        long device = (Long) Files.getAttribute(file, "unix:dev");
        String id = "%02x:%02x%s"
                .formatted((device >> 8) & 0xfff, (device & 0xff) | ((device >> 12) & 0xfff00), inode); // makedev(3)
        // Any user can take more locks than the heap could list.
        try (BufferedReader locks = Files.newBufferedReader(Path.of("/proc/locks"), StandardCharsets.US_ASCII)) {
            for (String line = locks.readLine(); line != null; line = locks.readLine()) {
                String[] fields = line.strip().split("\\s+", 8);
                boolean held = fields.length == 8 && fields[1].equals("POSIX") && fields[5].endsWith(inode);
                if (held && (fields[5].equals(id) || hasOpen(Long.parseLong(fields[4]), file))) {
                    return Optional.of(Long.parseLong(fields[4]));
                }
            }
        }
        return Optional.empty();
    }

    private static boolean hasOpen(long pid, Path file) throws IOException {
        try (DirectoryStream<Path> open = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path descriptor : open) {
                if (Files.exists(descriptor) && Files.isSameFile(descriptor, file)) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException | DirectoryIteratorException _) {
            return false; // The process has exited in the meantime.
        }
    }

    private static boolean isMaster(long pid) throws IOException {
        String name = Files.readString(Path.of("/proc/" + pid + "/comm"), StandardCharsets.ISO_8859_1);
        return name.strip().equals(PROCESS_NAME);
    }
}
