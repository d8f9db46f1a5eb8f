package org.mfsha.agent.status;

import static org.mfsha.agent.status.Impact.DATA_AT_RISK;
import static org.mfsha.agent.status.Impact.MINOR;
import static org.mfsha.agent.status.Impact.NONE;
import static org.mfsha.agent.status.Impact.NO_FAILOVER;
import static org.mfsha.agent.status.Impact.OUTAGE;
import static org.mfsha.agent.status.Scope.DEGRADATION;
import static org.mfsha.agent.status.Scope.DOCTOR;
import static org.mfsha.agent.status.Scope.LOCAL;
import static org.mfsha.agent.status.Scope.SHARED;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;

/**
 * The table of all problems and of all findings of {@code mfsha doctor}. The status, the doctor, the health checks, the
 * metrics and the alerting rules take severity and scope only from here. Operators use the labels of these constants in
 * scripts, so a constant must not be renamed. Tests check that the documentation agrees with the table.
 *
 * <p>Operators silence alerts by their ID. A condition that can lose data therefore never shares an ID with a harmless
 * one.
 */
public enum ProblemId {
    // Cluster and network
    NODE_UNREACHABLE(MINOR, LOCAL),
    LINK_FAILED(MINOR, LOCAL),
    REPORT_MISSING(MINOR, LOCAL),
    RELEASE_INCOMPATIBLE(NO_FAILOVER, SHARED),
    ELECTION_SETTINGS_MISMATCH(MINOR, LOCAL),
    KEY_ROTATION_UNFINISHED(MINOR, LOCAL),
    KEY_MISMATCH(MINOR, LOCAL),
    NO_VOTER_STATE(MINOR, LOCAL),
    NODE_REMOVED(MINOR, LOCAL),
    NODE_SUPERSEDED(MINOR, LOCAL),
    MEMBERSHIP_NOT_SAVED(MINOR, SHARED),
    ADDRESSES_CHANGED(MINOR, SHARED),
    VIRTUAL_IP_CONFLICT(OUTAGE, SHARED),
    FAILURE_DURING_PAUSE(NO_FAILOVER, LOCAL),
    MASTER_FAILED_DURING_PAUSE(OUTAGE, LOCAL),
    CHANGES_LOST(DATA_AT_RISK, LOCAL),
    APPENDS_AT_RISK(MINOR, LOCAL),

    // Standbys and replication
    NO_HOT_STANDBY(NO_FAILOVER, LOCAL),
    NO_SPARE_VOTE(NO_FAILOVER, LOCAL),
    STANDBY_NOT_READY(MINOR, LOCAL),
    REPLICATION_LAG(MINOR, SHARED),
    STANDBY_TRACKING_INCOMPLETE(MINOR, SHARED),
    STANDBY_SWAPPED(MINOR, SHARED),
    NOT_SYNCHRONOUS(MINOR, LOCAL),
    CLIENTS_BLOCKED(OUTAGE, SHARED),
    SYNCHRONOUS_FAILED(MINOR, SHARED),
    INTERPOSER_INACTIVE(MINOR, SHARED),
    INTERPOSER_UNVERIFIED(MINOR, SHARED),

    // Degradations
    SLOW_DISK(MINOR, DEGRADATION),
    CLOCK_OFFSET(MINOR, DEGRADATION),
    CLIENT_PATH(NO_FAILOVER, DEGRADATION),
    VIRTUAL_IP_UNREACHABLE(OUTAGE, DEGRADATION),
    CONFIG_WARNING(MINOR, DEGRADATION),
    CONFIG_DRIFT(MINOR, DEGRADATION),

    // The leader
    MASTER_TERMINATED(MINOR, SHARED),
    LEADER_REPLACED(MINOR, LOCAL),
    LEADER_PROBE_BLOCKED(MINOR, SHARED),
    MASTER_BUSY(OUTAGE, SHARED),
    MASTER_HUNG(OUTAGE, SHARED),
    ADDRESS_MISSING(OUTAGE, SHARED),
    LEADER_ISOLATED(OUTAGE, SHARED),
    NO_CHUNKSERVERS(OUTAGE, SHARED),
    LEADER_DISK_FULL(DATA_AT_RISK, SHARED),
    LEADER_LOG_INCOMPLETE(MINOR, SHARED),
    CHUNK_REPAIR_DISABLED(MINOR, SHARED),
    RECOVERY_PROXY_FAILED(MINOR, SHARED),
    DELETIONS_UNVERIFIED(MINOR, SHARED),
    CHUNKSERVER_ADDRESS_MOVES(DATA_AT_RISK, SHARED),
    CHUNKSERVERS_DISCONNECTED(MINOR, SHARED),
    CHUNKS_MISSING(MINOR, SHARED),
    CHUNKS_ENDANGERED(NO_FAILOVER, SHARED),
    PLACEHOLDERS_MISSING(MINOR, SHARED),
    PLACEHOLDERS_INTERFERE(MINOR, SHARED),
    CHUNKS_REVERTED(DATA_AT_RISK, LOCAL),
    CHUNKSERVERS_UNREACHABLE(MINOR, SHARED),
    REPLIES_LOST(MINOR, SHARED),
    HOSTS_NOT_RECONNECTED(MINOR, SHARED),
    ABSENT_MOUNT_HOLDS_LOCKS(MINOR, SHARED),
    MOUNTS_REFUSED(MINOR, SHARED),
    ALL_MOUNTS_REFUSED(OUTAGE, SHARED),

