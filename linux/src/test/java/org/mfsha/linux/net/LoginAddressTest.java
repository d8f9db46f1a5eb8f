package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@link SocketOwners#loginAddress}. */
final class LoginAddressTest {
    private static final Inet4Address SERVER = Inet4Address.ofLiteral("127.0.0.102");
    private static final Inet4Address CLIENT = Inet4Address.ofLiteral("127.0.0.103");

    @Test
    void findsOnlyTheConnectionThatAnAncestorHasAccepted() throws Exception {
        Process child = new ProcessBuilder("cat").start();
        try (var sshd = new ServerSocket(0);
                var _ = new Socket(SERVER, sshd.getLocalPort(), CLIENT, 0);
                var _ = sshd.accept()) {
            assertThat(SocketOwners.loginAddress(child.toHandle(), List.of(SERVER)))
                    .contains(SERVER);
            assertThat(SocketOwners.loginAddress(child.toHandle(), List.of(CLIENT)))
                    .isEmpty();
            assertThat(SocketOwners.loginAddress(
                            ProcessHandle.current().parent().orElseThrow(), List.of(SERVER)))
                    .isEmpty();
        } finally {
            child.destroyForcibly();
        }
    }
}
