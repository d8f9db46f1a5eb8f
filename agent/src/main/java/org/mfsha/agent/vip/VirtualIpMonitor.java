package org.mfsha.agent.vip;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Detects conflicts on the virtual IP and on this node's mfsmaster ports. A host outside the cluster that uses the
 * virtual IP, or another program that listens on those ports, would receive the clients' traffic. A node that detects
 * either does not campaign.
 *
 * <p>The leader defends the virtual IP: it answers another host's ARP claim with a gratuitous ARP (RFC 5227, 2.4).
 * Otherwise clients would use the wrong host until their ARP entries expire, which can take more than a minute. The
 * leader also defends against other cluster nodes, because a node whose agent and guard were both killed keeps the
 * virtual IP without serving.
 *
 * <p>Before each defence, a quorum must renew the leader's lease. The leader may be a virtual machine that was frozen
 * together with its clock, and another node may have taken over in the meantime.
 */
public final class VirtualIpMonitor {
    private static final Logger LOG = System.getLogger(VirtualIpMonitor.class.getName());
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(200);

    /** Minimum interval between defences. Prevents an ARP storm if the other host also defends the address. */
    private static final long DEFENCE_INTERVAL_MILLIS = 500;

    /** Interval for polling whether the lease was renewed, which happens several times a second. */
    private static final long RENEWAL_POLL_MILLIS = 10;

    /**
     * Interval for checking whether this node has acquired the virtual IP. A new leader can miss claims for this long,
     * but repeats its own announcement during that time.
     */
    private static final long IDLE_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final List<VirtualIpConfig> configs;
    /** The first virtual IP. Claims of the others are found only by the periodic probe. */
    private final VirtualIpConfig config;

    private final VirtualIp virtualIp;
    private final Supplier<Inet4Address> nodeAddress;
    private final PeerTable peers;
    private final Members members;
    private final HealthTable health;
    private final LongSupplier leaseUntil;
    private final long leaseNanos;
    private final BooleanSupplier unmanagedMaster;
    /** The virtual IP that another host claimed last. */
    private volatile VirtualIpConfig claimed;

    private volatile String hardwareAddress;
    private volatile List<String> hardwareAddresses = List.of();
    private volatile Optional<String> conflictingHost = Optional.empty();
    private volatile Optional<String> plainMasterNode = Optional.empty();
    private volatile Optional<String> portsInUse = Optional.empty();
    private volatile Optional<String> linkProblem = Optional.empty();
    private volatile Optional<String> secondaryLinkProblem = Optional.empty();
    private volatile Optional<String> previousClaimant = Optional.empty();

    /** Whether the first check found no conflict, or a second check has completed. */
    private volatile boolean initialCheckDone;

    /**
     * @param nodeAddress supplies this node's address, which must be on the host for the guard to let mfsmaster serve
     * @param leaseUntil supplies the expiry of this node's lease ({@code CLOCK_BOOTTIME}); 0 if it has no lease
     * @param lease the lease duration, counted from the time the renewal request is sent
     * @param unmanagedMaster whether an unmanaged mfsmaster is running; it is allowed to listen on this node's ports
     */
    public VirtualIpMonitor(
            List<VirtualIpConfig> configs,
            VirtualIp virtualIp,
            Supplier<Inet4Address> nodeAddress,
            Members members,
            PeerTable peers,
            HealthTable health,
            LongSupplier leaseUntil,
            Duration lease,
            BooleanSupplier unmanagedMaster) {
        this.configs = configs;
        this.config = configs.getFirst();
        this.claimed = config;
        this.virtualIp = virtualIp;
        this.nodeAddress = nodeAddress;
        this.peers = peers;
        this.members = members;
        this.health = health;
        this.leaseUntil = leaseUntil;
        this.leaseNanos = lease.toNanos();
        this.unmanagedMaster = unmanagedMaster;
        this.hardwareAddress = readHardwareAddress();
    }

