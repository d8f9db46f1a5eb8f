package org.mfsha.agent.network.requests;

import java.net.Inet4Address;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.StepDownPolicy;
import org.mfsha.linux.net.AckKey;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.wire.AppendReservations;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.storage.FinalDrain;

/** Lists all requests between agents, with the records of their bodies and replies. */
public final class Requests {
    /** Fetches a node's report for the status. */
    public static final RequestType<Empty, Report> REPORT = new RequestType<>("report", Empty.class, Report.class);

    /** Makes a voter write to its disk, while the leader's mfsmaster hangs. */
    public static final RequestType<Empty, DiskTest> TEST_DISK =
            new RequestType<>("test-disk", Empty.class, DiskTest.class);

    /** Forwards an operator's request. The server replies once for each line of progress, and once with the result. */
    public static final RequestType<ControlLine, ControlLine> OPERATION =
            new RequestType<>("operation", ControlLine.class, ControlLine.class);

    /** Fetches the changelog entries that start at a version. */
    public static final RequestType<Version, LogBatch> FETCH_LOG =
            new RequestType<>("fetch-log", Version.class, LogBatch.class);

    /** Makes a standby acknowledge entries. Keep-alives follow the reply until either side ends the subscription. */
    public static final RequestType<Subscription, AckSource> SUBSCRIBE =
            new RequestType<>("subscribe", Subscription.class, AckSource.class);

    /** Waits briefly until a standby's mfsmaster has replayed the entries before a version. */
    public static final RequestType<Version, Replay> AWAIT_REPLAY =
            new RequestType<>("await-replay", Version.class, Replay.class);

    /** Fetches the append reservations of an epoch from its leader, during a switchover. */
    public static final RequestType<Epoch, AppendReservations> RESERVATIONS =
            new RequestType<>("reservations", Epoch.class, AppendReservations.class);

    /** Fetches what the leader knows about the mounts that have not returned since its takeover. */
    public static final RequestType<Empty, Absences> ABSENT_MOUNTS =
            new RequestType<>("absent-mounts", Empty.class, Absences.class);

    /** Fetches what a candidate knows about the chunk copies that may have lost writes. */
    public static final RequestType<Empty, Suspects> SUSPECT_COPIES =
            new RequestType<>("suspect-copies", Empty.class, Suspects.class);

    /** Makes a standby fetch the leader's {@link #SUSPECT_COPIES}. It replies when it has adopted them. */
    public static final RequestType<CheckedChunkserver, Empty> ADOPT_CHECK =
            new RequestType<>("adopt-check", CheckedChunkserver.class, Empty.class);

    /** Fetches the record of the takeover that has started an epoch. */
    public static final RequestType<Epoch, KnownTakeover> FETCH_TAKEOVER =
            new RequestType<>("fetch-takeover", Epoch.class, KnownTakeover.class);

    /** Fetches the data of MooseFS's charts, unless the client has its version. The file follows the reply. */
    public static final RequestType<Version, Version> FETCH_CHARTS =
            new RequestType<>("fetch-charts", Version.class, Version.class);

    /** Makes a standby listen on mfsmaster's ports for a test. It replies as soon as it listens. */
    public static final RequestType<Empty, Empty> PROBE_CLIENT_PATH =
            new RequestType<>("probe-client-path", Empty.class, Empty.class);

    /** Makes a node test whether another host responds, before that host is evicted. */
    public static final RequestType<ProbedHost, HostResponse> PROBE_HOST =
            new RequestType<>("probe-host", ProbedHost.class, HostResponse.class);

    /** Makes a node add evicted sessions to its own list on disk, which it returns. */
    public static final RequestType<EvictedSessions, EvictedSessions> MERGE_EVICTIONS =
            new RequestType<>("merge-evictions", EvictedSessions.class, EvictedSessions.class);

    /** Fetches the configuration that is in effect on a candidate. */
    public static final RequestType<Empty, Configuration> FETCH_CONFIG =
            new RequestType<>("fetch-config", Empty.class, Configuration.class);

    /** Makes a candidate validate a configuration. */
    public static final RequestType<Configuration, Changes> VALIDATE_CONFIG =
            new RequestType<>("validate-config", Configuration.class, Changes.class);

    /** Makes a candidate install a configuration. */
    public static final RequestType<Configuration, Empty> INSTALL_CONFIG =
            new RequestType<>("install-config", Configuration.class, Empty.class);

    /** Makes a witness validate the cluster-wide settings. It gets no files, because they may contain passwords. */
    public static final RequestType<Settings, Changes> VALIDATE_SETTINGS =
            new RequestType<>("validate-settings", Settings.class, Changes.class);

    /** Makes a candidate store the final drain of a leader that is stopping. */
    public static final RequestType<FinalDrain, Empty> STORE_DRAIN =
            new RequestType<>("store-drain", FinalDrain.class, Empty.class);

