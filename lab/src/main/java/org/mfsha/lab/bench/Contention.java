package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Writes one chunk from two mounts and takes snapshots of its file, to show whether these requests delay the mounts' other
 * operations. The loops run in the clients' namespaces, so removing the lab kills them. Not thread-safe.
 */
final class Contention {
    /** Longer than a chunk lock that a reset connection leaves behind (LOCKTIMEOUT, 120 s, chunks.c, 4.59.2). */
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(3);

    private static final String SUCCESS = "ok";
    private static final String WRITE = "dd if=/dev/zero of=shared bs=4k count=1 conv=notrunc,fsync status=none";

    private record Loop(String name, long pid, Path log) {}

    private final Lab lab;
    private final Path state;
    private final List<Loop> loops = new ArrayList<>();

    /** Starts the loops in a new directory. */
    Contention(Lab lab) throws IOException, InterruptedException {
        this.lab = lab;
        this.state = Files.createTempDirectory(lab.spec().directory(), "contention");
        Path directory = Files.createDirectory(lab.mount("client1").resolve(state.getFileName()));
        Files.writeString(directory.resolve("shared"), "data");
        start("writes_client1", "client1", WRITE);
        start("writes_client2", "client2", WRITE + " seek=1");
        start("snapshots", "client1", "mfsmakesnapshot -o shared copy");
    }

    private void start(String name, String client, String command) throws IOException {
        Host host = lab.host(client);
        Path log = state.resolve(name);
        String script = "cd \"$0\" && until [ -e \"$1\" ]; do " + command + " && echo " + SUCCESS + "; sleep 0.1; done";
        String directory = host.mountPoint().resolve(state.getFileName()).toString();
        List<String> shell =
                List.of("sh", "-c", script, directory, state.resolve("stop").toString());
        loops.add(new Loop(name, Commands.start(host.namespace().inside(shell), log), log));
    }

    /** Stops the loops, and returns each one's number of successful commands and its distinct error messages. */
    Map<String, Object> stop() throws IOException, InterruptedException, TimeoutException {
        Files.createFile(state.resolve("stop"));
        Map<String, Object> result = new LinkedHashMap<>();
        for (Loop loop : loops) {
            Await.until(
                    "exit of the loop " + loop.name(),
                    STOP_TIMEOUT,
                    () -> HostProcess.read(loop.pid()).isEmpty());
            List<String> lines = Files.readAllLines(loop.log());
            result.put(loop.name(), lines.stream().filter(SUCCESS::equals).count());
            result.put(
                    loop.name() + "_errors",
                    lines.stream()
                            .filter(line -> !line.equals(SUCCESS))
                            .distinct()
                            .toList());
        }
        return result;
    }
}
