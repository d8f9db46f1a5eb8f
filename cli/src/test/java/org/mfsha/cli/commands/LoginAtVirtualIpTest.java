package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.RiskExamples;

/** Tests the commands that move the virtual IP. This process accepts a connection, as sshd does for a login. */
final class LoginAtVirtualIpTest {
    private static final String VIRTUAL_IP = "127.0.0.101";
    private static final String NODES = "m1 leader, m2 standby hot sync, m3 standby hot sync";
    private static final String REFUSAL = "you are logged in at the virtual IP " + VIRTUAL_IP;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"switchover", "test-failover --yes /mnt", "maintenance m1 on"})
    void commandThatWouldMoveTheAddressOfTheLoginIsRefused(String command) throws Exception {
        assertThat(run(VIRTUAL_IP, command)).contains(REFUSAL).doesNotContain("executed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"switchover --dry-run", "maintenance m2 on", "maintenance m1 off"})
    void commandThatLeavesTheAddressIsExecuted(String command) throws Exception {
        assertThat(run(VIRTUAL_IP, command)).contains("executed");
    }

    @Test
    void loginAtAnotherAddressMaySwitchOver() throws Exception {
        assertThat(run("127.0.0.2", "switchover")).contains("executed");
    }

    private String run(String loginAddress, String command) throws Exception {
        Path socket = directory.resolve("control.sock");
        Path config = Files.writeString(
                directory.resolve("mfsha.cfg"),
                "VIRTUAL_IP = 127.0.0.100/8, " + VIRTUAL_IP + "/8\nCONTROL_SOCKET = " + socket + "\n");
        var operations = new OperationTable()
                .add(Api.STATUS, (_, _) -> RiskExamples.status("m1", NODES))
                .add(Api.SWITCHOVER, (_, _) -> Outcome.of("executed"))
                .add(Api.MAINTENANCE, (_, _) -> Outcome.of("executed"));
        var output = new StringWriter();
        try (var _ = new ControlServer(socket, operations, Duration.ofMinutes(1));
                var sshd = new ServerSocket(0);
                var _ = new Socket(
                        InetAddress.ofLiteral(loginAddress),
                        sshd.getLocalPort(),
                        InetAddress.ofLiteral("127.0.0.1"),
                        0);
                var _ = sshd.accept()) {
            String[] arguments = Stream.concat(Stream.of(command.split(" ", -1)), Stream.of("-c", config.toString()))
                    .toArray(String[]::new);
            Cli.run(_ -> ExitStatus.OK, new PrintWriter(output), new PrintWriter(output), arguments);
        }
        return output.toString();
    }
}
