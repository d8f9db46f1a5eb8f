package org.mfsha.agent.standby.stream;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.master.standby.ChangelogStream;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.linux.net.AckSender;
import org.mfsha.linux.net.ChangelogReceiver;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReplyRecord;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.installation.MasterProcess;

/**
 * Replicates changelog entries into a log from one leader, or from the unmanaged mfsmaster before the first leader
 * is elected, until the stream is closed.
 */
public final class ReplicationStream implements ReplicationSource {
    private static final Logger LOG = System.getLogger(ReplicationStream.class.getName());

    /** The time for which entries are batched under load, and thus the maximum lag that batching adds. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(3);

    private final InetSocketAddress master;
    private final AckSender ackSender;
    private final Listener listener;
    private final ChangelogStream stream;
    private volatile boolean closed;

    /** Receives the events of a stream, on the stream's thread. */
    public interface Listener {
        /** Called after new entries have been appended to the log. */
        void onAdvanced();

        /**
         * Called when replication cannot continue, because the log has diverged from its source or entries are
         * missing.
         */
        void onFailed(String reason, boolean diverged);
    }

    private ReplicationStream(
            Route route,
            Supplier<Optional<MooseVersion>> masterVersion,
            ReplicaLog log,
            AckSender ackSender,
            ChangelogStream.GapFiller gapFiller,
            Consumer<ReplyRecord> records,
            Listener listener) {
        this.master = route.master();
        this.ackSender = ackSender;
        this.listener = listener;
        this.stream = ChangelogStream.start(
                master,
                _ -> MetaloggerClient.over(new AcknowledgingConnection(ackSender, route))
                        .announcing(masterVersion.get())
                        .withReplyRecords(records),
                log,
                gapFiller,
                new StreamListener(),
                BATCH_DELAY);
    }

    /**
     * Starts replicating from the leader.
     *
     * @param ackSender tracks which entries have arrived on this host
     * @param leaderPosition supplies the position in the leader's last heartbeat, if it is reachable
     * @param masterVersion supplies the version of the leader's mfsmaster for each connection; must not block
     */
    public static ReplicationStream start(
            FollowedLeader followedLeader,
            Supplier<Optional<MooseVersion>> masterVersion,
            Supplier<Optional<Position>> leaderPosition,
            ReplicaLog log,
            AckSender ackSender,
            LogFetchClient logFetchClient,
            Listener listener) {
        logFetchClient.records().readLocalMaster();
        return new ReplicationStream(
                followedLeader.route(),
                masterVersion,
                log,
                ackSender,
                new LeaderAgentGapFiller(
                        followedLeader.leader(),
                        leaderPosition,
                        followedLeader.usesSecondaryAddress(),
                        log,
                        logFetchClient,
                        listener),
                logFetchClient.records()::add,
                listener);
    }

    /**
     * Starts replicating from the unmanaged mfsmaster. There is no agent to fill gaps, so entries that this mfsmaster
     * no longer has in memory are unavailable.
     *
     * @param masterVersion the version of that mfsmaster, as far as it is known
     */
    public static ReplicationStream startFromUnmanagedMaster(
            MasterProcess running,
            InetSocketAddress port,
            Optional<MooseVersion> masterVersion,
            ReplicaLog log,
            AckSender ackSender,
            Listener listener) {
        return new ReplicationStream(
                Route.to(port),
                () -> masterVersion,
                log,
                ackSender,
                _ -> {
                    if (!running.isAlive()) { // A different mfsmaster may be listening on the port by now.
                        throw new IOException("the unmanaged mfsmaster (pid " + running.pid() + ") has exited");
                    }
                    return List::of;
                },
                _ -> {},
                listener);
    }

    @Override
    public long drain(long deadlineNanos) throws IOException, InterruptedException {
        return stream.drain(deadlineNanos);
    }

    /** Returns the address of the metalogger port that this stream replicates from. */
    public InetSocketAddress master() {
        return master;
    }

