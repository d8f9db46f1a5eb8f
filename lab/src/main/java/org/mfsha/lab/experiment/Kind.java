package org.mfsha.lab.experiment;

import static org.mfsha.lab.ProcessSelector.AGENT;
import static org.mfsha.lab.ProcessSelector.ALL;
import static org.mfsha.lab.ProcessSelector.MFSMASTER;
import static org.mfsha.lab.experiment.Kind.Loss.ANY_MOMENT;
import static org.mfsha.lab.experiment.Kind.Loss.LAST_MOMENT;
import static org.mfsha.lab.experiment.Kind.Loss.NOTHING;
import static org.mfsha.lab.experiment.Kind.Outage.HANG;
import static org.mfsha.lab.experiment.Kind.Outage.NONE;
import static org.mfsha.lab.experiment.Kind.Outage.PAUSE;
import static org.mfsha.lab.experiment.Kind.Outage.REFUSAL;
import static org.mfsha.lab.experiment.Kind.Outage.TAKEOVER;
import static org.mfsha.lab.experiment.Kind.Outage.TWO_TAKEOVERS;
import static org.mfsha.lab.experiment.Kind.Outage.UNSTEADY;
import static org.mfsha.lab.experiment.Scene.Role.CHUNKSERVER;
import static org.mfsha.lab.experiment.Scene.Role.LEADER;
import static org.mfsha.lab.experiment.Scene.Role.STANDBY;
import static org.mfsha.lab.experiment.Scene.Role.STRANGER;
import static org.mfsha.lab.experiment.Scene.Role.WITNESS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.ProcessSelector.Named;
import org.mfsha.lab.experiment.Scene.Role;

