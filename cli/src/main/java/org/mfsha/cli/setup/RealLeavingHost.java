package org.mfsha.cli.setup;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.Processes;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.control.Daemon;
import org.mfsha.node.installation.MasterProcess;

/** Implements {@link LeavingHost} with the programs and the kernel of this host. Not thread-safe. */
final class RealLeavingHost implements LeavingHost {
    private static final Duration COMMAND_TIMEOUT = Duration.ofHours(1);
    private static final Duration ARP_TIMEOUT = Duration.ofMillis(200);

    private final Path file;
    private final Config config;
    private List<TcpConnections.Connection> connections = List.of();

    /**
     * Creates the access to systemd and the network of this host for the node with the given configuration.
     *
     * @param file the absolute path that the configuration file had before the command renamed it
     */
    RealLeavingHost(Path file, Config config) {
        this.file = file;
        this.config = config;
    }

    @Override
    public boolean hasSystemd() {
        return Programs.hasSystemd(file);
    }

    @Override
    public boolean hasMasterUnit() {
        return hasSystemd() && config.master().cfg().equals(ConfigReader.DEFAULT_FILE.resolveSibling("mfsmaster.cfg"));
    }

    /** Unlike {@link Programs#run}, this shows mfsmaster's messages at once, and waits while it loads the metadata. */
    @Override
    public String run(String... command) throws IOException, InterruptedException {
        return Processes.run(Programs.builder(command).redirectError(ProcessBuilder.Redirect.INHERIT), COMMAND_TIMEOUT)
                .filter(Processes.Exited::succeeded)
                .orElseThrow(() -> new IOException(
                        "`" + String.join(" ", command) + "` failed: fix the cause, and run this command again"))
                .output();
    }

    @Override
    public boolean isMasterRunning() throws IOException {
        return MasterProcess.find(config.master().dataPath()).isPresent();
    }

    @Override
    public boolean isMasterListening() throws IOException {
        return !TcpConnections.listening(Set.of(config.master().ports().clients()))
                .isEmpty();
    }

    @Override
    public boolean isServedElsewhere() {
        VirtualIpConfig first = config.virtualIps().getFirst();
        return !Host.local().hasAddress(first.address())
                && MasterProbe.acceptsConnections(new InetSocketAddress(
                        first.address(), config.master().ports().clients()));
    }

    @Override
    public Optional<String> otherOwnerOfVirtualIp() throws IOException {
        VirtualIpConfig first = config.virtualIps().getFirst();
        try (ArpSocket arp = ArpSocket.open(first.interfaceName())) {
            return arp.probe(first.address(), ARP_TIMEOUT).map(Object::toString);
        }
    }

    @Override
    public void rememberConnections() throws IOException {
        connections = TcpConnections.established(
                config.virtualIpAddresses(), config.master().ports().all());
    }

    @Override
    public void cleanUpAfterAgent(boolean keepAddress) throws IOException, InterruptedException {
        Daemon.installed().cleanUp(config, keepAddress);
    }

    @Override
    public void announce() throws IOException {
        for (VirtualIpConfig virtualIp : config.virtualIps()) {
            if (!virtualIp.isRouted()) {
                try (ArpSocket arp = ArpSocket.open(virtualIp.interfaceName())) {
                    arp.announce(virtualIp.address());
                }
            }
        }
        for (TcpConnections.Connection connection : connections) {
            TcpTickle.send(connection.local(), connection.remote());
        }
    }
}
