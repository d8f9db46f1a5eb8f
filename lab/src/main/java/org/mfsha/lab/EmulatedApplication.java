package org.mfsha.lab;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The activity on one {@link EmulatedMount}. The requests are those of MFSCommunication.h (3.0.117 and 4.59.2). Used
 * only by the thread of {@link EmulatedMounts}.
 */
final class EmulatedApplication {
    private static final int SETATTR = 410;
    private static final int WRITE_CHUNK = 434;
    private static final int WRITE_CHUNK_END = 436;
    private static final int CREATE = 482;
    private static final int FLOCK = 492;
    private static final byte TRY_EXCLUSIVE = 3;
    private static final byte SET_MODE = 2;
    private static final int ROOT_INODE = 1;
    private static final int FILES_PER_LOCK = 10;

    private final EmulatedMounts site;
    private final EmulatedMount mount;
    private final int number;
    private final List<Integer> inodes = new ArrayList<>();
    private final List<Long> lockedChunks = new ArrayList<>();

    EmulatedApplication(EmulatedMounts site, EmulatedMount mount, int number) {
        this.site = site;
        this.mount = mount;
        this.number = number;
    }

    /** Creates files until it has this many open, and locks every tenth. */
    void openFiles(int count, Runnable done) {
        if (inodes.size() >= count) {
            done.run();
            return;
        }
        byte[] name = ("emulated-" + number + "-" + inodes.size()).getBytes(StandardCharsets.US_ASCII);
        ByteBuffer request = EmulatedMount.payload()
                .putInt(ROOT_INODE)
                .put((byte) name.length)
                .put(name);
        request.putShort((short) 0644).putShort((short) 0); // mode, umask
        mount.call(CREATE, asRoot(request), reply -> {
            reply.get(); // flags
            inodes.add(reply.getInt());
            if (inodes.size() % FILES_PER_LOCK == 0) {
                ByteBuffer lock = EmulatedMount.payload().putInt(inodes.getLast());
                lock.putInt(1).putLong(1).put(TRY_EXCLUSIVE); // request ID, owner, command
                mount.call(FLOCK, lock, _ -> openFiles(count, done));
            } else {
                openFiles(count, done);
            }
        });
    }

    /** Changes the mode of the first file once a second. */
    void work() {
        ByteBuffer request =
                asRoot(EmulatedMount.payload().putInt(inodes.getFirst()).put((byte) 1)); // opened
        request.put(SET_MODE).putShort((short) 0600).put(new byte[4 * Integer.BYTES + 2]); // Nothing else changes.
        mount.call(SETATTR, request, _ -> site.after(Duration.ofSeconds(1), this::work));
    }

    /** Starts writes to its files until it holds this many chunk locks. */
    void startWrites(int count, Runnable done) {
        if (lockedChunks.size() >= count) {
            done.run();
            return;
        }
        ByteBuffer request = EmulatedMount.payload().putInt(inodes.get(lockedChunks.size()));
        mount.call(WRITE_CHUNK, request.putInt(0).put((byte) 0), reply -> {
            lockedChunks.add(reply.getLong(reply.position() + 1 + Long.BYTES)); // After the protocol and the length.
            startWrites(count, done);
        });
    }

    /** Ends all writes. */
    void endWrites(Runnable done) {
        if (lockedChunks.isEmpty()) {
            done.run();
            return;
        }
        ByteBuffer request = EmulatedMount.payload().putLong(lockedChunks.removeLast());
        request.putInt(inodes.get(lockedChunks.size())).putInt(0).putLong(1).put((byte) 0); // index, length, flags
        mount.call(WRITE_CHUNK_END, request, _ -> endWrites(done));
    }

    private static ByteBuffer asRoot(ByteBuffer request) {
        return request.putInt(0).putInt(1).putInt(0); // The user, the number of groups, and the group.
    }
}
