package org.mfsha.agent.master;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.linux.PinnedProcess;
import org.mfsha.linux.ProcessExit;
import org.mfsha.linux.ProcessState;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;
import org.mfsha.node.installation.MasterOutput;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Controls an mfsmaster process through its guard. Thread-safe. Commands take microseconds and never wait for a reply.
 *
 * <p>The lease is enforced twice: by the guard, which stops the process, and by the interposer inside that process,
 * which holds its output. Each change of the lease goes to both. The guard's line protocol is described in
 * {@code native/README.md}.
 */
public final class GuardedMaster implements AutoCloseable {
    private static final Logger LOG = System.getLogger(GuardedMaster.class.getName());
    /**
     * The guard exits immediately after reporting that mfsmaster has exited, which closes mfsmaster's standard error.
     */
    private static final Duration OUTPUT_TIMEOUT = Duration.ofMillis(500);

    /**
     * The time after which the agent removes the virtual IP in place of the guard. It is shorter than the margin that
     * voters wait after a lease expires (at least 50 ms).
     */
    private static final Duration SUSPEND_TIMEOUT = Duration.ofMillis(40);

    private static final Problem ADDRESS_MISSING = ProblemId.ADDRESS_MISSING.local(
            "the host has lost its node address or could not restore the virtual IP",
            "mfsmaster is suspended until both addresses are present",
            "check with `ip address`, and restore the host's own address");

    /**
     * The log needs a size limit: with -f, mfsmaster copies every syslog message to its standard error for as long as
     * it runs.
     */
    private static final long MAX_LOG_BYTES = 8L << 20;

