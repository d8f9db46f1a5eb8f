package org.mfsha.lab.replay;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;

/**
 * Plays untrusted clients: sessions that send {@link RawRequests}, that reconnect and register in unusual ways, and one
 * that never reads its socket. A failed connection is expected, and is opened again later. Not thread-safe.
 */
final class RequestFuzzer implements AutoCloseable {
    /** The directory that is exported read-only. */
    private static final String READ_ONLY_EXPORT = "/fuzz";

    /** The directory that is exported for writing. */
    static final String WRITABLE_EXPORT = "/fuzz/work";

    /** The lines of mfsexports.cfg. */
    static final List<String> EXPORTS = List.of(
            "* / rw,admin,maproot=0:0",
            "* " + READ_ONLY_EXPORT + " ro,maproot=0:0",
            "* " + WRITABLE_EXPORT + " rw,maproot=0:0",
            "* . rw");

    /** The number of requests that {@link #step} sends. */
    static final int BATCH = 10;

    /** Their replies exceed the kernel's buffers. */
    private static final int UNREAD_REQUESTS = 2_000;

    private final Random random;
    private final RawRequests requests;
    private final int foreignInode;
    private final List<RawSession> readers = new ArrayList<>();
    private final List<RawSession> writers = new ArrayList<>();
    private final RawSession trash;
    private final RawSession deaf;

    /**
     * @param version the version of mfsmaster, in the format of the protocol
     * @param foreignInode a file outside both exports. Only read-only sessions name it, because MooseFS lets every
     *     writable session change any file
     */
    RequestFuzzer(RawSession.Connector connector, int version, int foreignInode, long seed) {
        this.random = new Random(seed);
        this.requests = new RawRequests(random, MooseVersion.ofWire(version));
        this.foreignInode = foreignInode;
        for (int i = 0; i < 2; i++) {
            readers.add(new RawSession(connector, Optional.of(READ_ONLY_EXPORT), version));
            writers.add(new RawSession(connector, Optional.of(WRITABLE_EXPORT), version));
        }
        this.trash = new RawSession(connector, Optional.empty(), version);
        this.deaf = new RawSession(connector, Optional.of(READ_ONLY_EXPORT), version);
    }

    /**
     * Sends {@link #BATCH} requests from one session, and may then reconnect it. Blocks for some seconds at most.
     *
     * @param writing whether sessions with write access take part
     * @return whether mfsmaster has processed the requests
     */
    boolean step(boolean writing) throws IOException, InterruptedException {
        keepDeafSession();
        int choice = random.nextInt(writing ? 20 : 6);
        RawSession session = choice < 6 ? readers.get(choice % 2) : choice < 19 ? writers.get(choice % 2) : trash;
        try {
            session.connect();
            for (int i = 0; i < BATCH; i++) {
                session.send(session == trash ? requests.forTrash() : requests.forMount(choice < 6 ? foreignInode : 0));
            }
            session.replies().forEach(requests::onReply);
            if (choice >= 6 && session != trash && random.nextInt(5) == 0) {
                endWrites(session);
            }
            disturb(session);
            return true;
        } catch (IOException _) {
            session.close();
            return false;
        }
    }

    private void endWrites(RawSession writer) throws IOException {
        for (Packet end : requests.endsOfWrites()) {
            writer.send(end);
        }
        writer.replies().forEach(requests::onReply);
    }

    private void disturb(RawSession session) throws IOException, InterruptedException {
        switch (random.nextInt(60)) {
            case 0 -> session.close();
            case 1, 2 -> session.registerAs(requests.path());
            case 3 -> session.unmount(readers.contains(session) && random.nextBoolean());
            case 4 -> {
                try (RawSession twin = session.twin()) {
                    twin.connect();
                    for (int i = 0; i < BATCH; i++) {
                        twin.send(requests.forMount(0));
                    }
                    twin.replies().forEach(requests::onReply);
                }
            }
            default -> {}
        }
    }

    /**
     * Keeps a read-only session connected that has the foreign file open, has requested its first chunk, and does not
     * read the replies.
     */
    private void keepDeafSession() throws IOException, InterruptedException {
        try {
            if (!deaf.isConnected()) {
                deaf.connect();
                deaf.send(packet(RawRequests.OPEN_FILES, foreignInode));
                for (int i = 0; i < UNREAD_REQUESTS; i++) {
                    deaf.send(Packet.empty(Packet.CHUNKS_MATRIX));
                }
                for (int type : List.of(RawRequests.READ_CHUNK, RawRequests.WRITE_CHUNK)) {
                    // id:32 inode:32 index:32 flags:8
                    deaf.send(new Packet(
                            type,
                            ByteBuffer.allocate(13)
                                    .putInt(type)
                                    .putInt(foreignInode)
                                    .array()));
                }
            }
            deaf.send(Packet.empty(Packet.NOP));
        } catch (IOException _) {
            deaf.close();
        }
    }

    private static Packet packet(int type, int field) {
        return RawSession.packet(type, ByteBuffer.allocate(Integer.BYTES).putInt(field));
    }

    /**
     * Makes the writable sessions end their writes and unmount, so that a recovery need not wait for them.
     *
     * @return false if a connection has failed
     */
    boolean unmountWriters() throws IOException, InterruptedException {
        for (RawSession writer : writers) {
            writer.close(); // The connection may belong to a previous master.
            try {
                keepDeafSession();
                writer.connect();
                endWrites(writer);
                writer.unmount(true);
            } catch (IOException _) {
                return false;
            }
        }
        return true;
    }

    /** See {@link RawRequests#accepted}. */
    Map<String, Integer> accepted() {
        return requests.accepted();
    }

    @Override
    public void close() throws IOException {
        for (RawSession session :
                List.of(readers.get(0), readers.get(1), writers.get(0), writers.get(1), trash, deaf)) {
            session.close();
        }
    }
}
