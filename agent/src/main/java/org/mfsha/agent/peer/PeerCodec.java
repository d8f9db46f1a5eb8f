package org.mfsha.agent.peer;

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
import java.util.Optional;
import org.mfsha.agent.peer.PeerMessage.Connections;
import org.mfsha.agent.peer.PeerMessage.Decision;
import org.mfsha.agent.peer.PeerMessage.HealthReport;
import org.mfsha.agent.peer.PeerMessage.Heartbeat;
import org.mfsha.agent.peer.PeerMessage.PauseNews;
import org.mfsha.agent.peer.PeerMessage.RecoveryReport;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Turns messages into bytes and back, in this version of the protocol and the one before: a cluster is upgraded node by node. A
 * datagram that does not parse is refused whole.
 */
public final class PeerCodec {
    /** The version that agents of this kind speak to each other. */
    public static final int VERSION = 8;

    /** The previous version, which this agent also supports. It lacks {@link RecoveryReport}, {@link HealthReport}, {@link
     * Decision#configVersion} and {@link Connections#stall}. */
    public static final int FORMER_VERSION = 7;

    private static final int DECISION = 1;
    private static final int HEARTBEAT = 2;
    private static final int CONNECTIONS = 3;
    private static final int PAUSE = 4;
    private static final int RECOVERY = 5;
    private static final int HEALTH = 6;
    private static final int DECISION_WITH_CONFIG = 7;
    private static final HexFormat MAC = HexFormat.ofDelimiter(":");
    private static final int MAC_BYTES = 6;
    private static final int IPV4_BYTES = 4;
    /** Longest reason, in bytes as written; with the longest takeover a message still fits into a datagram. */
    private static final int MAX_REASON_BYTES = 225;
    /** Longest takeover, in bytes as written. */
    private static final int MAX_TAKEOVER_BYTES = 800;

    private PeerCodec() {}

    /** Whether a protocol version has this kind of message. An agent logs a warning for each message of an unknown kind. */
    public static boolean supports(int version, PeerMessage message) {
        return version == VERSION || !(message instanceof RecoveryReport || message instanceof HealthReport);
    }

    /** The bytes of a message in the latest version. */
    public static byte[] encode(PeerMessage message) {
        return encode(message, VERSION);
    }

    /** The bytes of a message in a version: {@link #VERSION} or {@link #FORMER_VERSION}. */
    public static byte[] encode(PeerMessage message, int version) {
        var bytes = new ByteArrayOutputStream(256);
        try (var out = new DataOutputStream(bytes)) {
            out.writeByte(version);
            switch (message) {
                case HealthReport report -> {
                    out.writeByte(HEALTH);
                    writeHealth(out, report);
                }
                case Decision(long rules, long configVersion, var decision) -> {
                    boolean withConfig = configVersion != 0 && version != FORMER_VERSION;
                    out.writeByte(withConfig ? DECISION_WITH_CONFIG : DECISION);
                    out.writeLong(rules);
                    if (withConfig) {
                        out.writeLong(configVersion);
                    }
                    MessageCodec.write(out, decision);
                }
                case Heartbeat(long rules, PeerStatus status) -> {
                    out.writeByte(HEARTBEAT);
                    out.writeLong(rules);
                    writeStatus(out, status);
                }
                case PauseNews(long rules, PauseNotice notice) -> {
                    out.writeByte(PAUSE);
                    out.writeLong(rules);
                    writeNotice(out, notice);
                }
                case RecoveryReport(long epoch, RecoveryStatus status) -> {
                    out.writeByte(RECOVERY);
                    out.writeLong(epoch);
                    writeRecovery(out, status);
                }
                case Connections connections -> {
                    out.writeByte(CONNECTIONS);
                    writeConnections(out, connections, version);
                }
            }
        } catch (IOException e) {
            throw new IllegalStateException("writing to memory failed", e);
        }
        return bytes.toByteArray();
    }

    /** In which version some bytes claim to be; 0 for none at all. */
    public static int versionOf(byte[] bytes) {
        return bytes.length == 0 ? 0 : Byte.toUnsignedInt(bytes[0]);
    }

