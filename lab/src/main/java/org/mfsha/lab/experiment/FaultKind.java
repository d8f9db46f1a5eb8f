package org.mfsha.lab.experiment;

import static org.mfsha.lab.ProcessSelector.AGENT;
import static org.mfsha.lab.ProcessSelector.ALL;
import static org.mfsha.lab.ProcessSelector.MFSMASTER;
import static org.mfsha.lab.experiment.FaultKind.Loss.AT_FAULT_START;
import static org.mfsha.lab.experiment.FaultKind.Loss.DURING_FAULT;
import static org.mfsha.lab.experiment.FaultKind.Loss.NOTHING;
import static org.mfsha.lab.experiment.FaultKind.Loss.UNREPLICATED;
import static org.mfsha.lab.experiment.FaultKind.Loss.UNSYNCED;
import static org.mfsha.lab.experiment.FaultKind.Outage.HANG;
import static org.mfsha.lab.experiment.FaultKind.Outage.NONE;
import static org.mfsha.lab.experiment.FaultKind.Outage.PAUSE;
import static org.mfsha.lab.experiment.FaultKind.Outage.PAUSE_AND_TAKEOVER;
import static org.mfsha.lab.experiment.FaultKind.Outage.REFUSAL;
import static org.mfsha.lab.experiment.FaultKind.Outage.TAKEOVER;
import static org.mfsha.lab.experiment.FaultKind.Outage.TWO_TAKEOVERS;
import static org.mfsha.lab.experiment.Topology.Role.CHUNKSERVER;
import static org.mfsha.lab.experiment.Topology.Role.LEADER;
import static org.mfsha.lab.experiment.Topology.Role.REMOTE_HOST;
import static org.mfsha.lab.experiment.Topology.Role.STANDBY;
import static org.mfsha.lab.experiment.Topology.Role.UNRELATED_HOST;
import static org.mfsha.lab.experiment.Topology.Role.WITNESS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.Layout;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.ProcessSelector.Named;
import org.mfsha.lab.SurplusCopies;
import org.mfsha.lab.experiment.MovingService.Departure;
import org.mfsha.lab.experiment.Topology.Role;

/**
 * Lists all kinds of faults, with their target, endangered operations, expected outage and range of durations.
 * Durations are in milliseconds; for comparison, a lease lasts 500 ms and a hang is detected after 3000 ms.
 */
