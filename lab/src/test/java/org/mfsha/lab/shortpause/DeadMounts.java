package org.mfsha.lab.shortpause;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.mfsha.lab.Host;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;

/** Leaves sessions with open and locked files in a lab's mfsmaster, as mounts do that end without an unmount. */
final class DeadMounts {
    // The layouts are those of MFSCommunication.h, 3.0.117 and 4.59.2.
    private static final int REGISTER = 400;
    private static final int CREATE = 482;
    private static final int FLOCK = 492;
    private static final int TIME_SYNC = 705;
    private static final byte NEW_SESSION = 2;
    private static final byte TRY_EXCLUSIVE = 3;
    private static final int THREADS = 16;

    private DeadMounts() {}

    /**
     * Creates the files {@code PREFIX-MOUNT-FILE} in the root directory. Both numbers start at 0.
     *
     * @param isLocked selects the files that each mount locks
     */
    static void create(Host host, String prefix, int mounts, int files, IntPredicate isLocked) throws Exception {
        int version = host.moosefs().version().toWire();
        List<Callable<Boolean>> tasks = IntStream.range(0, mounts)
                .<Callable<Boolean>>mapToObj(mount ->
                        () -> host.namespace().call(() -> mount(version, prefix + "-" + mount, files, isLocked)))
                .toList();
        try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
            for (Future<Boolean> task : threads.invokeAll(tasks)) {
                assertThat(task.get()).as("all locks were granted").isTrue();
            }
        }
    }

    private static boolean mount(int version, String prefix, int files, IntPredicate isLocked) throws IOException {
        var address = new InetSocketAddress(Cluster.VIRTUAL_IP, 9421);
        try (PacketChannel master = PacketChannel.connect(address, Cluster.TIMEOUT, 4_096)) {
            ByteBuffer registration = ByteBuffer.allocate(128).put(ReservationClient.REGISTER_MAGIC.getBytes(US_ASCII));
            registration.put(NEW_SESSION).putInt(version);
            registration.putInt(5).put("/mnt\0".getBytes(US_ASCII)).putInt(2).put("/\0".getBytes(US_ASCII));
            call(master, REGISTER, registration);
            boolean granted = true;
            for (int file = 0; file < files; file++) {
                byte[] name = (prefix + "-" + file).getBytes(US_ASCII);
                ByteBuffer creation =
                        request().putInt(1).put((byte) name.length).put(name);
                creation.putShort((short) 0644)
                        .putShort((short) 0)
                        .putInt(0)
                        .putInt(1)
                        .putInt(0);
                int inode = call(master, CREATE, creation).getInt(5);
                if (isLocked.test(file)) {
                    ByteBuffer lock =
                            request().putInt(inode).putInt(1).putLong(1).put(TRY_EXCLUSIVE);
                    granted &= call(master, FLOCK, lock).get(4) == 0;
                }
            }
            return granted;
        }
    }

    private static ByteBuffer request() {
        return ByteBuffer.allocate(128).putInt(1);
    }

    private static ByteBuffer call(PacketChannel master, int type, ByteBuffer request) throws IOException {
        byte[] payload = new byte[request.flip().remaining()];
        request.get(payload);
        master.send(new Packet(type, payload));
        return ByteBuffer.wrap(
                master.expect(type + 1, TIME_SYNC, Cluster.TIMEOUT).payload());
    }
}