    /**
     * The message in some bytes.
     *
     * @throws IOException saying what does not fit
     */
    public static PeerMessage decode(byte[] bytes) throws IOException {
        try (var in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int version = in.readUnsignedByte();
            if (version != VERSION && version != FORMER_VERSION) {
                throw new IOException("message of version " + version + ", this agent speaks " + FORMER_VERSION
                        + " and " + VERSION + ": run the same mfsha on every node");
            }
            int kind = in.readUnsignedByte();
            PeerMessage message = switch (kind) {
                case DECISION -> new Decision(in.readLong(), MessageCodec.read(in));
                case DECISION_WITH_CONFIG -> new Decision(in.readLong(), in.readLong(), MessageCodec.read(in));
                case HEALTH -> readHealth(in);
                case HEARTBEAT -> new Heartbeat(in.readLong(), readStatus(in));
                case CONNECTIONS -> readConnections(in, version);
                case PAUSE -> new PauseNews(in.readLong(), readNotice(in));
                case RECOVERY -> new RecoveryReport(in.readLong(), readRecovery(in));
                default -> throw new IOException("message of unknown kind " + kind);
            };
            if (in.read() >= 0) {
                throw new IOException("message of kind " + kind + " is longer than it should be");
            }
            return message;
        } catch (IllegalArgumentException e) {
            throw new IOException("message with impossible content: " + e.getMessage(), e);
        }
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
        out.writeUTF(status.role());
        out.writeLong(status.epoch());
        out.writeLong(status.position().epoch());
        out.writeLong(status.position().version());
        out.writeLong(status.metadataId());
        out.writeBoolean(status.blank());
        out.writeBoolean(status.hot());
        out.writeUTF(shortened(status.whyNotHot()));
        out.writeBoolean(status.holdsAddress());
        out.writeUTF(status.hardwareAddress());
        out.writeUTF(status.masterVersion());
        writePorts(out, status.masterPorts());
        out.writeLong(status.wallMillis());
        out.writeLong(status.leaseMillis());
        // Half a line of JSON says nothing.
        out.writeUTF(status.takeover()
                .filter(json -> fitting(json, MAX_TAKEOVER_BYTES) == json.length())
                .orElse(""));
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
        for (Degradation degradation : report.degradations()) {
            out.writeUTF(degradation.node());
            out.writeUTF(degradation.cause().name());
            out.writeUTF(shortened(degradation.message()));
        }
        out.writeUTF(shortened(report.termination()));
    }

    private static HealthReport readHealth(DataInputStream in) throws IOException {
        long knownConfigVersion = in.readLong();
        long configVersion = in.readLong();
        long configDigest = in.readLong();
        long accountsDigest = in.readLong();
        List<String> addresses = new ArrayList<>();
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            byte[] address = new byte[MAC_BYTES];
            in.readFully(address);
            addresses.add(MAC.formatHex(address));
        }
        List<Degradation> degradations = new ArrayList<>();
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            degradations.add(new Degradation(in.readUTF(), Degradation.Cause.valueOf(in.readUTF()), in.readUTF()));
        }
        return new HealthReport(
                knownConfigVersion, configVersion, configDigest, accountsDigest, addresses, degradations, in.readUTF());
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
        out.writeUTF(shortened(status.proxyFailure().orElse("")));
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
                Optional.of(in.readUTF()).filter(why -> !why.isEmpty()));
    }

    private static void writeNotice(DataOutputStream out, PauseNotice notice) throws IOException {
        out.writeByte(code(notice.phase()));
        out.writeUTF(notice.leader().name());
        out.writeLong(notice.leftMillis());
        out.writeUTF(notice.note());
        out.writeBoolean(notice.renewed());
        out.writeUTF(shortened(notice.trouble()));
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
            case ASKING -> 1;
            case PAUSED -> 2;
            case ENDING -> 3;
            case HOLDING -> 4;
        };
    }

    private static PauseView.Phase phase(int code) throws IOException {
        return switch (code) {
            case 1 -> PauseView.Phase.ASKING;
            case 2 -> PauseView.Phase.PAUSED;
            case 3 -> PauseView.Phase.ENDING;
            case 4 -> PauseView.Phase.HOLDING;
            default -> throw new IOException("pause of unknown phase " + code);
        };
    }

    private static String shortened(String text) {
        return text.substring(0, fitting(text, MAX_REASON_BYTES));
    }

    /** How many characters from the start on take at most so many bytes in {@link DataOutputStream#writeUTF}. */
    private static int fitting(String text, int maxBytes) {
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
                in.readUTF(),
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
                Optional.of(in.readUTF()).filter(json -> !json.isEmpty()));
    }

    private static void writeConnections(DataOutputStream out, Connections connections, int version)
            throws IOException {
        out.writeLong(connections.batch());
        out.writeShort(connections.part());
        out.writeShort(connections.parts());
        out.writeShort(connections.connections().size());
        for (ClientConnection connection : connections.connections()) {
            out.write(connection.client().getAddress().getAddress());
            out.writeShort(connection.client().getPort());
            out.writeShort(connection.port());
        }
        if (version != FORMER_VERSION) {
            out.writeInt(Math.clamp(connections.stall().toMillis(), 0, Integer.MAX_VALUE));
        }
    }

    private static Connections readConnections(DataInputStream in, int version) throws IOException {
        long batch = in.readLong();
        int part = in.readUnsignedShort();
        int parts = in.readUnsignedShort();
        int count = in.readUnsignedShort();
        List<ClientConnection> connections = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            var address = (Inet4Address) InetAddress.getByAddress(in.readNBytes(IPV4_BYTES));
            connections.add(new ClientConnection(
                    new InetSocketAddress(address, in.readUnsignedShort()), in.readUnsignedShort()));
        }
        long stallMillis = version == FORMER_VERSION ? 0 : Integer.toUnsignedLong(in.readInt());
        return new Connections(batch, part, parts, connections, Duration.ofMillis(stallMillis));
    }
}
