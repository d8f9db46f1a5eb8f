package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.network.requests.Requests.HostResponse;
import org.mfsha.agent.network.requests.Requests.ProbedHost;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.workers.Workers;

/** Tests whether the kernel of another host responds. Silence does not prove that the host is off. Thread-safe. */
public final class HostProbe {
    /** Longer than the interval between two heartbeats, so that a running agent is heard meanwhile. */
    static final Duration TIMEOUT = Duration.ofMillis(700);

    private HostProbe() {}

    /**
     * Sends a ping to each address, and connects to each port, all at once. Waits for up to {@link #TIMEOUT}.
     *
     * @throws IOException if an address is invalid, or the host refuses a thread
     */
    public static HostResponse probe(ProbedHost host) throws IOException, InterruptedException {
        BlockingQueue<String> responses = new LinkedBlockingQueue<>();
        for (String literal : host.addresses()) {
            InetAddress address = Addresses.parseLiteral(literal)
                    .orElseThrow(() -> new IOException("'" + literal + "' is not an IP address"));
            // A ping would block the carrier of a virtual thread.
            if (!Workers.startWhenPossible("ping", () -> ping(address).ifPresent(responses::add))) {
                throw new IOException("could not start a thread to ping " + literal);
            }
            for (int port : host.ports()) {
                Workers.startVirtual("probe-host", () -> connect(address, port).ifPresent(responses::add));
            }
        }
        return new HostResponse(Optional.ofNullable(responses.poll(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)));
    }

    private static Optional<String> ping(InetAddress address) {
        try {
            return address.isReachable((int) TIMEOUT.toMillis())
                    ? Optional.of(Addresses.format(address) + " responds to a ping")
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty(); // There is no route to the host.
        }
    }

    private static Optional<String> connect(InetAddress address, int port) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(address, port), (int) TIMEOUT.toMillis());
        } catch (ConnectException _) {
            // A refusal is a response too.
        } catch (IOException _) {
            return Optional.empty(); // The attempt has timed out, or there is no route to the host.
        }
        return Optional.of(Addresses.format(address) + " responds at TCP port " + port);
    }
}
