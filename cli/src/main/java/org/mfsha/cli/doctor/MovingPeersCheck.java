package org.mfsha.cli.doctor;

import java.net.Inet4Address;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Finds mounts that mfsmaster knows by a virtual IP. Linux chooses that source address on the leader's
 * host if the virtual IP is routed, or is the primary address of its subnet, as it is after the adoption of a master
 * with one address. {@code MovingAddressCheck} covers chunkservers.
 */
record MovingPeersCheck(ServingCheck serving, List<Inet4Address> virtualIps) implements Check {
    @Override
    public String subject() {
        return "addresses of mounts";
    }

    @Override
    public List<Problem> findings() {
        if (serving.clients().clients().stream().noneMatch(client -> isVirtual(client.address()))) {
            return List.of();
        }
        return List.of(ProblemId.WRONG_ADDRESS.local(
                "a mount on the master's host connects from the virtual IP",
                "it loses that address in the next takeover, waits for a timeout, "
                        + "and fails unless the exports allow its new address",
                "allow that host's own address in mfsexports.cfg; if this warning remains,"
                        + " mount again with `-o mfsbind=ADDRESS`"));
    }

    private boolean isVirtual(String address) {
        return virtualIps.stream().map(Inet4Address::getHostAddress).anyMatch(address::equals);
    }
}
