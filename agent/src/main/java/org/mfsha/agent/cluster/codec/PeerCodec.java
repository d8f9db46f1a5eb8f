package org.mfsha.agent.cluster.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.mfsha.agent.cluster.codec.PeerMessage.Connections;
import org.mfsha.agent.cluster.codec.PeerMessage.Deletions;
import org.mfsha.agent.cluster.codec.PeerMessage.ElectionMessage;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.codec.PeerMessage.Heartbeat;
import org.mfsha.agent.cluster.codec.PeerMessage.PauseUpdate;
import org.mfsha.agent.cluster.codec.PeerMessage.RecoveryReport;
import org.mfsha.agent.cluster.status.AppendOutcome;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.cluster.status.ResendOutcome;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.transport.DatagramTransport;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.recovery.Deletion;

/**
 * Serializes and deserializes the messages between agents. A datagram that cannot be parsed is rejected as a whole.
 *
 * <p>Bytes after the last known field are ignored, so that a later release can append fields without changing
 * {@link #VERSION} and agents of both releases can work together during a rolling upgrade.
 */
public final class PeerCodec {
    /** The protocol version, which is the first byte of every message. */
    public static final int VERSION = 1;

    private static final int ELECTION = 1;
    private static final int HEARTBEAT = 2;
    private static final int CONNECTIONS = 3;
    private static final int PAUSE = 4;
    private static final int RECOVERY = 5;
    private static final int HEALTH = 6;
    private static final int NEWEST_KEY = 7;
    private static final int SETTINGS = 8;
    private static final int VOTER = 9;
    private static final int DELETIONS = 10;
    private static final List<Deletions.Kind> DELETION_KINDS =
            List.of(Deletions.Kind.UPDATE, Deletions.Kind.CONFIRMATION, Deletions.Kind.QUERY, Deletions.Kind.PAGE);
    private static final HexFormat MAC = HexFormat.ofDelimiter(":");
    private static final int MAC_BYTES = 6;
    private static final int IPV4_BYTES = 4;
    /**
     * The maximum encoded length of a reason text. Together with the longest takeover record, a message still fits into
     * a datagram.
     */
    private static final int MAX_REASON_BYTES = 225;
    /** The maximum encoded length of a takeover record. */
    public static final int MAX_TAKEOVER_BYTES = 800;

    private PeerCodec() {}

    /** Encodes a message. */
    public static byte[] encode(PeerMessage message) {
        var bytes = new ByteArrayOutputStream(256);
        try (var out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            switch (message) {
                case HealthReport report -> {
                    out.writeByte(HEALTH);
                    writeHealth(out, report);
                }
                case ElectionMessage(long settingsHash, long configVersion, var electionMessage) -> {
                    out.writeByte(ELECTION);
                    out.writeLong(settingsHash);
                    out.writeLong(configVersion);
                    MessageCodec.write(out, electionMessage);
                }
                case Heartbeat(long settingsHash, PeerStatus status) -> {
                    out.writeByte(HEARTBEAT);
                    out.writeLong(settingsHash);
                    writeStatus(out, status);
                }
                case PauseUpdate(long settingsHash, PauseNotice notice) -> {
                    out.writeByte(PAUSE);
                    out.writeLong(settingsHash);
                    writeNotice(out, notice);
                }
                case RecoveryReport(long epoch, RecoveryStatus status) -> {
                    out.writeByte(RECOVERY);
                    out.writeLong(epoch);
                    writeRecovery(out, status);
                }
                case PeerMessage.NewestKey(String fingerprint) -> {
                    out.writeByte(NEWEST_KEY);
                    out.writeUTF(fingerprint);
                }
                case PeerMessage.SettingsReport(var values) -> {
                    out.writeByte(SETTINGS);
                    out.writeByte(values.size());
                    for (var setting : new TreeMap<>(values).entrySet()) {
                        out.writeUTF(setting.getKey());
                        out.writeUTF(setting.getValue());
                    }
                }
                case PeerMessage.VoterReport(boolean established, boolean lost, int level) -> {
                    out.writeByte(VOTER);
                    out.writeBoolean(established);
                    out.writeBoolean(lost);
                    if (level > 0) {
                        out.writeByte(level);
                    }
                }
                case Deletions(var kind, long serial, var running, var finished) -> {
                    out.writeByte(DELETIONS);
                    out.writeByte(DELETION_KINDS.indexOf(kind));
                    out.writeLong(serial);
                    writeDeletions(out, running);
                    writeDeletions(out, finished);
                }
                case Connections connections -> {
                    out.writeByte(CONNECTIONS);
                    writeConnections(out, connections);
                }
            }
        } catch (IOException e) {
            throw new IllegalStateException("could not encode a message in memory", e);
        }
        return bytes.toByteArray();
    }

