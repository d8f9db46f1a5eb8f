package org.mfsha.agent.daemon;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.peer.PeerStatus;
import org.mfsha.agent.replica.ExistingMaster;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Looks who answers for the shared address, and on this node's own ports. A host outside the cluster that has the address
 * would take the clients' packets away, and a program that listens here would get them: a node that sees one of them does
 * not offer itself as a leader. A node that leads already defends the address: it contradicts a stranger's claim with an
 * announcement of its own (RFC 5227, 2.4). Otherwise clients would believe the stranger as long as their ARP tables do,
 * a minute and more. A leader contradicts the cluster's other nodes too: one whose agent and guard were killed together keeps
 * the address on its interface, with nobody behind it. But first a majority must have confirmed its lease once more: it may have
 * stood still as a virtual machine whose clock did so too, and another node have taken over meanwhile.
 */
final class AddressWatch {
    private static final Logger LOG = System.getLogger(AddressWatch.class.getName());
    private static final Duration LISTEN = Duration.ofMillis(200);

    /** After a defence: a stranger that defends itself too must not make a storm of it. */
    private static final long DEFENCE_PAUSE_MILLIS = 500;

    /** A leader's lease is confirmed some times a second. */
    private static final long CONFIRMATION_LOOK_MILLIS = 10;

    /** How long a new leader may not notice a claim; it announces itself again and again meanwhile. */
    private static final long UNARMED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final AddressConfig config;
    private final SharedAddress address;
    private final Supplier<Inet4Address> ownAddress;
    private final PeerBoard peers;
    private final HealthTable health;
    private final LongSupplier leaseUntil;
    private final long leaseNanos;
    private final ExistingMaster existingMaster;
    private volatile String hardwareAddress;
    private volatile List<String> hardwareAddresses = List.of();
    private volatile Optional<String> stranger = Optional.empty();
    private volatile Optional<String> portsInUse = Optional.empty();
    private volatile Optional<String> unplugged = Optional.empty();
    private volatile Optional<String> suspect = Optional.empty();

    /** Whether the first look saw nobody, or another one has followed it. */
    private volatile boolean settled;

    /**
     * @param ownAddress without which the guard lets no mfsmaster serve
     * @param leaseUntil until when this node, and so no other, may serve, on the boot clock; 0 when it may not
     * @param lease how long that is from the moment in which others are asked
     * @param existingMaster listens here by right
     */
    AddressWatch(
            AddressConfig config,
            SharedAddress address,
            Supplier<Inet4Address> ownAddress,
            PeerBoard peers,
            HealthTable health,
            LongSupplier leaseUntil,
            Duration lease,
            ExistingMaster existingMaster) {
        this.config = config;
        this.address = address;
        this.ownAddress = ownAddress;
        this.peers = peers;
        this.health = health;
        this.leaseUntil = leaseUntil;
        this.leaseNanos = lease.toNanos();
        this.existingMaster = existingMaster;
        this.hardwareAddress = lookAtHardwareAddress();
    }

    /**
     * Asks once; takes a fifth of a second. A claim counts when it is seen twice: at the start of an agent, and when a
     * node has just joined, its hardware address may not have been told yet.
     */
    void look(CountDownLatch end) throws InterruptedException {
        try {
            lookAtLink();
            hardwareAddresses =
                    InterfaceAddresses.macs().stream().map(Object::toString).toList();
            Optional<String> seen = foreign(address.claimant(LISTEN));
            if (seen.isPresent() || suspect.isPresent()) {
                defend(end); // Once more when it has gone: somebody may still believe it.
            }
            Optional<String> confirmed = seen.filter(claim -> suspect.equals(Optional.of(claim)));
            settled = settled || seen.isEmpty() || suspect.isPresent();
            suspect = seen;
            if (confirmed.isPresent() && !confirmed.equals(stranger)) {
                LOG.log(Level.ERROR, "{0} is in use by {1}, which does not lead", config.cidr(), seen.get());
            }
            stranger = confirmed;
            // While this node leads it is its own mfsmaster that listens.
            portsInUse = isHere() || existingMaster.serves() ? Optional.empty() : address.portsInUse();
            address.restoreRules();
        } catch (IOException e) {
            settled = true; // A node that cannot look may lead all the same.
            LOG.log(Level.WARNING, "cannot look who has the shared address: {0}", e.getMessage());
        }
    }

    /** Listens until it is time for the next look. While the address is here, a stranger's claim is contradicted at once. */
    void listen(Duration time, CountDownLatch end) throws InterruptedException {
        long deadline = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos(); left > 0 && end.getCount() > 0; left = deadline - System.nanoTime()) {
            try {
                // Where the address is not, the leader's own answers would wake this thread again and again.
                if (config.isRouted() || !isHere()) {
                    end.await(Math.min(left, UNARMED_NANOS), TimeUnit.NANOSECONDS);
                    lookAtLink();
                    continue;
                }
                Optional<String> claimant = foreign(address.nextClaim(Duration.ofNanos(left)));
                if (claimant.isPresent()) {
                    if (defend(end)) {
                        LOG.log(Level.WARNING, "{0} claims {1}: contradicted", claimant.get(), config.cidr());
                    }
                    end.await(DEFENCE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                }
            } catch (IOException e) {
                LOG.log(Level.WARNING, "cannot listen who claims the shared address: {0}", e.getMessage());
                end.await(left, TimeUnit.NANOSECONDS);
            }
        }
    }

