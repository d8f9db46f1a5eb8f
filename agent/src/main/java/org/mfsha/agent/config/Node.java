package org.mfsha.agent.config;

import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * One member of the cluster. Immutable.
 *
 * @param name unique in the cluster: a letter or digit, then letters, digits, {@code . _ -}; at most 32 characters
 * @param addresses where its agent listens; a candidate has an IPv4 address among them
 * @param kind whether it may ever serve
 */
public record Node(String name, Addresses addresses, NodeKind kind) {
    /** @throws IllegalArgumentException for a candidate without an IPv4 address */
    public Node {
        if (kind == NodeKind.CANDIDATE && addresses.ipv4().isEmpty()) {
            throw new IllegalArgumentException(
                    "a candidate needs an IPv4 address, too, because mfsmaster knows no others");
        }
    }

    /** Where a candidate's mfsmaster serves metaloggers in any case. Not for a witness, which may have no such address. */
    public Inet4Address masterAddress() {
        return addresses.ipv4().getFirst();
    }

    /** Whether this is one of its addresses. */
    public boolean isAt(InetAddress address) {
        return addresses.all().contains(address);
    }

    @Override
    public String toString() {
        return name + "@" + addresses;
    }
}
