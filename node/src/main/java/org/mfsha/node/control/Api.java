package org.mfsha.node.control;

import static org.mfsha.node.control.OperationType.ofList;
import static org.mfsha.node.control.OperationType.ofOutcome;
import static org.mfsha.node.control.OperationType.ofRecord;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.node.status.Eviction;
import org.mfsha.node.status.FailoverPreview;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.NewClusterPreview;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.Verification;
import org.mfsha.node.status.VerificationRun;

/**
 * Lists the operations of an agent, with the types of their requests and results.
 *
 * <p>The names of operations and record components are part of the wire format. A component that is added later must be
 * an {@link Optional}, because the sender may run an older version. The components of a request must not be named
 * {@code operation}, {@code progress} or {@code origin}.
 */
public final class Api {
    /** The request of every operation that has no arguments. */
    public static final Empty EMPTY = new Empty();

    // Executed by the local agent.

    public static final OperationType<Empty, Status> STATUS = ofRecord("status", Empty.class, Status.class);
    public static final OperationType<Empty, List<TakeoverRecord>> HISTORY =
            ofList("history", Empty.class, TakeoverRecord.class);
    public static final OperationType<Empty, List<Verification>> VERIFICATIONS =
            ofList("verifications", Empty.class, Verification.class);
    public static final OperationType<LostChanges, LostChangeList> LOST =
            ofRecord("lost", LostChanges.class, LostChangeList.class);
    public static final OperationType<Empty, Outcome> ACKNOWLEDGE_LOSSES = ofOutcome("acknowledge-losses", Empty.class);
    public static final OperationType<Adopt, Outcome> ADOPT = ofOutcome("adopt", Adopt.class);
    public static final OperationType<Empty, FailoverPreview> FAILOVER_PREVIEW =
            ofRecord("failover-preview", Empty.class, FailoverPreview.class);
    public static final OperationType<Failover, Outcome> FAILOVER = ofOutcome("failover", Failover.class);
    public static final OperationType<Empty, NewClusterPreview> NEW_CLUSTER_PREVIEW =
            ofRecord("new-cluster-preview", Empty.class, NewClusterPreview.class);
    public static final OperationType<NewCluster, Outcome> NEW_CLUSTER = ofOutcome("new-cluster", NewCluster.class);
    public static final OperationType<SetKey, KeySet> SET = ofRecord("set", SetKey.class, KeySet.class);
    public static final OperationType<Empty, Outcome> RELOAD = ofOutcome("reload", Empty.class);
    public static final OperationType<Empty, Outcome> FINISH_KEY_ROTATION =
            ofOutcome("finish-key-rotation", Empty.class);
    public static final OperationType<Apply, Outcome> APPLY = ofOutcome("apply", Apply.class);
    public static final OperationType<SkipEntry, Outcome> SKIP_ENTRY = ofOutcome("skip-entry", SkipEntry.class);
    public static final OperationType<Empty, SkipState> SKIP_NEXT_ENTRY =
            ofRecord("skip-next-entry", Empty.class, SkipState.class);
    public static final OperationType<Reinit, Outcome> REINIT = ofOutcome("reinit", Reinit.class);
    public static final OperationType<Empty, ReinitProgress> REINIT_PROGRESS =
            ofRecord("reinit-progress", Empty.class, ReinitProgress.class);

    public static final OperationType<Empty, RollbackPreview> ROLLBACK_PREVIEW =
            ofRecord("rollback-preview", Empty.class, RollbackPreview.class);
    public static final OperationType<Rollback, RollbackState> ROLLBACK =
            ofRecord("rollback", Rollback.class, RollbackState.class);
    public static final OperationType<Empty, RollbackState> ROLLBACK_STATE =
            ofRecord("rollback-state", Empty.class, RollbackState.class);
    public static final OperationType<Empty, Mounts> FORMER_MOUNTS =
            ofRecord("former-mounts", Empty.class, Mounts.class);

    // Requested by native/hook-client, which sends no arguments and accepts no facts in a reply.

