package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Network;

/** Tests that {@link TcpTickle} resets a connection only if its server side is lost. */
class TcpTickleIT extends ConnectionFixture {
    @Test
    void tickleResetsIdleConnectionWhoseServerSideIsLost() throws Exception {
        destroyServerSideSilently();
        assertReceivesNothing(client);
        onServer(() -> {
            TcpTickle.send(new InetSocketAddress(virtualIp, PORT), peer());
            return true;
        });
        assertThat(clientReads()).isEqualTo("reset");
    }

    /**
     * Tries several connections, because it depends on the initial sequence numbers whether a plain ACK passes the
     * firewall.
     */
    @Test
    void ticklePassesFirewallThatDropsOutOfWindowSegments() throws Exception {
        Network.run(
                "ip",
                "netns",
                "exec",
                network.client(),
                "nft",
                "add table ip wall; add chain ip wall in { type filter hook input "
                        + "priority 0; }; add rule ip wall in ct state invalid drop");
        for (int attempt = 0; attempt < 6; attempt++) {
            client.close();
            accepted.close();
            openConnection();
            destroyServerSideSilently();
            onServer(() -> {
                TcpTickle.send(new InetSocketAddress(virtualIp, PORT), peer());
                return true;
            });
            assertThat(clientReads()).isEqualTo("reset");
        }
    }

    @Test
    void tickleDoesNotAffectLiveConnection() throws Exception {
        onServer(() -> {
            TcpTickle.send(new InetSocketAddress(virtualIp, PORT), peer());
            return true;
        });
        accepted.getOutputStream().write(7);
        assertThat(clientReads()).isEqualTo("7");
    }

    /** Destroys the server side of the connection without notifying the client, as in a host failure. */
    private void destroyServerSideSilently() throws Exception {
        for (String chain : List.of(
                "add table ip gone",
                "add chain ip gone o { type filter hook output priority -1; }",
                "add rule ip gone o tcp sport " + PORT + " drop")) {
            Network.run("ip", "netns", "exec", network.server(), "nft", chain);
        }
        abortServerSide();
        Network.run("ip", "netns", "exec", network.server(), "nft", "delete table ip gone");
    }
}
