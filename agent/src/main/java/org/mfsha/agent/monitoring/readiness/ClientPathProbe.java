package org.mfsha.agent.monitoring.readiness;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.mfsha.agent.network.requests.ReplyWriter;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.vip.StandbyPorts;
import org.mfsha.linux.net.FirewallProbe;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Tests whether a standby's client and chunkserver ports are reachable, and whether full-sized packets pass in both
 * directions.
 *
 * <p>A standby's mfsmaster does not listen. So on the leader's request, the standby's agent briefly listens on the same
 * ports, at its own address in the client network, and echoes what the leader sends. The leader also sends it a SYN
 * for the virtual IP, and the standby replies whether its firewall has dropped that. Rules that depend on the clients'
 * addresses are not tested.
 */
public final class ClientPathProbe {
    private static final Logger LOG = System.getLogger(ClientPathProbe.class.getName());
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * Large enough for several segments even with jumbo frames, but smaller than the socket buffers, so that no write
     * blocks.
     */
    private static final int LARGE_BYTES = 20_000;

    private ClientPathProbe() {}

    /**
     * Runs the standby's side of the probe: listens, replies to the leader, and echoes one connection on each port.
     *
     * @throws IOException if a port is in use, or the leader does not connect
     */
    static void respond(
            StandbyPorts standbyPorts,
            InetAddress address,
            List<Integer> ports,
            Predicate<InetAddress> isNode,
            ReplyWriter<Requests.Empty> ready)
            throws IOException {
        List<ServerSocket> listeners = new ArrayList<>();
        try {
            for (int port : ports) {
                listeners.add(standbyPorts.listenForTest(new InetSocketAddress(address, port)));
            }
            ready.send(Requests.EMPTY);
            for (ServerSocket listener : listeners) {
                try (Socket socket = accept(listener, isNode)) {
                    socket.setSoTimeout((int) TIMEOUT.toMillis());
                    for (int size : List.of(1, LARGE_BYTES)) {
                        socket.getOutputStream().write(read(socket.getInputStream(), size));
                    }
                    socket.getOutputStream().write(standbyPorts.isFiltered(listener.getLocalPort()) ? 1 : 0);
                }
            }
        } finally {
            for (ServerSocket listener : listeners) {
                listener.close();
            }
        }
    }

    private static Socket accept(ServerSocket listener, Predicate<InetAddress> isNode) throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        listener.setSoTimeout((int) TIMEOUT.toMillis());
        while (System.nanoTime() - deadline < 0) {
            Socket socket = listener.accept();
            if (isNode.test(socket.getInetAddress())) {
                return socket;
            }
            socket.close();
        }
        throw new IOException("the leader did not connect to port " + listener.getLocalPort());
    }

    /**
     * Runs the leader's side of the probe, after the standby's signal. Returns a problem of the standby, whose name the
     * caller inserts as the subject; empty if all ports work.
     */
    static Optional<Problem> probe(
            InetAddress virtualIp, Optional<Inet4Address> source, InetAddress address, List<Integer> ports) {
        return ports.stream()
                .flatMap(port -> probe(virtualIp, source, new InetSocketAddress(address, port)).stream())
                .findFirst();
    }

    private static Optional<Problem> probe(
            InetAddress virtualIp, Optional<Inet4Address> source, InetSocketAddress target) {
        String name = target.getAddress().getHostAddress() + ":" + target.getPort();
        boolean smallPacketsPass = false;
        try (var socket = new Socket()) {
            if (source
                    .isPresent()) { // The default may be the virtual IP, which the standby's firewall does not expect.
                socket.bind(new InetSocketAddress(source.get(), 0));
            }
            socket.connect(target, (int) TIMEOUT.toMillis());
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            exchange(socket, 1);
            smallPacketsPass = true;
            sendFilterTest(socket, virtualIp);
            exchange(socket, LARGE_BYTES);
            return read(socket.getInputStream(), 1)[0] == 0
                    ? Optional.empty()
                    : Optional.of(ProblemId.CLIENT_PATH.local(
                            "its firewall admits port " + target.getPort()
                                    + " at its own address but not at the virtual IP,"
                                    + " so clients would hang",
                            "add the input rule `ip daddr " + virtualIp.getHostAddress() + " tcp dport "
                                    + target.getPort() + " accept`"));
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "probe of {0} failed: {1}", name, e);
            return Optional.of(
                    smallPacketsPass
                            ? ProblemId.CLIENT_PATH.local(
                                    "only small packets pass between the leader and " + name
                                            + ", so clients would hang",
                                    "set the same MTU on both hosts and their switch ports")
                            : ProblemId.CLIENT_PATH.local(
                                    "the leader cannot connect to " + name + " (" + Failures.message(e)
                                            + "), and clients probably could not either",
                                    "run `nft list ruleset` on that node, and open the port in the firewall for"
                                            + " clients and for the other candidates"));
        }
    }

    private static void sendFilterTest(Socket standby, InetAddress virtualIp) {
        try {
            FirewallProbe.send(
                    standby.getLocalAddress(),
                    standby.getInetAddress(),
                    new InetSocketAddress(virtualIp, standby.getPort()));
        } catch (IOException e) {
            // This host's own firewall may forbid it, which is no fault of the standby.
            LOG.log(Level.DEBUG, "could not send a test segment for the virtual IP: {0}", e.getMessage());
        }
    }

    private static void exchange(Socket socket, int size) throws IOException {
        socket.getOutputStream().write(new byte[size]);
        read(socket.getInputStream(), size);
    }

    private static byte[] read(InputStream in, int size) throws IOException {
        byte[] bytes = new byte[size];
        new DataInputStream(in).readFully(bytes);
        return bytes;
    }
}
