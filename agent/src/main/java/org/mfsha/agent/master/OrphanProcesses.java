package org.mfsha.agent.master;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Ensures that no guard or mfsmaster started by a previous agent on this node is still running. A guard kills its
 * mfsmaster when its agent exits, but the kernel may delay this, and the mfsmaster of a paused leader would be allowed
 * to continue serving. An agent therefore joins the cluster only after these processes have exited, so that a node that
 * is not the leader never serves.
 */
final class OrphanProcesses {
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_COMMAND_BYTES = 16 * 1024;

    private OrphanProcesses() {}

    /**
     * Waits until all processes that use a configuration file in the run directory have exited. Processes that remain
     * after the timeout are killed: either they have lost their guard, or they do not belong to mfsha and only have
     * matching arguments.
     *
     * @param users the accounts that an agent and its child processes can run as. Processes of other users are ignored,
     *     because any user could imitate the arguments to prevent this node from joining the cluster.
     * @throws IOException if a process cannot be killed
     */
    static void awaitExit(Path runDirectory, Set<String> users, Duration timeout)
            throws IOException, InterruptedException {
        List<ProcessHandle> orphans = ProcessHandle.allProcesses()
                .filter(process -> usesConfigurationIn(process, runDirectory))
                .filter(process -> process.info().user().filter(users::contains).isPresent())
                .toList();
        if (!exitWithin(orphans, timeout)) {
            orphans.forEach(ProcessHandle::destroyForcibly);
            if (!exitWithin(orphans, KILL_TIMEOUT)) {
                throw new IOException("could not kill a guard or mfsmaster left by a previous agent (pids "
                        + orphans.stream()
                                .filter(ProcessHandle::isAlive)
                                .map(process -> Long.toString(process.pid()))
                                .toList()
                        + "); it may still be serving. Find out what is blocking the process, then restart this agent");
            }
        }
    }

    private static boolean exitWithin(List<ProcessHandle> processes, Duration timeout)
            throws IOException, InterruptedException {
        try {
            CompletableFuture.allOf(
                            processes.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                    .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException e) {
            throw new IOException("could not wait for the mfsmaster of a previous agent to exit", e);
        } catch (TimeoutException _) {
            return false;
        }
    }

    /** Avoids {@link ProcessHandle#info}, which would ask a directory service for the user of every process. */
    private static boolean usesConfigurationIn(ProcessHandle process, Path runDirectory) {
        List<String> arguments;
        try (InputStream in = Files.newInputStream(Path.of("/proc/" + process.pid() + "/cmdline"))) {
            arguments = List.of(new String(in.readNBytes(MAX_COMMAND_BYTES), StandardCharsets.UTF_8).split("\0", -1));
        } catch (IOException _) {
            return false; // The process has exited.
        }
        return arguments.contains("-a")
                && arguments.stream().anyMatch(argument -> argument.startsWith(runDirectory + "/"));
    }
}
