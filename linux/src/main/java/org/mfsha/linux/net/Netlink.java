package org.mfsha.linux.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeSocket;

/** Questions to the kernel's network stack (netlink(7)). */
final class Netlink implements AutoCloseable {
    static final int ROUTE = 0;
    static final int SOCK_DIAG = 4;
    static final int NETFILTER = 12;

    /** Length of a struct nlmsghdr. */
    static final int HEADER_BYTES = 16;

    static final short REQUEST = 1;

    /** NLM_F_REQUEST and NLM_F_DUMP. */
    static final short REQUEST_ALL = 0x301;

    private static final int AF_NETLINK = 16;
    private static final int SOCK_RAW = 3;
    private static final short ERROR = 2;
    private static final short DONE = 3;
    private static final int ALIGNMENT = 4;
    private static final int ATTRIBUTE_HEADER_BYTES = 4;
    private static final int TYPE_OFFSET = 4;
    private static final Duration DEADLINE = Duration.ofMillis(500);

    private final NativeSocket socket;

    private Netlink(NativeSocket socket) {
        this.socket = socket;
    }

    static Netlink open(int protocol) throws IOException {
        return new Netlink(NativeSocket.open(AF_NETLINK, SOCK_RAW, protocol));
    }

    /** Space for a request of a total length, with its struct nlmsghdr written. */
    static ByteBuffer request(int bytes, short type, short flags) {
        return ByteBuffer.allocate(bytes)
                .order(ByteOrder.nativeOrder())
                .putInt(bytes)
                .putShort(type)
                .putShort(flags)
                .putLong(0);
    }

    /** A message of its parts, with its struct nlmsghdr. */
    static byte[] message(short type, short flags, byte[]... parts) {
        int bytes =
                HEADER_BYTES + Stream.of(parts).mapToInt(part -> part.length).sum();
        ByteBuffer message = request(bytes, type, flags);
        Stream.of(parts).forEach(message::put);
        byte[] all = new byte[bytes];
        message.rewind().get(all);
        return all;
    }

    /** A struct nfgenmsg, which begins each message to and from netfilter. */
    static byte[] family(int family, int resource) {
        return new byte[] {(byte) family, 0, (byte) (resource >> Byte.SIZE), (byte) resource};
    }

    /** A struct nlattr with its content, filled up to a multiple of four bytes. */
    static byte[] attribute(int type, byte[]... content) {
        int bytes = ATTRIBUTE_HEADER_BYTES
                + Stream.of(content).mapToInt(part -> part.length).sum();
        ByteBuffer attribute = ByteBuffer.allocate((bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT)
                .order(ByteOrder.nativeOrder())
                .putShort((short) bytes)
                .putShort((short) type);
        Stream.of(content).forEach(attribute::put);
        return attribute.array();
    }

    /** An attribute that is a text. */
    static byte[] attribute(int type, String text) {
        return attribute(type, (text + '\0').getBytes(StandardCharsets.US_ASCII));
    }

    static byte[] bigEndian(int value) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
    }

    /** The answer to a question that has one, with its header. */
    ByteBuffer ask(ByteBuffer request) throws IOException {
        send(request);
        return receive();
    }

    /** Every answer to a question of {@link #REQUEST_ALL}, each with its header. */
    List<ByteBuffer> askForAll(ByteBuffer request) throws IOException {
        send(request);
        List<ByteBuffer> answers = new ArrayList<>();
        while (true) {
            ByteBuffer several = receive();
            for (int at = 0, length; at < several.limit(); at += (length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT) {
                length = several.getInt(at);
                ByteBuffer answer = several.slice(at, length).order(ByteOrder.nativeOrder());
                if (answer.getShort(TYPE_OFFSET) == DONE) {
                    return answers;
                }
                if (errno(answer) != 0) {
                    throw LinuxException.of("netlink", errno(answer));
                }
                answers.add(answer);
            }
        }
    }

    private void send(ByteBuffer request) throws IOException {
        byte[] kernel = ByteBuffer.allocate(12)
                .order(ByteOrder.nativeOrder())
                .putShort((short) AF_NETLINK)
                .array();
        byte[] question = new byte[request.capacity()];
        request.rewind().get(question);
        socket.send(question, kernel);
    }

    private ByteBuffer receive() throws IOException {
        byte[] answer = socket.receive(DEADLINE).orElseThrow(() -> new IOException("netlink: no answer"));
        return ByteBuffer.wrap(answer).order(ByteOrder.nativeOrder());
    }

    /** What the kernel says went wrong, as in errno(3); 0 when nothing did. */
    static int errno(ByteBuffer answer) {
        return answer.getShort(TYPE_OFFSET) == ERROR ? -answer.getInt(HEADER_BYTES) : 0;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
