package org.mfsha.cli.commands;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.mfsha.cli.text.StatusText;
import org.mfsha.linux.zstd.ZstdOutput;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.Daemon;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Status;
import picocli.CommandLine.Command;

/**
 * Performs the training run for the AOT cache. Runs the code paths of the agent and the commands, using only the
 * loopback interface and a temporary directory.
 */
@Command(name = "warm-up", hidden = true, description = "Run the main code paths once to train the AOT cache.")
final class WarmUpCommand implements Callable<Integer> {
    /** Long, because this command runs at normal priority, with cold caches, and often on a busy host. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Override
    public Integer call() throws Exception {
        Path scratch = Files.createTempDirectory("mfsha-warm-up");
        try {
            Path keyFile = scratch.resolve("key");
            KeyFile.create(keyFile, new SecureRandom());
            readConfig(scratch);
            exchangeCommands(scratch.resolve("control.sock"));
            new ZstdOutput(OutputStream.nullOutputStream()).close(); // Fails if the native library is missing.
            Daemon.installed().warmUp(keyFile);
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
