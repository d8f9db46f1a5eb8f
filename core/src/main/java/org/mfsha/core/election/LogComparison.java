package org.mfsha.core.election;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * Compares a campaigning node's log with the logs of the other nodes to decide whether it may become the leader. The
 * log must not be behind that of any reachable node (invariant S4), must have the same metadata ID, and must not lack
 * an epoch that may have served clients.
 */
public final class LogComparison {
    /** The result of the comparison. */
    public sealed interface Verdict {
        /** No entries are missing. */
        record Ready() implements Verdict {}

        /** Entries are missing and can be fetched from a peer. */
        record Fetch(NodeId from, Position upTo) implements Verdict {}

        /**
         * The node must not become the leader.
         *
         * @param onlyDataLoss whether the only problem is that entries would be lost, which the operator may accept
         * @param truncation present if the node's log has diverged: the entries that it must discard first, which the
         *     operator may request
         */
        record Ineligible(String reason, boolean onlyDataLoss, Optional<Action.TruncateLog> truncation)
                implements Verdict {
            /** Creates a verdict that the operator cannot override. */
            public Ineligible(String reason) {
                this(reason, false);
            }

            /** Creates a verdict about a log that has not diverged. */
            public Ineligible(String reason, boolean onlyDataLoss) {
                this(reason, onlyDataLoss, Optional.empty());
            }

            /** Returns whether a forced failover can make the node the leader. */
            public boolean canBeForced() {
                return onlyDataLoss || truncation.isPresent();
            }
        }
    }

    private record Holder(NodeId node, Position position) {}

    /**
     * The lineage that a voter has accepted.
     *
     * @param served the lineage without the trailing epochs that never served clients
     */
    private record Accepted(Lineage lineage, Lineage served) {}

    private final ReplicaStatus localStatus;
    private final SortedMap<NodeId, Promise> promises;
    private final SortedMap<NodeId, ReplicaStatus> peerStatuses;
    private final List<Resignation> resignations;
    private final List<Accepted> accepted;

    /** The lineage up to the latest accepted epoch that may have served clients. */
    private final Lineage history;

    /**
     * Creates a comparison from the information received so far.
     *
     * @param localStatus the campaigning node's replica status
     * @param promises all promises, including the campaigning node's own
     * @param peerStatuses the replica status that peers have recently reported, with or without a promise
     * @param knownResignation the latest resignation that the campaigning node itself has received
     */
    public LogComparison(
            ReplicaStatus localStatus,
            Map<NodeId, Promise> promises,
            Map<NodeId, ReplicaStatus> peerStatuses,
            Optional<Resignation> knownResignation) {
        this.localStatus = localStatus;
        this.promises = new TreeMap<>(promises);
        this.peerStatuses = new TreeMap<>(peerStatuses);
        this.resignations = Stream.concat(
                        knownResignation.stream(),
                        this.promises.values().stream().flatMap(promise -> promise.resignation().stream()))
                .distinct()
                .toList();
        this.accepted = lineages()
                .distinct()
                .map(lineage -> new Accepted(lineage, withoutUnservedEpochs(lineage)))
                .toList();
        this.history = accepted.stream()
                .map(Accepted::served)
                .max(Comparator.comparingLong(Lineage::epoch))
                .orElse(Lineage.EMPTY);
    }

    /**
     * Returns whether the campaigning node is ready, must fetch entries first, or is ineligible.
     *
     * @param lostHolders nodes that resigned and then became unreachable; their last entries are considered lost
     */
    public Verdict verdict(List<NodeId> lostHolders) {
        return verdict(lostHolders, List.of());
    }

