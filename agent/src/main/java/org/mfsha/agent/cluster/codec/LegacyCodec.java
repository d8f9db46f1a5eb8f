package org.mfsha.agent.cluster.codec;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.status.AppendOutcome;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.cluster.status.ResendOutcome;

/** Encodes the fields that only release 0.5.0 needs, and shortens them for its datagrams. Stateless. */
final class LegacyCodec {
    private static final int MAX_TEXT_BYTES = 225;
    private static final int MAX_TAKEOVER_BYTES = 800;
    private static final int MAX_ITEMS = 4;
    private static final int MAX_ITEM_BYTES = 64;
    private static final int MAX_SESSIONS = 8;

    private LegacyCodec() {}

    static void writeRecovery(DataOutputStream out, RecoveryStatus status) throws IOException {
        out.writeBoolean(status.active());
        out.writeUTF(status.phase().name());
        out.writeLong(status.elapsedMillis());
        out.writeLong(status.registrationMillis().orElse(-1L));
        out.writeInt(status.chunkserversConnected());
        out.writeInt(status.chunkserversExpected());
        out.writeLong(status.copiesRegistered());
        out.writeLong(status.copiesExpected());
        out.writeLong(status.remainingMillis().orElse(-1L));
        out.writeInt(status.proxiedClients());
        out.writeLong(status.proxiedClientsTotal());
        out.writeInt(status.delayedRequests());
        out.writeLong(status.delayedRequestsTotal());
        out.writeInt(status.resolvedCreates());
        out.writeUTF(truncate(status.proxyFailure().orElse("")));
        out.writeBoolean(status.appends().isPresent());
        if (status.appends().isPresent()) {
            AppendOutcome appends = status.appends().get();
            out.writeBoolean(appends.preserved());
            out.writeInt(appends.fileCount());
            writeTexts(out, appends.files());
            writeSessions(out, appends.absentSessions());
        }
        out.writeUTF(truncate(status.waitingFor().orElse("")));
        out.writeBoolean(status.paced());
        if (status.resends().isPresent()) {
            ResendOutcome resends = status.resends().get();
            out.writeBoolean(true);
            out.writeInt(resends.failedCount());
            writeTexts(out, resends.failed());
            writeSessions(out, resends.absentSessions());
        }
    }

    private static Optional<AppendOutcome> readAppends(DataInputStream in) throws IOException {
        if (!in.readBoolean()) {
            return Optional.empty();
        }
        return Optional.of(new AppendOutcome(in.readBoolean(), in.readInt(), readTexts(in), readSessions(in)));
    }

    /**
     * Reads the outcome for the requests that clients may have resent after a takeover. Returns empty if the message
     * has none, as in release 0.1.0, whose message ends before this field.
     */
    private static Optional<ResendOutcome> readResends(DataInputStream in) throws IOException {
        return in.read() > 0
                ? Optional.of(new ResendOutcome(in.readInt(), readTexts(in), readSessions(in)))
                : Optional.empty();
    }

    private static void writeTexts(DataOutputStream out, List<String> texts) throws IOException {
        List<String> first = texts.stream().limit(MAX_ITEMS).toList();
        out.writeByte(first.size());
        for (String text : first) {
            out.writeUTF(truncate(text, MAX_ITEM_BYTES));
        }
    }

    private static List<String> readTexts(DataInputStream in) throws IOException {
        List<String> texts = new ArrayList<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            texts.add(in.readUTF());
        }
        return texts;
    }

    private static void writeSessions(DataOutputStream out, List<Long> sessions) throws IOException {
        List<Long> first = sessions.stream().limit(MAX_SESSIONS).toList();
        out.writeByte(first.size());
        for (long session : first) {
            out.writeInt((int) session);
        }
    }

    private static List<Long> readSessions(DataInputStream in) throws IOException {
        List<Long> sessions = new ArrayList<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            sessions.add(Integer.toUnsignedLong(in.readInt()));
        }
        return sessions;
    }

    static RecoveryStatus readRecovery(DataInputStream in) throws IOException {
        return new RecoveryStatus(
                in.readBoolean(),
                RecoveryStatus.Phase.valueOf(in.readUTF()),
                in.readLong(),
                Optional.of(in.readLong()).filter(millis -> millis >= 0),
                in.readInt(),
                in.readInt(),
                in.readLong(),
                in.readLong(),
                Optional.of(in.readLong()).filter(millis -> millis >= 0),
                in.readInt(),
                in.readLong(),
                in.readInt(),
                in.readLong(),
                in.readInt(),
                Optional.of(in.readUTF()).filter(reason -> !reason.isEmpty()),
                readAppends(in),
                Optional.of(in.readUTF()).filter(event -> !event.isEmpty()),
                in.readBoolean(),
                readResends(in));
    }

    static boolean fitsHeartbeat(String takeover) {
        return prefixLength(takeover, MAX_TAKEOVER_BYTES) == takeover.length();
    }

    static String truncate(String text) {
        return truncate(text, MAX_TEXT_BYTES);
    }

    static String truncate(String text, int roomBytes) {
        return text.substring(0, prefixLength(text, Math.min(MAX_TEXT_BYTES, roomBytes)));
    }

    /**
     * Returns the length of the longest prefix that {@link DataOutputStream#writeUTF} encodes in at most the given
     * number of bytes.
     */
    private static int prefixLength(String text, int maxBytes) {
        int bytes = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            bytes += c >= 1 && c <= 0x7f ? 1 : c <= 0x7ff ? 2 : 3;
            if (bytes > maxBytes) {
                return i;
            }
        }
        return text.length();
    }
}
