package org.mfsha.cli.setup;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.config.Guide;
import org.mfsha.node.status.ProgramVersion;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Sets up another host through a {@link SetupSession}. All stages share one ssh connection, so ssh asks only once for a
 * password or about an unknown host key. It does that on the terminal, and the operator's ssh configuration applies.
 *
 * <p>Any other user than root runs the session with sudo. If sudo needs a password, it prints a message of the session
 * as its prompt, and reads the password from the connection.
 */
final class SshHost implements SetupHost, AutoCloseable {
    /** Includes the time in which the operator enters a password. */
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);
    private static final int USAGE_ERROR = 2;
    private static final int COMMAND_NOT_FOUND = 127;
    private static final int SSH_FAILED = 255;
    private static final int MAX_SHOWN_LINES = 3;
    private static final int MAX_SHOWN_CHARS = 200;

    private static final String PASSWORD_REQUEST = "password";

    private final String name;
    private final Login login;
    private final String destination;
    private final Path configFile;
    private final JoinToken token;
    private Optional<Process> process = Optional.empty();

    /**
     * The way to log in.
     *
     * @param program the command of the ssh client
     * @param passwords asks the operator for a password with the given prompt; returns empty if that is not possible
     */
    record Login(String program, String user, Function<String, Optional<char[]>> passwords) {
        /** Returns a login that asks on the terminal. */
        static Login as(String user) {
            return new Login(
                    "ssh",
                    user,
                    prompt -> Optional.ofNullable(System.console()).map(console -> console.readPassword("%s", prompt)));
        }

        boolean needsSudo() {
            return !user.equals("root");
        }
    }

    SshHost(String name, Login login, String host, Path configFile, JoinToken token) {
        this.name = name;
        this.login = login;
        this.destination = login.user() + "@" + host;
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
        String command = login.needsSudo()
                ? "sudo -S -p '\n" + SetupSession.PREFIX + PASSWORD_REQUEST + "\n' mfsha setup-session 2>&1"
                : "mfsha setup-session";
        var ssh = new ProcessBuilder(
                login.program(), "-T", "-oConnectTimeout=20", "-oServerAliveInterval=15", "--", destination, command);
        try {
            process = Optional.of(Processes.start(ssh.redirectError(ProcessBuilder.Redirect.INHERIT)));
        } catch (IOException e) {
            throw new SetupException("could not run ssh (" + e.getMessage() + "): install OpenSSH's client", e);
        }
        String version = exchange(Optional.empty());
        for (String note = ""; login.needsSudo() && version.equals(PASSWORD_REQUEST); note = "Wrong password. ") {
            sendPassword(note + "Password of " + destination + " for sudo: ");
            version = exchange(Optional.empty());
        }
        if (!version.equals(ProgramVersion.get())) {
            throw new SetupException("mfsha " + version + " is installed: install version " + ProgramVersion.get());
        }
    }

    private void sendPassword(String prompt) throws SetupException {
        char[] password = login.passwords()
                .apply(prompt)
                .orElseThrow(() -> new SetupException("sudo needs the password of " + destination
                        + ": run this command on a terminal, without redirecting its input or output"));
        var out = new PrintWriter(process.orElseThrow().outputWriter(StandardCharsets.UTF_8));
        out.println(password);
        out.flush(); // If that fails, the input ends too.
        Arrays.fill(password, '\0');
    }

    /** Sends the request, if there is one, and returns the next message. A pipe has no timeout of its own. */
    private String exchange(Optional<SetupSession.Request> request) throws SetupException, InterruptedException {
        Process ssh = process.orElseThrow();
        Deque<String> output = new ArrayDeque<>(); // Read only after the task has ended.
        FutureTask<Optional<String>> reply = new FutureTask<>(() -> {
            var out = new PrintWriter(ssh.outputWriter(StandardCharsets.UTF_8));
            request.ifPresent(message -> SetupSession.send(out, message)); // If that fails, the input ends too.
            return SetupSession.next(ssh.inputReader(StandardCharsets.UTF_8), line -> keepLast(output, line));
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
                                : explain(status, output));
            }
            return message.get();
        } catch (ExecutionException e) {
            throw new SetupException("could not read from ssh: " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new SetupException("no reply within " + REPLY_TIMEOUT.toMinutes() + " minutes: check the host", e);
        }
    }

    private static void keepLast(Deque<String> output, String line) {
        if (!line.isBlank()) {
            output.addLast(Printable.of(line.substring(0, Math.min(line.length(), MAX_SHOWN_CHARS))));
        }
        if (output.size() > MAX_SHOWN_LINES) {
            output.removeFirst();
        }
    }

    /** Explains why the session has not started. With sudo, the output includes the errors of the shell and of sudo. */
    private String explain(int exitStatus, Deque<String> output) {
        if (login.needsSudo() && !output.isEmpty() && exitStatus != USAGE_ERROR && exitStatus != SSH_FAILED) {
            return "could not run mfsha with sudo (" + String.join("; ", output) + "): make sure that `ssh -t "
                    + destination + " sudo mfsha --version` works, or name another user with --ssh-user";
        }
        return switch (exitStatus) {
            case COMMAND_NOT_FOUND -> "mfsha is not installed: install its package on that host";
            case USAGE_ERROR -> "an older mfsha is installed: install version " + ProgramVersion.get();
            case SSH_FAILED ->
                "could not log in: make sure that `ssh " + destination + "` works, name another user with --ssh-user,"
                        + " or see " + Guide.SETUP_WITHOUT_SSH.reference();
            default ->
                "ssh has ended with status " + exitStatus + ": make sure that `ssh "
                        + (login.needsSudo() ? "-t " + destination + " sudo" : destination)
                        + " mfsha --version` works";
        };
    }

    @Override
    public void close() {
        process.ifPresent(Process::destroyForcibly);
    }
}