    /**
     * Compares this node's log with those of the other nodes, and decides whether it may become the leader.
     *
     * @param ignored nodes whose entries the operator has given up, although they report them
     */
    Verdict verdict(List<NodeId> lostHolders, List<NodeId> ignored) {
        Optional<NodeId> mismatchedNode = findMetadataIdMismatch();
        if (mismatchedNode.isPresent()) {
            return new Verdict.Ineligible("node " + mismatchedNode.get()
                    + " has a different metadata ID than this node: one of the two belongs to another cluster");
        }
        Position local = resolve(localStatus.position());
        List<Holder> holders = holders(lostHolders).stream()
                .filter(holder -> !ignored.contains(holder.node()))
                .toList();
        Optional<Holder> best = holders.stream()
                .map(holder -> new Holder(holder.node(), commonPrefix(holder.position())))
                .max(Comparator.comparing(holder -> comparable(holder.position())));
        if (best.isPresent() && comparable(local).isBehind(comparable(best.get().position()))) {
            return verdictWhenBehind(local, best.get());
        }
        if (local.epoch() > history.epoch()) {
            return new Verdict.Ineligible("this node's metadata is from epoch " + local.epoch()
                    + ", which is not part of the cluster's history");
        }
        if (local.epoch() < history.epoch()) {
            return withoutLatestEpoch(local, holders);
        }
        return checkPosition(latestInSync(), local)
                .map(reason -> (Verdict) new Verdict.Ineligible(reason, true))
                .orElseGet(Verdict.Ready::new);
    }

    /**
     * Describes the entries that the previous leader had long before it failed, and that this node lacks (invariant
     * S9). Returns empty if there are none. {@link TakeoverProof} covers the later entries.
     */
    private Optional<String> checkPosition(InSyncSet inSync, Position local) {
        Position needed = comparable(resolve(inSync.position()));
        return needed.epoch() <= history.epoch() && comparable(local).isBehind(needed)
                ? Optional.of("the previous leader had reached version " + needed.version()
                        + " well before it failed, but this node is at version " + local.version() + remedy(inSync))
                : Optional.empty();
    }

    /**
     * Returns whether a forced takeover was accepted but never served, and this node starts at the same version.
     * While that epoch counted, the operator may have made the holder of further entries discard them. This takeover
     * is then a forced one too.
     */
    boolean repeatsUnservedForcedEpoch() {
        return accepted.stream()
                .flatMap(each -> each.lineage().records().stream())
                .anyMatch(record -> record.epoch() > history.epoch()
                        && record.reason() == EpochRecord.Reason.FORCED
                        && record.firstVersion() == localStatus.position().version());
    }

    /** Returns the lineage up to the latest accepted epoch that may have served clients. */
    Lineage history() {
        return history;
    }

    /** Returns whether a node's log is part of the history, and has reached the position of the in-sync set. */
    boolean belongsToLatestLog(ReplicaStatus status) {
        Position position = resolve(status.position());
        return status.metadataId() == localStatus.metadataId()
                && comparable(position).epoch() == history.epoch()
                && checkPosition(latestInSync(), position).isEmpty();
    }

    /** Returns whether the last leader has drained its clients and resigned, and this node has its whole log. */
    boolean hasDrainedLog() {
        return resignations.stream()
                .anyMatch(resignation -> resolve(resignation.end()).epoch() == history.epoch()
                        && resignation.isLosslessFor(localStatus.position()));
    }

    /**
     * Returns the advice for the operator when this node lacks entries: the names of the in-sync nodes to bring back,
     * or a statement that no node has these entries. Nodes that have voted are left out, because their replies show
     * that they do not have the missing entries.
     */
    private String remedy(InSyncSet inSync) {
        List<String> absent = inSync.nodes().stream()
                .filter(node -> !promises.containsKey(node))
                .map(NodeId::name)
                .toList();
        return absent.isEmpty()
                ? "; no node has usable files with the missing entries"
                : "; bring back " + String.join(" or ", absent);
    }

    /**
     * Returns the campaigning node's lineage with a new epoch appended. Epochs later than the node's log stay in the
     * lineage, although their entries are lost.
     */
    public Lineage lineageWith(EpochRecord next) {
        Position local = resolve(localStatus.position());
        if (local.epoch() < history.epoch()) {
            return history.followedBy(next);
        }
        return lineages()
                .map(lineage -> lineage.upTo(local.epoch()))
                .max(Comparator.comparingInt(lineage -> lineage.records().size()))
                .orElse(Lineage.EMPTY)
                .followedBy(next);
    }

