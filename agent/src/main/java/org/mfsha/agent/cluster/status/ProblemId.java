package org.mfsha.agent.cluster.status;

import java.util.List;

/**
 * Identifies a kind of {@link Problem}. Operators use the labels of these constants in scripts and alerting rules, so a
 * constant must not be renamed. {@code docs/reference/problems.md} describes each one, which a test enforces.
 */
public enum ProblemId {
    // Cluster and network
    NODE_UNREACHABLE,
    LINK_FAILED,
    ELECTION_SETTINGS_MISMATCH,
    KEY_ROTATION_UNFINISHED,
    KEY_MISMATCH,
    STALE_PEER,
    NO_VOTER_STATE,
    UNKNOWN_SENDER,
    NODE_REMOVED,
    NODE_SUPERSEDED,
    MEMBERSHIP_NOT_SAVED,
    ADDRESSES_CHANGED,
    VIRTUAL_IP_CONFLICT,
    FAILURE_DURING_PAUSE,
    CHANGES_LOST,
    APPENDS_AT_RISK,

    // Standbys and replication
    NO_HOT_STANDBY,
    STANDBY_NOT_READY,
    REPLICATION_LAG,
    STANDBY_TRACKING_INCOMPLETE,
    STANDBY_SWAPPED,
    NOT_SYNCHRONOUS,
    CLIENTS_BLOCKED,
    SYNCHRONOUS_FAILED,

    // Degradations
    SLOW_DISK,
    CLOCK_OFFSET,
    CLIENT_PATH,
    PROXY_PATH,
    VIRTUAL_IP_UNREACHABLE,
    CONFIG_WARNING,
    CONFIG_DRIFT,

    // The leader
    MASTER_TERMINATED,
    MASTER_BUSY,
    MASTER_HUNG,
    ADDRESS_MISSING,
    LEADER_ISOLATED,
    LEADER_DISK_FULL,
    LEADER_LOG_INCOMPLETE,
    LEADER_TASK_FAILED,
    RECOVERY_PROXY_FAILED,
    RECOVERY_MONITOR_FAILED,
    DELETIONS_UNVERIFIED,
    HOSTS_NOT_RECONNECTED,

    // Disks, verification and the archive
    DISK_FAILED,
    DISK_SPACE_LOW,
    EMERGENCY_METADATA,
    REPLICA_DIFFERS,
    VERIFICATION_FAILED,
    VERIFICATION_OVERDUE,
    ARCHIVE_FAILED,
    ARCHIVE_TOO_LARGE,
    ARCHIVE_CORRUPT,

    // Configuration and the agent
    AGENT_CONFIG_PROBLEM,
    MASTER_CONFIG_PROBLEM,
    CONFIG_NOT_APPLIED,
    SETTINGS_MISMATCH,
    MOOSEFS_UPGRADE,
    AGENT_OUTDATED,
    HOOK_IGNORED,
    HOOK_FAILED,
    HTTP_UNAVAILABLE,
    INTERNAL_ERROR;

    /** Returns the possible causes of a {@link Degradation}. */
    public static List<ProblemId> degradations() {
        return List.of(
                SLOW_DISK, CLOCK_OFFSET, CLIENT_PATH, PROXY_PATH, VIRTUAL_IP_UNREACHABLE, CONFIG_WARNING, CONFIG_DRIFT);
    }

    /** Returns whether only one node can detect this problem, although it endangers the service or the next takeover. */
    public boolean concernsAllNodes() {
        return switch (this) {
            case DISK_FAILED,
                    DISK_SPACE_LOW,
                    MEMBERSHIP_NOT_SAVED,
                    ADDRESSES_CHANGED,
                    VIRTUAL_IP_CONFLICT,
                    STANDBY_TRACKING_INCOMPLETE,
                    STANDBY_SWAPPED,
                    SYNCHRONOUS_FAILED,
                    MASTER_HUNG,
                    ADDRESS_MISSING,
                    LEADER_ISOLATED,
                    LEADER_DISK_FULL,
                    LEADER_LOG_INCOMPLETE,
                    LEADER_TASK_FAILED,
                    RECOVERY_PROXY_FAILED,
                    INTERNAL_ERROR -> true;
            default -> false;
        };
    }

    /** Returns the external form of this ID, for example {@code node-unreachable}. */
    public String label() {
        return RecordJson.label(this);
    }

    /** Returns a problem of this kind. */
    public Problem problem(String message) {
        return new Problem(this, message);
    }
}
