package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.system.Commands;

/** Injects network faults that affect links, firewall rules and addresses. */
final class NetworkFaults {
    private static final String TABLE = "chaos";

    private NetworkFaults() {}

    /** Disconnects a host from all other hosts, in both directions. */
    static Fault cut(Role role) {
        return new Fault(
                role + " is disconnected from the network",
                topology -> topology.lab().cut(topology.name(role)),
                restoreLink(role));
    }

    /** Disconnects a host and also takes its interface down. */
    static Fault unplug(Role role) {
        return new Fault(
                role + " has its network cable unplugged",
                topology -> topology.lab().unplug(topology.name(role)),
                restoreLink(role));
    }

    /** Takes a link down and up alternately, for the given durations in milliseconds. */
    static Fault flap(Role role, List<Long> millis) {
        return new Fault(
                "the link of " + role + " flaps, down/up times in ms: " + millis,
                topology -> {
                    for (int i = 0; i < millis.size(); i++) {
                        if (i % 2 == 0) {
                            topology.lab().cut(topology.name(role));
                        } else {
                            topology.lab().heal(topology.name(role));
                        }
                        TimeUnit.MILLISECONDS.sleep(millis.get(i)); // the delay is part of the fault
                    }
                },
                restoreLink(role));
    }

    private static Fault.FaultAction restoreLink(Role role) {
        return topology -> topology.lab().heal(topology.name(role));
    }

    /** Drops all incoming packets except loopback traffic. As with the other filters, ARP is not affected. */
    static Fault dropIncoming(Role role) {
        return filter(role, "drops all incoming packets", _ -> List.of("input iifname != lo"));
    }

    /** Drops all outgoing packets except loopback traffic. */
    static Fault dropOutgoing(Role role) {
        return filter(role, "drops all outgoing packets", _ -> List.of("output oifname != lo"));
    }