    private Verdict verdictWhenBehind(Position local, Holder best) {
        if (history.relationOf(local) instanceof Lineage.Relation.DivergesAt(long version)) {
            return diverged(history, local, version);
        }
        if (RollbackVersion.matches(best.position().version())) {
            return new Verdict.Ineligible(
                    "only node " + best.node() + " has the metadata that `mfsha rollback` restores: wait for that node",
                    history.relationOf(local) instanceof Lineage.Relation.Prefix);
        }
        // Metadata without an epoch cannot be continued. A vote for this node would only delay the other one.
        if (local.epoch() == 0 && isHot(best.node())) {
            return new Verdict.Ineligible("node " + best.node() + " has newer metadata, and starts the cluster");
        }
        // Fetching from a node that never followed the latest epoch does not move this node into that epoch.
        var upTo = new Position(
                Math.max(local.epoch(), best.position().epoch()),
                best.position().version());
        if (local.epoch() == upTo.epoch()) {
            return new Verdict.Fetch(best.node(), upTo);
        }
        Lineage holderLineage = lineages()
                .filter(lineage -> lineage.contains(upTo.epoch()))
                .findFirst()
                .orElse(Lineage.EMPTY);
        return switch (holderLineage.relationOf(local)) {
            case Lineage.Relation.Prefix _ -> new Verdict.Fetch(best.node(), upTo);
            case Lineage.Relation.DivergesAt(long version) -> diverged(holderLineage, local, version);
            case Lineage.Relation.Unrelated _ ->
                new Verdict.Ineligible("node " + best.node() + " has a history that is unrelated to this node's");
        };
    }

    private boolean isHot(NodeId node) {
        return Optional.ofNullable(peerStatuses.get(node))
                .filter(ReplicaStatus::hot)
                .isPresent();
    }

    private static Verdict diverged(Lineage lineage, Position local, long version) {
        long lostIn = lineage.records().stream()
                .filter(record -> record.epoch() > local.epoch() && record.firstVersion() == version)
                .findFirst()
                .orElseThrow()
                .epoch();
        return new Verdict.Ineligible(
                "this node's changelog has diverged from the cluster's history at version " + version,
                false,
                Optional.of(new Action.TruncateLog(version, lostIn)));
    }

    /**
     * Handles the case that no node has more entries, but this node never followed the latest epoch. A node that did
     * follow it must confirm, through a fetch, that nothing is missing.
     */
    private Verdict withoutLatestEpoch(Position local, List<Holder> holders) {
        Optional<Holder> source = holders.stream()
                .filter(holder -> holder.position().epoch() == history.epoch())
                .findFirst();
        if (source.isPresent() && history.relationOf(local) instanceof Lineage.Relation.Prefix) {
            return new Verdict.Fetch(source.get().node(), source.get().position());
        }
        if (history.relationOf(local) instanceof Lineage.Relation.DivergesAt(long version)) {
            return diverged(history, local, version);
        }
        EpochRecord record = history.last().orElseThrow();
        String where = promises.containsKey(record.leader())
                ? " were on node " + record.leader() + ", which cannot provide them"
                : " are on node " + record.leader() + ", which is unreachable";
        return new Verdict.Ineligible(
                "the changelog entries of epoch " + record.epoch() + where
                        + "; this node has the earlier entries up to version " + local.version(),
                history.relationOf(local) instanceof Lineage.Relation.Prefix);
    }

    private List<Holder> holders(List<NodeId> lostHolders) {
        var holders = new ArrayList<Holder>();
        promises.forEach((node, promise) -> {
            if (promise.status().hasData()) {
                holders.add(new Holder(node, resolve(promise.status().position())));
            }
        });
        Stream<Holder> reported = peerStatuses.entrySet().stream()
                .filter(entry -> entry.getValue().metadataId() == localStatus.metadataId())
                .map(entry ->
                        new Holder(entry.getKey(), resolve(entry.getValue().position())));
        Stream<Holder> resigned =
                resignations.stream().map(resignation -> new Holder(resignation.holder(), resolve(resignation.end())));
        Stream.concat(reported, resigned)
                .filter(holder -> comparable(holder.position()).epoch() == history.epoch())
                .filter(holder -> !lostHolders.contains(holder.node()))
                .forEach(holders::add);
        return holders;
    }

    /**
     * Returns the effective position of a log. The epoch is replaced by the latest epoch of the same log and, if it
     * never served clients, by the last epoch before it that may have.
     */
    private Position resolve(Position position) {
        Position real = accepted.stream()
                .filter(known -> known.lineage().contains(position.epoch())
                        && !known.served().contains(position.epoch()))
                .findFirst()
                .map(known -> new Position(known.served().epoch(), position.version()))
                .orElse(position);
        return history.normalise(real);
    }

