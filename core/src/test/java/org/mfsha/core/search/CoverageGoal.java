package org.mfsha.core.search;

import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A kind of state that a search must reach, to show that its scenario exercises the intended behaviour. */
enum CoverageGoal {
    LEASE_OF_EPOCH_2,
    LEASE_OF_EPOCH_3,
    LEASE_OF_EPOCH_4,
    TWO_CAMPAIGNS,
    TWO_CAMPAIGNS_PAST_PRE_VOTE,
    CAMPAIGN_IN_CATCH_UP,
    LEASE_EXPIRED,
    TWO_LEADERS_ONE_SUSPENDED,
    EPOCH_BUMPED,
    RESTARTED,
    MASTER_OUTLIVES_AGENT,
    LEADER_STALLED_BEYOND_LEASE,
    FETCH_IN_PROGRESS,
    RESIGNED,
    WRITE_IN_EPOCH_2,
    /** A paused leader serves without depending on lease renewals. */
    SERVING_ON_EXTENDED_LEASE,
    /** A voter is paused although no node is a leader. */
    PAUSED_VOTER_WITHOUT_LEADER,
    /** A voter is paused while the leader of a later epoch holds a lease. */
    PAUSED_VOTER_WITH_LATER_LEADER,
    /** An entry was acknowledged to clients with synchronous replication. */
    SYNCHRONOUS_WRITE,
    /** A later leader was elected with all entries that had been acknowledged to clients. */
    LOSSLESS_TAKEOVER;

    boolean isReachedIn(TransitionCache cache, World world) {
        return switch (this) {
            case LEASE_OF_EPOCH_2 -> anyNode(cache, world, facts -> facts.holdsLease() && facts.epoch() == 2);
            case LEASE_OF_EPOCH_3 -> anyNode(cache, world, facts -> facts.holdsLease() && facts.epoch() == 3);
            case LEASE_OF_EPOCH_4 -> anyNode(cache, world, facts -> facts.holdsLease() && facts.epoch() == 4);
            case TWO_CAMPAIGNS -> multipleNodes(cache, world, NodeFacts::campaigning);
            case TWO_CAMPAIGNS_PAST_PRE_VOTE -> multipleNodes(cache, world, facts -> facts.voteEpoch() > 0);
            case CAMPAIGN_IN_CATCH_UP -> anyNode(cache, world, NodeFacts::catchingUp);
            case LEASE_EXPIRED -> anyNode(cache, world, NodeFacts::suspended);
            case TWO_LEADERS_ONE_SUSPENDED ->
                multipleNodes(cache, world, NodeFacts::isLeader) && anyNode(cache, world, NodeFacts::holdsLease);
            case EPOCH_BUMPED -> anyNode(cache, world, NodeFacts::epochBumped);
            case RESTARTED -> world.faultCount(Fault.CRASH) > 0 && nodes().allMatch(world::isUp);
            case MASTER_OUTLIVES_AGENT -> nodes().anyMatch(node -> world.isServing(node) && !world.isUp(node));
            case LEADER_STALLED_BEYOND_LEASE ->
                nodes().anyMatch(node -> !world.isRunning(node)
                        && !world.isServing(node)
                        && matches(cache, world, node, NodeFacts::isLeader));
            case FETCH_IN_PROGRESS -> nodes().anyMatch(node -> world.get(World.FETCH, node) != 0);
            case RESIGNED -> anyNode(cache, world, NodeFacts::resigned);
            case WRITE_IN_EPOCH_2 -> SafetyChecker.hasEntries(world, 2);
            case SERVING_ON_EXTENDED_LEASE -> anyNode(cache, world, facts -> facts.paused() && facts.holdsLease());
            case PAUSED_VOTER_WITHOUT_LEADER ->
                hasPausedVoter(cache, world) && !anyNode(cache, world, NodeFacts::isLeader);
            case PAUSED_VOTER_WITH_LATER_LEADER ->
                hasPausedVoter(cache, world) && anyNode(cache, world, facts -> facts.holdsLease() && facts.epoch() > 1);
            case SYNCHRONOUS_WRITE -> world.get(World.GUARANTEED) != 0;
            case LOSSLESS_TAKEOVER ->
                world.get(World.GUARANTEED) != 0
                        && anyNode(cache, world, facts -> facts.hasAllAcked() && facts.epoch() > 1);
        };
    }

    private static boolean hasPausedVoter(TransitionCache cache, World world) {
        return anyNode(cache, world, NodeFacts::voterPaused);
    }

    private static IntStream nodes() {
        return IntStream.range(0, Scenario.NODES);
    }

    private static boolean anyNode(TransitionCache cache, World world, Predicate<NodeFacts> predicate) {
        return nodes().anyMatch(node -> matches(cache, world, node, predicate));
    }

    private static boolean multipleNodes(TransitionCache cache, World world, Predicate<NodeFacts> predicate) {
        return nodes().filter(node -> matches(cache, world, node, predicate)).count() > 1;
    }

    private static boolean matches(TransitionCache cache, World world, int node, Predicate<NodeFacts> predicate) {
        return world.isUp(node) && predicate.test(cache.facts(node, world.get(World.NODE_STATE, node)));
    }
}
