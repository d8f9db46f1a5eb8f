package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.VirtualIpConfig;

/** Implements {@link VirtualIpLinks} with the interfaces of this host. Thread-safe. */
final class HostLinks implements VirtualIpLinks {
    private final List<VirtualIpConfig> configs;
    /** The first virtual IP. */
    private final VirtualIpConfig config;

    private final MasterEndpoint endpoint;

    HostLinks(List<VirtualIpConfig> configs, MasterEndpoint endpoint) {
        this.configs = configs;
        this.config = configs.getFirst();
        this.endpoint = endpoint;
    }

    @Override
    public boolean hasAddress(Inet4Address address) {
        return Host.local().hasAddress(address);
    }

    @Override
    public Optional<String> linkProblem() throws IOException {
        return InterfaceAddresses.hasLink(config.interfaceName())
                ? Optional.empty()
                : Optional.of("interface " + config.interfaceName()
                        + " for the virtual IP has no link, so clients cannot reach it");
    }

    @Override
    public Optional<String> secondaryLinkProblem() throws IOException {
        for (VirtualIpConfig other : configs.subList(1, configs.size())) {
            if (other.interfaceName().equals(VirtualIpConfig.UNKNOWN_INTERFACE)) {
                return Optional.of("no interface was in the subnet of the virtual IP " + other.cidr()
                        + " when the agent started, so clients in that network "
                        + "cannot reach it: restore the interface and"
                        + " restart the agent, or set INTERFACE");
            }
            if (!InterfaceAddresses.hasLink(other.interfaceName())) {
                return Optional.of("interface " + other.interfaceName() + " for the virtual IP " + other.cidr()
                        + " is missing or has no link, so clients in that network cannot reach it");
            }
        }
        return Optional.empty();
    }

    @Override
    public boolean acceptsClients() {
        return MasterProbe.acceptsConnections(endpoint.clientEndpoint());
    }

    @Override
    public Optional<String> probeOwner(VirtualIpConfig probed, Duration timeout) throws IOException {
        if (probed.isRouted()) {
            return Optional.empty();
        }
        try (ArpSocket arp = ArpSocket.open(probed.interfaceName())) {
            return arp.probe(probed.address(), timeout).map(Object::toString);
        }
    }

    @Override
    public Optional<String> nextClaim(Duration timeout) throws IOException {
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            return arp.nextClaim(config.address(), timeout)
                    .map(claim -> claim.owner().toString());
        }
    }
}