    /**
     * Decodes a message.
     *
     * @throws IOException if the message is malformed or has an unsupported protocol version
     */
    public static PeerMessage decode(byte[] bytes) throws IOException {
        try (var in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int version = in.readUnsignedByte();
            if (version != VERSION) {
                throw new IOException("unsupported protocol version " + version + ": this agent supports version "
                        + VERSION + "; run the same version of mfsha on every node");
            }
            int kind = in.readUnsignedByte();
            return switch (kind) {
                case ELECTION -> new ElectionMessage(in.readLong(), in.readLong(), MessageCodec.read(in));
                case HEALTH -> readHealth(in);
                case HEARTBEAT -> new Heartbeat(in.readLong(), readStatus(in));
                case CONNECTIONS -> readConnections(in);
                case NEWEST_KEY -> new PeerMessage.NewestKey(in.readUTF());
                case SETTINGS -> readSettings(in);
                case VOTER -> new PeerMessage.VoterReport(in.readBoolean(), in.readBoolean(), Math.max(0, in.read()));
                case DELETIONS -> new Deletions(readKind(in), in.readLong(), readDeletions(in), readDeletions(in));
                case PAUSE -> new PauseUpdate(in.readLong(), readNotice(in));
                case RECOVERY -> new RecoveryReport(in.readLong(), readRecovery(in));
                default -> throw new IOException("unknown message type " + kind);
            };

        } catch (IllegalArgumentException e) {
            throw new IOException("invalid message content: " + e.getMessage(), e);
        }
    }

