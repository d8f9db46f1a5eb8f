package org.mfsha.agent.readiness;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.peer.PeerMessage.HealthReport;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.Degradation.Cause;

/** Turns measurements into degradations, and into reasons why a node must not take over. Pure. */
final class ReadinessRules {
    /** NTP keeps clocks far closer, and a heartbeat is rarely delayed this long. */
    private static final Duration TOLERATED_CLOCK_OFFSET = Duration.ofSeconds(2);

    private ReadinessRules() {}

    /** The candidate and then a voter write their votes within one election timeout. */
    static Optional<Degradation> slowDisk(String node, Duration voteWrite, Duration electionTimeout) {
        return voteWrite.multipliedBy(2).compareTo(electionTimeout) <= 0
                ? Optional.empty()
                : Optional.of(new Degradation(
                        node,
                        Cause.SLOW_DISK,
                        "writing a vote takes " + voteWrite.toMillis() + " ms, more than half the election timeout of "
                                + electionTimeout.toMillis() + " ms, so an election needs several attempts. Put"
                                + " DATA_PATH on a faster or less busy disk"));
    }

    /** @param offset how far the node's clock is ahead of the leader's */
    static Optional<Degradation> clockOffset(String node, String leader, Duration offset) {
        return offset.abs().compareTo(TOLERATED_CLOCK_OFFSET) <= 0
                ? Optional.empty()
                : Optional.of(new Degradation(
                        node,
                        Cause.CLOCK_OFFSET,
                        describe(leader, offset) + ", and MooseFS's locks and trash expire by the master's clock."
                                + " Synchronize both hosts with NTP"));
    }

    /** Why a node with this offset must not take over. */
    static Optional<String> unsafeClock(String leader, Duration offset, Duration limit) {
        return offset.abs().compareTo(limit) <= 0
                ? Optional.empty()
                : Optional.of(describe(leader, offset) + ", so its mfsmaster would "
                        + (offset.isNegative() ? "treat recently written files as locked" : "purge the trash early")
                        + ". Correct the wrong clock, or raise MAX_CLOCK_OFFSET_SECONDS there");
    }

    private static String describe(String leader, Duration offset) {
        return "its clock is " + offset.abs().plusMillis(500).toSeconds() + " s "
                + (offset.isNegative() ? "behind" : "ahead of") + " that of " + leader;
    }

    static Optional<Degradation> configWarning(String node, List<String> warnings) {
        return warnings.stream()
                .findFirst()
                .map(first -> new Degradation(
                        node,
                        Cause.CONFIG_WARNING,
                        "its mfsmaster warns \"" + first + "\""
                                + (warnings.size() > 1 ? " and " + (warnings.size() - 1) + " more" : "")
                                + ". Create the missing account there, or correct the file and run `mfsha apply`"));
    }

    /** Different versions are no drift: one of the two nodes is about to fetch the other's configuration. */
    static Optional<Degradation> drift(String node, ConfigSync.State own, String leader, HealthReport leaders) {
        if (own.version() != leaders.configVersion()) {
            return Optional.empty();
        }
        if (own.digest() != leaders.configDigest()) {
            return Optional.of(new Degradation(
                    node,
                    Cause.CONFIG_DRIFT,
                    "its MooseFS configuration differs from that of " + leader
                            + ". `mfsha doctor` shows how; run `mfsha apply` on the node that has the right one"));
        }
        boolean resolved = own.accountsDigest() != 0 && leaders.accountsDigest() != 0;
        return resolved && own.accountsDigest() != leaders.accountsDigest()
                ? Optional.of(new Degradation(
                        node,
                        Cause.CONFIG_DRIFT,
                        "a user or group in mfsexports.cfg has another id than on " + leader
                                + ". Make the ids equal, or write numeric UID:GID pairs in the exports"))
                : Optional.empty();
    }
}
