package org.mfsha.agent.admin.doctor;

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
 * Checks the kernel features and settings that a candidate requires. The agent does not start if any finding is
 * critical.
 *
 * @param nonlocalBind whether programs may bind to addresses that are not assigned to this host
 * @param gateBlocker the reason why the gate cannot block reads with fanotify; empty if it can
 * @param firewallBlocker the reason why nftables rejects mfsha's rules; empty if it accepts them
 * @param proxyBlocker the reason why the recovery proxy cannot intercept connections; empty if it can
 * @param resetBlocker the reason why the agent cannot reset mfsmaster's TCP connections; empty if it can
 */
public record KernelCheck(
        boolean nonlocalBind,
        Optional<String> gateBlocker,
        Optional<String> firewallBlocker,
        Optional<String> proxyBlocker,
        Optional<String> resetBlocker)
        implements Check {
    /**
     * Probes the kernel of this host.
     *
     * @param dataPath the directory that will hold the replicas; it need not exist yet
     */
    public static KernelCheck ofThisHost(Path dataPath) throws IOException {
        return new KernelCheck(
                InterfaceAddresses.nonlocalBindAllowed(),
                GateProbe.blocker(HostChecks.nearestExistingDirectory(dataPath)),
                Firewall.blocker(),
                TransparentProxy.blocker(),
                TcpConnections.destroyBlocker());
    }

    @Override
    public String subject() {
        return "kernel";
    }

    @Override
    public List<Finding> findings() {
        List<Finding> findings = new ArrayList<>();
        if (nonlocalBind) {
            findings.add(
                    Finding.critical(
                            "net.ipv4.ip_nonlocal_bind is 1 on this host",
                            "mfsmaster could listen on the virtual IP while this host does not hold it",
                            "run `sysctl -w net.ipv4.ip_nonlocal_bind=0`, and check /etc/sysctl.d for a file that enables the setting"));
        }
        gateBlocker.ifPresent(reason -> findings.add(Finding.critical(
                "could not use fanotify (" + reason + ")",
                "this node cannot run a hot standby without fanotify",
                "run mfsha as root, outside a container, on a kernel with CONFIG_FANOTIFY_ACCESS_PERMISSIONS")));
        firewallBlocker.ifPresent(
                reason -> findings.add(
                        Finding.critical(
                                "could not load mfsha's nftables rules (" + reason + ")",
                                "without these rules, clients would get errors after a takeover",
                                "run mfsha as root, with nftables 1.0.3 or later and Linux 5.16 or later; an older host can still be a witness")));
        proxyBlocker.ifPresent(reason -> findings.add(Finding.warning(
                "the recovery proxy cannot intercept connections (" + reason + ")",
                "after a takeover by this node, clients stall until all chunks are registered, and concurrent appends can overwrite each other",
                "run mfsha as root, on Linux 4.19 or later with CONFIG_NFT_TPROXY and CONFIG_IP_MULTIPLE_TABLES")));
        resetBlocker.ifPresent(reason -> findings.add(Finding.critical(
                "the agent cannot reset TCP connections (" + reason + ")",
                "the clients of an adopted mfsmaster would not reconnect",
                "run mfsha as root, on a kernel with CONFIG_INET_DIAG_DESTROY")));
        return List.copyOf(findings);
    }
}
