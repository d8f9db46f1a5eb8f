package org.mfsha.agent.network.messages;

import static org.mfsha.node.status.RecordMapping.mappedAs;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.mfsha.agent.network.transport.DatagramTransport;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.node.status.RecordMapping;
import tools.jackson.core.JacksonException;
import tools.jackson.dataformat.cbor.CBORMapper;
import tools.jackson.dataformat.cbor.CBORWriteFeature;

/**
 * Encodes and decodes all messages between agents: datagrams, requests and replies. The encoding is CBOR (RFC 8949),
 * and follows from the records by the rules of {@link RecordMapping}. It has no names of components, because the
 * longest election message would otherwise not fit into a datagram. Thread-safe.
 *
 * <p>A datagram starts with the {@link #VERSION}, and a byte that is 1 if the rest is compressed (RFC 1950). Only a
 * message that would be too long is compressed.
 */
public final class PeerCodec {
    /** The protocol version. A new field or message does not change it. */
    static final int VERSION = 2;

    /** The space for a compressed membership that remains in a datagram beside the rest of the longest promise. */
    private static final int MAX_MEMBERSHIP_BYTES = 256;

    /** The space that the membership shares with the names of the leaders that are no longer members. */
    private static final int MAX_NAMES_BYTES = MAX_MEMBERSHIP_BYTES + 56;

    private static final int HEADER_BYTES = 2;
    private static final int PLAIN = 0;
    private static final int COMPRESSED = 1;

    /** Jackson's own mapping of addresses could resolve host names. */
    private static final CBORMapper MAPPER = RecordMapping.configure(
                    CBORMapper.builder(), RecordMapping.Layout.POSITIONAL)
            .enable(CBORWriteFeature.LENIENT_UTF_ENCODING) // Half of a surrogate pair would fail the sender.
            .addModule(mappedAs(Inet4Address.class, byte[].class, Inet4Address::getAddress, PeerCodec::ipv4))
            .addModule(mappedAs(InetSocketAddress.class, Endpoint.class, Endpoint::of, Endpoint::toAddress))
            .addModule(mappedAs(ChangelogEntry.class, Entry.class, Entry::of, Entry::toEntry))
            .build();

    private record Endpoint(Inet4Address address, int port) {
        static Endpoint of(InetSocketAddress endpoint) {
            return new Endpoint(ipv4(endpoint.getAddress().getAddress()), endpoint.getPort());
        }

        InetSocketAddress toAddress() {
            return new InetSocketAddress(address, port);
        }
    }

    private record Entry(long version, String text) {
        static Entry of(ChangelogEntry entry) {
            return new Entry(entry.version(), entry.text());
        }

        ChangelogEntry toEntry() {
            return new ChangelogEntry(version, text);
        }
    }

    /** Reports a datagram from an agent that cannot form a cluster with this one. */
    public static final class OtherVersionException extends IOException {
        OtherVersionException(int version) {
            super("the sender uses version " + version + " of the protocol between agents, and this agent version "
                    + VERSION);
        }
    }

    private PeerCodec() {}

    private static Inet4Address ipv4(byte[] bytes) {
        try {
            if (InetAddress.getByAddress(bytes) instanceof Inet4Address address) {
                return address;
            }
            throw new IllegalArgumentException("expected an IPv4 address, but got an IPv6 address");
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("expected an IPv4 address, but got " + bytes.length + " bytes", e);
        }
    }

    /** Encodes the body or the reply of a request. */
    public static <M> byte[] encode(Class<M> type, M message) {
        return MAPPER.writerFor(type).writeValueAsBytes(message);
    }

    /**
     * Decodes the body or the reply of a request.
     *
     * @throws IOException if the message is malformed, or a record rejects its content
     */
    public static <M> M decode(Class<M> type, byte[] bytes) throws IOException {
        try {
            M message = MAPPER.readValue(bytes, type);
            if (message == null) {
                throw new IOException("invalid message: it is empty");
            }
            return message;
        } catch (JacksonException e) {
            throw new IOException("invalid message: " + RecordMapping.describe(e), e);
        } catch (RuntimeException e) { // Jackson 3.2 throws other exceptions for some values of the wrong type.
            throw new IOException("invalid message: the data is malformed", e);
        }
    }

    /** Encodes the payload of a datagram. */
    public static byte[] encode(PeerMessage message) {
        byte[] plain = encode(PeerMessage.class, message);
        boolean fits = HEADER_BYTES + plain.length <= DatagramTransport.MAX_PAYLOAD_BYTES;
        var payload = new ByteArrayOutputStream(HEADER_BYTES + plain.length);
        payload.write(VERSION);
        payload.write(fits ? PLAIN : COMPRESSED);
        payload.writeBytes(fits ? plain : compress(plain));
        return payload.toByteArray();
    }

    /**
     * Decodes the payload of a datagram.
     *
     * @throws OtherVersionException if the sender uses another version of the protocol
     * @throws IOException if the message is malformed, or a record rejects its content
     */
    public static PeerMessage decode(byte[] payload) throws IOException {
        if (payload.length < HEADER_BYTES) {
            throw new IOException("invalid message: it has only " + payload.length + " bytes");
        }
        if (payload[0] != VERSION) {
            throw new OtherVersionException(Byte.toUnsignedInt(payload[0]));
        }
        byte[] content = Arrays.copyOfRange(payload, HEADER_BYTES, payload.length);
        return decode(PeerMessage.class, payload[1] == COMPRESSED ? decompress(content) : content);
    }

    /** Returns whether a membership is short enough for the election messages that contain it. */
    public static boolean fitsIntoDatagram(MemberSet members) {
        return compressedLength(members) <= MAX_MEMBERSHIP_BYTES;
    }

    /**
     * Returns whether a membership also fits beside the names of the removed nodes that a lineage lists as leaders.
     * Only a new member can add a name to the lineage, so the result stays valid until the next one is added.
     */
    public static boolean fitsIntoDatagram(MemberSet members, Lineage lineage) {
        String formerLeaders = lineage.records().stream()
                .map(EpochRecord::leader)
                .distinct()
                .filter(leader ->
                        members.members().stream().map(MemberSet.Member::id).noneMatch(leader::equals))
                .map(NodeId::name)
                .collect(Collectors.joining(" "));
        return compressedLength(members) + compress(formerLeaders.getBytes(StandardCharsets.UTF_8)).length
                <= MAX_NAMES_BYTES;
    }

    private static int compressedLength(MemberSet members) {
        return compress(encode(MemberSet.class, members)).length;
    }

    /** Builds the code for a type of message in advance. Its first use would otherwise take many milliseconds. */
    public static void prepare(Class<?> type) {
        MAPPER.readerFor(type);
        MAPPER.writerFor(type);
        if (type.isSealed()) {
            Arrays.stream(type.getPermittedSubclasses()).forEach(PeerCodec::prepare);
        }
    }

    private static byte[] compress(byte[] plain) {
        var compressed = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(compressed)) {
            out.write(plain);
        } catch (IOException e) {
            throw new UncheckedIOException("could not compress a message in memory", e);
        }
        return compressed.toByteArray();
    }

    /** The result is at most 1,032 times as long as the input (zlib, "Technical details"). */
    private static byte[] decompress(byte[] compressed) throws IOException {
        try (var in = new InflaterInputStream(new ByteArrayInputStream(compressed))) {
            return in.readAllBytes();
        }
    }
}
