package org.mfsha.agent.config;

import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The complete, validated configuration of an agent. Immutable.
 *
 * @param cluster the membership and election mode
 * @param virtualIps the virtual IPs, with the primary one first; empty only on a witness
 * @param timing the election timeouts and intervals
 * @param master the mfsmaster settings; on a witness these paths need not exist
 * @param local mfsha's own paths and log level on this node
 * @param http the listen address of the HTTP server
 * @param archive the archive retention settings; unused on a witness
 * @param hooks the settings for the operator's hooks; unused on a witness
 * @param warnings settings that are valid but probably unintended; logged at startup
 * @param source the file and the values from which this configuration was read
 */
public record Config(
        ClusterConfig cluster,
        List<VirtualIpConfig> virtualIps,
        TimingConfig timing,
        MasterConfig master,
        LocalConfig local,
        HttpConfig http,
        ArchiveConfig archive,
        HooksConfig hooks,
        List<ConfigProblem> warnings,
        ConfigSource source) {
    public Config {
        virtualIps = List.copyOf(virtualIps);
        warnings = List.copyOf(warnings);
    }

    /** Returns the primary virtual IP, the only one that chunkservers and the agent itself use. */
    public Optional<VirtualIpConfig> virtualIp() {
        return virtualIps.stream().findFirst();
    }

    /** Returns the hosts that may read the metadata from the metalogger port: the nodes with a replica, and METALOGGERS. */
    public List<Subnet> metadataReaders() {
        return Stream.concat(
                        cluster.nodes().stream()
                                .filter(node -> node.kind().hasReplica())
                                .flatMap(node -> node.addresses().ipv4().stream())
                                .map(address -> new Subnet(address, Integer.SIZE)),
                        master.metaloggers().stream())
                .toList();
    }

    /** Returns the addresses of all virtual IPs. */
    public List<Inet4Address> virtualIpAddresses() {
        return virtualIps.stream().map(VirtualIpConfig::address).toList();
    }

    /** Returns a copy with a different cluster configuration and source. */
    public Config withCluster(ClusterConfig newCluster, ConfigSource newSource) {
        return new Config(newCluster, virtualIps, timing, master, local, http, archive, hooks, warnings, newSource);
    }

    /** Creates a configuration that has no source file. */
    public Config(
            ClusterConfig cluster,
            List<VirtualIpConfig> virtualIps,
            TimingConfig timing,
            MasterConfig master,
            LocalConfig local,
            HttpConfig http,
            ArchiveConfig archive,
            HooksConfig hooks,
            List<ConfigProblem> warnings) {
        this(cluster, virtualIps, timing, master, local, http, archive, hooks, warnings, ConfigSource.NONE);
    }

    /** Returns the paths that a restore needs. */
    public MasterFiles masterFiles() {
        return new MasterFiles(local.dataPath(), master.program(), master.cfg());
    }
}