enum FaultKind {
    MASTER_KILLED(LEADER, false, NOTHING, TAKEOVER, 500, 1500, kill(MFSMASTER)),
    AGENT_KILLED(LEADER, true, AT_FAULT_START, TAKEOVER, 1000, 3000, kill(AGENT)),
    GUARD_KILLED(LEADER, false, NOTHING, TAKEOVER, 500, 1500, kill(new Named("mfsha-guard"))),
    AGENT_AND_MASTER_KILLED(LEADER, true, AT_FAULT_START, TAKEOVER, 1000, 3000, kill(AGENT, MFSMASTER)),
    EVERYTHING_KILLED(LEADER, true, AT_FAULT_START, TAKEOVER, 1000, 3000, kill(ALL)),
    MASTER_FROZEN_SHORTLY(LEADER, false, NOTHING, PAUSE, 50, 400, freeze(MFSMASTER)),
    MASTER_FROZEN(LEADER, false, NOTHING, PAUSE, 800, 2500, freeze(MFSMASTER)),
    MASTER_HUNG(LEADER, false, NOTHING, HANG, 4000, 6000, freeze(MFSMASTER)),
    AGENT_FROZEN_SHORTLY(LEADER, true, AT_FAULT_START, PAUSE, 50, 300, freeze(AGENT)),
    AGENT_FROZEN(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, freeze(AGENT)),
    AGENT_AND_MASTER_FROZEN_SHORTLY(LEADER, true, AT_FAULT_START, PAUSE, 50, 300, freeze(AGENT, MFSMASTER)),
    AGENT_AND_MASTER_FROZEN(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, freeze(AGENT, MFSMASTER)),
    HOST_FROZEN_SHORTLY(LEADER, true, AT_FAULT_START, PAUSE, 50, 300, freeze(ALL)),
    HOST_FROZEN(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, freeze(ALL)),
    HOST_LOST(LEADER, true, UNREPLICATED, TAKEOVER, 1000, 4000, Fault::powerLoss),
    LINK_CUT_SHORTLY(LEADER, true, AT_FAULT_START, PAUSE, 50, 300, NetworkFaults::cut),
    LINK_CUT(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, NetworkFaults::cut),
    CABLE_PULLED(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, NetworkFaults::unplug),
    LINK_FLAPS(LEADER, true, DURING_FAULT, PAUSE_AND_TAKEOVER, 0, 500, FaultKind::flap),
    DEAF(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, NetworkFaults::dropIncoming),
    NOT_HEARD(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, NetworkFaults::dropOutgoing),
    CUT_FROM_PEERS(LEADER, true, AT_FAULT_START, TAKEOVER, 800, 4000, NetworkFaults::cutFromPeers),
    CUT_FROM_CLIENTS(LEADER, false, NOTHING, PAUSE, 500, 3000, NetworkFaults::cutFromClients),
    PACKET_LOSS(LEADER, true, DURING_FAULT, PAUSE_AND_TAKEOVER, 1500, 5000, FaultKind::packetLoss),
    ADDRESS_REMOVED(LEADER, false, NOTHING, NONE, 500, 1500, NetworkFaults::virtualIpRemoved),
    /** Even without an announcement, an ordinary ARP packet of that host can divert a client, which it then refuses. */
    ADDRESS_TAKEN(
            UNRELATED_HOST, false, NOTHING, REFUSAL, 3000, 8000, role -> NetworkFaults.duplicateVirtualIp(role, false)),
    ADDRESS_STOLEN(
            UNRELATED_HOST, false, NOTHING, REFUSAL, 2000, 6000, role -> NetworkFaults.duplicateVirtualIp(role, true)),
    DISK_FULL(LEADER, true, AT_FAULT_START, TAKEOVER, 1000, 4000, DiskFaults::full),
    NETWORK_RESTARTED(LEADER, true, AT_FAULT_START, PAUSE_AND_TAKEOVER, 100, 3000, NetworkFaults::networkRestarted),
    FILTER_FLUSHED(LEADER, false, NOTHING, NONE, 500, 1500, NetworkFaults::firewallFlushed),
    AGENTS_RESTARTED(LEADER, true, AT_FAULT_START, PAUSE_AND_TAKEOVER, 0, 1000, FaultKind::killAllAgents),
    POWER_CUT(UNSYNCED, PowerFaults::allAtOnce),
    POWER_CUT_IN_TURN(UNSYNCED, PowerFaults::inTurn),
    POWER_CUT_DURING_TAKEOVER(UNSYNCED, PowerFaults::duringTakeover),
    POWER_CUT_AFTER_TAKEOVER(UNREPLICATED, PowerFaults::afterTakeover),
    POWER_CUT_DURING_COMMAND(UNSYNCED, PowerFaults::allDuringCommand),
    /** After a switchover, the host that loses power may be a leader without a synchronous standby. */
    HOST_LOST_DURING_COMMAND(LEADER, true, UNSYNCED, PAUSE_AND_TAKEOVER, 1000, 3000, PowerFaults::oneDuringCommand),
    STANDBY_LOST_DURING_COMMAND(STANDBY, true, UNSYNCED, PAUSE_AND_TAKEOVER, 1000, 3000, PowerFaults::oneDuringCommand),
    MASTER_BUSY(LEADER, false, NOTHING, PAUSE, 0, 500, _ -> Fault.busyMaster()),
    DISK_HANGS(LEADER, true, AT_FAULT_START, HANG, 8000, 12_000, DiskFaults::hang),
    GUARD_FROZEN_AND_CUT(LEADER, true, AT_FAULT_START, TAKEOVER, 1500, 4000, FaultKind::freezeGuardAndIsolate),
    SWITCHOVER(LEADER, false, NOTHING, TAKEOVER, 500, 1500, _ -> Fault.switchover()),
    CHUNKSERVER_LATE(LEADER, false, NOTHING, TAKEOVER, 1500, 6000, FaultKind::lateChunkserver),
    SECOND_TAKEOVER(LEADER, false, NOTHING, TWO_TAKEOVERS, 500, 3000, FaultKind::secondTakeover),
    MASTER_KILLED_WITH_SLOW_DISKS(LEADER, false, NOTHING, TWO_TAKEOVERS, 1500, 3000, FaultKind::slowElection),
    MASTER_KILLED_WITH_WRONG_CLOCK(LEADER, false, NOTHING, TAKEOVER, 1500, 3000, FaultKind::wrongClock),
    HOST_LOST_WHILE_DELETING(LEADER, true, AT_FAULT_START, TAKEOVER, 1000, 3000, FaultKind::slowDeletions),
    AGENT_FROZEN_WHILE_PURGING(LEADER, true, AT_FAULT_START, TAKEOVER, 1500, 2500, FaultKind::freezeWhilePurging),
    SWITCHOVER_WITHOUT_CHUNKSERVERS(role -> NetworkFaults.cutChunkserverPath(role, true)),
    SWITCHOVER_WITHOUT_ONE_CHUNKSERVER(role -> NetworkFaults.cutChunkserverPath(role, false)),
    SWITCHOVER_WITHOUT_CLIENTS(NetworkFaults::cutClientPath),
    /** This kind and the next two interrupt a {@link MovingService}; see {@link #departure}. */
    HOST_LOST_WITH_SERVICE(LEADER, true, UNREPLICATED, TAKEOVER, 2000, 3000, Fault::powerLoss),
    HOST_LOST_AFTER_CLIENT_LEFT(LEADER, true, UNREPLICATED, TAKEOVER, 1000, 3000, Fault::powerLoss),
    SWITCHOVER_AFTER_CLIENT_DIED(LEADER, false, NOTHING, TAKEOVER, 500, 1500, _ -> Fault.switchover()),
    /** This kind and the next three cut the {@link RemoteJobs} off for 5 to 60 s in all. */
    CLIENT_CUT(REMOTE_HOST, false, NOTHING, NONE, 5000, 60_000, NetworkFaults::cut),
    CLIENT_MISSES_HOST_LOSS(LEADER, true, UNREPLICATED, TAKEOVER, 3000, 43_000, duringCut(FaultKind::powerCycle)),
    CLIENT_MISSES_CRASH(LEADER, false, NOTHING, TAKEOVER, 5000, 45_000, duringCut(kill(MFSMASTER))),
    CLIENT_MISSES_SWITCHOVER(LEADER, false, NOTHING, TAKEOVER, 5000, 45_000, duringCut(_ -> Fault.switchover())),
    STANDBY_DISK_SLOW(STANDBY, true, NOTHING, NONE, 2000, 5000, FaultKind::slowDisk),
    WITNESS_DISK_SLOW(WITNESS, true, NOTHING, NONE, 2000, 5000, FaultKind::slowDisk),
    STANDBY_MASTER_KILLED(STANDBY, false, NOTHING, NONE, 500, 1500, kill(MFSMASTER)),
    STANDBY_AGENT_KILLED(STANDBY, true, NOTHING, NONE, 1000, 3000, kill(AGENT)),
    STANDBY_MASTER_FROZEN(STANDBY, false, NOTHING, NONE, 800, 4000, freeze(MFSMASTER)),
    STANDBY_FROZEN(STANDBY, true, NOTHING, NONE, 800, 4000, freeze(ALL)),
    STANDBY_LOST(STANDBY, true, NOTHING, NONE, 1000, 4000, Fault::powerLoss),
    STANDBY_CUT(STANDBY, true, NOTHING, NONE, 800, 4000, NetworkFaults::cut),
    STANDBY_FLAPS(STANDBY, true, NOTHING, NONE, 0, 500, FaultKind::flap),
    STANDBY_PACKET_LOSS(STANDBY, true, NOTHING, NONE, 1500, 5000, FaultKind::packetLoss),
    STANDBY_DISK_FULL(STANDBY, true, NOTHING, NONE, 1000, 4000, DiskFaults::full),
    STANDBY_DAMAGED(STANDBY, true, NOTHING, NONE, 500, 1500, FaultKind::damage),
    WITNESS_LOST(WITNESS, true, NOTHING, NONE, 1000, 4000, Fault::powerLoss),
    WITNESS_CUT(WITNESS, true, NOTHING, NONE, 800, 4000, NetworkFaults::cut),
    WITNESS_FROZEN(WITNESS, true, NOTHING, NONE, 800, 4000, freeze(ALL)),
    WITNESS_DISK_FULL(WITNESS, false, NOTHING, NONE, 1000, 4000, DiskFaults::full),
    CHUNKSERVER_FROZEN(CHUNKSERVER, false, NOTHING, NONE, 800, 4000, freeze(new Named("mfschunkserver"))),
    /** This kind and the next two last for longer than the 10 s after which MooseFS gives up a connection. */
    HOST_REBOOTED(LEADER, true, NOTHING, TAKEOVER, 10_000, 15_000, Fault::reboot),
    STANDBY_REBOOTED(STANDBY, true, NOTHING, NONE, 10_000, 15_000, Fault::reboot),
    QUORUM_LOST(LEADER, true, AT_FAULT_START, PAUSE_AND_TAKEOVER, 12_000, 16_000, _ -> NetworkFaults.quorumLost());

