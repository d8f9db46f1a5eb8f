package org.mfsha.agent.cli;

import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.control.Api;
import org.mfsha.agent.control.ControlClient;
import org.mfsha.agent.control.ControlServer;
import org.mfsha.agent.control.OperationTable;
import org.mfsha.agent.crypto.DatagramSecurity;
import org.mfsha.agent.crypto.KeyFile;
import org.mfsha.agent.crypto.KeyRing;
import org.mfsha.agent.status.RecordJson;
import org.mfsha.agent.status.Status;
import org.mfsha.agent.transport.DatagramTransport;
import org.mfsha.agent.transport.Link;
import org.mfsha.agent.transport.StreamClient;
import org.mfsha.agent.transport.StreamLimits;
import org.mfsha.agent.transport.StreamServer;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import picocli.CommandLine.Command;

/**
 * Performs the training run for the AOT cache. Runs the code paths of the agent and the commands, using only the
 * loopback interface and a temporary directory.
 */
@Command(name = "warm-up", hidden = true, description = "Run the main code paths once to train the AOT cache.")
final class WarmUpCommand implements Callable<Integer> {
    private static final int UNUSED_PORT = 9;

    /**
     * The timeout of the warm-up's requests. It is far longer than that between agents, because this command runs at
     * normal priority, with cold caches, and often on a busy host.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final StreamLimits LIMITS = new StreamLimits(TIMEOUT, TIMEOUT, TIMEOUT, 4, 4);

    private final Daemon daemon;

    WarmUpCommand(Daemon daemon) {
        this.daemon = daemon;
    }

    @Override
    public Integer call() throws Exception {
        Path scratch = Files.createTempDirectory("mfsha-warm-up");
        try {
            Path keyFile = scratch.resolve("key");
            KeyFile.create(keyFile, new SecureRandom());
            readConfig(scratch);
            var key = new KeyRing(KeyFile.read(keyFile));
            exchangeDatagrams(key);
            exchangeStream(key, UnaryOperator.identity());
            exchangeCommands(scratch.resolve("control.sock"));
            daemon.warmUp();
        } finally {
            for (String name : List.of("key", "cfg")) {
                Files.deleteIfExists(scratch.resolve(name));
            }
            Files.deleteIfExists(scratch);
        }
        return ExitStatus.OK;
    }

    private static void readConfig(Path scratch) throws Exception {
        Path file = scratch.resolve("cfg");
        String text = "NODE_NAME = w1\nCANDIDATES = m1@127.0.0.2, m2@127.0.0.3\nWITNESSES = w1@127.0.0.1\nKEY_FILE = "
                + scratch.resolve("key") + "\n";
        DurableFile.createUnsynced(file, DurableFile.DEFAULT_MODE, Content.of(text, StandardCharsets.UTF_8));
        try {
            new ConfigReader().read(file);
        } catch (ConfigException e) {
            throw new IllegalStateException("the built-in warm-up configuration is invalid", e);
        }
    }

    private static void exchangeDatagrams(KeyRing key) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        DatagramSecurity security = new DatagramSecurity(key, "a", 1, new SecureRandom());
        DatagramSecurity other = new DatagramSecurity(key, "b", 1, new SecureRandom());
        try (DatagramTransport transport = new DatagramTransport(
                List.of(new InetSocketAddress(loopback, 0)),
                Map.of("b", List.of(new InetSocketAddress(loopback, UNUSED_PORT))),
                security,
                _ -> {})) {
            byte[] datagram = other.encrypt("a", new byte[100]);
            security.decrypt(datagram, datagram.length, Optional.of(loopback), System.nanoTime());
            transport.health();
        }
    }

    /**
     * Starts a stream server on the loopback address, and exchanges one request and its reply with that server.
     *
     * @param route returns the address to which the client connects in order to reach the server
     */
    static void exchangeStream(KeyRing key, UnaryOperator<InetSocketAddress> route) throws Exception {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (StreamServer server =
                        new StreamServer(any, "a", key, LIMITS, _ -> true, (_, body, out) -> body.transferTo(out));
                StreamClient client = new StreamClient("b", key, LIMITS)) {
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (server.port().isEmpty() && System.nanoTime() < deadline) {
                Thread.sleep(1); // The server does not report when it starts listening.
            }
            InetSocketAddress address = route.apply(
                    new InetSocketAddress(any.getAddress(), server.port().orElseThrow()));
            try (InputStream reply =
                    client.request("a", new Link(any, address), "echo", "x".getBytes(StandardCharsets.UTF_8))) {
                reply.readAllBytes();
            }
        }
    }

    private static void exchangeCommands(Path socket) throws Exception {
        Map<String, Object> node = new HashMap<>(
                Map.of("name", "a", "kind", "candidate", "role", "leader", "reachable", true, "hot", true, "epoch", 1));
        node.put("degradations", List.of());
        Map<String, Object> statusJson = Map.of(
                "node",
                "a",
                "leader",
                "a",
                "epoch",
                1,
                "leaseRemainingMillis",
                1,
                "nodes",
                List.of(node),
                "problems",
                List.of());
        Status status = RecordJson.read(Status.class, statusJson);
        var operations = new OperationTable().add(Api.STATUS, (_, _) -> status);
        try (ControlServer _ = new ControlServer(socket, operations, TIMEOUT)) {
            StatusText.render(new ControlClient(socket, TIMEOUT).request(Api.STATUS, Api.EMPTY));
        }
    }
}
