package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.fail;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Builds a configuration without a file and without checking this host. A key that is not set has its default, or a
 * path that cannot exist.
 */
public final class TestConfig {
    private final ClusterConfig cluster;
    private final Map<String, String> values = new HashMap<>();
    private List<VirtualIpConfig> virtualIps = List.of();
    private MasterPorts ports = MasterPorts.DEFAULT;
    private List<ConfigProblem> warnings = List.of();

    public TestConfig(ClusterConfig cluster) {
        this.cluster = cluster;
        // Tests run as root, and must not reach the files of an installation on this machine.
        Key.ALL.stream()
                .filter(key -> key.defaultText.startsWith("/"))
                .forEach(key -> values.put(key.name, "/proc/nonexistent" + key.defaultText));
    }

    /** Starts the configuration of a cluster that has only one candidate. */
    public static TestConfig ofCandidate(String name, String address) {
        var self = new Node(name, Addresses.parse(address), NodeKind.CANDIDATE);
        return new TestConfig(new ClusterConfig(self, List.of(self), 9_500, ElectionMode.MAJORITY, 1_200));
    }

    /** Sets a key as a line of the file would, and fails the test if the key or the value is invalid. */
    public TestConfig set(String key, Object value) {
        var _ = Key.byName(key).orElseThrow().parse(value.toString(), (problem, _) -> fail(problem));
        values.put(key, value.toString());
        return this;
    }

    public TestConfig virtualIp(VirtualIpConfig virtualIp) {
        virtualIps = List.of(virtualIp);
        return this;
    }

    public TestConfig ports(MasterPorts masterPorts) {
        ports = masterPorts;
        return this;
    }

    public TestConfig warnings(List<ConfigProblem> problems) {
        warnings = problems;
        return this;
    }

    public Config build() {
        return new Config(cluster, virtualIps, ports, warnings, new ConfigSource(ConfigSource.NO_FILE, values));
    }
}
