package org.mfsha.agent.config;

import java.util.List;
import java.util.Optional;

/**
 * The complete, validated configuration of an agent. Immutable.
 *
 * @param cluster the membership and election mode
 * @param virtualIp the virtual IP; always present on a candidate, and on a witness only if its file sets it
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
        Optional<VirtualIpConfig> virtualIp,
        TimingConfig timing,
        MasterConfig master,
        LocalConfig local,
        HttpConfig http,
        ArchiveConfig archive,
        HooksConfig hooks,
        List<ConfigProblem> warnings,
        ConfigSource source) {
    public Config {
        warnings = List.copyOf(warnings);
    }

    /** Returns a copy with a different cluster configuration and source. */
    public Config withCluster(ClusterConfig newCluster, ConfigSource newSource) {
        return new Config(newCluster, virtualIp, timing, master, local, http, archive, hooks, warnings, newSource);
    }

    /** Creates a configuration that has no source file. */
    public Config(
            ClusterConfig cluster,
            Optional<VirtualIpConfig> virtualIp,
            TimingConfig timing,
            MasterConfig master,
            LocalConfig local,
            HttpConfig http,
            ArchiveConfig archive,
            HooksConfig hooks,
            List<ConfigProblem> warnings) {
        this(cluster, virtualIp, timing, master, local, http, archive, hooks, warnings, ConfigSource.NONE);
    }
}