    /**
     * The acknowledged operations that a fault endangers while the leader does not wait for a standby. {@link
     * Permitted} decides under which settings they may be lost.
     */
    enum Loss {
        /** No acknowledged operation may be lost. */
        NOTHING,
        /**
         * Operations may be lost that were acknowledged just before the fault, or after it while the leader's lease was
         * still valid.
         */
        AT_FAULT_START,
        /** Like {@link #AT_FAULT_START}, but the leader may be lost at any time during the fault. */
        DURING_FAULT,
        /** Like {@link #AT_FAULT_START}, but the leader's disk may lose the entries too, so no node can list them. */
        UNREPLICATED,
        /** Operations may be lost that a candidate had not yet fsynced when it lost power. */
        UNSYNCED
    }

    /** The way in which a fault may stall metadata operations. */
    enum Outage {
        /** Operations do not stall. */
        NONE,
        /** Operations stall for the duration of the fault, without a takeover. */
        PAUSE,
        /** A host that is not a master may refuse the clients' connections. */
        REFUSAL,
        /** Operations stall until another node has taken over, regardless of the duration of the fault. */
        TAKEOVER,
        /** Like {@link #TAKEOVER}, but the hang of mfsmaster must be detected first. */
        HANG,
        /** Operations stall for two consecutive takeovers. */
        TWO_TAKEOVERS,
        /** Operations stall for the duration of the fault and for a subsequent takeover. */
        PAUSE_AND_TAKEOVER
    }