/** All kinds of faults. Times are milliseconds; a lease is 500 of them, a hang is noticed after 3000. */
enum Kind {
    MASTER_KILLED(LEADER, false, NOTHING, TAKEOVER, 500, 1500, kill(MFSMASTER)),
    AGENT_KILLED(LEADER, true, LAST_MOMENT, TAKEOVER, 1000, 3000, kill(AGENT)),
    GUARD_KILLED(LEADER, false, NOTHING, TAKEOVER, 500, 1500, kill(new Named("mfsha-guard"))),
    AGENT_AND_MASTER_KILLED(LEADER, true, LAST_MOMENT, TAKEOVER, 1000, 3000, kill(AGENT, MFSMASTER)),
    EVERYTHING_KILLED(LEADER, true, LAST_MOMENT, TAKEOVER, 1000, 3000, kill(ALL)),
    MASTER_FROZEN_SHORTLY(LEADER, false, NOTHING, PAUSE, 50, 400, freeze(MFSMASTER)),
    MASTER_FROZEN(LEADER, false, NOTHING, PAUSE, 800, 2500, freeze(MFSMASTER)),
    MASTER_HUNG(LEADER, false, NOTHING, HANG, 4000, 6000, freeze(MFSMASTER)),
    AGENT_FROZEN_SHORTLY(LEADER, true, LAST_MOMENT, PAUSE, 50, 300, freeze(AGENT)),
    AGENT_FROZEN(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, freeze(AGENT)),
    AGENT_AND_MASTER_FROZEN_SHORTLY(LEADER, true, LAST_MOMENT, PAUSE, 50, 300, freeze(AGENT, MFSMASTER)),
    AGENT_AND_MASTER_FROZEN(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, freeze(AGENT, MFSMASTER)),
    HOST_FROZEN_SHORTLY(LEADER, true, LAST_MOMENT, PAUSE, 50, 300, freeze(ALL)),
    HOST_FROZEN(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, freeze(ALL)),
    HOST_LOST(LEADER, true, LAST_MOMENT, TAKEOVER, 1000, 4000, Fault::powerLoss),
    LINK_CUT_SHORTLY(LEADER, true, LAST_MOMENT, PAUSE, 50, 300, NetworkFaults::cut),
    LINK_CUT(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, NetworkFaults::cut),
    CABLE_PULLED(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, NetworkFaults::unplug),
    LINK_FLAPS(LEADER, true, ANY_MOMENT, UNSTEADY, 0, 500, Kind::flap),
    DEAF(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, NetworkFaults::deaf),
    NOT_HEARD(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, NetworkFaults::dumb),
    CUT_FROM_PEERS(LEADER, true, LAST_MOMENT, TAKEOVER, 800, 4000, NetworkFaults::cutFromPeers),
    CUT_FROM_CLIENTS(LEADER, false, NOTHING, PAUSE, 500, 3000, NetworkFaults::cutFromClients),
    PACKET_LOSS(LEADER, true, ANY_MOMENT, UNSTEADY, 1500, 5000, Kind::losing),
    ADDRESS_REMOVED(LEADER, false, NOTHING, NONE, 500, 1500, NetworkFaults::addressRemoved),
    /** Even without an announcement, an ordinary ARP packet of that host can divert a client, which it then refuses. */
    ADDRESS_TAKEN(STRANGER, false, NOTHING, REFUSAL, 3000, 8000, role -> NetworkFaults.addressTaken(role, false)),
    ADDRESS_STOLEN(STRANGER, false, NOTHING, REFUSAL, 2000, 6000, role -> NetworkFaults.addressTaken(role, true)),
    DISK_FULL(LEADER, true, LAST_MOMENT, TAKEOVER, 1000, 4000, DiskFaults::full),
    NETWORK_RESTARTED(LEADER, true, LAST_MOMENT, UNSTEADY, 100, 3000, NetworkFaults::networkRestarted),
    FILTER_FLUSHED(LEADER, false, NOTHING, NONE, 500, 1500, NetworkFaults::filterFlushed),
    AGENTS_RESTARTED(LEADER, true, LAST_MOMENT, UNSTEADY, 0, 1000, Kind::allAgents),
    POWER_CUT(LEADER, true, LAST_MOMENT, UNSTEADY, 500, 3000, Kind::powerCut),
    MASTER_BUSY(LEADER, false, NOTHING, PAUSE, 0, 500, _ -> Fault.busyMaster()),
    DISK_HANGS(LEADER, true, LAST_MOMENT, HANG, 8000, 12_000, DiskFaults::hangs),
    GUARD_FROZEN_AND_CUT(LEADER, true, LAST_MOMENT, TAKEOVER, 1500, 4000, Kind::guardless),
    SWITCHOVER(LEADER, false, NOTHING, TAKEOVER, 500, 1500, _ -> Fault.switchover()),
    CHUNKSERVER_LATE(LEADER, false, NOTHING, TAKEOVER, 1500, 6000, Kind::late),
    SECOND_TAKEOVER(LEADER, false, NOTHING, TWO_TAKEOVERS, 500, 3000, Kind::secondTakeover),
    MASTER_KILLED_WITH_SLOW_DISKS(LEADER, false, NOTHING, TWO_TAKEOVERS, 1500, 3000, Kind::slowElection),
    MASTER_KILLED_WITH_WRONG_CLOCK(LEADER, false, NOTHING, TAKEOVER, 1500, 3000, Kind::wrongClock),
    STANDBY_DISK_SLOW(STANDBY, true, NOTHING, NONE, 2000, 5000, Kind::slowDisk),
    WITNESS_DISK_SLOW(WITNESS, true, NOTHING, NONE, 2000, 5000, Kind::slowDisk),
    STANDBY_MASTER_KILLED(STANDBY, false, NOTHING, NONE, 500, 1500, kill(MFSMASTER)),
    STANDBY_AGENT_KILLED(STANDBY, true, NOTHING, NONE, 1000, 3000, kill(AGENT)),
    STANDBY_MASTER_FROZEN(STANDBY, false, NOTHING, NONE, 800, 4000, freeze(MFSMASTER)),
    STANDBY_FROZEN(STANDBY, true, NOTHING, NONE, 800, 4000, freeze(ALL)),
    STANDBY_LOST(STANDBY, true, NOTHING, NONE, 1000, 4000, Fault::powerLoss),
    STANDBY_CUT(STANDBY, true, NOTHING, NONE, 800, 4000, NetworkFaults::cut),
    STANDBY_FLAPS(STANDBY, true, NOTHING, NONE, 0, 500, Kind::flap),
    STANDBY_PACKET_LOSS(STANDBY, true, NOTHING, NONE, 1500, 5000, Kind::losing),
    STANDBY_DISK_FULL(STANDBY, true, NOTHING, NONE, 1000, 4000, DiskFaults::full),
    STANDBY_DAMAGED(STANDBY, true, NOTHING, NONE, 500, 1500, Kind::damage),
    WITNESS_LOST(WITNESS, true, NOTHING, NONE, 1000, 4000, Fault::powerLoss),
    WITNESS_CUT(WITNESS, true, NOTHING, NONE, 800, 4000, NetworkFaults::cut),
    WITNESS_FROZEN(WITNESS, true, NOTHING, NONE, 800, 4000, freeze(ALL)),
    WITNESS_DISK_FULL(WITNESS, false, NOTHING, NONE, 1000, 4000, DiskFaults::full),
    CHUNKSERVER_FROZEN(CHUNKSERVER, false, NOTHING, NONE, 800, 4000, freeze(new Named("mfschunkserver")));

