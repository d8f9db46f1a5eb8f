package org.mfsha.linux.net;

import java.io.IOException;
import java.time.Duration;
import org.mfsha.linux.NativeSocket;
import org.mfsha.linux.Resources;

/**
 * Detects that any program has changed the nftables ruleset of this host since the watch was opened, as
 * {@code nft monitor} does. Requires CAP_NET_ADMIN. Not thread-safe.
 */
public final class RulesetWatch implements AutoCloseable {
    /** The bit of NFNLGRP_NFTABLES in a mask of multicast groups (linux/netfilter/nfnetlink.h). */
    private static final int NFTABLES_GROUP = 1 << 6;

    private final NativeSocket socket;

    private RulesetWatch(NativeSocket socket) {
        this.socket = socket;
    }

    /** Starts to watch. The caller must close the watch. */
    public static RulesetWatch open() throws IOException {
        NativeSocket socket = NativeSocket.open(Netlink.AF_NETLINK, Netlink.SOCK_RAW, Netlink.NETFILTER);
        try {
            socket.bind(Netlink.address(NFTABLES_GROUP));
            return new RulesetWatch(socket);
        } catch (IOException e) {
            throw Resources.closeAfter(e, socket::close);
        }
    }

    /** Returns whether the ruleset has changed, or changes before the timeout. A signal can end the wait early. */
    public boolean awaitChange(Duration timeout) throws IOException {
        return socket.awaitReadable(timeout);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