    private void lookAtLink() throws IOException {
        Inet4Address own = ownAddress.get();
        if (Host.real().has(own)) {
            unplugged = address.hasLink() ? Optional.empty() : Optional.of(address.withoutLink());
        } else { // In another network this node may be heard all the same.
            unplugged = Optional.of("its host lacks the node's address " + own.getHostAddress()
                    + ": give it back, or see `mfsha member --help`");
        }
    }

    private boolean defend(CountDownLatch end) throws IOException, InterruptedException {
        long claimed = BootClock.nanos();
        boolean leads = holdsLease(); // Else an mfsmaster serves that mfsha has not taken over yet.
        while (leads && !isConfirmedSince(claimed, leaseUntil.getAsLong(), leaseNanos)) {
            if (!holdsLease() || end.await(CONFIRMATION_LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                return false;
            }
        }
        return address.defend();
    }

    /** Whether others were asked for this lease after a moment, all on the boot clock. */
    static boolean isConfirmedSince(long moment, long leaseUntil, long leaseNanos) {
        return leaseUntil - leaseNanos >= moment;
    }

    private boolean holdsLease() {
        return leaseUntil.getAsLong() > BootClock.nanos();
    }

    private Optional<String> foreign(Optional<String> claim) {
        hardwareAddress = lookAtHardwareAddress();
        return claim.map(owner -> owner.toLowerCase(Locale.ROOT))
                .filter(owner -> !owner.equals(hardwareAddress) && !hardwareAddresses.contains(owner))
                .filter(owner -> holdsLease() || nodeWith(owner).isEmpty()); // Otherwise that node may be the leader.
    }

    private Optional<String> nodeWith(String hardwareAddress) {
        return peers.nameOf(hardwareAddress).or(() -> health.ownerOf(hardwareAddress));
    }

    /** The hardware addresses of all interfaces of this host that may answer for the virtual IP. At most some seconds old. */
    List<String> hardwareAddresses() {
        return hardwareAddresses;
    }

    /** What somebody should do about a node of this cluster that has the address while this one leads. */
    Optional<String> problem() {
        return stranger.flatMap(this::nodeWith)
                .map(name -> name + " has the shared address " + config.cidr()
                        + " though it does not lead: start its agent, or take the address away there");
    }

    /** What keeps this node from serving at the address, in words; empty when nothing does. */
    Optional<String> obstacle() {
        return stranger.filter(who -> nodeWith(who).isEmpty())
                .map(who -> "the shared address " + config.cidr() + " is in use by " + who
                        + ", which is no node of this cluster: take it away there")
                .or(() -> unplugged)
                .or(() -> portsInUse)
                .or(() -> peers.latestLeader().flatMap(leader -> otherPorts(leader, address.ports())))
                .or(this::doubt);
    }

    /** Clients and chunkservers know the ports of the mfsmaster that served last, and would not find this node's at others. */
    static Optional<String> otherPorts(PeerStatus leader, MasterPorts own) {
        return leader.masterPorts().equals(own)
                ? Optional.empty()
                : Optional.of("clients would not find its mfsmaster, for the leader has " + leader.masterPorts()
                        + ": write the same into mfsmaster.cfg there and restart its agent");
    }

    /**
     * A node that has just started could lead before the second look: until then a claim that was seen once counts, unless a
     * node of this cluster has said meanwhile that the hardware address is its own.
     */
    private Optional<String> doubt() {
        if (settled) {
            return Optional.empty();
        }
        return suspect.isEmpty()
                ? Optional.of("it is being looked who has the shared address " + config.cidr())
                : suspect.filter(who -> nodeWith(who).isEmpty())
                        .map(who -> "the shared address " + config.cidr() + " may be in use by " + who
                                + ", which is being looked at");
    }

    /** This node's own hardware address, as six hexadecimal bytes; empty when it has none. At most some seconds old. */
    String hardwareAddress() {
        return hardwareAddress;
    }

    /** Java lists all interfaces for it, hundreds on a host of virtual machines: not for each heartbeat. */
    private String lookAtHardwareAddress() {
        try {
            return InterfaceAddresses.mac(config.interfaceName())
                    .map(Object::toString)
                    .orElse("");
        } catch (IOException _) {
            return ""; // The interface is gone for the moment.
        }
    }

    /** Whether the shared address is on this node's interface. */
    boolean isHere() {
        try {
            return InterfaceAddresses.has(config.interfaceName(), config.address());
        } catch (IOException _) {
            return false; // The interface is gone for the moment, and the address with it.
        }
    }

    /** Whether it is, and the interface has a link. */
    boolean isReachableHere() {
        try {
            return InterfaceAddresses.hasWithLink(config.interfaceName(), config.address());
        } catch (IOException _) {
            return false; // As above.
        }
    }
}
