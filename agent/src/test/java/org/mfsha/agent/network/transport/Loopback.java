package org.mfsha.agent.network.transport;

import java.net.Inet4Address;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A random part of 127.0.0.0/8, for a test that must name a port before it is bound. With a port below the ephemeral
 * range, no other socket can take the address in the meantime.
 */
public final class Loopback {
    private final String prefix = "127." + ThreadLocalRandom.current().nextInt(1, 255) + "."
            + ThreadLocalRandom.current().nextInt(1, 255) + ".";

    /** Returns the address whose last byte is {@code number}. */
    public Inet4Address host(int number) {
        return Inet4Address.ofLiteral(prefix + number);
    }
}