    /**
     * Isolates both other voters, in all their networks. The third voter returns first, and the standby only when there
     * is a leader again, so that the same mfsmaster usually resumes.
     */
    static Fault quorumLost() {
        Duration timeout = Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS);
        Fault leaderReturns = new Fault("", _ -> {}, topology -> topology.lab().awaitLeader(0, timeout));
        Fault all = isolate(Role.STANDBY).and(leaderReturns).and(isolate(Role.WITNESS));
        return new Fault("STANDBY and WITNESS are isolated, and WITNESS returns first", all.inject(), all.revert());
    }

    private static Fault isolate(Role role) {
        return filter(role, "is isolated", _ -> List.of("input iifname != lo", "output oifname != lo"));
    }

    /** Drops a random share of the packets in both directions. */
    static Fault packetLoss(Role role, int percent) {
        String chance = " != lo numgen random mod 100 < " + percent;
        return filter(
                role,
                "loses " + percent + " % of its packets in each direction",
                _ -> List.of("input iifname" + chance, "output oifname" + chance));
    }

    /** Blocks all traffic to and from other agents. MooseFS's clients and chunkservers remain reachable. */
    static Fault cutFromPeers(Role role) {
        return filter(
                role, "is partitioned from the other agents", topology -> dropRulesBothWays(topology, role, true));
    }

    /** Blocks all traffic to and from clients and chunkservers. The other agents remain reachable. */
    static Fault cutFromClients(Role role) {
        return filter(
                role,
                "is partitioned from the clients and chunkservers, but not from the other agents",
                topology -> dropRulesBothWays(topology, role, false));
    }

    /** Blocks mfsmaster's connections with all chunkservers, or with only the first one. */
    static Fault cutChunkserverPath(Role role, boolean all) {
        return filter(role, "loses the path to " + (all ? "all chunkservers" : Role.CHUNKSERVER), topology -> {
            Lab lab = topology.lab();
            return dropRulesForPort(
                    lab.spec().ports().chunkservers(),
                    all ? Topology.chunkserverHosts(lab) : List.of(topology.host(Role.CHUNKSERVER)));
        });
    }

    /** Blocks mfsmaster's connections with the mounts on the clients. */
    static Fault cutClientPath(Role role) {
        return filter(
                role,
                "loses the path to the clients",
                topology -> dropRulesForPort(
                        topology.lab().spec().ports().clients(), topology.lab().hosts(HostKind.CLIENT)));
    }

    private static List<String> dropRulesForPort(int port, List<Host> peers) {
        String addresses = peers.stream().map(Host::address).collect(Collectors.joining(", ", "{ ", " }"));
        return List.of(
                "input ip saddr " + addresses + " tcp dport " + port,
                "output ip daddr " + addresses + " tcp sport " + port);
    }

    private static List<String> dropRulesBothWays(Topology topology, Role role, boolean agents) throws LabException {
        Host self = topology.host(role);
        String others = topology.lab().allHosts().stream()
                .filter(host -> host.hasAgent() == agents && !host.equals(self))
                .flatMap(host -> Stream.of(host.address(), PrivateNodeNetwork.ipv4(host)))
                .collect(Collectors.joining(", ", "{ ", " }"));
        return List.of("input ip saddr " + others, "output ip daddr " + others);
    }

    /** Supplies the packets to drop. Each rule consists of a hook name followed by a match in the syntax of nft(8). */
    private interface DropRules {
        List<String> forTopology(Topology topology) throws LabException;
    }

    private static Fault filter(Role role, String description, DropRules rules) {
        return new Fault(
                role + " " + description,
                topology -> {
                    StringBuilder script = new StringBuilder("add table ip " + TABLE + ";");
                    for (String rule : rules.forTopology(topology)) {
                        String hook = rule.substring(0, rule.indexOf(' '));
                        script.append(" add chain ip " + TABLE + " " + hook)
                                .append(" { type filter hook " + hook + " priority -500; };")
                                .append(" add rule ip " + TABLE + " " + rule + " drop;");
                    }
                    topology.run(role, "nft", script.toString());
                },
                topology -> removeFilter(topology.host(role)));
    }

    /** Removes the injected drop rules from a host, if it has any. */
    static void removeFilter(Host host) throws IOException, InterruptedException {
        Commands.tryRun(host.namespace().inside(List.of("nft", "delete", "table", "ip", TABLE)));
    }

    /**
     * Flushes the nftables ruleset, as a reload of the host's firewall does. mfsha is expected to restore its own
     * rules.
     */
    static Fault firewallFlushed(Role role) {
        return new Fault(
                "the nftables ruleset of " + role + " is flushed",
                topology -> topology.run(role, "nft", "flush", "ruleset"),
                _ -> {});
    }

    /**
     * Simulates a restart of a host's network: all addresses are removed, and reverting the fault restores only the
     * host's own address.
     */
    static Fault networkRestarted(Role role) {
        return new Fault(
                role + " restarts its network",
                topology -> topology.run(role, "ip", "address", "flush", "dev", "eth0", "scope", "global"),
                topology -> topology.run(
                        role, address("replace", topology.host(role).address())));
    }

    /** Removes the virtual IP from a host, as an operator might do manually. mfsha is expected to restore it. */
    static Fault virtualIpRemoved(Role role) {
        return new Fault(
                "the virtual IP is removed from " + role,
                topology -> topology.run(role, address("delete", Lab.VIRTUAL_IP)),
                _ -> {});
    }

    /**
     * Adds the virtual IP to an unrelated host, which causes an address conflict.
     *
     * @param announced whether the host also sends gratuitous ARP, which redirects traffic for the virtual IP to it
     */
    static Fault duplicateVirtualIp(Role role, boolean announced) {
        String announcement = "arping -q -U -c 2 -w 1 -S " + Lab.VIRTUAL_IP + " -i eth0 " + Lab.VIRTUAL_IP;
        return new Fault(
                role + " also takes the virtual IP" + (announced ? " and announces it" : ""),
                topology -> {
                    topology.run(role, address("add", Lab.VIRTUAL_IP));
                    if (announced) {
                        // arping exits with an error because gratuitous ARP gets no reply.
                        Commands.tryRun(topology.host(role).namespace().inside(List.of(announcement.split(" ", -1))));
                    }
                },
                topology -> Commands.tryRun(
                        topology.host(role).namespace().inside(List.of(address("delete", Lab.VIRTUAL_IP)))));
    }

    private static String[] address(String subcommand, String address) {
        return new String[] {"ip", "address", subcommand, address + "/24", "dev", "eth0"};
    }
}
