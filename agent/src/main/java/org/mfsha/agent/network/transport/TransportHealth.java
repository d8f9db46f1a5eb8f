package org.mfsha.agent.network.transport;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.network.crypto.DropReason;

/**
 * A snapshot of the datagram transport's statistics since startup.
 *
 * @param sent the number of datagrams passed to the kernel
 * @param sendFailures the number of datagrams that could not be sent
 * @param received the number of messages delivered
 * @param rejected the number of dropped datagrams, by reason
 * @param rejectedPeers up to 64 rejected source addresses that an operator should investigate
 * @param socketError the reason why a socket is not open; empty while all sockets are open
 */
public record TransportHealth(
        long sent,
        long sendFailures,
        long received,
        Map<DropReason, Long> rejected,
        List<RejectedPeer> rejectedPeers,
        Optional<String> socketError) {
    public TransportHealth {
        rejected = Map.copyOf(rejected);
        rejectedPeers = List.copyOf(rejectedPeers);
    }
}
