package org.mfsha.agent.cli.setup;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.agent.config.Guide;
import org.mfsha.agent.status.ProgramVersion;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.linux.Processes;

/**
 * Sets up another host through a {@link SetupSession}. All stages share one ssh connection, so ssh asks only once for a
 * password or about an unknown host key. It does that on the terminal, and the operator's ssh configuration applies.
 */
final class SshHost implements SetupHost, AutoCloseable {
    /** Includes the time in which the operator enters a password. */
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);
    private static final int USAGE_ERROR = 2;
    private static final int COMMAND_NOT_FOUND = 127;
    private static final int SSH_FAILED = 255;

    private final String name;
    private final String destination;
    private final Path configFile;
    private final JoinToken token;
    private Optional<Process> process = Optional.empty();

    SshHost(String name, String host, Path configFile, JoinToken token) {
        this.name = name;
        this.destination = "root@" + host;
        this.configFile = configFile.toAbsolutePath();
        this.token = token;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public SetupHost.Outcome execute(SetupHost.Stage stage) throws SetupException, InterruptedException {
        if (process.isEmpty()) {
            connect();
        }
        var request = SetupSession.Request.of(stage, configFile, name, token);
        SetupSession.Reply reply = SetupSession.decode(SetupSession.Reply.class, exchange(Optional.of(request)));
        return reply.outcome().orElseThrow(() -> new SetupException(reply.error()));
    }

    private void connect() throws SetupException, InterruptedException {
        var ssh = new ProcessBuilder(
                "ssh", "-T", "-oConnectTimeout=20", "-oServerAliveInterval=15", destination, "mfsha setup-session");
        try {
            process = Optional.of(Processes.start(ssh.redirectError(ProcessBuilder.Redirect.INHERIT)));
        } catch (IOException e) {
            throw new SetupException("could not run ssh (" + e.getMessage() + "): install OpenSSH's client", e);
        }
        String version = exchange(Optional.empty());
        if (!version.equals(ProgramVersion.get())) {
            throw new SetupException("mfsha " + version + " is installed: install version " + ProgramVersion.get());
        }
    }

    /** Sends the request, if there is one, and returns the next message. A pipe has no timeout of its own. */
    private String exchange(Optional<SetupSession.Request> request) throws SetupException, InterruptedException {
        Process ssh = process.orElseThrow();
        FutureTask<Optional<String>> reply = new FutureTask<>(() -> {
            var out = new PrintWriter(ssh.outputWriter(StandardCharsets.UTF_8));
            request.ifPresent(message -> SetupSession.send(out, message)); // If that fails, the input ends too.
            return SetupSession.next(ssh.inputReader(StandardCharsets.UTF_8));
        });
        Workers.start("ssh-" + name, reply::run);
        try {
            Optional<String> message = reply.get(REPLY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (message.isEmpty()) {
                int status = ssh.waitFor(EXIT_TIMEOUT) ? ssh.exitValue() : SSH_FAILED;
                throw new SetupException(
                        request.isPresent()
                                ? "the ssh connection has ended with status " + status
                                        + ": check the host and the network"
                                : explain(status));
            }
            return message.get();
        } catch (ExecutionException e) {
            throw new SetupException("could not read from ssh: " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new SetupException("no reply within " + REPLY_TIMEOUT.toMinutes() + " minutes: check the host", e);
        }
    }

    private String explain(int exitStatus) {
        return switch (exitStatus) {
            case COMMAND_NOT_FOUND -> "mfsha is not installed: install its package on that host";
            case USAGE_ERROR -> "an older mfsha is installed: install version " + ProgramVersion.get();
            case SSH_FAILED ->
                "could not log in: make sure that `ssh " + destination + "` works, or see "
                        + Guide.OPERATIONS.section("Set up a cluster without ssh");
            default ->
                "ssh has ended with status " + exitStatus + ": make sure that `ssh " + destination
                        + " mfsha --version` works";
        };
    }

    @Override
    public void close() {
        process.ifPresent(Process::destroyForcibly);
    }
}