    private interface RandomFaultFactory {
        Fault create(Role role, SplittableRandom random);
    }

    private interface FixedFaultFactory {
        Fault create(Role role);
    }

    /** The role of the host that the fault targets. */
    final Role role;

    /** Whether the host may be unable to vote during the fault. */
    final boolean disablesVoter;

    final Loss loss;
    final Outage outage;
    private final long minDurationMillis;
    private final long maxDurationMillis;

    @SuppressWarnings("ImmutableEnumChecker") // the factories have no mutable state
    private final RandomFaultFactory factory;

    FaultKind(
            Role role,
            boolean disablesVoter,
            Loss loss,
            Outage outage,
            long minDurationMillis,
            long maxDurationMillis,
            RandomFaultFactory factory) {
        this.role = role;
        this.disablesVoter = disablesVoter;
        this.loss = loss;
        this.outage = outage;
        this.minDurationMillis = minDurationMillis;
        this.maxDurationMillis = maxDurationMillis;
        this.factory = factory;
    }

    /** Creates a kind whose fault has no random parameters. */
    FaultKind(
            Role role,
            boolean disablesVoter,
            Loss loss,
            Outage outage,
            long minDurationMillis,
            long maxDurationMillis,
            FixedFaultFactory fixedFactory) {
        this(
                role,
                disablesVoter,
                loss,
                outage,
                minDurationMillis,
                maxDurationMillis,
                (target, _) -> fixedFactory.create(target));
    }

