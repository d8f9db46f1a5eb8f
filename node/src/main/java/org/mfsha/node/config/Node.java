package org.mfsha.node.config;

import java.net.Inet4Address;
import java.net.InetAddress;
import org.mfsha.core.NodeKind;

/**
 * A configured member of the cluster. Immutable.
 *
 * @param name unique in the cluster and at most 32 characters long: a letter or digit, followed by letters, digits or
 *     {@code . _ -}
 * @param addresses the addresses on which the node's agent listens; any node but a witness has at least one IPv4
 *     address
 * @param kind whether the node is a candidate, a witness or a remote standby
 */
public record Node(String name, Addresses addresses, NodeKind kind) {
    /**
     * Validates the addresses.
     *
     * @throws IllegalArgumentException if the node runs mfsmaster and has no IPv4 address
     */
    public Node {
        if (kind.hasReplica() && addresses.ipv4().isEmpty()) {
            throw new IllegalArgumentException(
                    "a candidate must have an IPv4 address because mfsmaster does not support IPv6");
        }
    }

    /**
     * Returns the address on which this candidate's mfsmaster always accepts metalogger connections. Must not be called
     * for a witness, which may have no IPv4 address.
     */
    public Inet4Address masterAddress() {
        return addresses.ipv4().getFirst();
    }

    /** Returns whether the given address belongs to this node. */
    public boolean hasAddress(InetAddress address) {
        return addresses.all().contains(address);
    }

    @Override
    public String toString() {
        return name + "@" + addresses;
    }
}
