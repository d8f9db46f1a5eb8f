package org.mfsha.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.status.LostChangeList;

/**
 * Tests the hook client, the C program that the hooks of external failover managers run. The tests start it through
 * {@code bin/mfsha} and connect it to the agent's real control server.
 */
final class HookClientIT {
    private static final Path MFSHA = Path.of(System.getProperty("mfsha.root"), "bin", "mfsha");

    @TempDir
    private Path directory;

    private Path config;
    private Path socket;

    @BeforeEach
    void configure() throws IOException {
        socket = directory.resolve("control.sock");
        config = Files.writeString(directory.resolve("mfsha.cfg"), "CONTROL_SOCKET = " + socket + "\n");
    }

    private record ProcessResult(int status, String out, String err) {}

    private ProcessResult run(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(MFSHA.toString()));
        command.addAll(List.of(arguments));
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        var builder = new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().put("LC_ALL", "C");
        Process process = builder.start();
        return new ProcessResult(process.waitFor(), Files.readString(out), Files.readString(err));
    }

    private ControlServer serve(String name, Operation<Api.Empty, Outcome> operation) throws IOException {
        return serve(name, operation, Duration.ofMinutes(1));
    }

    private ControlServer serve(String name, Operation<Api.Empty, Outcome> operation, Duration timeout)
            throws IOException {
        OperationType<Api.Empty, Outcome> type = Stream.of(Api.PROMOTE, Api.DEMOTE, Api.EXTERNAL_CHECK)
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow();
        return new ControlServer(socket, new OperationTable().add(type, operation), timeout);
    }

    @ParameterizedTest
    @ValueSource(strings = {"promote", "demote", "external-check"})
    void eachCommandInvokesItsOperationAndPrintsReply(String operation) throws Exception {
        String reply = "\"m1\" \\ führt\tEpoche 3\u0001\n/ 𝄞";
        try (ControlServer _ = serve(operation, (_, _) -> Outcome.of(reply))) {
            // A JVM's first reply loads many classes, which can take longer than external-check waits.
            assertThat(new ControlClient(socket, Duration.ofMinutes(1))
                            .request(OperationType.ofOutcome(operation, Api.Empty.class), Api.EMPTY))
                    .isEqualTo(Outcome.of(reply));

            assertThat(run(operation, "-c", config.toString()))
                    .isEqualTo(new ProcessResult(ExitStatus.OK, reply + "\n", ""));
        }
    }

    /** The other commands run in a JVM, whose default encoding depends on the locale. */
    @Test
    void jsonOutputIsUtf8InTheLocaleOfCron() throws Exception {
        var change = new LostChangeList.Change(
                7, Optional.empty(), "CREATE", Optional.of("/zażółć.txt"), Optional.empty(), "created");
        Operation<Api.LostChanges, LostChangeList> lost = (request, _) ->
                new LostChangeList(2, "m2", Optional.empty(), 1, request.from() == 0 ? List.of(change) : List.of());
        try (var _ = new ControlServer(socket, new OperationTable().add(Api.LOST, lost), Duration.ofMinutes(1))) {
            // The first reply loads many classes, which can take longer than the command waits.
            var _ = new ControlClient(socket, Duration.ofMinutes(1)).request(Api.LOST, new Api.LostChanges(2, 0));

            assertThat(run("history", "--lost", "2", "--json", "-c", config.toString())
                            .out())
                    .contains("\"/zażółć.txt\"");
        }
    }

    @Test
    void printsEachLineOfRefusalAndExitsWithFailure() throws Exception {
        Operation<Api.Empty, Outcome> refusing = (_, _) -> {
            throw new OperationException("not promoted:\nno standby is ready here");
        };
        try (ControlServer _ = serve("promote", refusing)) {
            assertThat(run("promote", "--config=" + config))
                    .isEqualTo(new ProcessResult(
                            ExitStatus.FAILED,
                            "",
                            "mfsha promote: not promoted:\nmfsha promote: no standby is ready here\n"));
        }
    }

    @Test
    void reportsUnreachableAgentWithSameMessageAsOtherCommands() throws Exception {
        assertUnreachable();
        Files.createFile(socket);
        assertUnreachable();
    }

    private void assertUnreachable() throws Exception {
        ProcessResult hookClient = run("external-check", "-c", config.toString());
        ProcessResult javaClient = run("history", "-c", config.toString());
        assertThat(hookClient.status()).isEqualTo(ExitStatus.UNREACHABLE).isEqualTo(javaClient.status());
        assertThat(hookClient.err()).isEqualTo(javaClient.err().replace("mfsha history", "mfsha external-check"));
    }

    @Test
    void timesOutIfAgentAcceptsButDoesNotReply() throws Exception {
        try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(socket));
            assertThat(run("external-check", "-c", config.toString()))
                    .isEqualTo(new ProcessResult(
                            ExitStatus.FAILED, "", "mfsha external-check: the agent did not respond within 3 s\n"));
        }
    }

    @Test
    void failsOnTruncatedReply() throws Exception {
        Operation<Api.Empty, Outcome> slow = (_, _) -> {
            try {
                Thread.sleep(Duration.ofSeconds(10));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return Outcome.of("late");
        };
        try (ControlServer _ = serve("demote", slow, Duration.ofMillis(100))) {
            assertThat(run("demote", "-c", config.toString()))
                    .returns(ExitStatus.FAILED, ProcessResult::status)
                    .satisfies(result -> assertThat(result.err()).contains("truncated or invalid"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--nonsense", "-c", "more"})
    void reportsUsageErrorForInvalidArgument(String argument) throws Exception {
        assertThat(run("promote", argument))
                .returns(ExitStatus.USAGE, ProcessResult::status)
                .satisfies(result -> assertThat(result.err()).contains(argument, "usage: mfsha promote"));
    }

    @Test
    void printsHelp() throws Exception {
        assertThat(run("demote", "--help"))
                .returns(ExitStatus.OK, ProcessResult::status)
                .satisfies(result -> assertThat(result.out()).contains("Usage: mfsha demote", "--config"));
    }

    /**
     * For any configuration file, the hook client and the agent must resolve the same socket path or report an error on
     * the same line.
     */
    @Test
    void resolvesSameControlSocketAsAgentForRandomConfigurations() throws Exception {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        for (int round = 0; round < 300; round++) {
            String text = randomConfig(random);
            Files.write(config, text.getBytes(StandardCharsets.UTF_8));
            ProcessResult result = run("external-check", "-c", config.toString());
            String context = "seed " + seed + ", round " + round + ": " + text;
            try {
                Path expected = new ConfigReader().readControlSocket(config);
                assertThat(result.err())
                        .as(context)
                        .containsAnyOf(
                                "could not find the control socket " + expected + ":",
                                "could not connect to the mfsha agent on " + expected + " (");
                assertThat(result.status()).as(context).isEqualTo(ExitStatus.UNREACHABLE);
            } catch (ConfigException e) {
                assertThat(e.getMessage())
                        .as(context)
                        .contains(result.err().strip().replace("mfsha external-check: ", ""));
                assertThat(result.status()).as(context).isEqualTo(ExitStatus.CONFIGURATION);
            }
        }
    }

    /** Returns up to four lines, each assembled from one random alternative of every part. */
    private static String randomConfig(Random random) {
        List<String> parts = List.of(
                "||| |\t |#|\u000b",
                "CONTROL_SOCKET|DATA_PATH|CONTROL_SOCKET|DATA_PATH|CONTROL_SOCKETS|data_path|",
                "=| = |=| = |\t=\t| | == |\f=",
                "/no/where|/no//where/|/no/./a/../where|/../no|/no where # here|no/where||\"/no\"|/"
                        + "|'/no #1'|\"/no\" \"|/no#1|\"\"|# none|\"/no",
                "||| # 'é\"|#x|\t#",
                "\n|\n|\r\n|\r| \n|\u001f\n\n");
        StringBuilder text = new StringBuilder(random.nextInt(4) == 0 ? "\uFEFF" : "");
        for (int lines = random.nextInt(5); lines > 0; lines--) {
            for (String part : parts) {
                String[] choices = part.split("\\|", -1);
                text.append(choices[random.nextInt(choices.length)]);
            }
        }
        return text.toString();
    }
}