    /** A killed process needs time to release its memory and connections before it exits. */
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);

    private final Process guard;
    private final Interposer interposer;
    private final OutputStream commands;
    private final CompletableFuture<Long> pid = new CompletableFuture<>();
    private final CompletableFuture<Void> virtualIpAdded = new CompletableFuture<>();
    private final CompletableFuture<Void> initialized = new CompletableFuture<>();
    private final CompletableFuture<String> exited = new CompletableFuture<>();
    private volatile boolean exitedOnSigkill;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final Map<Long, CompletableFuture<Void>> pendingShortens = new ConcurrentHashMap<>();
    private final VirtualIpRemover virtualIpRemover;
    private volatile Runnable suspendListener = () -> {};
    private volatile Optional<ProcessHandle> masterProcess = Optional.empty();
    private final Queue<CompletableFuture<Void>> pendingSuspends = new ConcurrentLinkedQueue<>();
    private volatile boolean addressMissing;
    private volatile boolean saveRequested;
    private final MasterOutput output = new MasterOutput();
    private final CompletableFuture<Void> outputClosed = new CompletableFuture<>();

    /** Removes the virtual IP when the guard could not do so. */
    public interface VirtualIpRemover {
        /** Removes the virtual IP and returns once it is off the interface. */
        void remove() throws IOException, InterruptedException;
    }

    private GuardedMaster(Process guard, Interposer interposer, VirtualIpRemover virtualIpRemover) {
        this.interposer = interposer;
        this.guard = guard;
        this.virtualIpRemover = virtualIpRemover;
        this.commands = guard.getOutputStream();
    }

    /**
     * Takes control of a guard that has just been started.
     *
     * @param interposer the interposer that was added to the guard's environment; it is closed with mfsmaster
     * @param log the file that mfsmaster's output is appended to
     * @param virtualIpRemover removes the virtual IP if the guard is killed or late
     */
    static GuardedMaster attach(Process guard, Interposer interposer, Path log, VirtualIpRemover virtualIpRemover) {
        var master = new GuardedMaster(guard, interposer, virtualIpRemover);
        Workers.start("guard-events", master::readEvents);
        Workers.start("mfsmaster-log", () -> master.readLog(new MasterLog(log, MAX_LOG_BYTES)));
        return master;
    }

    /** Returns the interposer in mfsmaster's process, which may be inactive. This class sets its lease. */
    public Interposer interposer() {
        return interposer;
    }

    /** Waits until mfsmaster has been started and returns its process id. */
    public long awaitPid(Duration timeout) throws IOException, InterruptedException {
        return await(pid, timeout, "could not start mfsmaster");
    }

    /**
     * Returns the CPU time that mfsmaster has used, with a resolution of 10 ms, or zero if the process does not exist.
     */
    public Duration cpuTime() {
        try {
            return pid.isDone() && !pid.isCompletedExceptionally() ? ProcessState.cpuTime(pid.join()) : Duration.ZERO;
        } catch (IOException _) {
            return Duration.ZERO; // The process has exited, which the guard reports.
        }
    }

    /** Waits until the virtual IP is on the interface. */
    public void awaitVirtualIp(Duration timeout) throws IOException, InterruptedException {
        await(virtualIpAdded, timeout, "could not add the virtual IP");
    }

    /**
     * Waits until mfsmaster logs that it is listening on all its ports. Whether it logs this message depends on its log
     * level.
     *
     * @return false if the message was not logged within the timeout
     * @throws IOException if mfsmaster has exited
     */
    public boolean awaitInitialized(Duration timeout) throws IOException, InterruptedException {
        try {
            initialized.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException e) {
            throw new IOException("mfsmaster did not start listening: " + Failures.causeMessage(e), e);
        } catch (TimeoutException _) {
            return false;
        }
    }

    /**
     * Returns the changelog entry that caused mfsmaster to exit, if any. The result is final once {@link #exited()} has
     * completed.
     */
    public Optional<RejectedEntry> rejectedEntry() {
        return output.rejectedEntry();
    }

    /**
     * Returns the reason if mfsmaster is terminating because of an internal error. Empty if it was terminated by a
     * signal.
     */
    public Optional<String> failure() {
        return output.hasFailed() ? Optional.of(output.cause(true)) : Optional.empty();
    }

    /**
     * Returns a future that completes with the exit reason when mfsmaster has exited. The virtual IP has been removed
     * by then.
     */
    public CompletableFuture<String> exited() {
        return exited;
    }

    /** Returns whether SIGKILL has ended mfsmaster. The result is final once {@link #exited()} has completed. */
    public boolean hasExitedOnSigkill() {
        return exitedOnSigkill;
    }

    /**
     * Returns a future that completes when mfsmaster has been killed and the virtual IP removed, or when mfsmaster has
     * exited. It can complete earlier than {@link #exited()}, because the kernel may need seconds to free the memory of
     * a killed process.
     */
    public CompletableFuture<Void> stopped() {
        return stopped;
    }

    /**
     * Returns a problem if mfsmaster is suspended because the node address or the virtual IP is
     * missing.
     */
    public Optional<Problem> problem() {
        return addressMissing ? Optional.of(ADDRESS_MISSING) : Optional.empty();
    }

    /** Sets the listener that runs when the guard has suspended mfsmaster because the lease expired. */
    public void onGuardSuspended(Runnable listener) {
        suspendListener = listener;
    }

    /**
     * Instructs the guard to add the virtual IP and let mfsmaster serve until a {@code CLOCK_BOOTTIME} deadline, in
     * nanoseconds.
     */
    public void serve(long leaseUntilNanos) {
        interposer.extendLease(leaseUntilNanos);
        sendCommand("serve " + leaseUntilNanos);
    }

    /** Moves the lease deadline to a later time. */
    public void extend(long leaseUntilNanos) {
        interposer.extendLease(leaseUntilNanos);
        sendCommand("lease " + leaseUntilNanos);
    }

    /**
     * Moves the lease deadline to an earlier time.
     *
     * @return a future that completes when the guard has applied the deadline, or when mfsmaster has been killed or has
     *     exited
     */
    public CompletableFuture<Void> shorten(long leaseUntilNanos) {
        CompletableFuture<Void> acknowledged =
                pendingShortens.computeIfAbsent(leaseUntilNanos, _ -> new CompletableFuture<>());
        interposer.shortenLease(leaseUntilNanos);
        sendCommand("shorten " + leaseUntilNanos);
        return CompletableFuture.anyOf(acknowledged, stopped).thenRun(() -> {});
    }

    /**
     * Suspends mfsmaster and removes the virtual IP. Another node may start serving soon, so this does not rely on the
     * guard: the agent sends SIGSTOP too, and removes the virtual IP if the guard is late. Nothing is killed, because a
     * delay on an overloaded host must not cost a load of the metadata. Call {@link #resume} from the same thread.
     *
     * @return a future that completes when the guard has confirmed the suspension, or after 40 ms
     */
    public CompletableFuture<Void> suspend() {
        var acknowledged = new CompletableFuture<Void>();
        pendingSuspends.add(acknowledged);
        interposer.shortenLease(0);
        sendCommand("suspend");
        masterProcess.ifPresent(this::stop);
        return CompletableFuture.anyOf(acknowledged, exited)
                .orTimeout(SUSPEND_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .handle((_, error) -> {
                    if (error instanceof TimeoutException) {
                        LOG.log(Level.WARNING, "the guard is late to suspend mfsmaster; the agent does it instead");
                        // If mfsmaster has been resumed by then, the guard adds the address again.
                        Workers.startWhenPossible("remove-virtual-ip", this::removeVirtualIp);
                    }
                    return null;
                });
    }

    private void stop(ProcessHandle master) {
        try (PinnedProcess pinned = PinnedProcess.of(master.pid()).orElse(null)) {
            if (pinned != null && master.isAlive()) { // isAlive is false for another process with the same ID.
                pinned.stop();
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not suspend mfsmaster; killing it: {0}", Failures.message(e));
            killWithGuard();
        }
    }

    /** Resumes mfsmaster with a new lease deadline. If it is not suspended, this is equivalent to {@link #extend}. */
    public void resume(long leaseUntilNanos) {
        interposer.extendLease(leaseUntilNanos);
        sendCommand("resume " + leaseUntilNanos);
    }

    /** Instructs the guard to close its end of the gate's pipe. The gate opens when the agent's end is closed too. */
    public void openGate() {
        sendCommand("open-gate");
    }

    /** Instructs mfsmaster to reload its configuration. */
    public void reload() {
        sendCommand("reload");
    }

    /** Removes the virtual IP and kills mfsmaster immediately. mfsmaster does not save its metadata. */
    public void kill() {
        interposer.close();
        sendCommand("kill");
    }

    /**
     * Sends SIGKILL to mfsmaster. Unlike {@link #kill}, this informs neither the guard nor the interposer, so that the
     * failure has to be detected like any crash.
     *
     * @return whether the signal was sent
     */
    public boolean crash() {
        return masterProcess.map(ProcessHandle::destroyForcibly).orElse(false);
    }

    /**
     * Makes mfsmaster close its ports, save its metadata as {@code metadata.mfs}, and exit (metadata.c, meta_term;
     * 3.0.117 and 4.59.2). The lease still applies.
     */
    public void terminate() {
        saveRequested = true;
        masterProcess.ifPresent(ProcessHandle::destroy);
    }

    /** Kills mfsmaster and waits up to a few seconds for the guard to exit. */
    @Override
    public void close() {
        kill();
        closeCommandPipe();
        try {
            if (!guard.waitFor(3, TimeUnit.SECONDS)) {
                LOG.log(
                        Level.WARNING,
                        "the guard did not exit after it was asked to kill mfsmaster; killing the guard");
                killWithGuard();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            killWithGuard();
        }
    }

    /**
     * Kills mfsmaster directly, and then the guard. A killed guard that is blocked in the kernel no longer enforces the
     * lease, and the kernel kills its mfsmaster only when the guard has left the blocking call.
     */
    private void killWithGuard() {
        masterProcess.ifPresent(ProcessHandle::destroyForcibly);
        guard.toHandle().destroyForcibly();
    }

    /** Closes the guard's standard input. The guard interprets end of file as the loss of its agent. */
    private void closeCommandPipe() {
        synchronized (commands) {
            try {
                commands.close();
            } catch (IOException e) {
                LOG.log(
                        Level.DEBUG,
                        "could not close the command pipe because the guard has already exited: {0}",
                        Failures.message(e));
            }
        }
    }

    private void sendCommand(String line) {
        byte[] bytes = (line + "\n").getBytes(StandardCharsets.US_ASCII);
        synchronized (commands) {
            try {
                commands.write(bytes);
                commands.flush();
            } catch (IOException e) {
                // The guard has exited, which is reported through the future that tracks mfsmaster's exit.
                LOG.log(Level.DEBUG, () -> "could not send command '" + line + "' to the guard: " + e.getMessage());
            }
        }
    }

    private void readEvents() {
        String reason = "the guard exited without reporting a reason";
        boolean exitReported = false;
        try (BufferedReader events = guard.inputReader(StandardCharsets.ISO_8859_1)) {
            for (String line = events.readLine(); line != null; line = events.readLine()) {
                LOG.log(Level.DEBUG, "guard: {0}", line);
                String[] fields = line.split(" ", 2);
                switch (fields[0]) {
                    case "started" -> onStarted(Long.parseLong(fields[1]));
                    case "serving" -> {
                        addressMissing = false;
                        virtualIpAdded.complete(null);
                    }
                    case "killed" -> stopped.complete(null);
                    case "shortened" ->
                        Optional.ofNullable(pendingShortens.remove(Long.parseLong(fields[1])))
                                .ifPresent(acknowledged -> acknowledged.complete(null));
                    case "exited" -> {
                        exitedOnSigkill = fields[1].equals("signal 9");
                        reason = "mfsmaster exited (" + fields[1] + "): " + cause(fields[1]);
                        exitReported = true;
                    }
                    case "error" -> onError(line);
                    case "address-missing" -> {
                        addressMissing = true;
                        LOG.log(Level.ERROR, ADDRESS_MISSING.message());
                    }
                    case "address-restored" -> {
                        addressMissing = false;
                        LOG.log(
                                Level.WARNING,
                                "the virtual IP was removed from the interface by "
                                        + "another process; the guard has restored it");
                    }
                    case "suspended" -> onSuspended(line);
                    default -> {}
                }
            }
        } catch (IOException e) {
            reason = "could not read from the guard: " + e.getMessage();
        }
        if (!exitReported) {
            cleanUpAfterGuard();
        }
        onExit(reason);
    }

    /**
     * Looks up only mfsmaster itself; the kernel kills its subprocesses with the guard. {@link Process#descendants}
     * would read the status of every process of the host, and delay the guard's next events on a busy one.
     */
    private void onStarted(long masterPid) {
        masterProcess =
                ProcessHandle.of(masterPid).filter(process -> process.parent().equals(Optional.of(guard.toHandle())));
        pid.complete(masterPid);
    }

    /**
     * Waits for mfsmaster to exit and removes the virtual IP after the guard was killed. The guard's exit is observed
     * before mfsmaster's, because a killed process takes time to exit.
     */
    private void cleanUpAfterGuard() {
        try {
            if (masterProcess.isPresent()
                    && !ProcessExit.await(masterProcess.get().pid(), EXIT_TIMEOUT)) {
                LOG.log(Level.ERROR, "process {0} is still running although its guard has exited", masterProcess.get());
            }
        } catch (IOException e) {
            LOG.log(
                    Level.ERROR,
                    "the guard has exited, but its mfsmaster may not have; "
                            + "kill that mfsmaster if it is still running: {0}",
                    Failures.message(e));
        }
        removeVirtualIp();
    }

    private void removeVirtualIp() {
        try {
            virtualIpRemover.remove();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not remove the virtual IP from this host: {0}", Failures.message(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Returns the cause of mfsmaster's exit. Waits for the remaining output only after a regular exit: the output of a
     * killed process does not explain the exit, and waiting would delay a takeover.
     */
    private String cause(String exitStatus) {
        boolean exited = exitStatus.startsWith("code");
        if (exited) {
            outputClosed
                    .completeOnTimeout(null, OUTPUT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
        return output.cause(exited);
    }

    private void onSuspended(String line) {
        LOG.log(Level.WARNING, "guard: {0}", line);
        if (line.startsWith("suspended lease")) {
            suspendListener.run(); // This confirms no command: the guard may have resumed mfsmaster since.
        } else {
            Optional.ofNullable(pendingSuspends.poll()).ifPresent(acknowledged -> acknowledged.complete(null));
        }
    }

    private void onError(String line) {
        LOG.log(Level.ERROR, "guard: {0}", line);
        if (line.startsWith("error serve-failed ")) {
            virtualIpAdded.completeExceptionally(new IOException("guard: " + line));
        }
    }

    private void onExit(String reason) {
        interposer.close();
        exited.complete(reason);
        stopped.complete(null);
        var exitException = new IOException(reason);
        pid.completeExceptionally(exitException);
        virtualIpAdded.completeExceptionally(exitException);
        initialized.completeExceptionally(exitException);
    }

    /** Returns the IDs of the chunks whose outdated copies mfsmaster has declared current since the last call. */
    public Set<Long> takeRevertedChunks() {
        return output.takeRevertedChunks();
    }

    private void readLog(MasterLog log) {
        try (var in = new BufferedInputStream(guard.getErrorStream())) {
            for (var line = MasterOutput.readLine(in); line.isPresent(); line = MasterOutput.readLine(in)) {
                output.accept(line.get());
                if (output.isInitialized()) {
                    initialized.complete(null);
                }
                if (output.isTerminating() && !saveRequested && !stopped.isDone()) {
                    kill(); // Every operation that mfsmaster has acknowledged is already in its changelog.
                }
                log.add(line.get());
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read the output of mfsmaster", e);
        } finally {
            outputClosed.complete(null);
        }
    }

    private static <T> T await(CompletableFuture<T> future, Duration timeout, String failure)
            throws IOException, InterruptedException {
        try {
            return future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException(failure + ": " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new IOException(failure + " within " + timeout.toMillis() + " ms", e);
        }
    }
}
