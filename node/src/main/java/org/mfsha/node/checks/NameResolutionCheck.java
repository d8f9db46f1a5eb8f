package org.mfsha.node.checks;

import java.net.Inet4Address;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the host name {@code mfsmaster}, which clients and chunkservers connect to by default, resolves to the
 * virtual IP.
 *
 * @param resolved the address to which {@code mfsmaster} resolves on this host
 */
public record NameResolutionCheck(Optional<Inet4Address> resolved, Inet4Address virtualIp) implements Check {
    /** The default value of {@code MASTER_HOST} in all MooseFS programs. */
    public static final String DEFAULT_MASTER_HOST = "mfsmaster";

    @Override
    public String subject() {
        return "host name " + DEFAULT_MASTER_HOST;
    }

    @Override
    public List<Problem> findings() {
        if (resolved.equals(Optional.of(virtualIp))) {
            return List.of();
        }
        String address = virtualIp.getHostAddress();
        String summary = resolved.map(other -> "the name " + DEFAULT_MASTER_HOST + " resolves to "
                        + other.getHostAddress() + " on this host instead of the virtual IP " + address)
                .orElse("the name " + DEFAULT_MASTER_HOST + " does not resolve on this host");
        // A further line in /etc/hosts would not override an earlier one.
        String method = resolved.isPresent()
                ? "by correcting its entry in DNS or /etc/hosts"
                : "either in DNS or with `echo '" + address + " " + DEFAULT_MASTER_HOST + "' >>/etc/hosts`";
        return List.of(ProblemId.WRONG_ADDRESS.local(
                summary,
                "clients, chunkservers and metaloggers that use this name cannot find the leader",
                "make the name resolve to " + address + " on every host, " + method));
    }
}
