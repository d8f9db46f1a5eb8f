package org.mfsha.agent.vip;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.node.workers.Workers;

/** Implements {@link Announcements}: selects the connections that the {@link Announcer} tickles. Thread-safe. */
final class HostAnnouncements implements Announcements {
    private static final Logger LOG = System.getLogger(HostAnnouncements.class.getName());

    /** The discard port (RFC 863). Normally nothing listens on it, and a stray ACK would be harmless anyway. */
    static final int DISCARD_PORT = 9;

    private final Announcer announcer;
    private final HostConnections established;
    private final HostFirewall firewall;

    HostAnnouncements(Announcer announcer, HostConnections established, HostFirewall firewall) {
        this.announcer = announcer;
        this.established = established;
        this.firewall = firewall;
    }

    @Override
    public void announce() {
        announcer.announce(liveConnections());
    }

    @Override
    public void announceAgain() {
        try {
            if (announcer.isAnnouncing()) {
                announcer.announceAgain(withoutOrphans(established.recentlyEstablished()));
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not announce the virtual IP again: {0}", e.getMessage());
        }
    }

    private Set<ClientConnection> withoutOrphans(List<ClientConnection> connections) {
        var live = new HashSet<>(connections);
        firewall.orphaned().forEach(live::remove);
        return live;
    }

    private Set<ClientConnection> liveConnections() {
        try {
            return withoutOrphans(established.scan());
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not list the connections to the virtual IP", e);
            return Set.of();
        }
    }

    @Override
    public void stopAnnouncing() {
        CountDownLatch cancelled = announcer.stop();
        Workers.startVirtual("hurry-local-mounts", () -> announcer.hurryLocalMountsAfterTakeover(cancelled));
        List<ClientConnection> connections = firewall.hosted();
        if (!connections.isEmpty()) {
            Workers.startVirtual("reset-hosted", () -> resetHosted(connections, cancelled));
        }
    }

    private void resetHosted(List<ClientConnection> connections, CountDownLatch cancelled) throws InterruptedException {
        try {
            announcer.tickleAfterRelease(connections, cancelled);
            firewall.removeHostedRules(cancelled);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not reset the connections of containers on this host", e);
        }
    }

    @Override
    public void warmUp() throws IOException {
        InetSocketAddress discard = new InetSocketAddress(InetAddress.getLoopbackAddress(), DISCARD_PORT);
        TcpTickle.send(discard, discard);
        var _ = liveConnections();
    }

    @Override
    public boolean defend() throws IOException {
        return announcer.defend();
    }

    /** Stops the announcements before the firewall is closed. */
    void close() {
        announcer.stop();
        List<ClientConnection> hosted = firewall.hosted();
        if (!hosted.isEmpty()) {
            announcer.tickle(hosted); // Last chance: the rule that resets these connections is about to be deleted.
        }
    }
}