    private static PeerMessage readSettings(DataInputStream in) throws IOException {
        Map<String, String> values = new TreeMap<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            values.put(in.readUTF(), in.readUTF());
        }
        return new PeerMessage.SettingsReport(values);
    }

    private static Deletions.Kind readKind(DataInputStream in) throws IOException {
        int kind = in.readUnsignedByte();
        if (kind >= DELETION_KINDS.size()) {
            throw new IOException("unknown kind " + kind + " of a message about deletions");
        }
        return DELETION_KINDS.get(kind);
    }

    private static void writeDeletions(DataOutputStream out, List<Deletion> deletions) throws IOException {
        out.writeByte(deletions.size());
        for (Deletion deletion : deletions) {
            out.writeInt((int) (deletion.connection() >> Short.SIZE));
            out.writeShort((int) deletion.connection());
            out.writeLong(deletion.chunk());
        }
    }

    private static List<Deletion> readDeletions(DataInputStream in) throws IOException {
        List<Deletion> deletions = new ArrayList<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            long connection = Integer.toUnsignedLong(in.readInt()) << Short.SIZE | in.readUnsignedShort();
            deletions.add(new Deletion(connection, in.readLong()));
        }
        return deletions;
    }

    private static void writePorts(DataOutputStream out, MasterPorts ports) throws IOException {
        out.writeShort(ports.metaloggers());
        out.writeShort(ports.chunkservers());
        out.writeShort(ports.clients());
    }

    private static MasterPorts readPorts(DataInputStream in) throws IOException {
        return new MasterPorts(in.readUnsignedShort(), in.readUnsignedShort(), in.readUnsignedShort());
    }

    private static void writeStatus(DataOutputStream out, PeerStatus status) throws IOException {
        out.writeUTF(status.role().label());
        out.writeLong(status.epoch());
        out.writeLong(status.position().epoch());
        out.writeLong(status.position().version());
        out.writeLong(status.metadataId());
        out.writeBoolean(status.blank());
        out.writeBoolean(status.hot());
        out.writeUTF(truncate(status.notReadyReason()));
        out.writeBoolean(status.holdsVirtualIp());
        out.writeUTF(status.hardwareAddress());
        out.writeUTF(status.masterVersion());
        writePorts(out, status.masterPorts());
        out.writeLong(status.wallMillis());
        out.writeLong(status.leaseMillis());
        // Omit a takeover record that is too long, because truncated JSON is useless.
        out.writeUTF(status.takeover()
                .filter(json -> prefixLength(json, MAX_TAKEOVER_BYTES) == json.length())
                .orElse(""));
        out.writeLong(status.unreplayed());
        out.writeUTF(status.notReadyId());
    }

    private static void writeHealth(DataOutputStream out, HealthReport report) throws IOException {
        out.writeLong(report.knownConfigVersion());
        out.writeLong(report.configVersion());
        out.writeLong(report.configDigest());
        out.writeLong(report.accountsDigest());
        out.writeByte(report.hardwareAddresses().size());
        for (String address : report.hardwareAddresses()) {
            out.write(MAC.parseHex(address));
        }
        out.writeByte(report.degradations().size());
        for (Problem degradation : report.degradations()) {
            out.writeUTF(degradation.subject());
            out.writeUTF(degradation.id().name());
            out.writeUTF(truncate(degradation.text()));
        }
        // The reason for the termination is shortened further if long names would make the report exceed a datagram.
        int following = Short.BYTES + (report.finalPosition().isPresent() ? 1 + 2 * Long.BYTES : 0);
        int room = Math.min(MAX_REASON_BYTES, DatagramTransport.MAX_PAYLOAD_BYTES - out.size() - following);
        out.writeUTF(report.termination().substring(0, prefixLength(report.termination(), room)));
        if (report.finalPosition().isPresent()) {
            out.writeBoolean(true);
            out.writeLong(report.finalPosition().get().epoch());
            out.writeLong(report.finalPosition().get().version());
        }
    }

    private static HealthReport readHealth(DataInputStream in) throws IOException {
        long knownConfigVersion = in.readLong();
        long configVersion = in.readLong();
        long configDigest = in.readLong();
        long accountsDigest = in.readLong();
        List<String> addresses = new ArrayList<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            byte[] address = new byte[MAC_BYTES];
            in.readFully(address);
            addresses.add(MAC.formatHex(address));
        }
        List<Problem> degradations = new ArrayList<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            String node = in.readUTF();
            String cause = in.readUTF();
            String message = in.readUTF();
            // Skip a cause that only another release knows: takeovers depend on the rest of the report.
            for (ProblemId id : ProblemId.values()) {
                if (id.name().equals(cause)) {
                    degradations.add(id.problem(node, message, ""));
                }
            }
        }
        String termination = in.readUTF();
        // The message of release 0.2.0 ends before this field.
        Optional<Position> end =
                in.read() > 0 ? Optional.of(new Position(in.readLong(), in.readLong())) : Optional.empty();
        return new HealthReport(
                knownConfigVersion,
                configVersion,
                configDigest,
                accountsDigest,
                addresses,
                degradations,
                termination,
                end);
    }

    private static void writeRecovery(DataOutputStream out, RecoveryStatus status) throws IOException {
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
        out.writeByte(texts.size());
        for (String text : texts) {
            out.writeUTF(truncate(text));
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
        out.writeByte(sessions.size());
        for (long session : sessions) {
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

    private static RecoveryStatus readRecovery(DataInputStream in) throws IOException {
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

    private static void writeNotice(DataOutputStream out, PauseNotice notice) throws IOException {
        out.writeByte(code(notice.phase()));
        out.writeUTF(notice.leader().name());
        out.writeLong(notice.remainingMillis());
        out.writeUTF(notice.note());
        out.writeBoolean(notice.renewed());
        out.writeUTF(truncate(notice.problem()));
    }

    private static PauseNotice readNotice(DataInputStream in) throws IOException {
        return new PauseNotice(
                phase(in.readUnsignedByte()),
                new NodeId(in.readUTF()),
                in.readLong(),
                in.readUTF(),
                in.readBoolean(),
                in.readUTF());
    }

    private static int code(PauseView.Phase phase) {
        return switch (phase) {
            case REQUESTING -> 1;
            case PAUSED -> 2;
            case ENDING -> 3;
            case VOTER_PAUSED -> 4;
        };
    }

    private static PauseView.Phase phase(int code) throws IOException {
        return switch (code) {
            case 1 -> PauseView.Phase.REQUESTING;
            case 2 -> PauseView.Phase.PAUSED;
            case 3 -> PauseView.Phase.ENDING;
            case 4 -> PauseView.Phase.VOTER_PAUSED;
            default -> throw new IOException("unknown pause phase " + code);
        };
    }

    /** Returns whether a received reason is so long that its sender may have cut off the end. */
    public static boolean mayBeTruncated(String reason) {
        String longer = reason + "\u20ac"; // This character needs three bytes, which is the maximum.
        return truncate(longer).length() < longer.length();
    }

    private static String truncate(String text) {
        return text.substring(0, prefixLength(text, MAX_REASON_BYTES));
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

    private static PeerStatus readStatus(DataInputStream in) throws IOException {
        return new PeerStatus(
                Role.parse(in.readUTF()),
                in.readLong(),
                new Position(in.readLong(), in.readLong()),
                in.readLong(),
                in.readBoolean(),
                in.readBoolean(),
                in.readUTF(),
                in.readBoolean(),
                in.readUTF(),
                in.readUTF(),
                readPorts(in),
                in.readLong(),
                in.readLong(),
                Optional.of(in.readUTF()).filter(json -> !json.isEmpty()),
                in.readLong(),
                in.readUTF());
    }

    private static void writeConnections(DataOutputStream out, Connections connections) throws IOException {
        out.writeLong(connections.epoch());
        out.writeLong(connections.serial());
        out.writeShort(connections.part());
        out.writeShort(connections.parts());
        out.writeShort(connections.connections().size());
        for (ClientConnection connection : connections.connections()) {
            out.write(connection.client().getAddress().getAddress());
            out.writeShort(connection.client().getPort());
            out.writeShort(connection.port());
        }
        out.writeInt(Math.clamp(connections.stall().toMillis(), 0, Integer.MAX_VALUE));
    }

    private static Connections readConnections(DataInputStream in) throws IOException {
        long epoch = in.readLong();
        long serial = in.readLong();
        int part = in.readUnsignedShort();
        int parts = in.readUnsignedShort();
        int count = in.readUnsignedShort();
        List<ClientConnection> connections = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            var address = (Inet4Address) InetAddress.getByAddress(in.readNBytes(IPV4_BYTES));
            connections.add(new ClientConnection(
                    new InetSocketAddress(address, in.readUnsignedShort()), in.readUnsignedShort()));
        }
        long stallMillis = Integer.toUnsignedLong(in.readInt());
        return new Connections(epoch, serial, part, parts, connections, Duration.ofMillis(stallMillis));
    }
}
