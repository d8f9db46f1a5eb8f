package org.mfsha.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Manages the network of a lab: a bridge in a separate namespace, with one port per host. Each port has the name of its
 * host.
 */
final class LabNetwork {
    static final String VIRTUAL_IP = "10.77.0.100";
    static final String PREFIX_LENGTH = "/24";
    static final String INTERFACE = "eth0";
    static final String BRIDGE = "br0";

    /** The addresses of the {@link EmulatedMounts}. */
    static final String EMULATED_NETWORK = "10.200.0.0/16";

    private static final String EMULATED_ROUTER = "10.77.0.254";
    private static final String EMULATED_PORT = "emulated";

    private final NetworkNamespace emulated;
    private final NetworkNamespace network;

    LabNetwork(String lab) {
        this.network = LabNames.network(lab);
        this.emulated = LabNames.namespace(lab, EMULATED_PORT);
    }

    void create() throws IOException, InterruptedException {
        network.create();
        // A real switch bypasses netfilter, but a bridge calls it on machines that run containers (br_netfilter). That
        // costs 7 % of a busy leader's CPU time.
        Commands.run(network.inside(List.of(
                "sh",
                "-c",
                "for call in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $call ] || echo 0 >$call; done")));
        network.ip("link", "add", BRIDGE, "type", "bridge", "stp_state", "0", "forward_delay", "0");
        network.ip("link", "set", BRIDGE, "up");
    }

    void attachNew(Host host) throws IOException, InterruptedException {
        attach(host.namespace(), host.name(), host.address());
    }

    /** Creates the namespace that has all addresses of {@link #EMULATED_NETWORK}, and the masters' routes to it. */
    NetworkNamespace attachEmulatedMounts(List<Host> masters) throws IOException, InterruptedException {
        attach(emulated, EMULATED_PORT, EMULATED_ROUTER);
        emulated.ip("route", "add", "local", EMULATED_NETWORK, "dev", "lo");
        for (Host master : masters) {
            routeEmulatedMounts(master);
        }
        return emulated;
    }

    NetworkNamespace emulated() {
        return emulated;
    }

    static InetAddress emulatedAddress(int number) {
        return InetAddress.ofLiteral("10.200." + number / 256 + "." + number % 256);
    }

    private static void routeEmulatedMounts(Host host) throws IOException, InterruptedException {
        host.namespace().ip("route", "replace", EMULATED_NETWORK, "via", EMULATED_ROUTER);
    }

    private void attach(NetworkNamespace namespace, String port, String address)
            throws IOException, InterruptedException {
        namespace.create();
        network.ip("link", "add", port, "type", "veth", "peer", "name", INTERFACE, "netns", namespace.name());
        network.ip("link", "set", port, "master", BRIDGE, "up");
        namespace.ip("addr", "add", address + PREFIX_LENGTH, "dev", INTERFACE);
        namespace.ip("link", "set", INTERFACE, "up");
    }

    /** Returns the names of the hosts whose ports are attached to the bridge. */
    Set<String> attached() throws IOException, InterruptedException {
        // Each line begins with PORT@PEER.
        return network.ip("-brief", "link", "show", "master", BRIDGE)
                .lines()
                .map(line -> line.split("@", 2)[0].replace(Link.DELAYED_PORT, ""))
                .collect(Collectors.toSet());
    }

    /** Resets a host's addresses and firewall rules to their state after a boot. */
    void resetRuntimeState(Host host) throws IOException, InterruptedException {
        host.namespace().ip("addr", "flush", "dev", INTERFACE);
        host.namespace().ip("addr", "flush", "dev", "lo", "scope", "global");
        host.namespace().ip("addr", "add", host.address() + PREFIX_LENGTH, "dev", INTERFACE);
        if (emulated.exists()) {
            routeEmulatedMounts(host);
        }
        Commands.tryRun(host.namespace().inside(List.of("nft", "flush", "ruleset")));
    }

    void addVirtualIp(Host host) throws IOException, InterruptedException {
        if (!hasVirtualIp(host)) {
            host.namespace().ip("addr", "add", VIRTUAL_IP + PREFIX_LENGTH, "dev", INTERFACE);
        }
    }

    boolean hasVirtualIp(Host host) throws IOException, InterruptedException {
        return host.namespace().ip("addr", "show", "dev", INTERFACE).contains(" " + VIRTUAL_IP + "/");
    }
}
