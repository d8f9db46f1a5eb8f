package org.mfsha.core.election;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.CampaignState.TimedPromise;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Generation;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;

/**
 * Decides whether a campaigning node has every entry that was acknowledged to clients, once it has fetched the longest
 * log that the voters report (invariants S6 and S9). The evidence is the report of a member of the in-sync set, which
 * may be the node itself. No timeout replaces that report.
 */
final class TakeoverProof {
    sealed interface Result {
        /**
         * The node may take over.
         *
         * @param isComplete whether no acknowledged entry can be missing
         */
        record Sufficient(boolean isComplete) implements Result {}

        /** A synchronous standby has replied, but may have acknowledged further entries since. */
        record AwaitsFinalReport() implements Result {}

        /** Only the operator, or the return of a member, can let the node take over. */
        record Missing(String reason) implements Result {}
    }

    private final CampaignState campaign;
    private final LogComparison logs;
    private final Membership electorate;
    private final InSyncSet inSync;
    private final Map<NodeId, ReplicaStatus> reports = new HashMap<>();

    TakeoverProof(CampaignState campaign, LogComparison logs, Membership electorate, ReplicaStatus localStatus) {
        this.campaign = campaign;
        this.logs = logs;
        this.electorate = electorate;
        this.inSync = campaign.inSync();
        if (!isSynchronous()) {
            reports.putAll(campaign.peerStatuses());
        }
        campaign.promises()
                .forEach((node, timed) -> reports.put(node, timed.promise().status()));
        reports.put(electorate.self(), localStatus);
    }

    Result result() {
        long served = logs.history().epoch();
        if (served == 0) {
            return resultOfFirstStart();
        }
        if (Generation.of(served) < Generation.of(campaign.latestEpoch())) {
            return new Result.Sufficient(false); // The operator has forced a new cluster.
        }
        List<NodeId> members = members();
        List<NodeId> intact = members.stream().filter(this::isIntact).toList();
        if (intact.stream().anyMatch(this::hasFinalReport) || logs.hasDrainedLog()) {
            // A leader that has issued no set may have failed before it could report a loss in its own takeover.
            return new Result.Sufficient(isKnown() && isSynchronous() && !logs.repeatsUnservedForcedEpoch());
        }
        if (!intact.isEmpty()) {
            return new Result.AwaitsFinalReport();
        }
        // A node that was removed from the cluster is not asked, and never returns.
        List<NodeId> remaining =
                members.stream().filter(electorate.candidates()::contains).toList();
        List<NodeId> possible = mayHaveUnknownMembers() ? electorate.candidates() : remaining;
        // If every member has lost power and reported, no better log can appear.
        return remaining.stream().anyMatch(this::hasLostOnlyUnsyncedEntries)
                        && remaining.stream().allMatch(node -> hasLostOnlyUnsyncedEntries(node) || hasNoLog(node))
                        && possible.stream().allMatch(node -> hasLostOnlyUnsyncedEntries(node) || isBeyondDoubt(node))
                ? new Result.Sufficient(false)
                : new Result.Missing(describeLoss(members) + describeRemedy(possible));
    }

    /**
     * No leader has served yet, but the imported metadata has changes that an unmanaged mfsmaster confirmed. If a node
     * was elected with a later version of it, an older copy must not start the cluster.
     */
    private Result resultOfFirstStart() {
        long version = reports.getOrDefault(electorate.self(), ReplicaStatus.EMPTY)
                .position()
                .version();
        return campaign.receivedPromises().stream()
                .map(Promise::accepted)
                .max(Comparator.comparingLong(Lineage::epoch))
                .flatMap(Lineage::latestLogStart)
                .filter(start -> start.firstVersion() > version)
                .<Result>map(start -> new Result.Missing("node " + start.leader() + " was elected with version "
                        + start.firstVersion() + " of the metadata, but this node is at version " + version
                        + "; bring back " + start.leader()))
                .orElse(new Result.Sufficient(false));
    }

    /**
     * Returns whether the set applies to the latest log. It must be from the last or, after an epoch bump, the previous
     * epoch. A newer set than one of an earlier epoch could be on voters that two membership changes have removed.
     */
    private boolean isKnown() {
        Lineage history = logs.history();
        boolean isBump = history.last().orElseThrow().firstVersion() == EpochRecord.SAME_LOG;
        return campaign.hasLatestInSync(electorate)
                && !inSync.nodes().isEmpty()
                && inSync.epoch() >= (isBump ? history.withoutLast() : history).epoch();
    }

