package org.mfsha.node.config;

import java.net.Inet4Address;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * The complete, validated configuration of an agent. Immutable.
 *
 * @param cluster the membership and election mode
 * @param virtualIps the virtual IPs, with the primary one first; empty only on a witness
 * @param masterPorts the ports in mfsmaster's configuration file
 * @param warnings settings that are valid but probably unintended; logged at startup
 * @param source the file and the values from which this configuration was read
 */
public record Config(
        ClusterConfig cluster,
        List<VirtualIpConfig> virtualIps,
        MasterPorts masterPorts,
        List<ConfigProblem> warnings,
        ConfigSource source) {
    public Config {
        virtualIps = List.copyOf(virtualIps);
        warnings = List.copyOf(warnings);
    }

    /** Returns the value of a setting, which is within the declared range. */
    public <T> T value(Key<T> key) {
        return source.value(key);
    }

    /** Returns the replication mode in effect. With external election, which has no quorum, {@code on} means off. */
    public SynchronousStandbys.Mode synchronous() {
        SynchronousStandbys.Mode mode = value(Key.SYNCHRONOUS);
        return cluster.isExternal() && mode == SynchronousStandbys.Mode.ON ? SynchronousStandbys.Mode.OFF : mode;
    }

    /** Returns the paths and ports of mfsmaster. On a witness, these paths need not exist. */
    public MasterConfig master() {
        return source.master(masterPorts);
    }

    /** Returns mfsha's own paths on this node. */
    public LocalConfig local() {
        return source.local();
    }

    /** Returns the primary virtual IP, the only one that chunkservers and the agent itself use. */
    public Optional<VirtualIpConfig> virtualIp() {
        return virtualIps.stream().findFirst();
    }

    /** Returns the hosts that may connect to the metalogger port: the nodes with a replica, and METALOGGERS. */
    public List<Subnet> metadataReaders() {
        return Stream.concat(
                        cluster.nodes().stream()
                                .filter(node -> node.kind().hasReplica())
                                .flatMap(node -> node.addresses().ipv4().stream())
                                .map(address -> new Subnet(address, Integer.SIZE)),
                        value(Key.METALOGGERS).stream())
                .toList();
    }

    /** Returns the addresses of all virtual IPs. */
    public List<Inet4Address> virtualIpAddresses() {
        return virtualIps.stream().map(VirtualIpConfig::address).toList();
    }

    /**
     * Returns a copy with a different membership.
     *
     * @param nodeLists the new values of the keys that list the nodes, such as CANDIDATES. An empty value unsets its
     *     key
     */
    public Config withCluster(ClusterConfig newCluster, Map<String, String> nodeLists) {
        return new Config(newCluster, virtualIps, masterPorts, warnings, source.with(nodeLists));
    }

    /** Returns a copy with other values of reloadable keys. */
    Config with(Map<String, String> values) {
        return new Config(cluster, virtualIps, masterPorts, warnings, source.with(values));
    }

    /** Returns the paths that a restore needs. */
    public MasterFiles masterFiles() {
        return source.masterFiles();
    }
}
