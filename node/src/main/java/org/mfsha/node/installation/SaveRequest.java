package org.mfsha.node.installation;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.wire.CheckpointDownload;
import org.mfsha.moosefs.wire.Route;

/**
 * Requests an immediate metadata save from a serving mfsmaster. The request is sent by {@code mfssupervisor}, which
 * MooseFS has installed next to mfsmaster since 4.52 (NEWS, 4.59.2). An older master saves only on the hour. mfsmaster
 * handles the request like a regular save: it forks, and the child writes the file (metadata.c,
 * meta_do_store_metadata).
 */
public final class SaveRequest {
    private static final Logger LOG = System.getLogger(SaveRequest.class.getName());
    private static final String PROGRAM = "mfssupervisor";
    /** mfssupervisor waits up to two seconds for each step (mastersupervisor.c). */
    private static final long REPLY_TIMEOUT_SECONDS = 15;

    private static final Duration DOWNLOAD_STEP_TIMEOUT = Duration.ofSeconds(10);
    /** Saving 100 million inodes takes several minutes. */
    private static final Duration SAVE_TIMEOUT = Duration.ofMinutes(15);

    private static final long POLL_INTERVAL_MILLIS = 250;

    private final Path program;

    /** @param mfsmaster the mfsmaster binary; mfssupervisor is expected in the same directory */
    public SaveRequest(Path mfsmaster) {
        this.program = mfsmaster.resolveSibling(PROGRAM);
    }

    /** Returns whether mfssupervisor is installed on this host. */
    public boolean isSupported() {
        return Files.isExecutable(program);
    }

    /**
     * Returns a description of a master's latest checkpoint. If that checkpoint is older than the given version, first
     * requests a save, where supported, and waits for it.
     *
     * @param version the minimum metadata version
     * @param master the address of the master's metalogger port
     * @param shouldContinue polled periodically; the wait is aborted when it returns false
     * @return empty if the master has never saved; an older checkpoint if a save could not be requested or timed out
     * @throws IOException if the master is unreachable
     */
    public Optional<CheckpointDownload.CheckpointInfo> await(long version, Route master, BooleanSupplier shouldContinue)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + SAVE_TIMEOUT.toNanos();
        Optional<CheckpointDownload.CheckpointInfo> savedAtLastRequest = Optional.empty();
        boolean requested = false;
        while (true) {
            Optional<CheckpointDownload.CheckpointInfo> saved = CheckpointDownload.probe(master, DOWNLOAD_STEP_TIMEOUT);
            boolean recentEnough =
                    saved.filter(found -> found.version() >= version).isPresent();
            if (recentEnough || !isSupported() || !shouldContinue.getAsBoolean() || System.nanoTime() > deadline) {
                return saved;
            }
            // mfsmaster ignores a request while it is already saving. If that save turns out to be too old, repeat the
            // request.
            if (!requested || !saved.equals(savedAtLastRequest)) {
                if (!requestSave(master.master())) {
                    return saved;
                }
                requested = true;
                savedAtLastRequest = saved;
            }
            Thread.sleep(POLL_INTERVAL_MILLIS); // mfsmaster sends no notification when the save completes.
        }
    }

    /**
     * Sends the request and returns whether the master accepted it. A master older than 4.0 closes the connection
     * (matomlserv.c, 3.0.117).
     */
    private boolean requestSave(InetSocketAddress master) throws IOException, InterruptedException {
        List<String> command = List.of(
                program.toString(),
                "-s",
                "-H",
                master.getAddress().getHostAddress(),
                "-P",
                Integer.toString(master.getPort()));
        Process process = Processes.start(new ProcessBuilder(command).redirectErrorStream(true));
        try {
            boolean exited = process.waitFor(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (exited && process.exitValue() == 0) {
                return true;
            }
            // The output is one line and fits into the pipe, so the process can exit before it is read.
            String output = exited
                    ? new String(process.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1).strip()
                    : "no reply within " + REPLY_TIMEOUT_SECONDS + " s";
            LOG.log(Level.INFO, "could not request a metadata save from mfsmaster at {0}: {1}", master, output);
            return false;
        } finally {
            process.destroyForcibly();
        }
    }
}