    /** Makes a candidate's agent exit when the leader has stopped, for {@code mfsha shutdown}. */
    public static final RequestType<SiteStop, Empty> STOP_WITH_SITE =
            new RequestType<>("stop-with-site", SiteStop.class, Empty.class);

    /** Makes a node change a key in its {@code mfsha.cfg}, and reload that file. */
    public static final RequestType<SettingChange, Empty> CHANGE_SETTING =
            new RequestType<>("change-setting", SettingChange.class, Empty.class);

    /** All of the above. */
    public static final List<RequestType<?, ?>> ALL = List.of(
            REPORT,
            TEST_DISK,
            OPERATION,
            FETCH_LOG,
            SUBSCRIBE,
            AWAIT_REPLAY,
            RESERVATIONS,
            ABSENT_MOUNTS,
            SUSPECT_COPIES,
            ADOPT_CHECK,
            FETCH_TAKEOVER,
            FETCH_CHARTS,
            PROBE_CLIENT_PATH,
            PROBE_HOST,
            MERGE_EVICTIONS,
            FETCH_CONFIG,
            STORE_DRAIN,
            STOP_WITH_SITE,
            CHANGE_SETTING,
            VALIDATE_CONFIG,
            INSTALL_CONFIG,
            VALIDATE_SETTINGS);

    /** The body or reply that has no content. */
    public static final Empty EMPTY = new Empty();

    private Requests() {}

    /** A body or reply without content. */
    public record Empty() {}

    /** A version of the metadata, or of the charts. */
    public record Version(long value) {}

    /** The number of an epoch. */
    public record Epoch(long value) {}

    /** The record of a takeover, without its lost changes and its recovery; empty if the node has none. */
    public record KnownTakeover(Optional<TakeoverRecord> takeover) {}

    /** A node's report, with the version that its heartbeats announce. */
    public record Report(long version, NodeReport report) {}

    /** The outcome of a test write. */
    public record DiskTest(StepDownPolicy.Write outcome) {}

    /** A line of the protocol of the control socket; see package {@code control}. */
    public record ControlLine(String json) {}

    /**
     * A part of a node's changelog.
     *
     * @param lineage the epochs that the node's entries belong to
     * @param serving whether the node's mfsmaster is serving in the last of these epochs
     * @param entries start at the requested version; empty if the node has none
     * @param replyRecords the reply records of these entries, as the interposer writes them
     */
    @SuppressWarnings("ArrayRecordComponent") // Batches are never compared.
    public record LogBatch(Lineage lineage, boolean serving, List<ChangelogEntry> entries, byte[] replyRecords) {}

    /**
     * A leader's request for acknowledgements.
     *
     * @param key authenticates the acknowledgements
     * @param address the leader's address in the network over which it wants to receive them
     */
    public record Subscription(NodeId leader, long epoch, AckKey key, Inet4Address address) {}

    /** The UDP port from which a standby sends acknowledgements; empty if it does not follow the leader. */
    public record AckSource(Optional<Integer> port) {}

    /** States whether the standby's mfsmaster has replayed the entries. */
    public record Replay(boolean finished) {}

    /**
     * The absent mounts of a leader.
     *
     * @param mounts empty if the node is not serving
     * @param isFinal whether this leader will never have an absent mount again
     */
    public record Absences(Optional<AbsentMounts> mounts, boolean isFinal) {}

    /**
     * A candidate's knowledge of suspect copies. Unless it is current, it comes from that node's file.
     *
     * @param storedAt when that file was written, in milliseconds since 1970; 0 without a file
     * @param isAuthoritative whether the node is the leader, and has obtained the knowledge of the other candidates
     */
    public record Suspects(
            SuspectCopies.Knowledge knowledge, boolean isCurrent, long storedAt, boolean isAuthoritative) {}

    /** A chunkserver whose copies the leader has checked, as {@code ADDRESS:PORT}. */
    public record CheckedChunkserver(String server) {}

    /** The literal IP addresses of a host, and the TCP ports at which it may respond. */
    public record ProbedHost(List<String> addresses, List<Integer> ports) {}

    /** Describes the first response of a host for the operator; empty if it was silent. */
    public record HostResponse(Optional<String> description) {}

    /** The values of the cluster-wide keys of {@code mfsha.cfg}, by key. */
    public record Settings(Map<String, String> values) {}

    /**
     * Everything that {@code mfsha apply} distributes.
     *
     * @param accounts the sender's IDs for the accounts in the exports, as the lines of its state file
     */
    public record Configuration(Settings settings, SharedConfig files, List<String> accounts) {}

    /** Describes the changes that a configuration would make on a node, for the operator. */
    public record Changes(List<String> lines) {}

    /** A request to stop. A dry run only shows that the agent would accept it. */
    public record SiteStop(boolean dryRun) {}

    /** A new value for a key; empty to unset it. A dry run only validates it. */
    public record SettingChange(String key, String value, boolean dryRun) {}
}