    /** Returns whether the stream is still replicating or trying to reconnect. */
    public boolean isAlive() {
        return stream.isAlive();
    }

    /** Stops the stream. No further entries are appended to the log. */
    @Override
    public void close() {
        try {
            stream.close();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not stop the replication stream", e);
        } finally {
            closed = true;
        }
    }

    /**
     * Fetches missing entries from the leader's agent. It is always called before the stream from the leader's
     * mfsmaster starts, because the log enters the leader's epoch only after that agent has confirmed that it is
     * serving in exactly that epoch.
     */
    private record LeaderAgentGapFiller(
            KnownLeader leader,
            Supplier<Optional<Position>> leaderPosition,
            boolean fetchesBeforeConnect,
            ReplicaLog log,
            LogFetchClient logFetchClient,
            Listener listener)
            implements ChangelogStream.GapFiller {
        @Override
        public ChangelogStream.FetchResult fetch(long version) throws IOException {
            LogFetchClient.LogFetchReply reply = logFetchClient.fetch(leader.id(), version);
            return () -> acceptReply(reply);
        }

        @Override
        public long knownVersion() {
            return leaderPosition
                    .get()
                    .filter(position -> position.epoch() == leader.epoch())
                    .map(Position::version)
                    .orElse(0L);
        }

        private List<ChangelogEntry> acceptReply(LogFetchClient.LogFetchReply reply) throws IOException {
            if (!reply.isServingIn(leader.epoch())) {
                throw LogFetchClient.notServing(leader.id(), leader.epoch());
            }
            if (!log.lineage().equals(leader.lineage())) {
                if (!(leader.lineage().relationOf(log.position()) instanceof Lineage.Relation.Prefix)) {
                    // An earlier stream that was blocked on disk I/O has resumed and appended more entries.
                    String reason = "entries from an earlier leader were appended after this node started to follow "
                            + leader.id();
                    listener.onFailed(reason, false);
                    throw new IOException(reason);
                }
                log.enterEpoch(leader.lineage());
            }
            return reply.lines();
        }
    }

    /**
     * A connection to mfsmaster that tracks entries on arrival, so that they can be acknowledged before the agent reads
     * them.
     */
    private static final class AcknowledgingConnection implements PacketChannel.Connection {
        private final InetSocketAddress master;
        private final ChangelogReceiver receiver;

        AcknowledgingConnection(AckSender ackSender, Route route) throws IOException {
            this.master = route.master();
            if (!(master.getAddress() instanceof Inet4Address)) {
                throw new IOException(
                        "mfsmaster does not support IPv6; fetching changelog entries from its agent instead");
            }
            this.receiver =
                    ChangelogReceiver.connect(ackSender, route.source(), master, MetaloggerClient.CONNECT_TIMEOUT);
        }

        @Override
        public OptionalInt read(byte[] into, int offset, int length, int timeoutMillis) throws IOException {
            return receiver.read(into, offset, length, timeoutMillis);
        }

        @Override
        public void write(byte[] bytes) throws IOException {
            receiver.write(bytes);
        }

        @Override
        public boolean hasInput() {
            return receiver.hasInput();
        }

        @Override
        public void close() throws IOException {
            receiver.close();
        }

        @Override
        public String toString() {
            return master.toString();
        }
    }

    private final class StreamListener implements ChangelogStream.Listener {
        @Override
        public void onConnectionChanged(boolean connected) {
            LOG.log(
                    Level.INFO,
                    connected
                            ? "replicating from the serving mfsmaster"
                            : "replication is disconnected from the serving mfsmaster");
        }

        @Override
        public void onAdvanced() {
            listener.onAdvanced();
        }

        @Override
        public void onStored(long nextVersion) {
            if (!closed) { // A closed stream that was blocked on disk I/O may resume while the next stream runs.
                ackSender.setStoredVersion(nextVersion);
            }
        }

        @Override
        public void onFailed(String reason, boolean diverged) {
            listener.onFailed(reason, diverged);
        }
    }
}
