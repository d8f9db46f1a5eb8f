package org.mfsha.node.checks;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.Capability;
import org.mfsha.linux.ProcessExit;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * The privileges, kernel features and programs that a candidate needs. Each has its own probe, so that a finding names
 * the cause and not one of its effects.
 */
public enum KernelFeature {
    NET_ADMIN,
    NET_RAW,
    PIDFD,
    SOCKET_DIAGNOSTICS,
    NFT_PROGRAM,
    NF_TABLES,
    NFT_REJECT,
    FIREWALL_RULES;

    private static final String NO_FIREWALL =
            "without mfsha's firewall rules, clients would get errors after a takeover";

    /** Checks for a feature without changing the host. */
    public interface Probe {
        void run(KernelFeature feature) throws IOException;
    }

    /** Returns the missing features with their errors. A feature whose prerequisite is missing is left out. */
    public static Map<KernelFeature, String> missing(Probe probe) {
        Map<KernelFeature, String> missing = new EnumMap<>(KernelFeature.class);
        for (KernelFeature feature : values()) {
            if (feature.prerequisites().stream().noneMatch(missing::containsKey)) {
                try {
                    probe.run(feature);
                } catch (IOException e) {
                    // In nft's output, later lines are follow-up errors.
                    Optional<String> error = Failures.message(e).lines().findFirst();
                    missing.put(feature, error.orElse(""));
                }
            }
        }
        return missing;
    }

    private List<KernelFeature> prerequisites() {
        return switch (this) {
            case NET_ADMIN, NET_RAW, PIDFD, SOCKET_DIAGNOSTICS, NFT_PROGRAM -> List.of();
            case NF_TABLES -> List.of(NET_ADMIN, NFT_PROGRAM);
            case NFT_REJECT -> List.of(NET_ADMIN, NFT_PROGRAM, NF_TABLES);
            case FIREWALL_RULES -> List.of(NET_ADMIN, NFT_PROGRAM, NF_TABLES, NFT_REJECT);
        };
    }

    /** Fails if this host lacks the feature. */
    void probe() throws IOException {
        switch (this) {
            case NET_ADMIN -> Capability.NET_ADMIN.require();
            case NET_RAW -> Capability.NET_RAW.require();
            case PIDFD -> ProcessExit.await(ProcessHandle.current().pid(), Duration.ZERO);
            case SOCKET_DIAGNOSTICS -> TcpConnections.listening(Set.of());
            case NFT_PROGRAM -> Firewall.checkProgram();
            case NF_TABLES -> Firewall.checkTables();
            case NFT_REJECT -> Firewall.checkReject();
            case FIREWALL_RULES -> Firewall.checkRules();
        }
    }

    /** Describes the absence of this feature. */
    Problem finding(String error) {
        String cause = " (" + error + ")";
        return switch (this) {
            case NET_ADMIN ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "mfsha may not configure the network" + cause,
                        "this node cannot add the virtual IP or firewall rules",
                        "run mfsha as root; give a container the capability NET_ADMIN");
            case NET_RAW ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "mfsha may not send raw packets" + cause,
                        "this node cannot announce the virtual IP or make clients reconnect",
                        "run mfsha as root; give a container the capability NET_RAW");
            case PIDFD ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "could not open a process file descriptor" + cause,
                        "the guard cannot supervise mfsmaster",
                        "use Linux 5.3 or later, and allow pidfd_open and pidfd_send_signal in any seccomp profile");
            case SOCKET_DIAGNOSTICS ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "could not list the listening sockets" + cause,
                        "a takeover cannot check whether mfsmaster is listening",
                        "run `modprobe tcp_diag`, or use a kernel with CONFIG_INET_TCP_DIAG");
            case NFT_PROGRAM ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "could not run nft" + cause, NO_FIREWALL, "install the package nftables");
            case NF_TABLES ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "the kernel does not support nftables" + cause,
                        NO_FIREWALL,
                        "run `modprobe nf_tables`, or use a kernel with CONFIG_NF_TABLES_INET");
            case NFT_REJECT ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "nftables cannot reset TCP connections" + cause,
                        "the clients of an adopted mfsmaster would not reconnect",
                        "run `modprobe nft_reject_inet`, or use a kernel with CONFIG_NFT_REJECT_INET");
            case FIREWALL_RULES ->
                ProblemId.HOST_UNSUPPORTED.local(
                        "nft rejects mfsha's rules" + cause,
                        NO_FIREWALL,
                        "use nftables 0.9.8 or later and Linux 5.10 or later; an older host can still be a witness");
        };
    }
}
