package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceManagerTest {
    @TempDir
    private Path directory;

    @Test
    void sendsNotificationToFileSystemSocket() throws Exception {
        String name = directory.resolve("notify").toString();
        assertThat(sendAndReceive(name, name + "\0", "READY=1\nSTATUS=grün")).isEqualTo("READY=1\nSTATUS=grün");
    }

    @Test
    void sendsNotificationToAbstractSocket() throws Exception {
        String name = "mfsha-test-" + ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
        assertThat(sendAndReceive("@" + name, "\0" + name, "WATCHDOG=1")).isEqualTo("WATCHDOG=1");
    }

    private static String sendAndReceive(String name, String path, String message) throws LinuxException {
        try (NativeSocket receiver = NativeSocket.open(1, 2, 0);
                ServiceManager manager = ServiceManager.fromEnvironment(Map.of("NOTIFY_SOCKET", name))
                        .orElseThrow()) {
            byte[] bytes = path.getBytes(StandardCharsets.UTF_8);
            receiver.bind(ByteBuffer.allocate(2 + bytes.length)
                    .order(ByteOrder.nativeOrder())
                    .putShort((short) 1)
                    .put(bytes)
                    .array());
            manager.send(message);
            return new String(receiver.receive(Duration.ofSeconds(5)).orElseThrow(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void sendFailsWhenSocketDoesNotExist() throws Exception {
        try (ServiceManager manager = ServiceManager.fromEnvironment(Map.of("NOTIFY_SOCKET", directory + "/absent"))
                .orElseThrow()) {
            assertThatThrownBy(() -> manager.send("READY=1")).hasMessageContaining("No such file");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "vsock:2:9999"})
    void findsNoServiceManagerWhenNotifySocketIsUnsetOrUnsupported(String name) throws Exception {
        assertThat(ServiceManager.fromEnvironment(Map.of())).isEmpty();
        assertThat(ServiceManager.fromEnvironment(Map.of("NOTIFY_SOCKET", name)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"30000000,,30000", "30000000,self,30000", "30000000,1,", "soon,,", ",,"})
    void usesWatchdogTimeoutOnlyIfValidAndIntendedForThisProcess(String micros, String pid, Long millis)
            throws Exception {
        var environment = new HashMap<>(Map.of("NOTIFY_SOCKET", "@absent"));
        if (micros != null) {
            environment.put("WATCHDOG_USEC", micros);
        }
        if (pid != null) {
            environment.put(
                    "WATCHDOG_PID",
                    pid.replace("self", Long.toString(ProcessHandle.current().pid())));
        }
        try (ServiceManager manager =
                ServiceManager.fromEnvironment(environment).orElseThrow()) {
            assertThat(manager.watchdogTimeout().map(Duration::toMillis).orElse(null))
                    .isEqualTo(millis);
        }
    }
}
