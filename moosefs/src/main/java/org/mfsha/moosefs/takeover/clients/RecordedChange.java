package org.mfsha.moosefs.takeover.clients;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.wire.Packet;

/**
 * A logged change whose sender is known from a reply record, and may still wait for the reply. Immutable.
 *
 * @param reply the reply that the previous master gave
 * @param repetition what an equal request of the same thread means
 */
public record RecordedChange(long session, Effect effect, Packet reply, Repetition repetition) {
    // The kinds of effects in the encoding.
    private static final int REMOVAL = 1;
    private static final int CREATION = 2;
    private static final int EXCHANGE = 4;
    private static final int APPEND = 5;

    /** The meaning of a request that equals the recorded one. */
    public enum Repetition {
        /** It is the resent request, because the mount's kernel would have refused a new one after its lookup. */
        RESENT,
        /** It may be a new request. Executing the resent one again would do silent damage. */
        AMBIGUOUS,
        /** It may be a new removal, because the name has been created again. The name has then been removed again. */
        AMBIGUOUS_BUT_ABSENT
    }

    /** Returns the message id, which names a thread of the mount. */
    public int thread() {
        return ByteBuffer.wrap(reply.payload()).getInt();
    }

    /** Writes everything but the session, for another node. */
    public void writeTo(DataOutput out) throws IOException {
        out.writeUTF(repetition.name());
        out.writeInt(reply.type());
        out.writeShort(reply.payload().length);
        out.write(reply.payload());
        switch (effect.operation().orElse(null)) {
            case Append(long target, long source) -> {
                out.writeByte(APPEND);
                out.writeLong(target);
                out.writeLong(source);
            }
            case Exchange _ -> out.writeByte(EXCHANGE);
            case null ->
                out.writeByte((effect.removes().isPresent() ? REMOVAL : 0)
                        | (effect.creates().isPresent() ? CREATION : 0));
        }
        for (Name name : effect.names()) {
            out.writeLong(name.directory());
            out.writeUTF(name.name());
        }
    }

    /**
     * Reverses {@link #writeTo}.
     *
     * @throws IOException if the input is truncated or malformed
     */
    public static RecordedChange readFrom(DataInput in, long session) throws IOException {
        String label = in.readUTF();
        Repetition repetition = Arrays.stream(Repetition.values())
                .filter(known -> known.name().equals(label))
                .findAny()
                .orElseThrow(() -> malformed(session));
        var reply = new Packet(in.readInt(), new byte[in.readUnsignedShort()]);
        in.readFully(reply.payload());
        int kind = in.readByte();
        Effect effect = switch (kind) {
            case 0 -> Effect.NONE;
            case REMOVAL -> Effect.removing(readName(in));
            case CREATION -> Effect.creating(readName(in));
            case REMOVAL | CREATION -> Effect.renaming(readName(in), readName(in));
            case EXCHANGE -> Effect.of(new Exchange(readName(in), readName(in)));
            case APPEND -> Effect.of(new Append(in.readLong(), in.readLong()));
            default -> throw malformed(session);
        };
        if (reply.payload().length < Integer.BYTES) {
            throw malformed(session);
        }
        return new RecordedChange(session, effect, reply, repetition);
    }

    private static Name readName(DataInput in) throws IOException {
        return new Name(in.readLong(), in.readUTF());
    }

    private static IOException malformed(long session) {
        return new IOException("a recorded change of session " + session + " is malformed");
    }
}
