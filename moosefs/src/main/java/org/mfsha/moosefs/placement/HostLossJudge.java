package org.mfsha.moosefs.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.mfsha.moosefs.placement.HostLoss.Kind;
import org.mfsha.moosefs.placement.HostLoss.Obstacle;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;

/**
 * Decides whether the chunks survive the loss of any one host, from successive samples of one mfsmaster and from the
 * censuses that it requests. Times are nanoseconds on a monotonic clock. Not thread-safe.
 */
public final class HostLossJudge {
    private final SingleCopies singleCopies = new SingleCopies();
    private final CensusValidity census = new CensusValidity();
    private final UnfinishedCopies unfinished = new UnfinishedCopies();
    private boolean needsCensus;

    /**
     * The result for one sample.
     *
     * @param endangered the number of chunks that have one copy, although they should have more by now
     */
    public record Judgement(HostLoss hostLoss, long endangered) {}

    /** Judges a sample. Call this about once a second, after the chunkservers have had time to register. */
    public Judgement judge(Site site, Replications replications, long nowNanos) {
        ChunkProgress chunks = site.chunks();
        long endangered = singleCopies.countEndangered(site, nowNanos);
        List<String> all = site.addressesOf(site.hosts(Chunkserver::connected).keySet());
        List<Obstacle> found =
                new ArrayList<>(HostLoss.ofCounts(chunks.missingChunks(), endangered, chunks.singleCopyChunks(), all)
                        .obstacles());
        if (chunks.disconnecting()) {
            found.add(new Obstacle(
                    Kind.PENDING, all, "mfsmaster is counting the copies that it has lost", Optional.empty()));
        }
        needsCensus = false;
        Set<String> hosts = site.hosts(_ -> true).keySet();
        if (hosts.size() == 1) {
            if (chunks.totalChunks() > 0) {
                found.add(new Obstacle(
                        Kind.ONLY_HOST, all, "all chunks are on " + String.join("", hosts), Optional.empty()));
            }
            census.invalidate();
        } else {
            long awaiting = chunks.endangeredChunks() - endangered;
            if (awaiting > 0) {
                found.add(HostLoss.counted(
                        Kind.NEW_CHUNKS, all, awaiting, "awaits its second copy", "await their second copy"));
            }
            found.addAll(judgeSharedHosts(site, endangered > 0 || chunks.disconnecting()));
        }
        found.addAll(unfinished.after(found, replications, all));
        return new Judgement(new HostLoss(found), endangered);
    }

    private List<Obstacle> judgeSharedHosts(Site site, boolean isRepairing) {
        int most =
                site.sharedHosts().values().stream().mapToInt(List::size).max().orElse(0);
        var rules = new PlacementRules(site);
        List<Obstacle> found =
                most == 0 ? List.of() : site.classes().isPresent() ? rules.obstacles() : List.of(unknownClasses(site));
        if (most == 0 || isRepairing || !found.isEmpty()) {
            census.invalidate();
            return found;
        }
        census.observe(site);
        needsCensus = !rules.allGoalsExceed(most) || site.chunks().fewestCopies() <= most;
        return needsCensus ? census.obstacle(site).stream().toList() : List.of();
    }

    private static Obstacle unknownClasses(Site site) {
        return new Obstacle(
                Kind.NO_EVIDENCE,
                site.addressesOf(site.sharedHosts().keySet()),
                "the storage classes are unknown, and a host has several chunkservers",
                Optional.of("upgrade MooseFS 4 to 4.57 or later, or run one chunkserver with all disks of each host"));
    }

    /**
     * Returns a number while a {@link ChunkCensus} should run. If the number changes, the census must start again. At
     * a site with one chunkserver on each host, it is always empty.
     */
    public OptionalLong dueCensus(long nowNanos) {
        return needsCensus ? census.due(nowNanos) : OptionalLong.empty();
    }

    /** Records the result of the census for a number from {@link #dueCensus}. */
    public void onCensus(long number, ChunkCensus.Result result, long nowNanos) {
        census.onResult(number, result, nowNanos);
    }

    /** Records that such a census has failed. The cause is a clause for the operator. */
    public void onCensusFailed(long number, String cause, long nowNanos) {
        census.onFailure(number, cause, nowNanos);
    }
}
