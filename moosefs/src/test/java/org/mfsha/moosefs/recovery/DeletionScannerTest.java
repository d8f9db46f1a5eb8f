package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeletionScannerTest {
    private static final long CONNECTION = 0xc0a8_01fe_8001L;
    private static final long PART = 0x2100_0000_0000_0007L;

    /** A deletion, an acknowledgement of odd length, a creation, and the deletion of an erasure-coded part. */
    private static ByteBuffer stream() {
        return ByteBuffer.allocate(69)
                .putLong(120L << 32 | 12)
                .putLong(5)
                .putInt(1)
                .putLong(104L << 32 | 1)
                .put((byte) 0)
                .putLong(110L << 32 | 12)
                .putLong(6)
                .putInt(1)
                .putLong(120L << 32 | 12)
                .putLong(PART)
                .putInt(0);
    }

    @Test
    void findsEachCommandOnceWhereverSegmentsEndAndDespiteRetransmissions() {
        ByteBuffer stream = stream();
        int start = Integer.MAX_VALUE - 30;
        for (int first = 1; first < stream.limit(); first++) {
            for (int second = first; second < stream.limit(); second++) {
                var scanner = new DeletionScanner();
                List<Deletion> found = new ArrayList<>(scanner.commands(CONNECTION, start, stream.slice(0, first)));
                found.addAll(scanner.commands(CONNECTION, start + first, stream.slice(first, second - first)));
                found.addAll(scanner.commands(CONNECTION, start, stream.slice(0, 1)));
                found.addAll(scanner.commands(CONNECTION + 1, start + second, stream.slice(20, 9)));
                found.addAll(scanner.commands(CONNECTION, start + second, stream.slice(second, 69 - second)));

                assertThat(found)
                        .as("segments end at %d and %d", first, second)
                        .containsExactly(new Deletion(CONNECTION, 5), new Deletion(CONNECTION, PART));
            }
        }
    }

    @Test
    void deletionIsFinishedOnlyIfTheCopyIsGone() {
        ByteBuffer replies = ByteBuffer.allocate(4 * 17);
        replies.putLong(121L << 32 | 9).putLong(1).put((byte) 0);
        replies.putLong(111L << 32 | 9).putLong(2).put((byte) 0);
        replies.putLong(121L << 32 | 9).putLong(3).put((byte) 16); // The chunk stayed locked.
        replies.putLong(121L << 32 | 9).putLong(4).put((byte) 13);

        assertThat(DeletionScanner.finished(CONNECTION, replies))
                .containsExactly(new Deletion(CONNECTION, 1), new Deletion(CONNECTION, 4));
        assertThat(new Deletion(CONNECTION, 1).address()).isEqualTo("192.168.1.254");
    }
}