    /**
     * Probes each virtual IP once, which takes 200 ms per address. A conflict is reported only if two consecutive
     * probes find it: shortly after this agent starts or a node joins, the hardware address of a cluster node may still
     * be unknown.
     */
    public void check(CountDownLatch stopped) throws InterruptedException {
        try {
            virtualIp.firewall().restoreRules();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not check the firewall rules: {0}", e.getMessage());
        }
        try {
            checkLink();
            hardwareAddresses =
                    InterfaceAddresses.macs().stream().map(Object::toString).toList();
            Optional<String> claimant = probeAll();
            if (claimant.isPresent() || previousClaimant.isPresent()) {
                defend(stopped); // Also once after the claim ends: ARP caches may still hold it.
            }
            Optional<String> confirmed = claimant.filter(claim -> previousClaimant.equals(Optional.of(claim)));
            initialCheckDone = initialCheckDone || claimant.isEmpty() || previousClaimant.isPresent();
            previousClaimant = claimant;
            if (confirmed.isPresent() && !confirmed.equals(conflictingHost)) {
                LOG.log(
                        hasUnknownCandidate() ? Level.WARNING : Level.ERROR,
                        "virtual IP {0} is in use by {1}, which is not known to be the leader",
                        claimed.cidr(),
                        claimant.get());
            }
            conflictingHost = confirmed;
            // On the leader, the ports are used by its own mfsmaster.
            portsInUse = isAssigned() || unmanagedMaster.getAsBoolean()
                    ? Optional.empty()
                    : virtualIp.listeners().portsInUse();
        } catch (IOException e) {
            initialCheckDone = true; // A failed check does not prevent this node from becoming the leader.
            LOG.log(Level.WARNING, "could not check which host uses the virtual IP: {0}", e.getMessage());
        }
    }

