package org.mfsha.agent.standby.upkeep;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;

/**
 * Passes the list of the serving mfsmaster's connected sessions to a standby of MooseFS 3, which cannot derive it from
 * the changelog. The standby can take over without it.
 */
public final class SessionListPoller implements HotStandbyTask {
    private static final Logger LOG = System.getLogger(SessionListPoller.class.getName());
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

    private final Config config;

    public SessionListPoller(Config config) {
        this.config = config;
    }

    @Override
    public void run(Standby standby) {
        if (!standby.needsConnectedSessions()) {
            return;
        }
        var master = new InetSocketAddress(
                config.virtualIp().orElseThrow().address(),
                config.master().ports().clients());
        long seconds = Instant.now().getEpochSecond();
        try (var socket = new Socket()) {
            socket.setSoLinger(true, 0); // The next query needs the same port.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(ClientConnection.QUERY_PORT));
            socket.connect(master, (int) QUERY_TIMEOUT.toMillis());
            ClientList list = MasterProbe.over(socket, QUERY_TIMEOUT).clients();
            standby.onConnectedSessions(
                    list.clients().stream().map(ClientList.Client::session).collect(Collectors.toSet()), seconds);
            LOG.log(Level.DEBUG, "received the list of connected sessions from mfsmaster at {0}", master);
        } catch (IOException e) {
            // An unreachable master is reported as a problem. Without a list, a takeover renews every session.
            LOG.log(Level.DEBUG, "could not list the sessions of mfsmaster at {0}: {1}", master, e.getMessage());
        }
    }
}
