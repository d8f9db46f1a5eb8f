package org.mfsha.agent.vip;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.HostedNetworks;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.config.VirtualIpConfig;

/** Implements {@link MasterFirewall} with one nftables table. Thread-safe. */
final class HostFirewall implements MasterFirewall {
    private static final Logger LOG = System.getLogger(HostFirewall.class.getName());

    private final List<VirtualIpConfig> configs;
    private final Firewall firewall;
    private final ClientPort clientPort;
    private final HostConnections established;

    @GuardedBy("this")
    private RuleSelection selection = RuleSelection.INITIAL;

    /** The connections from hosted networks that the firewall resets once the virtual IP has left this host. */
    private volatile List<ClientConnection> hosted = List.of();

    /** The connections of an adopted mfsmaster. They stay established until the kernel has freed its memory. */
    private volatile List<ClientConnection> orphaned = List.of();

    HostFirewall(List<VirtualIpConfig> configs, Firewall firewall, ClientPort clientPort, HostConnections established) {
        this.configs = configs;
        this.firewall = firewall;
        this.clientPort = clientPort;
        this.established = established;
    }

    List<ClientConnection> hosted() {
        return hosted;
    }

    List<ClientConnection> orphaned() {
        return orphaned;
    }

    @Override
    public synchronized void applyNonBlockingRules() throws IOException {
        selection = RuleSelection.passive().withOtherAddressesRefused(mustRefuseOtherAddresses());
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void prepareTakeover() throws IOException {
        firewall.suppressResetsTo(Set.of());
        selection = readyToServe();
        firewall.apply(selection.rules());
    }

    private RuleSelection readyToServe() {
        return RuleSelection.readyToServe(mustRefuseOtherAddresses());
    }

    /** Not before the takeover, because the leader tests a standby's client port at the standby's own address. */
    private boolean mustRefuseOtherAddresses() {
        return hasSeveral() && clientPort.isReserved();
    }

    boolean hasSeveral() {
        return configs.size() > 1;
    }

    synchronized void refuseOtherAddresses() throws IOException {
        selection = selection.withOtherAddressesRefused(true);
        firewall.apply(selection.rules());
    }

    /** While the test's listener is open, no mfsmaster listens on all addresses. A takeover closes it first. */
    synchronized void admitOtherAddresses(ServerSocket listener) throws IOException {
        if (selection.refusesOtherAddresses() && !listener.isClosed()) {
            selection = selection.withOtherAddressesRefused(false);
            firewall.apply(selection.rules());
        }
    }

    @Override
    public synchronized void restrictLocalUsers(int uid) throws IOException {
        firewall.restrictLocalUsers(uid);
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void allowMetaloggers(List<Subnet> sources) throws IOException {
        firewall.allowMetaloggers(sources.stream().map(Subnet::toString).toList());
        if (selection.rules().contains(Firewall.Rule.RESTRICT_METALOGGERS)) {
            firewall.apply(selection.rules());
        }
    }

    @Override
    public synchronized void suppressResetsTo(List<ClientConnection> connections) throws IOException {
        firewall.suppressResetsTo(peers(connections));
        HostedNetworks networks = HostedNetworks.read(
                configs.stream().map(VirtualIpConfig::interfaceName).toList());
        setHosted(connections.stream()
                .filter(connection ->
                        networks.of(connection.client().getAddress()).isPresent())
                .toList());
        try {
            firewall.apply(selection.rules());
        } catch (IOException e) {
            if (!hosted.isEmpty()) { // A kernel without fib must still get all other rules.
                setHosted(List.of());
                applyAgain(e);
            }
            throw e;
        }
    }

    synchronized void removeHostedRules(CountDownLatch cancelled) throws IOException {
        if (cancelled.getCount() > 0) {
            setHosted(List.of());
            firewall.apply(selection.rules());
        }
    }

    private void setHosted(List<ClientConnection> connections) {
        hosted = connections;
        firewall.resetAfterRelease(peers(connections));
    }

    private static Set<InetSocketAddress> peers(List<ClientConnection> connections) {
        return connections.stream().map(ClientConnection::client).collect(Collectors.toSet());
    }

    @Override
    public synchronized void revealClientCloses() {
        try {
            firewall.revealClientCloses();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not update the firewall, so clients may reconnect late: {0}", e.getMessage());
        }
    }

    @Override
    public synchronized void restoreRules() throws IOException {
        if (!firewall.isInstalled()) {
            firewall.apply(selection.rules());
            LOG.log(Level.WARNING, "restored mfsha's nftables table after a flush of the ruleset or a failed update");
        }
    }

    @Override
    public synchronized void muteClients() throws IOException {
        firewall.mute(established.clients());
    }

    @GuardedBy("this")
    private void applyAgain(IOException original) {
        try {
            firewall.apply(selection.rules());
        } catch (IOException e) {
            original.addSuppressed(e);
        }
    }

    @Override
    public synchronized void blockClients() throws IOException {
        selection = selection.withBlocked(true);
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void blockClientsUntilTakeover(List<ClientConnection> connections) throws IOException {
        orphaned = connections;
        firewall.resetOrphaned(peers(orphaned));
        selection = readyToServe().withBlocked(true);
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void unblockClients() throws IOException {
        if (selection.blocked()) {
            RuleSelection unblocked = selection.withBlocked(false);
            firewall.apply(unblocked.rules());
            selection = unblocked; // Recorded only after a success, so that a retry applies the change again.
        }
    }

    /** Deletes the table. */
    synchronized void close() throws IOException {
        firewall.close();
    }
}
