package org.mfsha.agent.cluster.codec;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.PauseEnded;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.Message.VoteDenied;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/** Serializes and deserializes election messages. */
final class MessageCodec {
    private static final int RENEW = 1;
    private static final int GRANT = 2;
    private static final int LEASE_DENIED = 3;
    private static final int PROPOSE = 4;
    private static final int PROMISE = 5;
    private static final int VOTE_DENIED = 6;
    private static final int ACCEPT = 7;
    private static final int RESIGN = 8;
    private static final int PAUSED = 9;
    private static final int PAUSE_ENDED = 10;
    /**
     * Variants of PROMISE and ACCEPT that include the epoch's membership. Used once the membership has been changed.
     */
    private static final int PROMISE_WITH_MEMBERS = 11;

    private static final int ACCEPT_WITH_MEMBERS = 12;

    private static final int SUPERSEDED = 13;

    /** Codes for the state of a node's replica; 0 stands for any other state. */
    private static final int HOT = 1;

    private static final int CAUGHT_UP = 2;

    private MessageCodec() {}

    static void write(DataOutputStream out, Message message) throws IOException {
        switch (message) {
            case Renew(long epoch, long round, boolean leased, ReplicaStatus status, Pause pause, InSyncSet inSync) -> {
                writeHeader(out, RENEW, epoch);
                out.writeLong(round);
                out.writeBoolean(leased);
                write(out, status);
                write(out, pause);
                write(out, inSync);
            }
            case Grant(long epoch, long round, long acceptedEpoch, ReplicaStatus status, long pauseSerial) -> {
                writeHeader(out, GRANT, epoch);
                out.writeLong(round);
                out.writeLong(acceptedEpoch);
                write(out, status);
                out.writeLong(pauseSerial);
            }
            case LeaseDenied(long epoch, long promised) -> {
                writeHeader(out, LEASE_DENIED, epoch);
                out.writeLong(promised);
            }
            case Propose(long epoch, boolean preVote, ReplicaStatus status) -> {
                writeHeader(out, PROPOSE, epoch);
                out.writeBoolean(preVote);
                write(out, status);
            }
            case Promise promise -> writePromise(out, promise);
            case VoteDenied(long epoch, long promised, boolean liveLeader, long retryNanos) -> {
                writeHeader(out, VOTE_DENIED, epoch);
                out.writeLong(promised);
                out.writeBoolean(liveLeader);
                out.writeLong(retryNanos);
            }
            case Paused(long epoch, long promised, long remainingNanos, ReplicaStatus status) -> {
                writeHeader(out, PAUSED, epoch);
                out.writeLong(promised);
                out.writeLong(remainingNanos);
                write(out, status);
            }
            case PauseEnded(long epoch, long serial) -> {
                writeHeader(out, PAUSE_ENDED, epoch);
                out.writeLong(serial);
            }
            case Accept(long epoch, long round, Lineage lineage, ReplicaStatus status, MemberSet members) -> {
                writeHeader(out, members.equals(MemberSet.CONFIGURED) ? ACCEPT : ACCEPT_WITH_MEMBERS, epoch);
                out.writeLong(round);
                LineageCodec.writeCompressed(out, lineage);
                write(out, status);
                MemberSetCodec.write(out, members);
            }
            case Message.Superseded(long epoch) -> writeHeader(out, SUPERSEDED, epoch);
            case Resign(Resignation resignation) -> {
                writeHeader(out, RESIGN, resignation.epoch());
                write(out, resignation);
            }
        }
    }

    static Message read(DataInputStream in) throws IOException {
        int kind = in.readUnsignedByte();
        long epoch = in.readLong();
        return switch (kind) {
            case RENEW ->
                new Renew(epoch, in.readLong(), in.readBoolean(), readReplicaStatus(in), readPause(in), readInSync(in));
            case GRANT -> new Grant(epoch, in.readLong(), in.readLong(), readReplicaStatus(in), in.readLong());
            case LEASE_DENIED -> new LeaseDenied(epoch, in.readLong());
            case PROPOSE -> new Propose(epoch, in.readBoolean(), readReplicaStatus(in));
            case PROMISE -> readPromise(in, epoch, false);
            case PROMISE_WITH_MEMBERS -> readPromise(in, epoch, true);
            case VOTE_DENIED -> new VoteDenied(epoch, in.readLong(), in.readBoolean(), in.readLong());
            case ACCEPT -> new Accept(epoch, in.readLong(), LineageCodec.readCompressed(in), readReplicaStatus(in));
            case ACCEPT_WITH_MEMBERS ->
                new Accept(
                        epoch,
                        in.readLong(),
                        LineageCodec.readCompressed(in),
                        readReplicaStatus(in),
                        MemberSetCodec.read(in));
            case PAUSED -> new Paused(epoch, in.readLong(), in.readLong(), readReplicaStatus(in));
            case PAUSE_ENDED -> new PauseEnded(epoch, in.readLong());
            case SUPERSEDED -> new Message.Superseded(epoch);
            case RESIGN -> new Resign(readResignation(in, epoch));
            default -> throw new IOException("unknown election message type " + kind);
        };
    }