    /**
     * What a fault may cost: mfsmaster answers clients before it tells anybody else, so the last moment of a leader that
     * nobody can reach any more may be gone (docs/safety.md).
     */
    enum Loss {
        /** Nothing that was acknowledged may be missing. */
        NOTHING,
        /** What was acknowledged just before the fault, or after it by a leader whose lease still ran. */
        LAST_MOMENT,
        /** As the last moment, but the leader may be lost at any time while the fault lasts. */
        ANY_MOMENT
    }

    /** How a fault may keep metadata operations waiting. */
    enum Outage {
        /** Not at all. */
        NONE,
        /** As long as it lasts; nobody takes over. */
        PAUSE,
        /** Clients may have been refused by a host that is no master. */
        REFUSAL,
        /** Until another one has taken over, however long the fault lasts. */
        TAKEOVER,
        /** The same, but mfsmaster must be seen to hang first. */
        HANG,
        /** For two consecutive takeovers. */
        TWO_TAKEOVERS,
        /** As long as it lasts, and a takeover after that. */
        UNSTEADY
    }

    private interface Draw {
        Fault of(Role role, SplittableRandom random);
    }

    private interface Make {
        Fault of(Role role);
    }

    /** Whom it hits. */
    final Role role;

    /** Whether the host's vote may be missing meanwhile. */
    final boolean takesVote;

    final Loss loss;
    final Outage outage;
    private final long shortestMillis;
    private final long longestMillis;

    @SuppressWarnings("ImmutableEnumChecker") // the functions above hold nothing that changes
    private final Draw draw;

    Kind(Role role, boolean takesVote, Loss loss, Outage outage, long shortestMillis, long longestMillis, Draw draw) {
        this.role = role;
        this.takesVote = takesVote;
        this.loss = loss;
        this.outage = outage;
        this.shortestMillis = shortestMillis;
        this.longestMillis = longestMillis;
        this.draw = draw;
    }

    /** Nothing about the fault is random. */
    Kind(Role role, boolean takesVote, Loss loss, Outage outage, long shortestMillis, long longestMillis, Make make) {
        this(role, takesVote, loss, outage, shortestMillis, longestMillis, (hit, _) -> make.of(hit));
    }

    /** A fault of this kind. */
    Fault draw(SplittableRandom random) {
        return draw.of(role, random);
    }

    /** How long one shall last. */
    long drawMillis(SplittableRandom random) {
        return random.nextLong(shortestMillis, longestMillis + 1);
    }

    /** Whether a chunkserver is missing meanwhile, so that chunks may be as well. */
    boolean takesChunkserver() {
        return this == CHUNKSERVER_LATE || this == SECOND_TAKEOVER || role == CHUNKSERVER;
    }