    /** Returns whether the last leader may have issued a set that the promises do not show. */
    private boolean mayHaveUnknownMembers() {
        return !isKnown()
                && (!campaign.hasLatestInSync(electorate)
                        || inSync.epoch() > logs.history().beforeLatestLog().epoch());
    }

    private boolean isSynchronous() {
        return logs.history().epoch() == 0 || !isKnown() || inSync.synchronous();
    }

    /** Returns the members of the set. A leader is alone until it has issued one. */
    private List<NodeId> members() {
        return isKnown() ? inSync.nodes() : List.of(lastLeader());
    }

    private NodeId lastLeader() {
        return logs.history().last().orElseThrow().leader();
    }

    private Optional<ReplicaStatus> usableReport(NodeId member) {
        return Optional.ofNullable(reports.get(member)).filter(logs::belongsToLatestLog);
    }

    /** Returns whether the member has reported a log that still has all entries that made it a member. */
    private boolean isIntact(NodeId member) {
        return usableReport(member)
                .filter(status -> status.doubt()
                        .map(doubt -> switch (doubt) {
                            case POWER_FAILURE -> false;
                            case AGENT_CRASH -> !isSynchronous() || member.equals(lastLeader());
                            case SERVING, ENTRIES_LOST -> !isSynchronous();
                        })
                        .orElse(true))
                .isPresent();
    }

    /** A standby acknowledges entries until the old lease expires. This node takes over only after that time. */
    private boolean hasFinalReport(NodeId member) {
        return !isSynchronous()
                || member.equals(electorate.self())
                || member.equals(lastLeader())
                || Optional.ofNullable(campaign.promises().get(member))
                        .filter(TimedPromise::isAfterFence)
                        .isPresent();
    }

    private boolean hasLostOnlyUnsyncedEntries(NodeId member) {
        return Optional.ofNullable(reports.get(member))
                .filter(ReplicaStatus::hasData)
                .flatMap(ReplicaStatus::doubt)
                .filter(doubt -> doubt == Doubt.POWER_FAILURE || !isSynchronous())
                .filter(doubt -> doubt != Doubt.SERVING)
                .isPresent();
    }

    /** With asynchronous replication, a member can lose its whole new replica in a power failure. */
    private boolean hasNoLog(NodeId member) {
        return !isSynchronous()
                && Optional.ofNullable(reports.get(member))
                        .filter(status -> !status.hasData())
                        .isPresent();
    }

    private boolean isBeyondDoubt(NodeId node) {
        return Optional.ofNullable(reports.get(node))
                .filter(status -> status.doubt().isEmpty())
                .isPresent();
    }

    private String describeLoss(List<NodeId> members) {
        ReplicaStatus local = reports.getOrDefault(electorate.self(), ReplicaStatus.EMPTY);
        long version = local.position().version();
        if (!members.contains(electorate.self()) && !campaign.hasLatestInSync(electorate)) {
            return "too few voters know which nodes were in sync with the previous leader: entries after version "
                    + version + " may exist only on " + names(members, ", ");
        }
        if (!members.contains(electorate.self())) {
            return "this node was not in sync with the previous leader: entries after version " + version
                    + " existed only on " + names(members, ", ");
        }
        String cause = switch (local.doubt().orElse(Doubt.ENTRIES_LOST)) {
            case AGENT_CRASH -> "this node's agent has crashed";
            case POWER_FAILURE -> "this host has lost power or crashed";
            case SERVING, ENTRIES_LOST -> "this node's changelog is incomplete";
        };
        return cause + ", so confirmed entries after version " + version + " may be missing";
    }

    private String describeRemedy(List<NodeId> members) {
        List<NodeId> absent =
                members.stream().filter(node -> !reports.containsKey(node)).toList();
        if (!absent.isEmpty()) {
            return "; bring back " + names(absent, " or ");
        }
        return usableReport(lastLeader()).filter(ReplicaStatus::isServing).isPresent()
                ? "; wait until " + lastLeader() + " serves again, or has read its last entries"
                : "; no node has usable files with the missing entries";
    }

    private static String names(List<NodeId> nodes, String separator) {
        return nodes.stream().map(NodeId::name).collect(Collectors.joining(separator));
    }
}
