package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.DiskProbe;
import org.mfsha.agent.cluster.Views;
import org.mfsha.core.NodeKind;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeSocket;
import org.mfsha.linux.ServiceManager;
import org.mfsha.node.status.Role;
import org.mfsha.node.testing.Await;

/** Tests the notifications to systemd, with a real socket in place of the service manager. */
final class SystemdNotifierTest {
    private static final String THREE_MICROSECONDS = "3";
    private static final String ONE_HOUR = "3600000000";
    private static final String TEN_SECONDS = "10000000";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    private final CountDownLatch stopped = new CountDownLatch(1);
    private NativeSocket manager;

    @BeforeEach
    void listen() throws LinuxException {
        byte[] path = (directory + "/notify\0").getBytes(StandardCharsets.UTF_8);
        manager = NativeSocket.open(1, 2, 0);
        manager.bind(ByteBuffer.allocate(2 + path.length)
                .order(ByteOrder.nativeOrder())
                .putShort((short) 1)
                .put(path)
                .array());
    }

    @AfterEach
    void close() throws LinuxException {
        stopped.countDown();
        manager.close();
    }

    private SystemdNotifier notifierWithWatchdogTimeout(String micros) throws LinuxException {
        Map<String, String> environment = Map.of("NOTIFY_SOCKET", directory + "/notify", "WATCHDOG_USEC", micros);
        return new SystemdNotifier(
                ServiceManager.fromEnvironment(environment), view -> Role.of(view, NodeKind.CANDIDATE, false));
    }

    private Optional<String> received() throws LinuxException {
        return manager.receive(Duration.ZERO).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    @Test
    void sendsReadyOnlyAfterStartupCompletes() throws Exception {
        SystemdNotifier notifier = notifierWithWatchdogTimeout(ONE_HOUR);
        notifier.observe(Views.following("m1"));
        assertThat(received()).isEmpty();

        notifier.markStarted();
        notifier.observe(Views.following("m1"));
        assertThat(received()).contains("READY=1\nWATCHDOG=1\nSTATUS=standby; m1 is the leader in epoch 1");
    }

    @Test
    void sendsWatchdogPingOnlyAfterThirdOfTimeout() throws Exception {
        SystemdNotifier shortTimeout = notifierWithWatchdogTimeout(THREE_MICROSECONDS);
        SystemdNotifier longTimeout = notifierWithWatchdogTimeout(ONE_HOUR);
        for (SystemdNotifier notifier : new SystemdNotifier[] {shortTimeout, longTimeout}) {
            notifier.markStarted();
            notifier.observe(Views.idle(Views.HOT));
            assertThat(received()).isPresent();
        }

        longTimeout.observe(Views.idle(Views.HOT));
        assertThat(received()).isEmpty();
        shortTimeout.observe(Views.idle(Views.HOT));
        assertThat(received()).get().asString().contains("WATCHDOG=1");
    }

    @Test
    void sendsStatusChangeImmediately() throws Exception {
        SystemdNotifier notifier = notifierWithWatchdogTimeout(ONE_HOUR);
        notifier.markStarted();
        notifier.observe(Views.idle(Views.HOT));
        assertThat(received()).get().asString().endsWith("STATUS=standby; no leader");

        notifier.observe(Views.following("m1"));
        assertThat(received()).get().asString().endsWith("STATUS=standby; m1 is the leader in epoch 1");
    }

    /** Starts the thread that stands in for a core thread which handles no events. */
    private Thread watchStalledCore(String timeoutMicros) throws IOException {
        SystemdNotifier notifier = notifierWithWatchdogTimeout(timeoutMicros);
        var disk = new DiskProbe(directory.resolve("probe"));
        return Thread.ofPlatform().daemon().start(() -> notifier.keepAliveWhileDiskIsBlocked(disk, stopped));
    }

    @Test
    void keepsStalledCoreAliveWhileTheDiskIsBlocked() throws Exception {
        Path spare = Files.createFile(directory.resolve("probe.spare"));
        Process holder = FileLease.hold(spare);
        try {
            assertThat(holder.inputReader().readLine()).isEqualTo("held");
            Thread watcher = watchStalledCore("100000");
            for (int keepAlives = 0; keepAlives < 3; keepAlives++) {
                assertThat(manager.receive(TIMEOUT).map(bytes -> new String(bytes, StandardCharsets.UTF_8)))
                        .contains("WATCHDOG=1");
            }
            stopped.countDown();
            assertThat(watcher.join(TIMEOUT)).isTrue();
        } finally {
            holder.destroy();
        }
        Await.until("the end of the write", () -> Files.exists(directory.resolve("probe")) && Files.exists(spare));
    }

    @Test
    void letsWatchdogKillStalledCoreIfTheDiskResponds() throws Exception {
        Thread watcher = watchStalledCore(TEN_SECONDS);
        Await.until("a test write", () -> Files.exists(directory.resolve("probe")));
        stopped.countDown();

        assertThat(watcher.join(TIMEOUT)).isTrue();
        assertThat(received()).isEmpty();
    }

    /**
     * If systemd killed the agent while it reads a long changelog at startup, every later start would fail the same
     * way.
     */
    @Test
    void systemdUnitHasNoStartTimeout() throws Exception {
        assertThat(Path.of(System.getProperty("mfsha.root"), "packaging/systemd/mfsha.service"))
                .content()
                .containsPattern("(?m)^TimeoutStartSec=infinity$");
    }

    @Test
    void sendsStoppingOnShutdown() throws Exception {
        notifierWithWatchdogTimeout(ONE_HOUR).notifyStopping();
        assertThat(received()).contains("STOPPING=1");
    }
}
