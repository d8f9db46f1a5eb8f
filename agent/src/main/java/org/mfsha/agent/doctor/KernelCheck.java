package org.mfsha.agent.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.linux.gate.GateProbe;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TransparentProxy;

/**
 * What a candidate needs of its kernel. The agent does not start while any of it is critical.
 *
 * @param nonlocalBind whether programs may listen on addresses that this host has not
 * @param gateObstacle why a read cannot be held; empty when it can
 * @param filterObstacle why the packet filter does not take mfsha's rules; empty when it does
 * @param proxyObstacle why the recovery proxy cannot intercept connections; empty if it can
 * @param resetObstacle why a connection of mfsmaster cannot be ended from outside; empty when it can
 */
public record KernelCheck(
        boolean nonlocalBind,
        Optional<String> gateObstacle,
        Optional<String> filterObstacle,
        Optional<String> proxyObstacle,
        Optional<String> resetObstacle)
        implements Check {
    /**
     * Looks at this host.
     *
     * @param dataPath where images will be; need not exist yet
     */
    public static KernelCheck ofThisHost(Path dataPath) throws IOException {
        return new KernelCheck(
                InterfaceAddresses.nonlocalBindAllowed(),
                GateProbe.obstacle(HostChecks.existing(dataPath)),
                Firewall.obstacle(),
                TransparentProxy.obstacle(),
                TcpConnections.obstacleToDestroy());
    }

    @Override
    public String subject() {
        return "kernel";
    }

    @Override
    public List<Finding> findings() {
        List<Finding> findings = new ArrayList<>();
        if (nonlocalBind) {
            findings.add(Finding.critical(
                    "net.ipv4.ip_nonlocal_bind is 1 on this host",
                    "an mfsmaster could listen on the shared address without having it",
                    "set it to 0 (sysctl -w net.ipv4.ip_nonlocal_bind=0, and look into /etc/sysctl.d for who turned it"
                            + " on)"));
        }
        gateObstacle.ifPresent(why -> findings.add(Finding.critical(
                "fanotify does not work for mfsha (" + why + ")",
                "no standby can be kept ready without it",
                "run as root, on a kernel with CONFIG_FANOTIFY_ACCESS_PERMISSIONS, outside of containers")));
        filterObstacle.ifPresent(why -> findings.add(Finding.critical(
                "the packet filter does not take mfsha's rules (" + why + ")",
                "clients would get errors after a takeover without them",
                "run as root, with nftables 1.0.3 and Linux 5.16 or newer; an older host can be a witness")));
        proxyObstacle.ifPresent(why -> findings.add(Finding.warning(
                "the recovery proxy cannot intercept connections (" + why + ")",
                "after a takeover on this host clients stall until all chunks are registered, and concurrent appends can"
                        + " overwrite each other",
                "run as root, on Linux 4.19 or newer with CONFIG_NFT_TPROXY and CONFIG_IP_MULTIPLE_TABLES")));
        resetObstacle.ifPresent(why -> findings.add(Finding.critical(
                "connections cannot be reset (" + why + ")",
                "the clients of an adopted mfsmaster would not reconnect",
                "run as root, on a kernel with CONFIG_INET_DIAG_DESTROY")));
        return List.copyOf(findings);
    }
}