    /** Returns the first foreign host that claims any of the virtual IPs. */
    private Optional<String> probeAll() throws IOException {
        for (VirtualIpConfig each : configs) {
            // A probe fails on an interface that is down, which is reported separately.
            if (each.equals(config) || secondaryLinkProblem.isEmpty()) {
                Optional<String> owner = virtualIp.links().probeOwner(each, PROBE_TIMEOUT);
                if (each.equals(config)) {
                    plainMasterNode = owner.flatMap(this::nodeWith).filter(this::servesWithoutAgent);
                }
                Optional<String> claimant = foreignClaimant(owner);
                if (claimant.isPresent()) {
                    claimed = each;
                    return claimant;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Listens for ARP claims until the next check is due. While this node has the virtual IP, defends it immediately
     * against other hosts.
     */
    public void listen(Duration duration, CountDownLatch stopped) throws InterruptedException {
        long deadline = System.nanoTime() + duration.toNanos();
        for (long remainingNanos = duration.toNanos();
                remainingNanos > 0 && stopped.getCount() > 0;
                remainingNanos = deadline - System.nanoTime()) {
            try {
                // Do not listen without the virtual IP: each ARP reply of the leader would wake this thread.
                if (config.isRouted() || !isAssigned()) {
                    stopped.await(Math.min(remainingNanos, IDLE_POLL_NANOS), TimeUnit.NANOSECONDS);
                    checkLink();
                    continue;
                }
                Optional<String> claimant =
                        foreignClaimant(virtualIp.links().nextClaim(Duration.ofNanos(remainingNanos)));
                if (claimant.isPresent()) {
                    if (defend(stopped)) {
                        LOG.log(
                                Level.WARNING,
                                "host {0} claimed virtual IP {1}; defended it with a gratuitous ARP",
                                claimant.get(),
                                config.cidr());
                    }
                    stopped.await(DEFENCE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
                }
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not listen for ARP claims on the virtual IP: {0}", e.getMessage());
                stopped.await(remainingNanos, TimeUnit.NANOSECONDS);
            }
        }
    }

    private void checkLink() throws IOException {
        secondaryLinkProblem = virtualIp.links().secondaryLinkProblem();
        Inet4Address local = nodeAddress.get();
        if (virtualIp.links().hasAddress(local)) {
            linkProblem = virtualIp.links().linkProblem();
        } else { // The node may still be reachable through another network.
            linkProblem = Optional.of("the node's host does not have the configured address " + local.getHostAddress()
                    + ": restore the address");
        }
    }

    private boolean defend(CountDownLatch stopped) throws IOException, InterruptedException {
        long claimedAtNanos = BootClock.nanos();
        boolean isLeader = holdsLease(); // False while an unmanaged mfsmaster has the virtual IP.
        while (isLeader && !isRenewedSince(claimedAtNanos, leaseUntil.getAsLong(), leaseNanos)) {
            if (!holdsLease() || stopped.await(RENEWAL_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                return false;
            }
        }
        return virtualIp.announcements().defend();
    }

    /** Returns whether the current lease was requested at or after the given time ({@code CLOCK_BOOTTIME}). */
    static boolean isRenewedSince(long sinceNanos, long leaseUntil, long leaseNanos) {
        return leaseUntil - leaseNanos >= sinceNanos;
    }

    private boolean holdsLease() {
        return leaseUntil.getAsLong() > BootClock.nanos();
    }

    private Optional<String> foreignClaimant(Optional<String> claim) {
        hardwareAddress = readHardwareAddress();
        return claim.map(owner -> owner.toLowerCase(Locale.ROOT))
                .filter(owner -> !owner.equals(hardwareAddress) && !hardwareAddresses.contains(owner))
                .filter(owner ->
                        holdsLease() || nodeWith(owner).isEmpty()); // Without a lease, a peer may be the leader.
    }

    /**
     * Returns whether a node that claims the virtual IP has left the cluster, and serves with a plain mfsmaster. This
     * tests the client port, because the address alone proves nothing: a node also keeps it if its agent and guard were
     * both killed.
     */
    private boolean servesWithoutAgent(String node) {
        return isSilentWithoutLeader(node) && virtualIp.links().acceptsClients();
    }

    /** A node that hears no other one cannot distinguish a plain mfsmaster from a healthy leader. */
    private Condition describeSilentMaster(String node) {
        if (peers.reachable().isEmpty()) {
            return new Condition(
                    Reason.ADDRESS_UNCHECKED,
                    "an mfsmaster serves at the virtual IP on " + node + ", but no other agent is reachable from here:"
                            + " check that port " + members.cluster().agentPort()
                            + " is open, and that the agents run");
        }
        return new Condition(
                Reason.ADDRESS_CONFLICT,
                "an mfsmaster without an agent serves at the virtual IP on " + node + ": if that node has left the"
                        + " cluster, run `mfsha leave` on all other nodes; otherwise start its agent");
    }

    /**
     * Returns whether the node's agent is unreachable, and no reachable node leads or follows a leader. The other nodes
     * are considered because only this node may have lost contact with a working leader.
     */
    private boolean isSilentWithoutLeader(String node) {
        return !holdsLease()
                && !members.cluster().isExternal()
                && !peers.isReachable(new NodeId(node))
                && peers.reachable().stream().allMatch(peer -> peer.epoch() == 0);
    }

    /**
     * Returns whether the owner of the virtual IP may be a serving candidate whose hardware address is still unknown.
     */
    private boolean hasUnknownCandidate() {
        return !holdsLease()
                && members.cluster().peers().stream()
                        .anyMatch(node -> node.kind() == NodeKind.CANDIDATE
                                && peers.of(new NodeId(node.name())).isEmpty());
    }

    private Optional<String> nodeWith(String hardwareAddress) {
        return peers.nameOf(hardwareAddress).or(() -> health.ownerOf(hardwareAddress));
    }

    /**
     * Returns the hardware addresses of all interfaces of this host that may answer ARP requests for the virtual IP.
     * The value is at most a few seconds old.
     */
    public List<String> hardwareAddresses() {
        return hardwareAddresses;
    }

    /** Returns a problem report if another cluster node has the virtual IP while this node is the leader. */
    public Optional<Problem> problem() {
        return conflictingHost
                .flatMap(this::nodeWith)
                .map(name -> ProblemId.VIRTUAL_IP_CONFLICT.problem(
                        name,
                        name + " has the virtual IP " + claimed.cidr() + " but is not the leader",
                        "start its agent, or remove the address from that host"));
    }

    /** Returns the conditions that may keep this node from serving at the virtual IP. */
    public List<Condition> conditions() {
        List<Condition> found = new ArrayList<>();
        (claimed.equals(config) ? Reason.ADDRESS_CONFLICT : Reason.SECONDARY_ADDRESS_CONFLICT)
                .addTo(
                        found,
                        conflictingHost
                                .filter(host -> nodeWith(host).isEmpty())
                                .map(host -> "the virtual IP " + claimed.cidr() + " is in use by " + host
                                        + (hasUnknownCandidate()
                                                ? ", which may be a candidate whose agent has not responded yet:"
                                                        + " start all agents, and check that port "
                                                        + members.cluster().agentPort()
                                                        + " is open; only if `mfsha status` on another node"
                                                        + " omits this one, run `mfsha leave` here"
                                                : ", which is not a node of this cluster: "
                                                        + "remove the address from that host")));
        plainMasterNode
                .filter(this::isSilentWithoutLeader)
                .map(this::describeSilentMaster)
                .ifPresent(found::add);
        Reason.NO_LINK.addTo(found, linkProblem);
        Reason.NO_SECONDARY_LINK.addTo(found, secondaryLinkProblem);
        Reason.PORTS_IN_USE.addTo(found, portsInUse);
        Reason.PORTS_DIFFER.addTo(
                found,
                peers.latestLeader()
                        .flatMap(leader ->
                                portMismatch(leader, virtualIp.endpoint().ports())));
        Reason.ADDRESS_UNCHECKED.addTo(found, pendingCheckBlocker());
        return found;
    }

    /**
     * Returns a reason not to serve if this node's mfsmaster ports differ from those of the latest leader. Clients and
     * chunkservers keep connecting to that leader's ports.
     */
    static Optional<String> portMismatch(PeerStatus leader, MasterPorts local) {
        return leader.masterPorts().equals(local)
                ? Optional.empty()
                : Optional.of("clients expect different ports ("
                        + leader.masterPorts()
                        + "): set the same ports in the node's mfsmaster.cfg and restart its agent");
    }

    /**
     * Prevents a newly started node from becoming the leader before the initial check is complete. Until the second
     * probe, a claim that was seen once counts as a conflict, unless a cluster node has since reported that hardware
     * address as its own.
     */
    private Optional<String> pendingCheckBlocker() {
        if (initialCheckDone) {
            return Optional.empty();
        }
        return previousClaimant.isEmpty()
                ? Optional.of("still checking whether another host uses the virtual IP " + config.cidr())
                : previousClaimant
                        .filter(host -> nodeWith(host).isEmpty() && claimed.equals(config))
                        .map(host ->
                                "the virtual IP " + claimed.cidr() + " may be in use by " + host + "; checking again");
    }

    /**
     * Returns the hardware address of the interface for the virtual IP, as six hexadecimal bytes; empty if it has none.
     * The value is at most a few seconds old.
     */
    public String hardwareAddress() {
        return hardwareAddress;
    }

    /** Too expensive to call for each heartbeat: Java enumerates all interfaces, and a hypervisor can have hundreds. */
    private String readHardwareAddress() {
        try {
            return InterfaceAddresses.mac(config.interfaceName())
                    .map(Object::toString)
                    .orElse("");
        } catch (IOException _) {
            return ""; // The interface is currently missing.
        }
    }

    /** Returns whether the virtual IP is assigned to this node's interface. */
    public boolean isAssigned() {
        try {
            return InterfaceAddresses.has(config.interfaceName(), config.address());
        } catch (IOException _) {
            return false; // The interface is currently missing, so it has no addresses.
        }
    }

    /** Returns whether the virtual IP is assigned to this node's interface and the link is up. */
    public boolean isAssignedWithLink() {
        try {
            return InterfaceAddresses.hasWithLink(config.interfaceName(), config.address());
        } catch (IOException _) {
            return false; // The interface is currently missing.
        }
    }
}
