package org.mfsha.cli.doctor;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.linux.net.HostedNetworks;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the exports admit MooseFS mounts in this host's containers under both of their source addresses.
 * mfsmaster sees the host's address while another node is the leader, and the container's own address while this node
 * is the leader.
 *
 * @param file the exports file
 * @param entries its lines, without comments and with single spaces
 * @param hostAddresses the source addresses that masquerading may use
 */
record ContainerExportsCheck(Path file, List<String> entries, List<Inet4Address> hostAddresses, List<Mount> mounts)
        implements Check {
    /** A client in a container, with the container's network in CIDR notation. */
    record Mount(InetAddress address, String network) {}

    /** Collects the facts; empty if no container on this host is connected to the master's client port. */
    static Optional<Check> of(Config config, VirtualIpConfig virtualIp) throws IOException {
        var master = new InetSocketAddress(
                virtualIp.address(), config.master().ports().clients());
        List<Mount> mounts = mounts(
                HostedNetworks.read(config.virtualIps().stream()
                        .map(VirtualIpConfig::interfaceName)
                        .toList()),
                master);
        if (mounts.isEmpty()) {
            return Optional.empty();
        }
        List<Inet4Address> localAddresses = Stream.concat(
                        Stream.ofNullable(NetworkInterface.getByName(virtualIp.interfaceName()))
                                .flatMap(NetworkInterface::inetAddresses),
                        config.cluster().self().addresses().ipv4().stream())
                .filter(address -> !address.isLoopbackAddress() && !address.equals(virtualIp.address()))
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast)
                .toList();
        Path cfg = config.master().cfg();
        List<String> entries = SettingsFile.EXPORTS.significantLines(
                SettingsFile.EXPORTS.read(cfg).orElse(""));
        return Optional.of(new ContainerExportsCheck(SettingsFile.EXPORTS.path(cfg), entries, localAddresses, mounts));
    }

    /**
     * Reads the connections of each network namespace once. On a standby, the host's own namespace does not list them.
     */
    private static List<Mount> mounts(HostedNetworks networks, InetSocketAddress master) throws IOException {
        if (networks.subnets().isEmpty()) {
            return List.of();
        }
        List<Mount> mounts = new ArrayList<>();
        Set<Path> namespaces = new HashSet<>(Set.of(Files.readSymbolicLink(Path.of("/proc/self/ns/net"))));
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : processes) {
                for (InetAddress client : clients(process, namespaces, master)) {
                    networks.of(client).ifPresent(network -> mounts.add(new Mount(client, network.toString())));
                }
            }
        }
        return mounts.stream().distinct().toList();
    }

    private static List<InetAddress> clients(Path process, Set<Path> seenNamespaces, InetSocketAddress master) {
        try {
            if (!seenNamespaces.add(Files.readSymbolicLink(process.resolve("ns/net")))) {
                return List.of();
            }
            return TcpConnections.established(process, each -> each.remote().equals(master)).stream()
                    .map(connection -> connection.local().getAddress())
                    .toList();
        } catch (IOException _) {
            return List.of(); // The process has exited, or the caller is not root, which is reported separately.
        }
    }

    @Override
    public String subject() {
        return "mounts in containers";
    }

    @Override
    public List<Problem> findings() {
        return hostAddresses.stream()
                .filter(this::isAdmitted)
                .limit(1)
                .flatMap(this::refusedMounts)
                .toList();
    }

    private Stream<Problem> refusedMounts(Inet4Address host) {
        return mounts.stream()
                .filter(mount -> !isAdmitted(mount.address()))
                .map(mount -> ProblemId.NOT_EXPORTED.local(
                        file + " admits this host (" + host.getHostAddress() + ") but not the mount in its container "
                                + mount.address().getHostAddress(),
                        "while this node is the leader, the connection is not masqueraded and mfsmaster refuses it",
                        "copy the entries for this host with the address " + mount.network()
                                + " and run `mfsha apply`, or run the container in the host's network"));
    }

    private boolean isAdmitted(InetAddress client) {
        return ExportTable.parse(String.join("\n", entries)).hasEntryFor(client);
    }
}