    public static final OperationType<Empty, Outcome> PROMOTE = ofOutcome("promote", Empty.class);
    public static final OperationType<Empty, Outcome> DEMOTE = ofOutcome("demote", Empty.class);
    public static final OperationType<Empty, Outcome> EXTERNAL_CHECK = ofOutcome("external-check", Empty.class);

    // Routed to the node that executes them.

    public static final OperationType<Switchover, Outcome> SWITCHOVER = ofOutcome("switchover", Switchover.class);
    public static final OperationType<Pause, Outcome> PAUSE = ofOutcome("pause", Pause.class);
    public static final OperationType<Empty, Outcome> RESUME = ofOutcome("resume", Empty.class);
    public static final OperationType<SetMaintenance, Outcome> MAINTENANCE =
            ofOutcome("maintenance", SetMaintenance.class);
    public static final OperationType<AddMember, Outcome> MEMBER_ADD = ofOutcome("member-add", AddMember.class);
    public static final OperationType<RemoveMember, Outcome> MEMBER_REMOVE =
            ofOutcome("member-remove", RemoveMember.class);
    public static final OperationType<PreferMember, Outcome> MEMBER_PREFER =
            ofOutcome("member-prefer", PreferMember.class);
    public static final OperationType<Restart, PermitDecision> RESTART_PERMIT =
            ofRecord("restart-permit", Restart.class, PermitDecision.class);
    public static final OperationType<CrashMaster, PermitDecision> CRASH_MASTER =
            ofRecord("crash-master", CrashMaster.class, PermitDecision.class);
    public static final OperationType<Verify, VerificationRun> VERIFY =
            ofRecord("verify", Verify.class, VerificationRun.class);
    public static final OperationType<ReadSettings, MasterSettings> SETTINGS =
            ofRecord("settings", ReadSettings.class, MasterSettings.class);
    public static final OperationType<Evict, Eviction> EVICT = ofRecord("evict", Evict.class, Eviction.class);
    public static final OperationType<IdentifyMounts, IdentifiedMounts> IDENTIFY_MOUNTS =
            ofRecord("identify-mounts", IdentifyMounts.class, IdentifiedMounts.class);

    public static final OperationType<Shutdown, SiteStop> SHUTDOWN =
            ofRecord("shutdown", Shutdown.class, SiteStop.class);

    /** Removes the sessions of mounts whose host has rebooted. The result has those that are still connected. */
    public static final OperationType<Mounts, Mounts> REMOVE_MOUNTS =
            ofRecord("remove-mounts", Mounts.class, Mounts.class);

    private Api() {}

    /** A request without arguments. */
    public record Empty() {}

    /**
     * Requests one page of the changes that were lost in a takeover.
     *
     * @param epoch the epoch that the takeover started
     * @param from the number of changes to skip
     */
    public record LostChanges(long epoch, long from) {
        public LostChanges {
            if (epoch < 0 || from < 0) {
                throw new IllegalArgumentException("the epoch and the offset must not be negative");
            }
        }
    }

    /**
     * Requests the adoption of the unmanaged mfsmaster.
     *
     * @param force whether to adopt even if that disconnects clients or chunkservers
     */
    public record Adopt(boolean force) {}

    /**
     * Requests a takeover that loses changelog entries.
     *
     * @param acceptedLoss the exact {@link FailoverPreview#reason} that the operator has accepted
     */
    public record Failover(String acceptedLoss) {}

    /**
     * Requests that this node become the only member of a new cluster.
     *
     * @param confirmed the {@link NewClusterPreview#position} that the operator has accepted
     */
    public record NewCluster(Position confirmed) {}

    /**
     * Requests that this host's configuration be applied.
     *
     * @param dryRun whether only to validate it and to report the changes
     * @param allowOutage whether the operator accepts that connected mounts lose rights
     * @param force whether the operator accepts that an unreachable candidate may take over with the old configuration
     */
    public record Apply(boolean dryRun, Optional<Boolean> allowOutage, Optional<Boolean> force) {}

