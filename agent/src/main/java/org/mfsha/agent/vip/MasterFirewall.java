package org.mfsha.agent.vip;

import java.io.IOException;
import java.util.List;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.net.Firewall;
import org.mfsha.node.config.Subnet;

/** Manages the nftables rules for mfsmaster's traffic at all virtual IPs. Thread-safe. */
public interface MasterFirewall {
    /**
     * Installs only {@link Firewall.Rule#SUPPRESS_CLOSE} and blocks no other traffic, because an unmanaged mfsmaster
     * may be serving at the virtual IP on this host.
     */
    void applyNonBlockingRules() throws IOException;

    /** Installs the rules that a serving master needs, ahead of a takeover. */
    void prepareTakeover() throws IOException;

    /**
     * Sets the connections to the local mfsmaster whose peers must not receive a TCP reset from this host's kernel if
     * mfsmaster dies.
     */
    void suppressResetsTo(List<ClientConnection> connections) throws IOException;

    /**
     * Sets the remote hosts that may connect to the metalogger port. The restriction applies from
     * {@link #prepareTakeover} on, so an unmanaged mfsmaster is not affected.
     */
    void allowMetaloggers(List<Subnet> sources) throws IOException;

    /**
     * Immediately denies local users, except for root and the given user, access to the metalogger port of any host.
     */
    void restrictLocalUsers(int uid) throws IOException;

    /**
     * Briefly lets clients notice that mfsmaster closes their connections, as it does when it reloads changed exports
     * (matoclserv.c, matoclserv_reload_sessions, 3.0.117 and 4.59.2). A failure is logged.
     */
    void revealClientCloses();

    /** Reinstalls the firewall rules if they are missing, after {@code nft flush ruleset} or a failed update. */
    void restoreRules() throws IOException;

    /** Discards all further messages from mfsmaster to its current clients; see {@link Firewall#mute}. */
    void muteClients() throws IOException;

    /**
     * Blocks incoming traffic from clients and chunkservers before a switchover; replies are still delivered. The rule
     * expires after {@link Firewall#BLOCK_TIMEOUT}.
     */
    void blockClients() throws IOException;

    /**
     * Blocks all clients during an adoption until the new mfsmaster is listening, so that their connections are not
     * refused. A client whose connection is refused sleeps for two seconds (mastercomm.c, 3.0.117).
     *
     * @param orphaned the connections of the killed mfsmaster; the next announcement resets them
     */
    void blockClientsUntilTakeover(List<ClientConnection> orphaned) throws IOException;

    /** Unblocks the clients after a switchover was cancelled or the new mfsmaster has started to listen. */
    void unblockClients() throws IOException;
}
