package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.LinuxException;

final class NetlinkTest {
    private static final short SOCK_DIAG_BY_FAMILY = 20;
    private static final int INET_DIAG_REQUEST_BYTES = 56;
    private static final byte AF_INET = 2;

    /** Reserved for experiments (RFC 3692). The kernel treats it like TCP on a host without the module tcp_diag. */
    private static final byte UNKNOWN_PROTOCOL = (byte) 253;

    @Test
    void dumpThatTheKernelEndsWithAnErrorFails() throws IOException {
        ByteBuffer request = Netlink.request(
                        Netlink.HEADER_BYTES + INET_DIAG_REQUEST_BYTES, SOCK_DIAG_BY_FAMILY, Netlink.REQUEST_DUMP)
                .put(AF_INET)
                .put(UNKNOWN_PROTOCOL);

        try (Netlink kernel = Netlink.open(Netlink.SOCK_DIAG)) {
            assertThatThrownBy(() -> kernel.dump(request)).isInstanceOf(LinuxException.class);
        }
    }
}
