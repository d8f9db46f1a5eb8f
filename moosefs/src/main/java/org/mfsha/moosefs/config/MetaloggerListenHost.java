package org.mfsha.moosefs.config;

import java.net.Inet4Address;

/**
 * The address on which mfsmaster listens for metaloggers. mfsmaster sends all metadata to any peer that connects there
 * (matomlserv.c, 3.0.117). The standbys and the leader's own agent connect to the address of the leader's host.
 *
 * @param configured the value of {@code MATOML_LISTEN_HOST} that the operator configured
 * @param localAddress the address at which the other candidates reach this host
 */
public record MetaloggerListenHost(String configured, Inet4Address localAddress) {
    private static final String WILDCARD = "*";

    /** Reads the listen address from a configuration. */
    public static MetaloggerListenHost of(MasterConfigFile file, Inet4Address localAddress) {
        return new MetaloggerListenHost(
                file.value(MasterConfigFile.METALOGGERS_HOST).orElse(WILDCARD), localAddress);
    }

    /**
     * Returns the configured value if standbys can replicate through it, and otherwise this host's address, which they
     * require.
     */
    public String effective() {
        return isWildcard() ? WILDCARD : localAddress.getHostAddress();
    }

    /** Returns whether standbys can replicate through the configured address. */
    public boolean allowsReplication() {
        return isWildcard() || configured.equals(effective());
    }

    /** Returns whether mfsmaster is configured to listen on all addresses of the host. */
    public boolean isWildcard() {
        return configured.startsWith(WILDCARD);
    }
}