    /** Returns the latest in-sync set known to any voter. It names the nodes that may replace the previous leader. */
    private InSyncSet latestInSync() {
        return InSyncSet.latest(promises.values().stream().map(Promise::inSync));
    }

    /** Truncates the position of a diverged log to the point of divergence. The entries before that point are valid. */
    private Position commonPrefix(Position resolved) {
        return history.relationOf(resolved) instanceof Lineage.Relation.DivergesAt(long version)
                ? new Position(resolved.epoch(), version)
                : resolved;
    }

    /**
     * Moves a position that is a prefix of the history into the latest epoch, so that such positions compare by version
     * alone.
     */
    private Position comparable(Position resolved) {
        return history.relationOf(resolved) instanceof Lineage.Relation.Prefix
                ? new Position(history.epoch(), resolved.version())
                : resolved;
    }

    private Optional<NodeId> findMetadataIdMismatch() {
        return promises.entrySet().stream()
                .filter(entry -> entry.getValue().status().hasData()
                        && entry.getValue().status().metadataId() != localStatus.metadataId())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private Stream<Lineage> lineages() {
        return promises.values().stream().map(Promise::accepted);
    }

    private Lineage withoutUnservedEpochs(Lineage lineage) {
        Lineage shorter = lineage;
        while (neverServedLast(shorter)) {
            shorter = shorter.withoutLast();
        }
        return shorter;
    }

    /**
     * Returns whether the last epoch of the lineage is known never to have served clients. This is the case if its
     * leader resigned without serving. It is also the case if that leader now reports a log from before the epoch,
     * although it still has all entries that it was elected with: a leader records the new epoch before it opens the
     * gate. A power failure may destroy entries but not the voter state, so a leader that did not accept its own epoch
     * never started it either.
     */
    private boolean neverServedLast(Lineage lineage) {
        return lineage.last().filter(record -> neverServed(lineage, record)).isPresent();
    }

    private boolean neverServed(Lineage lineage, EpochRecord record) {
        boolean resignedUnserved = resignations.stream()
                .anyMatch(resignation ->
                        resignation.end().epoch() < record.epoch() && record.epoch() <= resignation.epoch());
        return resignedUnserved
                || isSkipped(record.epoch())
                || Optional.ofNullable(promises.get(record.leader()))
                        .filter(promise -> provesNeverServed(promise, lineage, record))
                        .isPresent();
    }

    /**
     * Returns whether a voter has accepted a later epoch whose lineage skips the given epoch. The leader of that later
     * epoch had promises from a quorum, so it would have learned of the given epoch if it had served. After those
     * promises, the given epoch could no longer be accepted by a quorum.
     */
    private boolean isSkipped(long epoch) {
        return lineages()
                .anyMatch(later -> later.epoch() > epoch
                        && !later.contains(epoch)
                        && later.records().getFirst().epoch() < epoch);
    }

    private boolean provesNeverServed(Promise leader, Lineage lineage, EpochRecord record) {
        Position position =
                lineage.normalise(lineage.withKnownEpoch(leader.status().position()));
        return leader.status().hasData()
                && position.epoch() < record.epoch()
                && belongsBefore(lineage, position)
                && (position.version() >= lineage.firstVersionOf(record.epoch())
                        || neverAccepted(leader.accepted(), record));
    }

    /**
     * Returns whether the leader's voter state proves that it never accepted its own epoch. Lost voter state proves
     * nothing, and a lineage with a later epoch may omit this one. A host restored from an old snapshot has also
     * forgotten the epoch, but in that case the voters have an in-sync set that shows that it served.
     */
    private boolean neverAccepted(Lineage accepted, EpochRecord record) {
        return !accepted.records().isEmpty()
                && accepted.epoch() < record.epoch()
                && latestInSync().epoch() < record.epoch();
    }

    /**
     * Returns whether the position belongs to this lineage. A position from another history, or from none, proves
     * nothing about it. Only the cluster's first log continues a position without an epoch.
     */
    private static boolean belongsBefore(Lineage lineage, Position position) {
        return position.epoch() == 0 ? lineage.isFirstLog() : lineage.contains(position.epoch());
    }
}
