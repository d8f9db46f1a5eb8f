package org.mfsha.moosefs.placement;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.mfsha.moosefs.placement.HostLoss.Kind;
import org.mfsha.moosefs.placement.HostLoss.Obstacle;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.StorageClasses.Rule;
import org.mfsha.moosefs.wire.StorageClasses.State;

/**
 * Decides when a {@link ChunkCensus} is due, and for how long its result holds. While the rules keep the pieces apart,
 * a chunk that was safe stays so. Whatever could end that starts a new <em>round</em>, in which only a census that has
 * begun afterwards counts. Not thread-safe.
 */
final class CensusValidity {
    /** A later census finds what no sample has shown, such as a file whose class has changed. */
    private static final long REPEAT_NANOS = Duration.ofMinutes(10).toNanos();

    private static final long RETRY_NANOS = Duration.ofSeconds(10).toNanos();

    private long round;
    private List<?> layout = List.of();
    private long lacking;
    private long reduced;
    private Optional<ChunkCensus.Result> result = Optional.empty();
    private Optional<String> failure = Optional.empty();
    private long endedAt;

    /** Starts a new round. */
    void invalidate() {
        round++;
        result = Optional.empty();
        failure = Optional.empty();
    }

    /** Starts a new round if chunkservers or classes have changed, or if chunks have lost pieces. */
    void observe(Site site) {
        List<?> newLayout = layoutOf(site);
        long newLacking = site.classesInUse().stream()
                .flatMap(each -> each.states().stream()
                        .filter(state -> state.rule().goal() <= each.create().goal())) // Others lack pieces at first.
                .mapToLong(State::belowGoal)
                .sum();
        long newReduced = countReducedInAnyOrder(site);
        if (!newLayout.equals(layout) || newLacking > lacking || newReduced > reduced) {
            invalidate();
        }
        layout = newLayout;
        lacking = newLacking;
        reduced = newReduced;
    }

    /**
     * Counts the chunks that MooseFS 3 has archived with fewer copies. It can delete the surplus ones before it makes
     * one with the right labels, which may leave the rest on one host (chunks.c, chunk_do_jobs; 3.0.117).
     */
    private static long countReducedInAnyOrder(Site site) {
        return site.classesInUse().stream()
                .flatMap(each -> each.states().stream()
                        .filter(state -> site.master().major() == 3
                                && state.rule().goal() < each.keep().goal()))
                .mapToLong(State::chunks)
                .sum();
    }

    /** Returns a value that changes with the chunkservers, their hosts and racks, and the rules of the classes. */
    private static List<?> layoutOf(Site site) {
        List<Chunkserver> servers = site.list().servers();
        List<Integer> labels =
                servers.stream().map(Chunkserver::labels).distinct().toList();
        List<?> rules = site.classes().stream()
                .flatMap(known -> known.classes().stream())
                .flatMap(each -> Stream.concat(
                        Stream.of(each.create()), each.states().stream().map(State::rule)))
                .map(rule -> meaningOf(rule, labels))
                .toList();
        // A chunkserver that becomes full does not move chunks, and the rules show its effect on new ones.
        List<?> states = servers.stream()
                .map(server -> List.of(server.endpoint(), server.disks(), server.labels()))
                .toList();
        return List.of(states, site.hosts(Chunkserver::connected).size(), site.settings(), rules);
    }

    private static List<?> meaningOf(Rule rule, List<Integer> labels) {
        List<Boolean> matches = rule.pieces().stream()
                .flatMap(piece -> labels.stream().map(piece::test))
                .toList();
        return List.of(matches, rule.needed(), rule.distinct(), rule.mode());
    }

    /** Returns the present round if a census should run now. */
    OptionalLong due(long nowNanos) {
        boolean isFirst = result.isEmpty() && failure.isEmpty();
        return isFirst || nowNanos - endedAt >= (isSafe() ? REPEAT_NANOS : RETRY_NANOS)
                ? OptionalLong.of(round)
                : OptionalLong.empty();
    }

    private boolean isSafe() {
        return result.filter(found -> found.exposed() == 0).isPresent();
    }

    void onResult(long ofRound, ChunkCensus.Result found, long nowNanos) {
        if (ofRound == round) {
            result = Optional.of(found);
            failure = Optional.empty();
            endedAt = nowNanos;
        }
    }

    void onFailure(long ofRound, String cause, long nowNanos) {
        if (ofRound == round) {
            result = Optional.empty();
            failure = Optional.of(cause);
            endedAt = nowNanos;
        }
    }

    /** Returns why the existing chunks are not known to be safe; empty if they are. */
    Optional<Obstacle> obstacle(Site site) {
        List<String> shared = site.addressesOf(site.sharedHosts().keySet());
        if (failure.isPresent()) {
            return Optional.of(new Obstacle(
                    Kind.NO_EVIDENCE,
                    shared,
                    "the locations of the chunks are unknown: " + failure.get(),
                    Optional.of("correct that, or run one chunkserver with all disks of each host")));
        }
        if (isSafe()) {
            return Optional.empty();
        }
        return result.filter(found -> found.exposed() > 0)
                .map(found -> new Obstacle(
                        Kind.NOT_MOVED,
                        site.addressesOf(found.hosts()),
                        HostLoss.phrase(found.exposed(), "still depends", "still depend") + " on one host ("
                                + HostLoss.names(found.hosts()) + ")",
                        Optional.of("no action is needed while MooseFS moves them, but stop no such host. If this"
                                + " number stays for 15 minutes, check the free space with `mfscli -SCS`")))
                .or(() -> Optional.of(new Obstacle(
                        Kind.PENDING, shared, "the locations of the chunks are being checked", Optional.empty())));
    }
}
