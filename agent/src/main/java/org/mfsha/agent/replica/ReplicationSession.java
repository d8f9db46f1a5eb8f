package org.mfsha.agent.replica;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.mfsha.agent.master.ForeignMaster;
import org.mfsha.agent.standby.ChangeStream;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.takeover.Adoption;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.Leader;
import org.mfsha.linux.net.Confirmer;
import org.mfsha.linux.net.ReceivedChanges;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.PacketChannel;

/** A standby that follows one leader, or whoever served before there was one, until closed. */
final class ReplicationSession implements Adoption.Changes {
    private static final Logger LOG = System.getLogger(ReplicationSession.class.getName());

    /** The standby is behind its leader by as much at most while there is much to do. */
    private static final Duration GATHERING = Duration.ofMillis(3);

    private final InetSocketAddress master;
    private final Confirmer confirmer;
    private final Listener listener;
    private final ChangeStream stream;
    private volatile boolean closed;

    /** Who hears of it; called from its thread. */
    interface Listener {
        /** The standby has more than before. */
        void advanced();

        /** The standby cannot go on with whom it follows: what it has differs, or changes are missing. */
        void broken(String why, boolean differs);
    }

    private ReplicationSession(
            InetSocketAddress master,
            Standby standby,
            Confirmer confirmer,
            ChangeStream.GapFiller missing,
            Listener listener) {
        this.master = master;
        this.confirmer = confirmer;
        this.listener = listener;
        this.stream = ChangeStream.start(
                master,
                port -> MetaloggerClient.over(new ReceivedConnection(confirmer, port)),
                standby,
                missing,
                new StreamListener(),
                GATHERING);
    }

    /** @param confirmer notices which changes have arrived */
    static ReplicationSession start(
            FollowedLeader following,
            Standby standby,
            Confirmer confirmer,
            PeerChanges peerChanges,
            Listener listener) {
        return new ReplicationSession(
                following.master(),
                standby,
                confirmer,
                new AgentsChanges(following.leader(), following.detour(), standby, peerChanges, listener),
                listener);
    }

    /** What the master itself has no more in memory is not to be had. */
    static ReplicationSession ofExistingMaster(
            ForeignMaster running, InetSocketAddress port, Standby standby, Confirmer confirmer, Listener listener) {
        return new ReplicationSession(
                port,
                standby,
                confirmer,
                _ -> {
                    if (!running.isAlive()) { // Another one may answer there by now.
                        throw new IOException("mfsmaster " + running.pid() + " has ended");
                    }
                    return List::of;
                },
                listener);
    }

    @Override
    public long drain(long deadlineNanos) throws IOException, InterruptedException {
        return stream.drain(deadlineNanos);
    }

    /** The port whose changes it takes. */
    InetSocketAddress master() {
        return master;
    }

    /** Whether it still tries. */
    boolean isAlive() {
        return stream.isAlive();
    }

    /** Stops; nothing reaches the standby any more. */
    @Override
    public void close() {
        try {
            stream.close();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "a stream of changes does not end", e);
        } finally {
            closed = true;
        }
    }

    /**
     * Changes from the leader's agent. Asked for before its master's are followed: only when the agent says that it
     * serves in exactly the epoch this node follows does this node's data take that epoch's number.
     */
    private record AgentsChanges(Leader leader, boolean standsIn, Standby standby, PeerChanges peers, Listener listener)
            implements ChangeStream.GapFiller {
        @Override
        public ChangeStream.Filling ask(long version) throws IOException {
            PeerChanges.Answer answer = peers.from(leader.id(), version);
            return () -> taken(answer);
        }

        private List<LogLine> taken(PeerChanges.Answer answer) throws IOException {
            if (!answer.serves(leader.epoch())) {
                throw PeerChanges.notServing(leader.id(), leader.epoch());
            }
            if (!standby.lineage().equals(leader.lineage())) {
                if (!(leader.lineage().relationOf(standby.position()) instanceof Lineage.Relation.Prefix)) {
                    // A stream that a disk held up has gone on.
                    String why = "changes of an earlier leader have come since " + leader.id() + " is followed";
                    listener.broken(why, false);
                    throw new IOException(why);
                }
                standby.enter(leader.lineage());
            }
            return answer.lines();
        }
    }

    /** A connection whose changes are noticed when they arrive. */
    private static final class ReceivedConnection implements PacketChannel.Connection {
        private final InetSocketAddress master;
        private final ReceivedChanges changes;

        ReceivedConnection(Confirmer confirmer, InetSocketAddress master) throws IOException {
            if (!(master.getAddress() instanceof Inet4Address)) {
                throw new IOException("mfsmaster knows no IPv6; its agent tells the changes instead");
            }
            this.master = master;
            this.changes = ReceivedChanges.connect(confirmer, master, MetaloggerClient.CONNECT_TIMEOUT);
        }

        @Override
        public OptionalInt read(byte[] into, int offset, int length, int timeoutMillis) throws IOException {
            return changes.read(into, offset, length, timeoutMillis);
        }

        @Override
        public void write(byte[] bytes) throws IOException {
            changes.write(bytes);
        }

        @Override
        public boolean hasInput() {
            return changes.hasInput();
        }

        @Override
        public void close() throws IOException {
            changes.close();
        }

        @Override
        public String toString() {
            return master.toString();
        }
    }

    private final class StreamListener implements ChangeStream.Listener {
        @Override
        public void connected(boolean now) {
            LOG.log(Level.INFO, now ? "following the master's changes" : "not connected to the mfsmaster that serves");
        }

        @Override
        public void advanced() {
            listener.advanced();
        }

        @Override
        public void has(long nextVersion) {
            if (!closed) { // A stream that a disk held up may go on later, beside the next one.
                confirmer.stored(nextVersion);
            }
        }

        @Override
        public void broken(String why, boolean differs) {
            listener.broken(why, differs);
        }
    }
}
