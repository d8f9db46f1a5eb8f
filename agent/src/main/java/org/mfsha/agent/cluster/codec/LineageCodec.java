package org.mfsha.agent.cluster.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

/** Serializes and deserializes a {@link Lineage}. */
public final class LineageCodec {
    private LineageCodec() {}

    /** Writes a lineage. */
    public static void write(DataOutputStream out, Lineage lineage) throws IOException {
        out.writeByte(lineage.records().size());
        for (EpochRecord record : lineage.records()) {
            out.writeLong(record.epoch());
            out.writeUTF(record.leader().name());
            out.writeLong(record.firstVersion());
            out.writeByte(code(record.reason()));
        }
    }

    /** Writes a lineage in compressed form, so that even the longest lineage fits into a datagram. */
    static void writeCompressed(DataOutputStream out, Lineage lineage) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var stream = new DataOutputStream(new DeflaterOutputStream(bytes))) {
            write(stream, lineage);
        }
        out.writeShort(bytes.size());
        bytes.writeTo(out);
    }

    static Lineage readCompressed(DataInputStream in) throws IOException {
        int length = in.readUnsignedShort();
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) {
            throw new EOFException("the encoded lineage is truncated");
        }
        try (var stream = new DataInputStream(new InflaterInputStream(new ByteArrayInputStream(bytes)))) {
            return read(stream);
        }
    }

    /**
     * Reads a lineage.
     *
     * @throws IOException if reading fails or the data is not a valid lineage
     */
    public static Lineage read(DataInputStream in) throws IOException {
        try {
            int count = in.readUnsignedByte();
            List<EpochRecord> records = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                records.add(new EpochRecord(
                        in.readLong(), new NodeId(in.readUTF()), in.readLong(), reason(in.readUnsignedByte())));
            }
            return new Lineage(records);
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid lineage: " + e.getMessage(), e);
        }
    }

    private static int code(EpochRecord.Reason reason) {
        return switch (reason) {
            case FIRST_START -> 1;
            case LEASE_LOST -> 2;
            case MASTER_LOST -> 3;
            case SWITCHOVER -> 4;
            case EPOCH_BUMP -> 5;
            case FORCED -> 6;
        };
    }

    private static EpochRecord.Reason reason(int code) throws IOException {
        return switch (code) {
            case 1 -> EpochRecord.Reason.FIRST_START;
            case 2 -> EpochRecord.Reason.LEASE_LOST;
            case 3 -> EpochRecord.Reason.MASTER_LOST;
            case 4 -> EpochRecord.Reason.SWITCHOVER;
            case 5 -> EpochRecord.Reason.EPOCH_BUMP;
            case 6 -> EpochRecord.Reason.FORCED;
            default -> throw new IOException("epoch record has unknown reason code " + code);
        };
    }
}
