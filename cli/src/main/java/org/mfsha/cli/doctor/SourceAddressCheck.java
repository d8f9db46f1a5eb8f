package org.mfsha.cli.doctor;

import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.NotChecked;
import org.mfsha.node.config.Config;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Finds addresses from which {@code mfssupervisor} would connect to another candidate's metalogger port, but which the
 * firewall there refuses. Unlike the agent, that program cannot choose its source address.
 *
 * @param refused the source addresses that are neither a node's address nor listed in METALOGGERS
 */
record SourceAddressCheck(List<String> refused) implements Check {
    private static final String SUBJECT = "source addresses";

    static Check of(Config config) {
        List<InetAddress> sources = config.cluster().candidates().stream()
                .filter(node -> !node.equals(config.cluster().self()))
                .flatMap(node -> node.addresses().ipv4().stream())
                .flatMap(destination -> sourceFor(destination).stream())
                .toList();
        if (sources.isEmpty()) {
            return new NotChecked(SUBJECT, "there is no route to another candidate");
        }
        return new SourceAddressCheck(sources.stream()
                // A host that has a virtual IP is the leader, and does not replicate.
                .filter(source -> !config.virtualIpAddresses().contains(source) && !source.isLoopbackAddress())
                .filter(source -> config.metadataReaders().stream().noneMatch(subnet -> subnet.contains(source)))
                .map(InetAddress::getHostAddress)
                .distinct()
                .toList());
    }

    /** Connecting a UDP socket selects a route without sending anything (udp(7)). */
    private static Optional<InetAddress> sourceFor(Inet4Address destination) {
        try (var socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(destination, 9));
            return Optional.of(socket.getLocalAddress());
        } catch (SocketException _) {
            return Optional.empty(); // The agent reports unreachable nodes.
        }
    }

    @Override
    public String subject() {
        return SUBJECT;
    }

    @Override
    public List<Problem> findings() {
        return refused.stream()
                .map(source -> ProblemId.NOT_EXPORTED.local(
                        "mfssupervisor connects to another candidate from " + source
                                + ", which is not this node's address",
                        "the leader refuses its requests to save the metadata, so "
                                + "a verification has to use the hourly save",
                        "add " + source
                                + " to METALOGGERS in mfsha.cfg on every candidate, and run `mfsha reload` there"))
                .toList();
    }
}
