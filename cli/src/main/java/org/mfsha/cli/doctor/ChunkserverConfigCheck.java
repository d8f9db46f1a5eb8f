package org.mfsha.cli.doctor;

import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.IgnoredLines;
import org.mfsha.node.checks.NameResolutionCheck;
import org.mfsha.node.checks.NameResolver;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that a chunkserver or metalogger on this host is configured to find a new leader, and that a chunkserver
 * reconnects quickly. The configuration on other hosts cannot be checked.
 *
 * @param cfg the configuration file of the chunkserver or metalogger
 * @param delay its {@code MASTER_RECONNECTION_DELAY} in seconds, if set
 * @param host its {@code MASTER_HOST}
 * @param resolved the address to which {@code host} resolves on this host
 * @param virtualIp the virtual IP, if it is configured on this node
 * @param hasStableSourceAddress whether it connects to mfsmaster from a fixed source address, even while this host is
 *     the leader
 * @param skipsFsync whether it is a chunkserver without {@code HDD_FSYNC_BEFORE_CLOSE}, which is off by default
 *     (hddspacemgr.c, 3.0.117 to 4.59.2)
 * @param ignoredLines the finding about lines that the service ignores
 */
public record ChunkserverConfigCheck(
        Path cfg,
        Optional<Long> delay,
        String host,
        Optional<Inet4Address> resolved,
        Optional<Inet4Address> virtualIp,
        boolean hasStableSourceAddress,
        boolean skipsFsync,
        Optional<Problem> ignoredLines)
        implements Check {
    private static final String DELAY_KEY = "MASTER_RECONNECTION_DELAY";
    private static final String FSYNC_KEY = "HDD_FSYNC_BEFORE_CLOSE";
    private static final long DEFAULT_DELAY_SECONDS = 5;

    /**
     * Creates the check from a parsed configuration file.
     *
     * @param file the content of {@code cfg}; chunkservers and metaloggers use the same syntax as mfsmaster
     */
    static ChunkserverConfigCheck of(
            Path cfg, MasterConfigFile file, NameResolver resolver, Optional<VirtualIpConfig> virtualIp) {
        String host = file.value("MASTER_HOST").orElse(NameResolutionCheck.DEFAULT_MASTER_HOST);
        // If the destination is a local address outside this host's subnets, as a routed virtual IP is, the kernel also
        // uses it as the source address.
        boolean hasStableSourceAddress =
                virtualIp.filter(VirtualIpConfig::isRouted).isEmpty()
                        || file.value("BIND_HOST")
                                .filter(address -> !address.equals("*"))
                                .isPresent();
        return new ChunkserverConfigCheck(
                cfg,
                file.uint32(DELAY_KEY),
                host,
                resolver.resolve(host),
                virtualIp.map(VirtualIpConfig::address),
                hasStableSourceAddress,
                isChunkserver(cfg) && file.uint8(FSYNC_KEY).orElse(0) == 0,
                IgnoredLines.finding(cfg, file));
    }

    private static boolean isChunkserver(Path cfg) {
        return cfg.getFileName().toString().startsWith("mfschunkserver");
    }

    @Override
    public String subject() {
        return cfg.toString();
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        ignoredLines.ifPresent(findings::add);
        // The default host name, mfsmaster, has a separate check.
        if (virtualIp.isPresent()
                && !resolved.equals(virtualIp)
                && !host.equals(NameResolutionCheck.DEFAULT_MASTER_HOST)) {
            findings.add(ProblemId.CONFIG_ERROR.local(
                    cfg + " has MASTER_HOST = " + host + ", which does not resolve to the virtual IP "
                            + virtualIp.get().getHostAddress(),
                    "this service cannot find the leader",
                    // Since MooseFS 4.57.7, a reload that drops the connection to the master can leave the service
                    // waiting forever (docs/reference/moosefs-defects.md).
                    "set MASTER_HOST to the virtual IP, or remove the line if "
                            + NameResolutionCheck.DEFAULT_MASTER_HOST
                            + " resolves to the virtual IP, then restart the service"));
        }
        long seconds = delay.orElse(DEFAULT_DELAY_SECONDS);
        if (isChunkserver(cfg) && seconds != 1) {
            findings.add(ProblemId.CONFIG_PROBLEM.local(
                    cfg + " has "
                            + (delay.isEmpty() ? "no " + DELAY_KEY + ", so the delay defaults to " : DELAY_KEY + " = ")
                            + seconds + " seconds",
                    "after a takeover this service takes up to that long to "
                            + "reconnect, and all writes wait for a chunkserver until then",
                    "set " + DELAY_KEY + " = 1 on every chunkserver, then run `mfschunkserver reload`"));
        }
        if (skipsFsync) {
            findings.add(ProblemId.CHUNKSERVER_FSYNC.local(
                    cfg + " does not enable " + FSYNC_KEY,
                    "if all chunkservers lose power together, data from the last 30 s is lost, even after an fsync",
                    "only a UPS prevents that; to lose less, set " + FSYNC_KEY + " = 1 on every chunkserver, then run "
                            + "`mfschunkserver reload`"));
        }
        if (!hasStableSourceAddress) {
            findings.add(ProblemId.CONFIG_ERROR.local(
                    cfg + " does not set BIND_HOST",
                    "while this host is the leader, this service connects from the virtual "
                            + "IP, and mfsha refuses such a chunkserver if it cannot determine the host's own address",
                    "set BIND_HOST in that file to this host's own address, then restart the service"));
        }
        return List.copyOf(findings);
    }
}