    /** Creates a kind in which all nodes lose power. */
    FaultKind(Loss loss, Function<SplittableRandom, Fault> powerCut) {
        this(LEADER, true, loss, PAUSE_AND_TAKEOVER, 500, 3000, (_, random) -> powerCut.apply(random));
    }

    /** Creates a kind in which the leader loses one network path, and a switchover follows 2 s later. */
    FaultKind(FixedFaultFactory path) {
        this(
                LEADER,
                false,
                NOTHING,
                PAUSE_AND_TAKEOVER,
                0,
                500,
                role -> path.create(role).and(Fault.delay(2000)).and(Fault.switchover()));
    }

    /** Returns how a service loses its mount at this fault, or empty if the round has no such service. */
    Optional<Departure> departure() {
        return switch (this) {
            case HOST_LOST_WITH_SERVICE -> Optional.of(Departure.WITH_LEADER);
            case HOST_LOST_AFTER_CLIENT_LEFT -> Optional.of(Departure.UNMOUNTED);
            case SWITCHOVER_AFTER_CLIENT_DIED -> Optional.of(Departure.KILLED);
            default -> Optional.empty();
        };
    }

    /** Returns whether the fault cuts the {@link RemoteJobs} off. */
    boolean cutsClient() {
        return switch (this) {
            case CLIENT_CUT, CLIENT_MISSES_HOST_LOSS, CLIENT_MISSES_CRASH, CLIENT_MISSES_SWITCHOVER -> true;
            default -> false;
        };
    }

    /** Returns whether the mounts on the leader's host may stay alive, but be unable to reach its successor. */
    boolean isolatesLeader() {
        return switch (this) {
            case HOST_FROZEN,
                    LINK_CUT,
                    CABLE_PULLED,
                    LINK_FLAPS,
                    DEAF,
                    NOT_HEARD,
                    CUT_FROM_PEERS,
                    PACKET_LOSS,
                    NETWORK_RESTARTED,
                    GUARD_FROZEN_AND_CUT,
                    QUORUM_LOST -> true;
            default -> false;
        };
    }

    /** Returns whether the fault can be used with a plain mfsmaster, whose restart replaces a switchover. */
    boolean supportsPlainMooseFs() {
        return switch (this) {
            case MASTER_KILLED,
                    MASTER_FROZEN_SHORTLY,
                    LINK_CUT_SHORTLY,
                    HOST_LOST,
                    HOST_REBOOTED,
                    STANDBY_REBOOTED,
                    SWITCHOVER,
                    CLIENT_CUT,
                    CLIENT_MISSES_HOST_LOSS,
                    CLIENT_MISSES_SWITCHOVER,
                    SWITCHOVER_WITHOUT_CHUNKSERVERS,
                    SWITCHOVER_WITHOUT_ONE_CHUNKSERVER,
                    SWITCHOVER_WITHOUT_CLIENTS -> true;
            default -> departure().isPresent();
        };
    }

    /** Creates a fault of this kind with random parameters. */
    Fault createFault(SplittableRandom random) {
        return factory.create(role, random);
    }

