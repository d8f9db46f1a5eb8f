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
import org.mfsha.agent.cluster.codec.PeerMessage.Flag;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.codec.PeerMessage.Heartbeat;
import org.mfsha.agent.cluster.codec.PeerMessage.PauseUpdate;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecoveryStatus;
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

    private PeerCodec() {}

    /** Encodes a message. */
    public static byte[] encode(PeerMessage message) {
        var bytes = new ByteArrayOutputStream(256);
        try (var out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            switch (message) {
                case HealthReport report -> {
                    out.writeByte(HEALTH);
                    writeHealth(out, report, withoutTexts(report.flags()), "");
                }
                case PeerMessage.LegacyHealth(var report, var problems, String termination) -> {
                    out.writeByte(HEALTH);
                    writeHealth(out, report, problems, termination);
                }
                case ElectionMessage(long settingsHash, long configVersion, var electionMessage) -> {
                    out.writeByte(ELECTION);
                    out.writeLong(settingsHash);
                    out.writeLong(configVersion);
                    MessageCodec.write(out, electionMessage);
                }
                case Heartbeat heartbeat -> writeHeartbeat(out, heartbeat, "", "");
                case PeerMessage.LegacyHeartbeat(var heartbeat, String reason, String takeover) ->
                    writeHeartbeat(out, heartbeat, reason, takeover);
                case PauseUpdate(long settingsHash, PauseNotice notice) -> {
                    out.writeByte(PAUSE);
                    out.writeLong(settingsHash);
                    writeNotice(out, notice);
                }
                case PeerMessage.LegacyRecovery(long epoch, RecoveryStatus status) -> {
                    out.writeByte(RECOVERY);
                    out.writeLong(epoch);
                    LegacyCodec.writeRecovery(out, status);
                }
                case PeerMessage.NewestKey(String fingerprint) -> {
                    out.writeByte(NEWEST_KEY);
                    out.writeUTF(fingerprint);
                }
                case PeerMessage.LegacySettings(var values) -> {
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
                case HEARTBEAT -> readHeartbeat(in);
                case CONNECTIONS -> readConnections(in);
                case NEWEST_KEY -> new PeerMessage.NewestKey(in.readUTF());
                case SETTINGS -> readSettings(in);
                case VOTER -> new PeerMessage.VoterReport(in.readBoolean(), in.readBoolean(), Math.max(0, in.read()));
                case DELETIONS -> new Deletions(readKind(in), in.readLong(), readDeletions(in), readDeletions(in));
                case PAUSE -> new PauseUpdate(in.readLong(), readNotice(in));
                case RECOVERY -> new PeerMessage.LegacyRecovery(in.readLong(), LegacyCodec.readRecovery(in));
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
        return new PeerMessage.LegacySettings(values);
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

    /** The two texts are empty unless the receiver runs release 0.5.0. */
    private static void writeHeartbeat(DataOutputStream out, Heartbeat heartbeat, String reason, String takeover)
            throws IOException {
        PeerStatus status = heartbeat.status();
        out.writeByte(HEARTBEAT);
        out.writeLong(heartbeat.settingsHash());
        out.writeUTF(status.role().label());
        out.writeLong(status.epoch());
        out.writeLong(status.position().epoch());
        out.writeLong(status.position().version());
        out.writeLong(status.metadataId());
        out.writeBoolean(status.blank());
        out.writeBoolean(status.hot());
        out.writeUTF(LegacyCodec.truncate(reason));
        out.writeBoolean(status.holdsVirtualIp());
        out.writeUTF(status.hardwareAddress());
        out.writeUTF(status.masterVersion());
        writePorts(out, status.masterPorts());
        out.writeLong(status.wallMillis());
        out.writeLong(status.leaseMillis());
        // Omit a takeover record that is too long, because truncated JSON is useless.
        out.writeUTF(LegacyCodec.fitsHeartbeat(takeover) ? takeover : "");
        out.writeLong(status.unreplayed());
        out.writeUTF(status.notReadyId());
    }

    private static List<Problem> withoutTexts(List<Flag> flags) {
        return flags.stream()
                .map(flag -> flag.id().problem(flag.node(), "", ""))
                .toList();
    }

    /** All texts are empty unless the receiver runs release 0.5.0. */
    private static void writeHealth(
            DataOutputStream out, HealthReport report, List<Problem> problems, String termination) throws IOException {
        out.writeLong(report.knownConfigVersion());
        out.writeLong(report.configVersion());
        out.writeLong(report.configDigest());
        out.writeLong(report.accountsDigest());
        out.writeByte(report.hardwareAddresses().size());
        for (String address : report.hardwareAddresses()) {
            out.write(MAC.parseHex(address));
        }
        out.writeByte(problems.size());
        for (Problem problem : problems) {
            out.writeUTF(problem.subject());
            out.writeUTF(problem.id().name());
            out.writeUTF(LegacyCodec.truncate(problem.text()));
        }
        int following = Short.BYTES + (report.finalPosition().isPresent() ? 1 + 2 * Long.BYTES : 0);
        out.writeUTF(LegacyCodec.truncate(termination, DatagramTransport.MAX_PAYLOAD_BYTES - out.size() - following));
        if (report.finalPosition().isPresent()) {
            out.writeBoolean(true);
            out.writeLong(report.finalPosition().get().epoch());
            out.writeLong(report.finalPosition().get().version());
        } else if (report.reportVersion() != 0) {
            out.writeBoolean(false);
        }
        if (report.reportVersion() != 0) {
            out.writeLong(report.reportVersion());
        }
    }

    private static PeerMessage readHealth(DataInputStream in) throws IOException {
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
        List<Problem> problems = new ArrayList<>();
        for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
            String node = in.readUTF();
            String cause = in.readUTF();
            String message = in.readUTF();
            // Skip a cause that only another release knows: takeovers depend on the rest of the report.
            for (ProblemId id : ProblemId.values()) {
                if (id.name().equals(cause)) {
                    problems.add(id.problem(node, message, ""));
                }
            }
        }
        String termination = in.readUTF();
        // The message of release 0.5.0 ends before or after this field.
        Optional<Position> end =
                in.read() > 0 ? Optional.of(new Position(in.readLong(), in.readLong())) : Optional.empty();
        long version = in.available() >= Long.BYTES ? in.readLong() : 0;
        var report = new HealthReport(
                knownConfigVersion,
                configVersion,
                configDigest,
                accountsDigest,
                addresses,
                Flag.of(problems),
                end,
                version);
        return version == 0 ? new PeerMessage.LegacyHealth(report, problems, termination) : report;
    }

    private static void writeNotice(DataOutputStream out, PauseNotice notice) throws IOException {
        out.writeByte(code(notice.phase()));
        out.writeUTF(notice.leader().name());
        out.writeLong(notice.remainingMillis());
        out.writeUTF(notice.note());
        out.writeBoolean(notice.renewed());
        out.writeUTF(LegacyCodec.truncate(notice.problem()));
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

    private static PeerMessage readHeartbeat(DataInputStream in) throws IOException {
        long settingsHash = in.readLong();
        Role role = Role.parse(in.readUTF());
        long epoch = in.readLong();
        var position = new Position(in.readLong(), in.readLong());
        long metadataId = in.readLong();
        boolean blank = in.readBoolean();
        boolean hot = in.readBoolean();
        String reason = in.readUTF();
        boolean holdsVirtualIp = in.readBoolean();
        String hardwareAddress = in.readUTF();
        String masterVersion = in.readUTF();
        MasterPorts ports = readPorts(in);
        long wallMillis = in.readLong();
        long leaseMillis = in.readLong();
        String takeover = in.readUTF();
        var status = new PeerStatus(
                role,
                epoch,
                position,
                metadataId,
                blank,
                hot,
                holdsVirtualIp,
                hardwareAddress,
                masterVersion,
                ports,
                wallMillis,
                leaseMillis,
                in.readLong(),
                in.readUTF());
        var heartbeat = new Heartbeat(settingsHash, status);
        return reason.isEmpty() && takeover.isEmpty()
                ? heartbeat
                : new PeerMessage.LegacyHeartbeat(heartbeat, reason, takeover);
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
