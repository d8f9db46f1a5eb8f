package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Runs {@code mfsha doctor} on another node over ssh. That node's agent cannot do it, because its sandbox hides parts
 * of the host. ssh asks for a password on the terminal, and the operator's ssh configuration applies.
 *
 * @param program the command of the ssh client
 * @param user the user who logs in; any other than root needs sudo without a password
 */
record RemoteDoctor(String program, String user) {
    /** Includes the time in which the operator enters a password. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final int MAX_BYTES = 16 * BoundedInput.MIB;

    /** The exit status and the standard output of a doctor that has examined its host. */
    record Report(int exitStatus, String output) {}

    /**
     * Runs the doctor with the given arguments, which the remote shell does not interpret.
     *
     * @throws IOException if the host was not examined; the errors of ssh are on this process's standard error
     */
    Report run(String host, List<String> arguments) throws IOException, InterruptedException {
        String command = (user.equals("root") ? "" : "sudo -n ") + "mfsha doctor"
                + arguments.stream()
                        .map(word -> " '" + word.replace("'", "'\\''") + "'")
                        .collect(Collectors.joining());
        String destination = user + "@" + host;
        Process ssh =
                Processes.start(new ProcessBuilder(program, "-nT", "-oConnectTimeout=20", "--", destination, command)
                        .redirectError(ProcessBuilder.Redirect.INHERIT));
        // A report can be larger than a pipe, and a pipe has no timeout.
        var reading = new FutureTask<>(() -> {
            String output = new String(
                    BoundedInput.read(ssh.getInputStream(), "the report", MAX_BYTES), StandardCharsets.UTF_8);
            return new Report(ssh.waitFor(), output);
        });
        Workers.start("ssh-doctor", reading::run);
        try {
            Report report = reading.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (!Set.of(ExitStatus.OK, ExitStatus.WARNINGS, ExitStatus.CRITICAL).contains(report.exitStatus())) {
                throw new IOException("ssh has ended with status " + report.exitStatus() + ": make sure that `ssh "
                        + destination + "` works, or name another user with --ssh-user");
            }
            return report;
        } catch (ExecutionException e) {
            throw new IOException("could not read from ssh: " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new IOException("no reply within " + TIMEOUT.toMinutes() + " minutes: check the host", e);
        } finally {
            ssh.destroyForcibly();
        }
    }
}