    /**
     * Requests that a key of {@code mfsha.cfg} be changed on all nodes.
     *
     * @param value empty to restore the default
     * @param dryRun whether only to validate the change
     */
    public record SetKey(String key, String value, boolean dryRun) {}

    /** The nodes that have accepted a {@link SetKey}. */
    public record KeySet(String key, String value, List<String> nodes) {}

    /**
     * The facts in the {@link Outcome} of a reload, also if it is refused.
     *
     * @param changed whether a setting has got a new value
     * @param restartRequired the keys that were edited, but need a restart of the agent
     * @param portsChanged whether mfsmaster's ports were edited, which a restart of one agent cannot apply
     */
    public record Reloaded(boolean changed, List<String> restartRequired, boolean portsChanged) {}

    /**
     * The facts in the refusal of an {@link AddMember}.
     *
     * @param awaitsHeartbeat whether the leader has not heard from the new agent yet, so that a repetition can succeed
     */
    public record NotAdded(boolean awaitsHeartbeat) {}

    /** Requests that the standby skip the changelog entry with this version. */
    public record SkipEntry(long version) {}

    /**
     * The result of a request to skip whichever entry blocks the standby now.
     *
     * @param skipped a description of that entry; empty if there is none
     * @param loading whether the standby has yet to replay the entries after the last skipped one
     */
    public record SkipState(Optional<String> skipped, boolean loading) {}

    /**
     * Requests that the standby's replica be replaced with the leader's metadata.
     *
     * @param dryRun whether only to report what would happen
     */
    public record Reinit(boolean dryRun) {}

    /**
     * The state of a {@link Reinit}.
     *
     * @param done whether the new replica is in use
     * @param message the current step or the result, for the operator
     */
    public record ReinitProgress(boolean done, String message) {}

    /**
     * Requests that the cluster continue from an archived version of the metadata.
     *
     * @param epoch the last epoch of the history that contains the version
     * @param skipped the versions of the changelog entries to skip
     */
    public record Rollback(long epoch, long version, List<Long> skipped) {}

    /** The node that would execute a rollback, and the addresses from which mounts are connected to it. */
    public record RollbackPreview(String node, List<String> mounts) {}

    /**
     * The state of the current or latest rollback.
     *
     * @param message the current step, the result or the error
     */
    public record RollbackState(boolean running, boolean succeeded, String message) {}

    /**
     * Requests a planned change of leader.
     *
     * @param target the successor; empty for the best hot standby
     * @param force whether to accept a degraded successor
     * @param dryRun whether only to report what would happen
     */
    public record Switchover(Optional<String> target, boolean force, boolean dryRun) {}

    /**
     * Requests a pause of automatic failover.
     *
     * @param millis the duration of the pause
     * @param user the operator's user name
     * @param reason the reason that is shown to other operators; may be empty
     */
    public record Pause(long millis, String user, String reason) {}

    /**
     * Turns maintenance mode on or off for a node.
     *
     * @param user the operator's user name
     * @param reason the reason that is shown to other operators; may be empty
     * @param isDissolution whether the request is to dissolve the cluster instead, or to cancel that
     */
    public record SetMaintenance(String node, boolean enabled, String user, String reason, boolean isDissolution) {

        /** Creates a request that concerns only the maintenance mode, regardless of its reason. */
        public SetMaintenance(String node, boolean enabled, String user, String reason) {
            this(node, enabled, user, reason, false);
        }

        /** Returns the request of {@code mfsha leave} to dissolve the cluster, or to cancel that. */
        public static SetMaintenance ofDissolution(String node, boolean dissolved, String user) {
            return new SetMaintenance(node, dissolved, user, "", true);
        }
    }

    /** A change of the membership. */
    public sealed interface MemberChange {}

    /**
     * Adds a node, or changes the additional addresses of a member.
     *
     * @param addresses the node's addresses, separated by {@code +}
     * @param dryRun whether only to report what would happen
     */
    public record AddMember(String node, String addresses, NodeKind kind, boolean dryRun) implements MemberChange {}

