package org.mfsha.agent.config;

import java.net.InetAddress;

/**
 * The listen address of the agent's HTTP server, which provides the status page, health checks and metrics.
 *
 * @param address an address of this host, or 0.0.0.0 for all addresses including the virtual IP
 * @param port 1 to 65535, or 0 to disable the server
 */
public record HttpConfig(InetAddress address, int port) {
    /** Returns whether the HTTP server is enabled. */
    public boolean isEnabled() {
        return port != 0;
    }
}
