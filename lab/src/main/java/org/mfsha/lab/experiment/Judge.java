package org.mfsha.lab.experiment;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.lab.experiment.Observation.Reign;
import org.mfsha.lab.experiment.Observation.Sighting;
import org.mfsha.lab.experiment.Observation.Strike;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.load.Missing;

/** Says what must not be. */
final class Judge {
    /**
     * What an inode whose creation was lost with a leader looks like to an application. Its kernel still knows the inode: there it
     * finds a stale handle or nothing, and when the new master gives the number of a lost directory to another one, the kernel
     * takes the two for the same and says that it exists. A mount that writes to a lost inode says that the descriptor is bad
     * (write_worker in writedata.c, 3.0.117).
     */
    private static final List<String> LOST_INODE =
            List.of("FileAlreadyExistsException", "NoSuchFileException", "Stale file handle", "Bad file descriptor");

    private Judge() {}

    /**
     * What applications are promised, whatever happens: everything acknowledged is there, a lock belongs to one, no errors.
     *
     * @param faultNanos when it happened ({@link System#nanoTime()})
     * @param excuse whether this may be gone; errors that look like a consequence of it are none then
     */
    static List<Violation> promises(
            long faultNanos,
            List<Missing> missing,
            List<Missing> lockOffences,
            List<String> errors,
            Predicate<Missing> excuse) {
        List<Violation> violations = new ArrayList<>();
        missing.stream()
                .filter(excuse.negate())
                .forEach(lost -> violations.add(new Violation(Rule.ACKNOWLEDGED_STAYS, told(lost, faultNanos))));
        lockOffences.stream()
                .filter(excuse.negate())
                .forEach(lost -> violations.add(new Violation(Rule.LOCKS_ARE_RESPECTED, told(lost, faultNanos))));
        boolean loss = Stream.concat(missing.stream(), lockOffences.stream()).anyMatch(excuse);
        errors.stream()
                .filter(error -> !loss || LOST_INODE.stream().noneMatch(error::contains))
                .forEach(error -> violations.add(new Violation(Rule.NO_ERRORS, error)));
        return violations;
    }

    private static String told(Missing lost, long faultNanos) {
        long millis = (lost.acknowledgedNanos() - faultNanos) / 1_000_000;
        return String.format(Locale.ROOT, "%s (acknowledged %+d ms from the fault)", lost, millis);
    }

    /**
     * Everything that broke a rule in a round of chaos.
     *
     * @param repeatsMillis what an mfsmaster that starts from its disk has to repeat of what users asked for at once
     */
    static List<Violation> violations(Observation seen, long repeatsMillis) {
        return violations(seen, repeatsMillis, List.of());
    }

    /** Also judges the errors of mounts on the candidates. They have no time limit, because faults freeze or isolate their hosts. */
    static List<Violation> violations(Observation seen, long repeatsMillis, List<String> localErrors) {
        List<Violation> violations = promises(
                seen.beginNanos(),
                seen.missing(),
                seen.lockOffences(),
                Stream.concat(seen.all().errors().stream(), localErrors.stream())
                        .toList(),
                lost -> isExcused(lost, seen));
        masters(seen, violations);
        boolean takeovers = !seen.reign().takeovers().isEmpty();
        long metadataMillis = Bounds.metadataMillis(seen.strikes(), takeovers, repeatsMillis);
        long dataMillis = Bounds.dataMillis(seen.strikes(), takeovers, repeatsMillis)
                + (seen.missing().isEmpty() ? 0 : Bounds.LOST_WRITE_END_MILLIS);
        outage("metadata", seen.metadata(), metadataMillis, violations);
        outage("data", seen.data(), dataMillis, violations);
        operation(seen.locks(), metadataMillis, violations);
        return violations;
    }

    /**
     * Whether something acknowledged may be gone: a leader that nobody could reach any more acknowledged it just before the
     * fault or until its lease ended, somebody else took over, and nobody but the lost leader had it. All of it must be true:
     * the times, a takeover that does not say that nothing can be missing, and that the returning host names the loss.
     */
    private static boolean isExcused(Missing lost, Observation seen) {
        Reign reign = seen.reign();
        Set<String> names = reign.lostNames();
        return reign.takeovers().stream().anyMatch(takeover -> !takeover.complete())
                && lost.writtenNanos() - reign.lastListeningNanos() <= Bounds.ANSWER_NANOS
                && seen.strikes().stream().anyMatch(strike -> couldCost(strike, lost))
                && (names.contains(lost.operation().path())
                        || lost.operation().target().filter(names::contains).isPresent());
    }

    private static boolean couldCost(Strike strike, Missing lost) {
        long from = strike.beganNanos() - Bounds.UNSENT_NANOS;
        long until = switch (strike.planned().kind().loss) {
            case NOTHING -> from - 1;
            case LAST_MOMENT -> strike.struckNanos() + Bounds.LAST_LEASE_NANOS;
            case ANY_MOMENT -> strike.overNanos() + Bounds.LAST_LEASE_NANOS;
        };
        return lost.acknowledgedNanos() - from >= 0 && lost.writtenNanos() - until <= 0;
    }

    private static void masters(Observation seen, List<Violation> violations) {
        Sighting sighting = seen.sighting();
        Reign reign = seen.reign();
        sighting.together().forEach(hosts -> violations.add(new Violation(Rule.ONE_MASTER, hosts)));
        if (!isInTurn(sighting.onWire(), reign.inTurn())) {
            violations.add(new Violation(
                    Rule.ONE_MASTER, "served on the wire, in turn: " + sighting.onWire() + "; led: " + reign.inTurn()));
        }
        // Applications got answers after the round. A watch that saw none of them proves nothing.
        if (sighting.onWire().isEmpty() || !sighting.onWire().getLast().equals(reign.leader())) {
            violations.add(new Violation(
                    Rule.WATCH_SEES, reign.leader() + " leads; seen on the wire, in turn: " + sighting.onWire()));
        }
        if (!sighting.onHosts().contains(reign.leader())) {
            violations.add(new Violation(
                    Rule.WATCH_SEES, reign.leader() + " leads; seen at the looks at hosts: " + sighting.onHosts()));
        }
    }

    /** Whether these served because they led: in the same order, perhaps not all of them. */
    private static boolean isInTurn(List<String> servers, List<String> leaders) {
        Iterator<String> turns = leaders.iterator();
        for (String server : servers) {
            boolean found = false;
            while (!found && turns.hasNext()) {
                found = turns.next().equals(server);
            }
            if (!found) {
                return false;
            }
        }
        return true;
    }

    private static void outage(String what, Figures felt, long boundMillis, List<Violation> violations) {
        bounded(what + " stood still for ", felt.stallNanos(), boundMillis, violations);
        operation(felt, boundMillis, violations);
    }

    private static void operation(Figures felt, long boundMillis, List<Violation> violations) {
        bounded(felt.worst() + " took ", felt.worstNanos(), boundMillis, violations);
    }

    private static void bounded(String what, long nanos, long boundMillis, List<Violation> violations) {
        long millis = nanos / 1_000_000;
        if (millis > boundMillis) {
            violations.add(new Violation(
                    Rule.OUTAGE_IS_BOUNDED, what + millis + " ms, at most " + boundMillis + " were expected"));
        }
    }
}
