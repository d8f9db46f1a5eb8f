package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * A chunkserver without data. It confirms each command of a real mfsmaster, and remembers the pieces that it then has.
 * It only acts in {@link #work}, so a test decides when chunks move. Not thread-safe.
 */
public final class EmulatedChunkserver implements AutoCloseable {
    private static final long SPACE = 1L << 40;
    private static final Packet IDLE = new Packet(103, new byte[] {0, 0, 0, 0, 1, 0});

    private final PacketChannel channel;
    private final Packet idle;
    private final Queue<Packet> commands = new ArrayDeque<>();
    private long replications;

    /** The highest byte is the number of the part, or 0 for a full copy. */
    private final Set<Long> pieces = new HashSet<>();

    /** Registers under an address that is only announced. */
    public EmulatedChunkserver(
            InetSocketAddress master, MooseVersion version, String address, int port, int labels, boolean full)
            throws IOException {
        channel = PacketChannel.connect(master, Duration.ofSeconds(30), 65_536);
        idle = version.major() > 3 ? IDLE : new Packet(IDLE.type(), Arrays.copyOf(IDLE.payload(), 5));
        long space = SPACE * (2 + port * 7 % 5); // Equal chunkservers would get the chunks in one fixed order.
        ByteBuffer begin = ByteBuffer.allocate(55).put((byte) 60).putInt(version.toWire());
        begin.put(Inet4Address.ofLiteral(address).getAddress()).putShort((short) port);
        begin.putShort((short) 600)
                .putShort((short) 0)
                .putLong(full ? space : 0)
                .putLong(space);
        channel.send(new Packet(100, begin.array()));
        channel.expect(104, Duration.ofSeconds(30));
        var labelled = new Packet(109, ByteBuffer.allocate(4).putInt(labels).array());
        channel.sendAll(List.of(labelled, new Packet(100, new byte[] {62}), idle));
    }

    /** Opens a connection for a client. */
    public static PacketChannel.Connection connect(InetSocketAddress master) throws IOException {
        return TcpConnection.openLocally(master, Duration.ofSeconds(30));
    }

    /** Receives the commands that have arrived, without executing them. */
    public void receive() throws IOException {
        while (channel.hasInput()) {
            for (var next = channel.receive(Duration.ZERO); next.isPresent(); next = channel.pollBuffered()) {
                commands.add(next.get());
                replications += isReplication(next.get()) ? 1 : 0;
            }
        }
    }

    private static boolean isReplication(Packet command) {
        return Set.of(150, 154, 156, 158).contains(command.type());
    }

    /** Returns the number of replications that have been received. */
    public long replications() {
        return replications;
    }

    /** Returns whether one of them has not been executed yet. */
    public boolean isReplicating() {
        return commands.stream().anyMatch(EmulatedChunkserver::isReplication);
    }

    /** Executes the commands that have arrived, and returns whether there were any. */
    public boolean work() throws IOException {
        receive();
        boolean hasWorked = false;
        while (!commands.isEmpty()) {
            hasWorked |= execute(commands.remove());
        }
        return hasWorked;
    }

    private boolean execute(Packet command) throws IOException {
        var in = ByteBuffer.wrap(command.payload());
        int echoed = 8;
        switch (command.type()) {
            case 110 -> pieces.add(in.getLong(0)); // create
            case 120 -> pieces.remove(in.getLong(0)); // delete
            case 140 -> {} // set the version
            case 150, 154, 156, 158 -> { // replicate, split, recover, join
                pieces.add(in.getLong(0));
                echoed = 12;
            }
            case 180 -> { // split the own copy into the parts of a mask
                long first = in.get(16) == 4 ? 0x10 : 0x20;
                for (int part = 0; part < 17; part++) {
                    if ((in.getInt(12) >> part & 1) != 0) {
                        pieces.add((first + part) << 56 | in.getLong(0));
                    }
                }
                echoed = 12;
            }
            default -> {
                channel.send(idle);
                return false;
            }
        }
        channel.send(
                new Packet(command.type() + 1, Arrays.copyOf(Arrays.copyOf(command.payload(), echoed), echoed + 1)));
        return true;
    }

    /** Returns the numbers of a chunk's parts on this chunkserver; 0 stands for a full copy. */
    public List<Integer> partsOf(long chunk) {
        return pieces.stream()
                .filter(piece -> (piece << 8) >>> 8 == chunk)
                .map(piece -> (int) (piece >>> 56))
                .toList();
    }

    /** Reports the loss of a chunk's full copy. */
    public void lose(long chunk) throws IOException {
        if (pieces.remove(chunk)) {
            channel.send(new Packet(105, ByteBuffer.allocate(8).putLong(chunk).array()));
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
