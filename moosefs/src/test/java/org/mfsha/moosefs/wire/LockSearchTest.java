package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class LockSearchTest {
    private final AtomicInteger lockRequests = new AtomicInteger();

    /** Runs a search to its end. The functions return the open files of a session, and the holders of a file. */
    private LockSearch search(List<Long> sessions, LongFunction<LongStream> files, LongFunction<LongStream> holders)
            throws IOException {
        try (var master = new FakeMaster((in, out) -> {
                    while (true) {
                        int type = in.readInt();
                        long number = (int) in.readLong(); // After the length.
                        boolean listsLocks = type == Packet.LIST_LOCKS;
                        lockRequests.addAndGet(listsLocks ? 1 : 0);
                        byte[] reply = listsLocks ? encode(holders.apply(number), 33) : encode(files.apply(number), 4);
                        out.write(ByteBuffer.allocate(8 + reply.length)
                                .putInt(type + 1)
                                .putInt(reply.length)
                                .put(reply)
                                .array());
                    }
                });
                MasterProbe probe = MasterProbe.connect(master.address(), Duration.ofSeconds(30))) {
            var search = new LockSearch(sessions);
            while (!search.isComplete()) {
                search.advance(probe);
            }
            return search;
        }
    }

    private static byte[] encode(LongStream numbers, int recordBytes) {
        long[] all = numbers.toArray();
        ByteBuffer out = ByteBuffer.allocate(all.length * recordBytes);
        for (int i = 0; i < all.length; i++) {
            out.putInt(i * recordBytes, (int) all[i]);
        }
        return out.array();
    }

    @Test
    void findsALockOnTheLastOfManyOpenFilesAndIgnoresThoseOfOtherSessions() throws IOException {
        LockSearch search = search(
                List.of(1L, 2L),
                session -> LongStream.rangeClosed(1, session == 1 ? 5_000 : 0),
                inode -> inode == 5_000 ? LongStream.of(3, 1) : inode == 7 ? LongStream.of(3) : LongStream.empty());

        assertThat(search.lockedFiles(1)).containsExactly(5_000L);
        assertThat(search.lockedFiles(2)).isEmpty();
        assertThat(search.examinedFiles()).isEqualTo(5_000);
    }

    @Test
    void requestsALockOnceIfThousandsOfSessionsShareIt() throws IOException {
        List<Long> sessions = LongStream.rangeClosed(1, 3_000).boxed().toList();

        LockSearch search = search(sessions, _ -> LongStream.of(7), _ -> LongStream.rangeClosed(1, 3_000));

        assertThat(sessions).allMatch(session -> search.lockedFiles(session).equals(List.of(7L)));
        assertThat(lockRequests).hasValue(1);
    }
}
