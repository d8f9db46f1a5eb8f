package org.mfsha.agent.runtime;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.vip.Announcements;
import org.mfsha.agent.vip.MasterConnections;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.agent.vip.MasterFirewall;
import org.mfsha.agent.vip.MasterListeners;
import org.mfsha.agent.vip.SourceAddress;
import org.mfsha.agent.vip.StandbyPorts;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.agent.vip.VirtualIpLinks;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.config.VirtualIpConfig;

/** A virtual IP that only records the calls. It does not provide the recovery proxy. Thread-safe. */
final class FakeVirtualIp
        implements MasterListeners, MasterConnections, MasterFirewall, Announcements, VirtualIpLinks, StandbyPorts {
    /** Whether an mfsmaster on another host listens at the virtual IP. */
    volatile boolean acceptsClients;

    volatile Optional<String> portsInUse = Optional.empty();

    /** The hardware address of another host that has the virtual IP. */
    volatile Optional<String> claimant = Optional.of("02:00:00:00:00:07");

    volatile boolean listening;
    volatile boolean hasLink = true;
    volatile boolean canListConnections = true;
    volatile List<ClientConnection> established = List.of();

    private final CallLog calls;
    private final MasterEndpoint endpoint;

    FakeVirtualIp(CallLog calls, MasterPorts ports) {
        this(calls, new MasterEndpoint(Inet4Address.ofLiteral("127.0.0.1"), ports));
    }

    FakeVirtualIp(CallLog calls, MasterEndpoint endpoint) {
        this.calls = calls;
        this.endpoint = endpoint;
    }

    /** Returns a virtual IP whose parts are all implemented by this fake. */
    VirtualIp parts() {
        return new VirtualIp(
                endpoint,
                this,
                this,
                this,
                this,
                this,
                this,
                new SourceAddress(List.of(), endpoint),
                () -> calls.run("delete rules"));
    }

    @Override
    public boolean hasAddress(Inet4Address address) {
        return address.isLoopbackAddress();
    }

    @Override
    public Optional<String> linkProblem() {
        return hasLink ? Optional.empty() : Optional.of("the link is down");
    }

    @Override
    public Optional<String> secondaryLinkProblem() {
        return Optional.empty();
    }

    @Override
    public Optional<String> portsInUse() throws IOException {
        calls.run("check ports");
        return portsInUse;
    }

    @Override
    public boolean acceptsClients() {
        return acceptsClients;
    }

    @Override
    public boolean isListening(long pid) throws IOException {
        calls.run("check listener");
        return listening;
    }

    @Override
    public void announce() {
        calls.add("announce");
    }

    @Override
    public void stopAnnouncing() {
        calls.add("stop announcing");
    }

    @Override
    public List<ClientConnection> established() {
        return established;
    }

    @Override
    public void warmUp() {
        calls.add("warm up");
    }

    @Override
    public void applyNonBlockingRules() throws IOException {
        calls.run("apply non-blocking rules");
    }

    @Override
    public void prepareTakeover() throws IOException {
        calls.run("install rules");
    }

    @Override
    public void suppressResetsTo(List<ClientConnection> connections) throws IOException {
        calls.run("suppress resets");
    }

    @Override
    public void restoreRules() {}

    @Override
    public void releaseClientPort() {}

    @Override
    public void announceAgain() {}

    @Override
    public ServerSocket listenForTest(InetSocketAddress local) throws IOException {
        return new ServerSocket(local.getPort(), 1, local.getAddress());
    }

    @Override
    public boolean isOverloaded() {
        return false;
    }

    @Override
    public void muteClients() {}

    @Override
    public void revealClientCloses() {}

    @Override
    public void reserveClientPort() throws IOException {
        calls.run("reserve client port");
    }

    @Override
    public void blockClients() throws IOException {
        calls.run("block clients");
    }

    @Override
    public void blockClientsUntilTakeover(List<ClientConnection> orphaned) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<TcpConnections.Connection> chunkserverConnections() {
        return List.of();
    }

    @Override
    public void unblockClients() throws IOException {
        calls.run("unblock clients");
    }

    @Override
    public boolean freePorts() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Optional<String> probeOwner(VirtualIpConfig probed, Duration timeout) {
        return claimant;
    }

    @Override
    public Optional<String> nextClaim(Duration timeout) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean defend() {
        return false;
    }

    @Override
    public void allowMetaloggers(List<Subnet> sources) {}

    @Override
    public void restrictLocalUsers(int uid) {}

    @Override
    public boolean isFiltered(int port) {
        return false;
    }

    @Override
    public boolean servesOtherHosts(InetSocketAddress endpoint) throws IOException {
        if (!canListConnections) {
            throw new IOException("no list of connections");
        }
        return true;
    }
}
