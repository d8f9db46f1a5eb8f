package org.mfsha.agent.transport;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.security.Rejection;

/**
 * What the datagram transport went through since its start. A snapshot.
 *
 * @param sent datagrams handed to the kernel
 * @param sendFailures datagrams that could not be sent
 * @param received messages delivered
 * @param rejected datagrams dropped, by reason
 * @param strangers who is not heeded and should be looked at; at most 64 addresses
 * @param closedBecause why a socket is missing now; empty while all are there
 */
public record TransportHealth(
        long sent,
        long sendFailures,
        long received,
        Map<Rejection, Long> rejected,
        List<Stranger> strangers,
        Optional<String> closedBecause) {
    public TransportHealth {
        rejected = Map.copyOf(rejected);
        strangers = List.copyOf(strangers);
    }
}
