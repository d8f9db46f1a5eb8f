package org.mfsha.linux;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Sends notifications to the service manager (systemd) that started this process; see sd_notify(3). Each notification
 * is one datagram with lines such as {@code READY=1}, sent to the Unix socket named by {@code NOTIFY_SOCKET}.
 * Thread-safe and non-blocking.
 */
public final class ServiceManager implements AutoCloseable {
    private static final int AF_UNIX = 1;
    private static final int SOCK_DGRAM = 2;

    private final NativeSocket socket;
    private final byte[] address;
    private final Optional<Duration> watchdogTimeout;

    private ServiceManager(NativeSocket socket, byte[] address, Optional<Duration> watchdogTimeout) {
        this.socket = socket;
        this.address = address;
        this.watchdogTimeout = watchdogTimeout;
    }

    /**
     * Opens a socket to the service manager named in the environment.
     *
     * @param environment the environment of this process
     * @return empty if no service manager expects notifications
     */
    public static Optional<ServiceManager> fromEnvironment(Map<String, String> environment) throws LinuxException {
        String name = environment.getOrDefault("NOTIFY_SOCKET", "");
        // The third address type, vsock, is only for the init process of a virtual machine and is not supported.
        if (!name.startsWith("/") && !name.startsWith("@")) {
            return Optional.empty();
        }
        return Optional.of(new ServiceManager(
                NativeSocket.open(AF_UNIX, SOCK_DGRAM, 0), address(name), watchdogTimeout(environment)));
    }

    /**
     * Builds a struct sockaddr_un (unix(7)). An abstract name, written with a leading at sign, starts with a NUL byte
     * instead of ending with one.
     */
    private static byte[] address(String name) {
        boolean isAbstract = name.startsWith("@");
        String path = isAbstract ? "\0" + name.substring(1) : name + "\0";
        byte[] bytes = path.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(2 + bytes.length)
                .order(ByteOrder.nativeOrder())
                .putShort((short) AF_UNIX)
                .put(bytes)
                .array();
    }

    /** Reads the watchdog timeout as described in sd_watchdog_enabled(3). */
    private static Optional<Duration> watchdogTimeout(Map<String, String> environment) {
        String self = Long.toString(ProcessHandle.current().pid());
        if (!environment.getOrDefault("WATCHDOG_PID", self).equals(self)) {
            return Optional.empty();
        }
        return Optional.ofNullable(environment.get("WATCHDOG_USEC"))
                .filter(micros -> micros.matches("[0-9]{1,15}"))
                .map(micros -> Duration.ofNanos(Long.parseLong(micros) * 1_000));
    }

    /**
     * Returns how long the service manager waits for the next {@code WATCHDOG=1} before it considers this process hung;
     * empty if the watchdog is disabled.
     */
    public Optional<Duration> watchdogTimeout() {
        return watchdogTimeout;
    }

    /**
     * Sends a notification.
     *
     * @param lines one or more {@code NAME=VALUE} lines, separated by newlines
     * @throws LinuxException if the service manager is not listening or its receive queue is full
     */
    public void send(String lines) throws LinuxException {
        socket.send(lines.getBytes(StandardCharsets.UTF_8), address);
    }

    @Override
    public void close() throws LinuxException {
        socket.close();
    }
}