    private static void writeHeader(DataOutputStream out, int kind, long epoch) throws IOException {
        out.writeByte(kind);
        out.writeLong(epoch);
    }

    private static void writePromise(DataOutputStream out, Promise promise) throws IOException {
        writeHeader(
                out,
                promise.memberSet().equals(MemberSet.CONFIGURED) ? PROMISE : PROMISE_WITH_MEMBERS,
                promise.epoch());
        out.writeBoolean(promise.preVote());
        out.writeLong(promise.lastGrant().epoch());
        out.writeLong(promise.lastGrant().ageNanos());
        LineageCodec.writeCompressed(out, promise.accepted());
        out.writeBoolean(promise.resignation().isPresent());
        if (promise.resignation().isPresent()) {
            out.writeLong(promise.resignation().get().epoch());
            write(out, promise.resignation().get());
        }
        write(out, promise.status());
        write(out, promise.inSync());
        MemberSetCodec.write(out, promise.memberSet());
    }

    private static Promise readPromise(DataInputStream in, long epoch, boolean withMembers) throws IOException {
        boolean preVote = in.readBoolean();
        var lastGrant = new LastGrant(in.readLong(), in.readLong());
        Lineage accepted = LineageCodec.readCompressed(in);
        Optional<Resignation> resignation =
                in.readBoolean() ? Optional.of(readResignation(in, in.readLong())) : Optional.empty();
        return new Promise(
                epoch,
                preVote,
                lastGrant,
                accepted,
                resignation,
                readReplicaStatus(in),
                readInSync(in),
                withMembers ? MemberSetCodec.read(in) : MemberSet.CONFIGURED);
    }

    private static void write(DataOutputStream out, InSyncSet inSync) throws IOException {
        out.writeLong(inSync.epoch());
        out.writeLong(inSync.serial());
        write(out, inSync.position());
        out.writeByte(inSync.nodes().size());
        for (NodeId node : inSync.nodes()) {
            out.writeUTF(node.name());
        }
        out.writeBoolean(inSync.synchronous());
    }

    private static InSyncSet readInSync(DataInputStream in) throws IOException {
        long epoch = in.readLong();
        long serial = in.readLong();
        Position position = readPosition(in);
        List<NodeId> nodes = new ArrayList<>();
        for (int count = in.readUnsignedByte(); count > 0; count--) {
            nodes.add(new NodeId(in.readUTF()));
        }
        return new InSyncSet(epoch, serial, position, nodes, in.readBoolean());
    }

    private static void write(DataOutputStream out, Pause pause) throws IOException {
        out.writeLong(pause.serial());
        out.writeLong(pause.durationNanos());
        out.writeUTF(pause.note());
    }

    private static Pause readPause(DataInputStream in) throws IOException {
        return new Pause(in.readLong(), in.readLong(), in.readUTF());
    }

    private static void write(DataOutputStream out, ReplicaStatus status) throws IOException {
        write(out, status.position());
        out.writeLong(status.metadataId());
        out.writeByte(status.hot() ? HOT : status.caughtUp() ? CAUGHT_UP : 0);
    }

    private static ReplicaStatus readReplicaStatus(DataInputStream in) throws IOException {
        Position position = readPosition(in);
        long metadataId = in.readLong();
        int state = in.readByte();
        return new ReplicaStatus(position, metadataId, state == HOT, state == HOT || state == CAUGHT_UP);
    }

    private static void write(DataOutputStream out, Position position) throws IOException {
        out.writeLong(position.epoch());
        out.writeLong(position.version());
    }

    private static Position readPosition(DataInputStream in) throws IOException {
        return new Position(in.readLong(), in.readLong());
    }

    private static void write(DataOutputStream out, Resignation resignation) throws IOException {
        out.writeUTF(resignation.holder().name());
        write(out, resignation.end());
        out.writeUTF(resignation.successor().map(NodeId::name).orElse(""));
        out.writeBoolean(resignation.planned());
    }

    private static Resignation readResignation(DataInputStream in, long epoch) throws IOException {
        return new Resignation(
                epoch,
                new NodeId(in.readUTF()),
                readPosition(in),
                Optional.of(in.readUTF()).filter(name -> !name.isEmpty()).map(NodeId::new),
                in.readBoolean());
    }
}