    /** Returns a random duration for a fault of this kind. */
    long randomDurationMillis(SplittableRandom random) {
        return random.nextLong(minDurationMillis, maxDurationMillis + 1);
    }

    /** Returns whether a chunkserver is unavailable during the fault, so that chunks may be unavailable too. */
    boolean disablesChunkserver() {
        return this == CHUNKSERVER_LATE || this == SECOND_TAKEOVER || role == CHUNKSERVER;
    }

    /**
     * Returns whether the fault can be used with keepalived: it needs no witness and does not isolate, stop or kill the
     * keepalived of a running host.
     */
    boolean supportsExternalElection() {
        return switch (this) {
            case MASTER_KILLED,
                    AGENT_KILLED,
                    GUARD_KILLED,
                    AGENT_AND_MASTER_KILLED,
                    MASTER_FROZEN_SHORTLY,
                    MASTER_FROZEN,
                    HOST_LOST,
                    HOST_LOST_WHILE_DELETING,
                    CHUNKSERVER_LATE,
                    SECOND_TAKEOVER,
                    STANDBY_MASTER_KILLED,
                    STANDBY_AGENT_KILLED,
                    STANDBY_MASTER_FROZEN,
                    STANDBY_LOST,
                    CHUNKSERVER_FROZEN -> true;
            default -> false;
        };
    }

    /** Returns whether a chaos run with this layout injects the fault. */
    boolean suits(Layout layout) {
        return switch (this) {
            case HOST_REBOOTED, STANDBY_REBOOTED, QUORUM_LOST -> layout.isSmall();
            case CHUNKSERVER_FROZEN -> !layout.isSmall(); // It could overlap with the loss of the same host.
            // MooseFS loses a chunk if all its chunkservers die during a write, because its checksums are stale.
            default -> !layout.isSmall() || !cutsAllNodes();
        };
    }

    /** Returns whether all nodes lose power. */
    boolean cutsAllNodes() {
        return switch (this) {
            case POWER_CUT,
                    POWER_CUT_IN_TURN,
                    POWER_CUT_DURING_TAKEOVER,
                    POWER_CUT_AFTER_TAKEOVER,
                    POWER_CUT_DURING_COMMAND -> true;
            default -> false;
        };
    }

    /** Returns whether the fault kills all processes of the node that has the given role. */
    boolean killsHost(Role node) {
        return cutsAllNodes()
                || (role == node
                        && (this == EVERYTHING_KILLED
                                || this == HOST_LOST
                                || this == HOST_LOST_WHILE_DELETING
                                || this == HOST_LOST_WITH_SERVICE
                                || this == HOST_LOST_AFTER_CLIENT_LEFT
                                || this == CLIENT_MISSES_HOST_LOSS
                                || this == STANDBY_LOST
                                || this == WITNESS_LOST
                                || this == HOST_REBOOTED
                                || this == STANDBY_REBOOTED
                                || this == HOST_LOST_DURING_COMMAND
                                || this == STANDBY_LOST_DURING_COMMAND
                                || this == STANDBY_DAMAGED));
    }

    /**
     * Returns whether the other fault may be injected during this one, leaving a quorum and a candidate that can serve.
     */
    boolean canOverlapWith(FaultKind other) {
        boolean targetsCandidate = role == LEADER || role == STANDBY;
        boolean otherTargetsNonCandidate = other.role == WITNESS || other.role == CHUNKSERVER;
        return targetsCandidate
                && otherTargetsNonCandidate
                && !(disablesVoter && other.disablesVoter)
                // These faults use the witness's disk themselves.
                && !(other.role == WITNESS && (cutsAllNodes() || loss == UNSYNCED))
                && !disablesChunkserver();
    }

