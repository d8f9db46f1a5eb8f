package org.mfsha.cli.setup;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.status.ProgramVersion;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.workers.Failures;

/**
 * Executes the requests of an {@link SshHost} on the other end of its ssh connection.
 *
 * <p>Each message is one line that starts with {@link #PREFIX}, which distinguishes it from the output of login
 * scripts. The first has the version of mfsha. All others are JSON in Base64, and need not be compatible between
 * versions. The session ends with its input, so an interrupted {@code mfsha init} leaves no process behind.
 */
public final class SetupSession {
    static final String PREFIX = "mfsha-setup:";

    /** Has room for the largest join token in Base64. */
    private static final int MAX_LINE_CHARS = 16 * BoundedInput.MIB;

    private SetupSession() {}

    /** Requests a stage for a node. The token is the text of a {@link JoinToken}. */
    record Request(SetupHost.Stage stage, String configFile, String node, String token) {
        /** Leaves MooseFS's passwords out of a check, which precedes the operator's confirmation. */
        static Request of(SetupHost.Stage stage, Path configFile, String node, JoinToken token) {
            JoinToken needed = stage == SetupHost.Stage.CHECK ? token.withoutPasswords() : token;
            return new Request(stage, configFile.toString(), node, needed.text());
        }

        /** Omits the token, which is secret. */
        @Override
        public String toString() {
            return stage + " " + node;
        }
    }

    /** Has either the outcome of a stage or an error message. */
    record Reply(Optional<SetupHost.Outcome> outcome, String error) {}

    /** Answers requests until the input ends or a request fails. */
    public static void serve(BufferedReader in, PrintWriter out) throws InterruptedException {
        out.println("\n" + PREFIX + ProgramVersion.get());
        out.flush();
        Optional<HostSetup> setup = Optional.empty();
        try {
            for (Optional<String> line = next(in); line.isPresent(); line = next(in)) {
                Request request = decode(Request.class, line.get());
                if (setup.isEmpty() || request.stage() == SetupHost.Stage.PREPARE) {
                    setup = Optional.of(plan(request, setup));
                }
                send(out, new Reply(Optional.of(setup.get().execute(request.stage())), ""));
            }
        } catch (SetupException | ConfigException | KeyException | IOException e) {
            send(out, new Reply(Optional.empty(), Failures.message(e)));
        }
    }

    /** Plans the setup. After a check, it does so again with the content of the files, which the check has lacked. */
    private static HostSetup plan(Request request, Optional<HostSetup> checked)
            throws SetupException, ConfigException, KeyException, IOException, InterruptedException {
        HostSetup setup = HostSetup.ofJoiningNode(
                Path.of(request.configFile()), JoinToken.parse(request.token()), Optional.of(request.node()), Map.of());
        if (checked.isPresent() && !checked.get().changes().equals(setup.changes())) {
            throw new SetupException(
                    "this host has changed since it was checked, and needs other changes than those that were shown");
        }
        return setup;
    }

    static void send(PrintWriter out, Record message) {
        byte[] json = RecordJson.pretty(message).getBytes(StandardCharsets.UTF_8);
        out.println(PREFIX + Base64.getEncoder().encodeToString(json));
        out.flush();
    }

    /** Returns the next message without its prefix, or empty at the end of the input. */
    static Optional<String> next(BufferedReader in) throws IOException {
        return next(in, _ -> {});
    }

    /** Like {@link #next(BufferedReader)}, and passes on the lines before the message, which other programs wrote. */
    static Optional<String> next(BufferedReader in, Consumer<String> otherLines) throws IOException {
        while (true) {
            Optional<String> line = BoundedInput.readLine(in, "the ssh connection", MAX_LINE_CHARS);
            if (line.isEmpty() || line.get().startsWith(PREFIX)) {
                return line.map(message -> message.substring(PREFIX.length()));
            }
            otherLines.accept(line.get());
        }
    }

    static <R extends Record> R decode(Class<R> type, String message) throws SetupException {
        try {
            return RecordJson.parse(type, new String(Base64.getDecoder().decode(message), StandardCharsets.UTF_8));
        } catch (IllegalArgumentException _) { // Its text could quote the cluster key.
            throw new SetupException("a message was damaged or cut off in the ssh connection: run the command again");
        }
    }
}