    // Disks, verification and the archive
    DISK_FAILED(NO_FAILOVER, SHARED),
    DISK_SPACE_LOW(MINOR, SHARED),
    EMERGENCY_METADATA(MINOR, SHARED),
    REPLICA_DIFFERS(DATA_AT_RISK, SHARED),
    VERIFICATION_FAILED(MINOR, SHARED),
    ARCHIVE_FAILED(MINOR, SHARED),
    ARCHIVE_TOO_LARGE(MINOR, SHARED),
    OUTDATED_FILES(MINOR, SHARED),

    // Configuration and the agent
    CONFIG_PROBLEM(MINOR, LOCAL),
    CONFIG_ERROR(NO_FAILOVER, SHARED),
    START_BLOCKED(NO_FAILOVER, SHARED),
    CONFIG_NOT_APPLIED(MINOR, LOCAL),
    ACCOUNT_UNRESOLVED(MINOR, SHARED),
    MOOSEFS_UPGRADE(MINOR, LOCAL),
    /** Also stands for an unknown ID, which only an agent of another release than the installed one can list. */
    @JsonEnumDefaultValue
    AGENT_OUTDATED(MINOR, LOCAL),
    HOOK_FAILED(MINOR, SHARED),
    CHECK_FAILED(MINOR, SHARED),
    LOG_BLOCKED(MINOR, SHARED),
    HTTP_UNAVAILABLE(MINOR, SHARED),
    TASK_FAILED(MINOR, SHARED),
    INTERNAL_ERROR(MINOR, SHARED),

    // Findings of the doctor: critical
    NO_LEADER(OUTAGE, DOCTOR),
    UNMANAGED_MASTER(DATA_AT_RISK, DOCTOR),
    VOTER_STATE_VOLATILE(DATA_AT_RISK, DOCTOR),
    AGENT_NOT_RESPONDING(NO_FAILOVER, DOCTOR),
    PORT_IN_USE(NO_FAILOVER, DOCTOR),
    HOST_UNSUPPORTED(NO_FAILOVER, DOCTOR),
    HOST_TOO_SMALL(NO_FAILOVER, DOCTOR),
    MOOSEFS_OUTDATED(NO_FAILOVER, DOCTOR),

    // Findings of the doctor: warnings
    BOOT_CONFIG(MINOR, DOCTOR),
    RESOURCES_LOW(MINOR, DOCTOR),
    CHUNKSERVERS_NEWER(MINOR, DOCTOR),
    WRONG_ADDRESS(MINOR, DOCTOR),
    NOT_EXPORTED(MINOR, DOCTOR),
    NO_LEADER_YET(MINOR, DOCTOR),
    PATH_UNPROTECTED(MINOR, DOCTOR),
    MOUNT_AT_BOOT(MINOR, DOCTOR),
    SERVICE_BEFORE_MOUNT(MINOR, DOCTOR),
    SINGLE_COPY(MINOR, DOCTOR),

    // Findings of the doctor: notes
    AGENT_NOT_STARTED(NONE, DOCTOR),
    CHUNKSERVER_FSYNC(NONE, DOCTOR),
    COLD_START(NONE, DOCTOR),
    METADATA_NOT_SAVED(NONE, DOCTOR),
    MOOSEFS_UNTESTED(NONE, DOCTOR),
    PAUSABLE_CLOCK(NONE, DOCTOR),
    PEERS_OLDER(NONE, DOCTOR);

    private final Impact impact;
    private final Scope scope;

    ProblemId(Impact impact, Scope scope) {
        this.impact = impact;
        this.scope = scope;
    }

    /** Returns the effect on the clients. */
    public Impact impact() {
        return impact;
    }

    /** Returns the severity, which is the same in all outputs. */
    public Severity severity() {
        return impact.severity();
    }

    /** Returns where the problem is listed. */
    public Scope scope() {
        return scope;
    }

    /**
     * Returns the problem to list for a node that has a degradation with this cause. A leader that was replaced for
     * being unreachable keeps the cause {@link #VIRTUAL_IP_UNREACHABLE}, so that it does not take over again. That no
     * longer affects clients, so it is listed as {@link #LEADER_REPLACED}.
     */
    public ProblemId onNode(boolean isLeader) {
        return this == VIRTUAL_IP_UNREACHABLE && !isLeader ? LEADER_REPLACED : this;
    }

    /** Returns the external form of this ID, for example {@code node-unreachable}. */
    public String label() {
        return RecordJson.label(this);
    }

    /** Returns a problem of this kind; {@link Problem} describes the parameters. */
    public Problem problem(String subject, String summary, String remedy) {
        return new Problem(this, subject, summary, "", remedy);
    }

    /** Like {@link #problem(String, String, String)}, with an explanation. */
    public Problem problem(String subject, String summary, String detail, String remedy) {
        return new Problem(this, subject, summary, detail, remedy);
    }

    /** Returns a problem whose subject is the host that has detected it. */
    public Problem local(String summary, String remedy) {
        return local(summary, "", remedy);
    }

    /** Like {@link #local(String, String)}, with an explanation. */
    public Problem local(String summary, String detail, String remedy) {
        return new Problem(this, Problem.THIS_HOST, summary, detail, remedy);
    }
}
