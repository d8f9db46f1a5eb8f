package org.mfsha.node.status;

import java.net.Inet4Address;
import java.time.Instant;
import java.util.List;
import org.mfsha.core.history.Position;

/**
 * A host whose metalogger has received changes from a leader. Immutable.
 *
 * @param address the dotted IPv4 address from which it connects
 * @param ports the source ports of its latest connections, newest first
 * @param position the leader's position up to which the host has acknowledged everything that mfsmaster sent
 * @param updated when the position or the ports last changed; renewed hourly while the host is connected
 */
public record KnownMetalogger(String address, List<Integer> ports, Position position, Instant updated) {
    /** @throws IllegalArgumentException if the address or a port is invalid */
    public KnownMetalogger {
        var _ = Inet4Address.ofLiteral(address);
        ports = List.copyOf(ports);
        if (ports.stream().anyMatch(port -> port < 0 || port > Character.MAX_VALUE)) {
            throw new IllegalArgumentException("invalid ports " + ports);
        }
    }
}