    /** Returns whether it can run with keepalived: it needs no witness and does not isolate, stop or kill a live host's keepalived. */
    boolean suitsExternalElection() {
        return switch (this) {
            case MASTER_KILLED,
                    AGENT_KILLED,
                    GUARD_KILLED,
                    AGENT_AND_MASTER_KILLED,
                    MASTER_FROZEN_SHORTLY,
                    MASTER_FROZEN,
                    HOST_LOST,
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

    /** Returns whether it kills all processes of the candidate that has this role. */
    boolean killsHost(Role candidate) {
        return this == POWER_CUT
                || (role == candidate
                        && (this == EVERYTHING_KILLED
                                || this == HOST_LOST
                                || this == STANDBY_LOST
                                || this == STANDBY_DAMAGED));
    }

    /** Whether another one may happen meanwhile: a quorum and a candidate able to serve are left. */
    boolean bears(Kind other) {
        boolean candidates = role == LEADER || role == STANDBY;
        boolean helpers = other.role == WITNESS || other.role == CHUNKSERVER;
        return candidates && helpers && !(takesVote && other.takesVote) && !takesChunkserver();
    }

    /** Its name for people. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static Make kill(ProcessSelector... selectors) {
        return role -> Fault.kill(role, selectors);
    }

    private static Make freeze(ProcessSelector... selectors) {
        return role -> Fault.freeze(role, selectors);
    }

    private static Fault slowDisk(Role role, SplittableRandom random) {
        return DiskFaults.slow(role, random.nextLong(100, 1_000));
    }

    /** A vote takes longer than the first election timeout. */
    private static Fault slowElection(Role role) {
        return DiskFaults.slow(WITNESS, 300).and(Fault.kill(role, MFSMASTER));
    }

    /** Within the offset with which a standby may take over. */
    private static Fault wrongClock(Role role, SplittableRandom random) {
        Duration offset = Duration.ofSeconds(random.nextLong(3, 25) * (random.nextBoolean() ? 1 : -1));
        return new Fault(
                        "the clock of " + STANDBY + " is " + offset.abs().toSeconds() + " s "
                                + (offset.isNegative() ? "behind" : "ahead"),
                        scene -> HostFaults.shiftClock(scene.host(STANDBY), offset),
                        scene -> HostFaults.shiftClock(scene.host(STANDBY), Duration.ZERO))
                .and(Fault.kill(role, MFSMASTER));
    }

    private static Fault allAgents(Role role) {
        return Fault.kill(role, AGENT).and(Fault.kill(STANDBY, AGENT).and(Fault.kill(WITNESS, AGENT)));
    }

    private static Fault guardless(Role role) {
        return Fault.freeze(role, new Named("mfsha-guard")).and(NetworkFaults.cutFromPeers(role));
    }

    private static Fault late(Role role) {
        return Fault.freeze(CHUNKSERVER, new Named("mfschunkserver")).and(Fault.kill(role, MFSMASTER));
    }

    /** The frozen chunkserver keeps the first recovery active until the previous leader is a hot standby again. */
    private static Fault secondTakeover(Role role) {
        return late(role).and(Fault.awaitRecovery()).and(Fault.kill(STANDBY, MFSMASTER));
    }

    private static Fault powerCut(Role role, SplittableRandom random) {
        List<Role> order = new ArrayList<>(List.of(role, STANDBY, WITNESS));
        Collections.shuffle(order, new Random(random.nextLong()));
        return Fault.powerCut(List.copyOf(order), random.nextLong(3000));
    }

    private static Fault flap(Role role, SplittableRandom random) {
        List<Long> millis = new ArrayList<>();
        for (int change = random.nextInt(2, 6) * 2; change > 0; change--) {
            millis.add(random.nextLong(50, 900));
        }
        return NetworkFaults.flap(role, millis);
    }

    private static Fault losing(Role role, SplittableRandom random) {
        return NetworkFaults.losing(role, random.nextInt(5, 31));
    }

    private static Fault damage(Role role, SplittableRandom random) {
        DiskFaults.Damage[] all = DiskFaults.Damage.values();
        return DiskFaults.damagedImage(all[random.nextInt(all.length)], random.nextInt(50, 100));
    }
}
