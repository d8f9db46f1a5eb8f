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
import org.mfsha.agent.config.Guide;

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
    NODE_UNREACHABLE(MINOR, LOCAL, Guide.HOST_DOWN),
    LINK_FAILED(MINOR, LOCAL, Guide.NETWORKS),
    MESSAGES_BLOCKED(NO_FAILOVER, LOCAL, Guide.FIREWALL),
    REPORT_MISSING(MINOR, LOCAL, Guide.FIREWALL),
    RELEASE_INCOMPATIBLE(NO_FAILOVER, SHARED, Guide.UPGRADE),
    ELECTION_SETTINGS_MISMATCH(MINOR, LOCAL, Guide.CHANGE_SETTINGS),
    KEY_ROTATION_UNFINISHED(MINOR, LOCAL, Guide.CLUSTER_KEY),
    KEY_MISMATCH(MINOR, LOCAL, Guide.CLUSTER_KEY),
    NO_VOTER_STATE(MINOR, LOCAL, Guide.REPLACE_HOST),
    NODE_REMOVED(MINOR, LOCAL, Guide.ADD_NODE),
    NODE_SUPERSEDED(MINOR, LOCAL, Guide.SECOND_SITE),
    MEMBERSHIP_NOT_SAVED(MINOR, SHARED, Guide.ADD_NODE),
    ADDRESSES_CHANGED(MINOR, SHARED, Guide.NETWORKS),
    VIRTUAL_IP_CONFLICT(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    FAILURE_DURING_PAUSE(NO_FAILOVER, LOCAL, Guide.PAUSE),
    MASTER_FAILED_DURING_PAUSE(OUTAGE, LOCAL, Guide.PAUSE),
    CHANGES_LOST(DATA_AT_RISK, LOCAL, Guide.LOST_CHANGES),
    APPENDS_AT_RISK(MINOR, LOCAL, Guide.LOST_CHANGES),

    // Standbys and replication
    NO_HOT_STANDBY(NO_FAILOVER, LOCAL, Guide.REPAIR_STANDBY),
    NO_SPARE_VOTE(NO_FAILOVER, LOCAL, Guide.HOST_DOWN),
    STANDBY_NOT_READY(MINOR, LOCAL, Guide.REPAIR_STANDBY),
    REPLICATION_LAG(MINOR, SHARED, Guide.REPAIR_STANDBY),
    STANDBY_TRACKING_INCOMPLETE(MINOR, SHARED, Guide.REPAIR_STANDBY),
    STANDBY_SWAPPED(MINOR, SHARED, Guide.REPAIR_STANDBY),
    NOT_SYNCHRONOUS(MINOR, LOCAL, Guide.REPAIR_STANDBY),
    CLIENTS_BLOCKED(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    SYNCHRONOUS_FAILED(MINOR, SHARED, Guide.REPAIR_STANDBY),
    INTERPOSER_INACTIVE(MINOR, SHARED, Guide.REPAIR_STANDBY),
    INTERPOSER_UNVERIFIED(MINOR, SHARED, Guide.REPAIR_STANDBY),

    // Degradations
    SLOW_DISK(MINOR, DEGRADATION, Guide.REPAIR_STANDBY),
    CLOCK_OFFSET(MINOR, DEGRADATION, Guide.REPAIR_STANDBY),
    CLIENT_PATH(NO_FAILOVER, DEGRADATION, Guide.FIREWALL),
    VIRTUAL_IP_UNREACHABLE(OUTAGE, DEGRADATION, Guide.FIREWALL),
    CONFIG_WARNING(MINOR, DEGRADATION, Guide.CHANGE_SETTINGS),
    CONFIG_DRIFT(MINOR, DEGRADATION, Guide.CHANGE_SETTINGS),

    // The leader
    MASTER_TERMINATED(MINOR, SHARED, Guide.AFTER_TAKEOVER),
    LEADER_REPLACED(MINOR, LOCAL, Guide.FIREWALL),
    LEADER_PROBE_BLOCKED(MINOR, SHARED, Guide.FIREWALL),
    MASTER_BUSY(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    MASTER_HUNG(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    ADDRESS_MISSING(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    LEADER_ISOLATED(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    NO_CHUNKSERVERS(OUTAGE, SHARED, Guide.CLIENTS_HANG),
    LEADER_DISK_FULL(DATA_AT_RISK, SHARED, Guide.DISK_FULL),
    LEADER_LOG_INCOMPLETE(MINOR, SHARED, Guide.DISK_FULL),
    CHUNK_REPAIR_DISABLED(MINOR, SHARED, Guide.DISK_FULL),
    RECOVERY_PROXY_FAILED(MINOR, SHARED, Guide.AFTER_TAKEOVER),
    DELETIONS_UNVERIFIED(MINOR, SHARED, Guide.FIREWALL),
    CHUNKSERVER_ADDRESS_MOVES(DATA_AT_RISK, SHARED, Guide.WRONG_DATA),
    CHUNKSERVERS_DISCONNECTED(MINOR, SHARED, Guide.HOST_DOWN),
    CHUNKS_MISSING(MINOR, SHARED, Guide.UNREADABLE_FILE),
    CHUNKS_ENDANGERED(NO_FAILOVER, SHARED, Guide.HOST_DOWN),
    PLACEHOLDERS_MISSING(MINOR, SHARED, Guide.FIREWALL),
    PLACEHOLDERS_INTERFERE(MINOR, SHARED, Guide.HOST_DOWN),
    CHUNKS_REVERTED(DATA_AT_RISK, LOCAL, Guide.LOST_CHANGES),
    CHUNKSERVERS_UNREACHABLE(MINOR, SHARED, Guide.FIREWALL),
    REPLIES_LOST(MINOR, SHARED, Guide.CLIENTS_HANG),
    HOSTS_NOT_RECONNECTED(MINOR, SHARED, Guide.CLIENTS_HANG),
    ABSENT_MOUNT_HOLDS_LOCKS(MINOR, SHARED, Guide.MOVE_SERVICE),
    MOUNTS_REFUSED(MINOR, SHARED, Guide.CLIENTS_HANG),
    ALL_MOUNTS_REFUSED(OUTAGE, SHARED, Guide.CLIENTS_HANG),

    // Disks, verification and the archive
    DISK_FAILED(NO_FAILOVER, SHARED, Guide.DISK_FULL),
    DISK_SPACE_LOW(MINOR, SHARED, Guide.DISK_FULL),
    EMERGENCY_METADATA(MINOR, SHARED, Guide.DISK_FULL),
    REPLICA_DIFFERS(DATA_AT_RISK, SHARED, Guide.REPAIR_STANDBY),
    VERIFICATION_FAILED(MINOR, SHARED, Guide.REPAIR_STANDBY),
    ARCHIVE_FAILED(MINOR, SHARED, Guide.BACK_UP),
    ARCHIVE_TOO_LARGE(MINOR, SHARED, Guide.BACK_UP),
    OUTDATED_FILES(MINOR, SHARED, Guide.BACK_UP),

    // Configuration and the agent
    CONFIG_PROBLEM(MINOR, LOCAL, Guide.CHANGE_SETTINGS),
    CONFIG_ERROR(NO_FAILOVER, SHARED, Guide.CHANGE_SETTINGS),
    START_BLOCKED(NO_FAILOVER, SHARED, Guide.REBOOT),
    CONFIG_NOT_APPLIED(MINOR, LOCAL, Guide.CHANGE_SETTINGS),
    ACCOUNT_UNRESOLVED(MINOR, SHARED, Guide.CHANGE_SETTINGS),
    MOOSEFS_UPGRADE(MINOR, LOCAL, Guide.UPGRADE),
    /** Also stands for an unknown ID, which only an agent of another release than the installed one can list. */
    @JsonEnumDefaultValue
    AGENT_OUTDATED(MINOR, LOCAL, Guide.UPGRADE),
    HOOK_FAILED(MINOR, SHARED, Guide.HOOKS),
    CHECK_FAILED(MINOR, SHARED, Guide.REPORT_A_BUG),
    LOG_BLOCKED(MINOR, SHARED, Guide.REPORT_A_BUG),
    HTTP_UNAVAILABLE(MINOR, SHARED, Guide.MONITOR),
    TASK_FAILED(MINOR, SHARED, Guide.REPORT_A_BUG),
    INTERNAL_ERROR(MINOR, SHARED, Guide.REPORT_A_BUG),

    // Findings of the doctor: critical
    NO_LEADER(OUTAGE, DOCTOR, Guide.NO_LEADER),
    UNMANAGED_MASTER(DATA_AT_RISK, DOCTOR, Guide.ADOPT),
    VOTER_STATE_VOLATILE(DATA_AT_RISK, DOCTOR, Guide.QUICK_START),
    AGENT_NOT_RESPONDING(NO_FAILOVER, DOCTOR, Guide.HOST_DOWN),
    PORT_IN_USE(NO_FAILOVER, DOCTOR, Guide.FIREWALL),
    HOST_UNSUPPORTED(NO_FAILOVER, DOCTOR, Guide.QUICK_START),
    HOST_TOO_SMALL(NO_FAILOVER, DOCTOR, Guide.QUICK_START),
    MOOSEFS_OUTDATED(NO_FAILOVER, DOCTOR, Guide.UPGRADE),

    // Findings of the doctor: warnings
    BOOT_CONFIG(MINOR, DOCTOR, Guide.QUICK_START),
    RESOURCES_LOW(MINOR, DOCTOR, Guide.QUICK_START),
    CHUNKSERVERS_NEWER(MINOR, DOCTOR, Guide.UPGRADE),
    WRONG_ADDRESS(MINOR, DOCTOR, Guide.SETUP),
    NOT_EXPORTED(MINOR, DOCTOR, Guide.CHANGE_SETTINGS),
    NO_LEADER_YET(MINOR, DOCTOR, Guide.QUICK_START),
    PATH_UNPROTECTED(MINOR, DOCTOR, Guide.QUICK_START),
    MOUNT_AT_BOOT(MINOR, DOCTOR, Guide.START_AT_BOOT),
    SERVICE_BEFORE_MOUNT(MINOR, DOCTOR, Guide.START_AT_BOOT),
    SINGLE_COPY(MINOR, DOCTOR, Guide.QUICK_START),

    // Findings of the doctor: notes
    AGENT_NOT_STARTED(NONE, DOCTOR, Guide.QUICK_START),
    CHUNKSERVER_FSYNC(NONE, DOCTOR, Guide.SETUP),
    COLD_START(NONE, DOCTOR, Guide.SHUT_DOWN),
    METADATA_NOT_SAVED(NONE, DOCTOR, Guide.REPORT_A_BUG),
    MOOSEFS_UNTESTED(NONE, DOCTOR, Guide.UPGRADE),
    PAUSABLE_CLOCK(NONE, DOCTOR, Guide.PROXMOX),
    PEERS_OLDER(NONE, DOCTOR, Guide.UPGRADE);

    private final Impact impact;
    private final Scope scope;
    private final Guide guide;

    ProblemId(Impact impact, Scope scope, Guide guide) {
        this.impact = impact;
        this.scope = scope;
        this.guide = guide;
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

    /** Returns the page of the guide that has the procedure for the remedy. */
    public Guide guide() {
        return guide;
    }

    /** Returns the heading to read in the page of {@link #guide}, or an empty string for the whole page. */
    public String guideSection() {
        return guide.section();
    }

    /** Formats the installed page and its section for a message. */
    public String guideReference() {
        return guide.reference(guideSection());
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
