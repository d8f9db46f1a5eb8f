package org.mfsha.agent.vip;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.VirtualIpConfig;

/**
 * The parts that manage a candidate's virtual IPs. Only the code that moves or monitors the address as a whole takes
 * this record; all other code takes the parts that it uses. Thread-safe.
 *
 * <p>With several virtual IPs, all of them are announced and filtered together. Methods that concern one address use
 * the first.
 *
 * @param cleanup run by {@link #close}
 */
public record VirtualIp(
        MasterEndpoint endpoint,
        MasterListeners listeners,
        MasterConnections connections,
        MasterFirewall firewall,
        Announcements announcements,
        VirtualIpLinks links,
        StandbyPorts standbyPorts,
        SourceAddress sourceAddress,
        Closeable cleanup)
        implements AutoCloseable {
    /** Opens the virtual IP of a host; see {@link #open}. Tests replace it, to run several agents on one host. */
    public interface Opener {
        VirtualIp open(List<VirtualIpConfig> configs, MasterPorts ports, KnownConnections known) throws IOException;
    }

    /**
     * Creates an empty nftables table for the virtual IP. No traffic is blocked yet.
     *
     * @param ports the ports of this host's mfsmaster, which are fixed while the agent runs
     */
    public static VirtualIp open(List<VirtualIpConfig> configs, MasterPorts ports, KnownConnections knownConnections)
            throws IOException {
        return HostVirtualIp.open(configs, ports, knownConnections);
    }

    /** Stops the announcements and deletes the nftables table. */
    @Override
    public void close() throws IOException {
        cleanup.close();
    }
}
