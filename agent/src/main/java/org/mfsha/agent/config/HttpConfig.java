package org.mfsha.agent.config;

import java.net.InetAddress;

/**
 * Where the agent tells its state over HTTP.
 *
 * @param address one of this host's, or 0.0.0.0: all of them, the shared one included
 * @param port 1 to 65535; 0: nowhere
 */
public record HttpConfig(InetAddress address, int port) {
    /** Whether anything is told. */
    public boolean isOn() {
        return port != 0;
    }
}
