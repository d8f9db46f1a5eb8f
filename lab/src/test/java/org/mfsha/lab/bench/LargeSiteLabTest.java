package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.EmulatedMounts;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;

/** Tests takeovers with many mounts, and compares the emulation of those mounts with a real one. */
@RequiresLab
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class LargeSiteLabTest {
    private static final int MOUNTS = 2_000;
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int IGNORED_ATTEMPTS = 4;

    /** Reports the mount's statistics, times and open files. They depend on its use, or are sent once a minute. */
    private static final Set<Integer> NOT_EMULATED = Set.of(700, 701, 710);

    /**
     * One connection of a mount.
     *
     * @param types the types of its messages
     */
    private record Attempt(long openedAt, long closedAt, Set<Integer> types) {}

    @ParameterizedTest
    @EnumSource(LargeSiteTrial.Fault.class)
    void allMountsComeThroughATakeover(LargeSiteTrial.Fault fault) throws Exception {
        try (Lab lab = Lab.up(LargeSiteTrial.spec(Cluster.spec(), false))) {
            Map<String, Object> result = new LargeSiteTrial(fault, MOUNTS, EmulatedMounts.HOLDER_FILES, 5, 50).run(lab);

            System.out.println(fault + ": " + result);
            assertThat(lab.incidents()).isEmpty();
            assertThat(lab.leader().orElseThrow().problems())
                    .extracting(problem -> problem.id())
                    .doesNotContain("hosts-not-reconnected");
        }
    }

    /** The test takes the master's place. It ignores some registrations, accepts one, and then stays silent. */
    @Test
    void emulatedMountHasTheTimeoutsAndKeepAlivesOfARealOne() throws Exception {
        Map<String, List<Future<Attempt>>> attempts = new HashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                Lab lab = Lab.up(LargeSiteTrial.spec(Cluster.spec(), true));
                var _ = EmulatedMounts.start(lab, 2, 1)) {
            List<String> hosts = List.of(lab.host("client1").address(), "10.200.0.2");
            lab.host("m1").namespace().killAll();
            int port = lab.spec().ports().clients();
            try (ServerSocket master = lab.host("m1").namespace().call(() -> new ServerSocket(port))) {
                master.setSoTimeout(TIMEOUT_MILLIS);
                while (hosts.stream()
                        .anyMatch(host -> attempts.getOrDefault(host, List.of()).size() <= IGNORED_ATTEMPTS + 1)) {
                    Socket socket = master.accept();
                    List<Future<Attempt>> earlier =
                            attempts.computeIfAbsent(socket.getInetAddress().getHostAddress(), _ -> new ArrayList<>());
                    boolean accepts = earlier.size() == IGNORED_ATTEMPTS;
                    earlier.add(threads.submit(() -> observe(socket, accepts)));
                }
            }

            // Each kind of ignored attempt occurs twice, because a pause of this process can distort one observation.
            List<String> emulated = describe(attempts.get(hosts.getLast()));
            for (String host : hosts) {
                assertThat(describe(attempts.get(host)))
                        .as(host)
                        .contains("sends [400] for 1 s, and sleeps for 0 s", "sends [400] for 1 s, and sleeps for 2 s")
                        .endsWith(emulated.getLast());
            }
        }
    }

    private static Attempt observe(Socket socket, boolean accepts) throws IOException {
        long openedAt = System.nanoTime();
        Set<Integer> types = new TreeSet<>();
        try (socket) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            if (accepts) {
                socket.getOutputStream()
                        .write(ByteBuffer.allocate(9).putInt(401).putInt(1).array());
            }
            var in = new DataInputStream(socket.getInputStream());
            while (true) {
                types.add(in.readInt());
                in.skipNBytes(in.readInt());
            }
        } catch (EOFException _) {
            types.removeAll(NOT_EMULATED);
            return new Attempt(openedAt, System.nanoTime(), types);
        }
    }

    private static List<String> describe(List<Future<Attempt>> attempts) throws Exception {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i <= IGNORED_ATTEMPTS; i++) {
            Attempt attempt = attempts.get(i).get();
            lines.add("sends %s for %d s, and sleeps for %d s"
                    .formatted(
                            attempt.types,
                            Math.round((attempt.closedAt - attempt.openedAt) / 1e9),
                            Math.round((attempts.get(i + 1).get().openedAt - attempt.closedAt) / 1e9)));
        }
        return lines;
    }
}