    /** Returns the name used in output and result files. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static FixedFaultFactory kill(ProcessSelector... selectors) {
        return role -> Fault.kill(role, selectors);
    }

    private static FixedFaultFactory freeze(ProcessSelector... selectors) {
        return role -> Fault.freeze(role, selectors);
    }

    /** In one of three cases, the takeover comes only after the leader has closed the client's silent connections. */
    private static RandomFaultFactory duringCut(FixedFaultFactory takeover) {
        return (role, random) -> NetworkFaults.cut(REMOTE_HOST)
                .and(Fault.delay(random.nextInt(3) == 0 ? random.nextLong(11_000, 15_000) : random.nextLong(2000)))
                .and(takeover.create(role));
    }

    private static Fault powerCycle(Role role) {
        Fault powerLoss = Fault.powerLoss(role);
        return powerLoss.and(Fault.delay(2000)).and(Fault.step(role + " boots", powerLoss.revert()));
    }

    private static Fault slowDisk(Role role, SplittableRandom random) {
        return DiskFaults.slow(role, random.nextLong(100, 1_000));
    }

    /**
     * Kills mfsmaster while the witness has a slow disk, so that a vote takes longer than the first election timeout.
     */
    private static Fault slowElection(Role role) {
        return DiskFaults.slow(WITNESS, 300).and(Fault.kill(role, MFSMASTER));
    }

    /** Kills mfsmaster while the standby's clock is offset by an amount that still allows it to take over. */
    private static Fault wrongClock(Role role, SplittableRandom random) {
        Duration offset = Duration.ofSeconds(random.nextLong(3, 25) * (random.nextBoolean() ? 1 : -1));
        return new Fault(
                        "the clock of " + STANDBY + " is " + offset.abs().toSeconds() + " s "
                                + (offset.isNegative() ? "behind" : "ahead"),
                        scene -> HostFaults.shiftClock(scene.host(STANDBY), offset),
                        scene -> HostFaults.shiftClock(scene.host(STANDBY), Duration.ZERO))
                .and(Fault.kill(role, MFSMASTER));
    }

    private static Fault slowDeletions(Role role, SplittableRandom random) {
        Duration delay = Duration.ofMillis(random.nextLong(300, 8_000));
        return new Fault(
                        "surplus copies are deleted in " + delay.toMillis() + " ms each",
                        topology -> new SurplusCopies(topology.lab()).startDeleting(delay),
                        _ -> {}) // The check at the end of the round makes the disks fast again.
                .and(Fault.powerLoss(role));
    }

    private static Fault freezeWhilePurging(Role role) {
        return Fault.purge().and(Fault.freeze(role, AGENT));
    }

    private static Fault killAllAgents(Role role) {
        return Fault.kill(role, AGENT).and(Fault.kill(STANDBY, AGENT).and(Fault.kill(WITNESS, AGENT)));
    }

    private static Fault freezeGuardAndIsolate(Role role) {
        return Fault.freeze(role, new Named("mfsha-guard")).and(NetworkFaults.cutFromPeers(role));
    }

    private static Fault lateChunkserver(Role role) {
        return Fault.freeze(CHUNKSERVER, new Named("mfschunkserver")).and(Fault.kill(role, MFSMASTER));
    }

    /** The frozen chunkserver keeps the first recovery active until the previous leader is a hot standby again. */
    private static Fault secondTakeover(Role role) {
        return lateChunkserver(role).and(Fault.killDuringRecovery());
    }

    private static Fault flap(Role role, SplittableRandom random) {
        List<Long> millis = new ArrayList<>();
        for (int change = random.nextInt(2, 6) * 2; change > 0; change--) {
            millis.add(random.nextLong(50, 900));
        }
        return NetworkFaults.flap(role, millis);
    }

    private static Fault packetLoss(Role role, SplittableRandom random) {
        return NetworkFaults.packetLoss(role, random.nextInt(5, 31));
    }

    private static Fault damage(Role role, SplittableRandom random) {
        DiskFaults.Damage[] all = DiskFaults.Damage.values();
        return DiskFaults.damagedReplica(all[random.nextInt(all.length)], random.nextInt(50, 100));
    }
}