    /**
     * Gives a candidate the highest priority.
     *
     * @param dryRun whether only to report what would happen
     */
    public record PreferMember(String node, boolean dryRun) implements MemberChange {}

    /**
     * Removes a node.
     *
     * @param dryRun whether only to report what would happen
     */
    public record RemoveMember(String node, boolean dryRun) implements MemberChange {}

    /**
     * Requests a restart permit.
     *
     * @param allowOutage whether to grant it even if the quorum is lost
     */
    public record Restart(Optional<Boolean> allowOutage) {}

    /**
     * Requests that the leader kill its mfsmaster, to test the failover.
     *
     * @param epoch the leader's epoch, so that a late or repeated request cannot affect its successor
     * @param dryRun whether only to report if the request would be granted
     */
    public record CrashMaster(long epoch, boolean dryRun) {}

    /**
     * The leader's reply to a request for a restart permit, or for a crash of its mfsmaster.
     *
     * @param granted whether the node may restart, or mfsmaster was killed
     * @param waitReason the reason why the node has to wait; an empty string if the request is granted
     */
    public record PermitDecision(boolean granted, String waitReason) {
        public static final PermitDecision GRANTED = new PermitDecision(true, "");

        /** Returns the decision that the node has to wait and repeat its request. */
        public static PermitDecision deferred(String reason) {
            return new PermitDecision(false, reason);
        }
    }

    /**
     * Starts a verification, or polls for its outcome.
     *
     * @param node the node whose replica is verified; empty for the local node
     * @param run the {@link VerificationRun#run} to poll; empty to start a verification
     */
    public record Verify(Optional<String> node, Optional<Long> run) {}

    /**
     * Requests that the sessions of a host be removed.
     *
     * @param host the name of a node, or else any name for messages
     * @param addresses the host's literal IP addresses; empty for a node
     * @param sessions if not empty, only these sessions are removed, and the host may be running
     * @param dryRun whether only to report what would happen
     */
    public record Evict(String host, List<String> addresses, List<Long> sessions, boolean dryRun) {}

    /**
     * Identifies a mount. The session's ID alone is not enough, because a rollback or a new file system can reuse it.
     *
     * @param address the dotted IPv4 address with which mfsmaster lists the session
     */
    public record Mount(long metadataId, long session, String address, String mountPoint) {}

    /** A list of mounts. */
    public record Mounts(List<Mount> mounts) {}

    /** A TCP connection from a mount to a master, with their dotted IPv4 addresses. */
    public record MountConnection(String address, int port, String master) {}

    /** Requests the mounts that use the given connections, and asks which of the known mounts still have a session. */
    public record IdentifyMounts(List<MountConnection> connections, List<Mount> known) {}

    /** The two answers to {@link IdentifyMounts}. */
    public record IdentifiedMounts(List<Mount> connected, List<Mount> known) {}

    /**
     * Requests that the agents of all candidates stop, without a handover.
     *
     * @param dryRun whether only to report what would happen
     */
    public record Shutdown(boolean dryRun) {}

    /**
     * The effect of a {@link Shutdown}.
     *
     * @param stopping the candidates whose agents stop, the leader first
     * @param unreachable the candidates that have not received the request
     * @param mounts the mounts that are still connected
     */
    public record SiteStop(List<String> stopping, List<String> unreachable, List<Mount> mounts) {}

    /** Requests the MooseFS settings of a candidate. */
    public record ReadSettings(String node) {}

    /**
     * The MooseFS settings of a candidate.
     *
     * @param version the version string printed by its mfsmaster executable
     * @param files the configuration files that exist on the candidate, which the doctor of release 0.7.0 compares
     * @param candidates the candidates in the order of priority that this node uses
     */
    public record MasterSettings(String node, String version, List<NamedText> files, List<String> candidates) {}

    /** The default name and the content of a configuration file. */
    public record NamedText(String name, String text) {}
}
