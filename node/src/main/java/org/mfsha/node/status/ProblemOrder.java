package org.mfsha.node.status;

import static org.mfsha.node.status.ProblemId.ADDRESSES_CHANGED;
import static org.mfsha.node.status.ProblemId.ADDRESS_MISSING;
import static org.mfsha.node.status.ProblemId.ALL_MOUNTS_REFUSED;
import static org.mfsha.node.status.ProblemId.CHUNKSERVERS_DISCONNECTED;
import static org.mfsha.node.status.ProblemId.CHUNKSERVER_ADDRESS_MOVES;
import static org.mfsha.node.status.ProblemId.CHUNK_REPAIR_DISABLED;
import static org.mfsha.node.status.ProblemId.CLOCK_OFFSET;
import static org.mfsha.node.status.ProblemId.CONFIG_ERROR;
import static org.mfsha.node.status.ProblemId.DISK_FAILED;
import static org.mfsha.node.status.ProblemId.DISK_SPACE_LOW;
import static org.mfsha.node.status.ProblemId.ELECTION_SETTINGS_MISMATCH;
import static org.mfsha.node.status.ProblemId.HOSTS_NOT_RECONNECTED;
import static org.mfsha.node.status.ProblemId.INTERPOSER_INACTIVE;
import static org.mfsha.node.status.ProblemId.KEY_MISMATCH;
import static org.mfsha.node.status.ProblemId.LEADER_DISK_FULL;
import static org.mfsha.node.status.ProblemId.LEADER_ISOLATED;
import static org.mfsha.node.status.ProblemId.MASTER_HUNG;
import static org.mfsha.node.status.ProblemId.MASTER_TERMINATED;
import static org.mfsha.node.status.ProblemId.MESSAGES_BLOCKED;
import static org.mfsha.node.status.ProblemId.MOOSEFS_UPGRADE;
import static org.mfsha.node.status.ProblemId.MOUNTS_REFUSED;
import static org.mfsha.node.status.ProblemId.NODE_REMOVED;
import static org.mfsha.node.status.ProblemId.NODE_SUPERSEDED;
import static org.mfsha.node.status.ProblemId.NODE_UNREACHABLE;
import static org.mfsha.node.status.ProblemId.NO_CHUNKSERVERS;
import static org.mfsha.node.status.ProblemId.NO_VOTER_STATE;
import static org.mfsha.node.status.ProblemId.REPLICATION_LAG;
import static org.mfsha.node.status.ProblemId.REPLICA_DIFFERS;
import static org.mfsha.node.status.ProblemId.REPORT_MISSING;
import static org.mfsha.node.status.ProblemId.STANDBY_NOT_READY;
import static org.mfsha.node.status.ProblemId.VIRTUAL_IP_UNREACHABLE;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Sorts problems so that the operator can start with the first one. The most urgent problem comes first, except that
 * its causes precede it. For example, a host that is down precedes the missing standby, although it is only a warning.
 */
public final class ProblemOrder {
    private ProblemOrder() {}

    /** Returns the problems in that order. Those with the same ID stay in their given order. */
    public static List<Problem> causesFirst(List<Problem> problems) {
        List<ProblemId> byUrgency = problems.stream()
                .map(Problem::id)
                .distinct()
                .sorted(Comparator.comparing(ProblemId::impact))
                .toList();
        List<ProblemId> order = new ArrayList<>();
        byUrgency.forEach(id -> addAfterCauses(id, byUrgency, order));
        return problems.stream()
                .sorted(Comparator.comparingInt(problem -> order.indexOf(problem.id())))
                .toList();
    }

    private static void addAfterCauses(ProblemId id, List<ProblemId> present, List<ProblemId> order) {
        if (!order.contains(id)) {
            present.stream().filter(causesOf(id)::contains).forEach(cause -> addAfterCauses(cause, present, order));
            order.add(id);
        }
    }

    /** Returns the problems that can directly cause the given one. A test checks that there is no cycle. */
    static Set<ProblemId> causesOf(ProblemId consequence) {
        return switch (consequence) {
            case NO_LEADER ->
                Set.of(
                        NODE_UNREACHABLE,
                        STANDBY_NOT_READY,
                        ELECTION_SETTINGS_MISMATCH,
                        NO_VOTER_STATE,
                        NODE_SUPERSEDED);
            case NODE_UNREACHABLE, MESSAGES_BLOCKED ->
                Set.of(KEY_MISMATCH, NO_VOTER_STATE, ADDRESSES_CHANGED, NODE_REMOVED);
            case NO_SPARE_VOTE ->
                Set.of(
                        NODE_UNREACHABLE,
                        MESSAGES_BLOCKED,
                        REPORT_MISSING,
                        ELECTION_SETTINGS_MISMATCH,
                        NO_VOTER_STATE,
                        DISK_FAILED);
            case NO_HOT_STANDBY, NOT_SYNCHRONOUS, CLIENTS_BLOCKED -> Set.of(NODE_UNREACHABLE, STANDBY_NOT_READY);
            case STANDBY_NOT_READY ->
                Set.of(
                        DISK_FAILED,
                        DISK_SPACE_LOW,
                        CONFIG_ERROR,
                        CLOCK_OFFSET,
                        INTERPOSER_INACTIVE,
                        MASTER_TERMINATED,
                        MOOSEFS_UPGRADE,
                        REPLICA_DIFFERS,
                        REPLICATION_LAG,
                        MESSAGES_BLOCKED,
                        REPORT_MISSING); // A blocked TCP port also keeps the acknowledgements from the leader.
            case HOSTS_NOT_RECONNECTED -> Set.of(NODE_UNREACHABLE, MOUNTS_REFUSED, ALL_MOUNTS_REFUSED);
            case FAILURE_DURING_PAUSE, CHUNKSERVERS_DISCONNECTED, ABSENT_MOUNT_HOLDS_LOCKS -> Set.of(NODE_UNREACHABLE);
            case START_BLOCKED -> Set.of(DISK_FAILED, DISK_SPACE_LOW);
            case MASTER_HUNG -> Set.of(DISK_FAILED);
            case VIRTUAL_IP_UNREACHABLE -> Set.of(ADDRESS_MISSING, LEADER_ISOLATED);
            case NO_CHUNKSERVERS ->
                Set.of(
                        ADDRESS_MISSING,
                        LEADER_ISOLATED,
                        VIRTUAL_IP_UNREACHABLE,
                        MASTER_HUNG,
                        CHUNKSERVER_ADDRESS_MOVES);
            case CHUNKS_MISSING, CHUNKS_ENDANGERED ->
                Set.of(NODE_UNREACHABLE, CHUNKSERVERS_DISCONNECTED, NO_CHUNKSERVERS, CHUNK_REPAIR_DISABLED);
            case LEADER_LOG_INCOMPLETE, CHUNK_REPAIR_DISABLED, ARCHIVE_FAILED, VERIFICATION_FAILED ->
                Set.of(DISK_FAILED, LEADER_DISK_FULL, DISK_SPACE_LOW);
            default -> Set.of();
        };
    }
}
