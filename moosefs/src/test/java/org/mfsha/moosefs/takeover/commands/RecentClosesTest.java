package org.mfsha.moosefs.takeover.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that a close is never forgotten while it is recent. */
final class RecentClosesTest {
    @Test
    void anyFileMayHaveBeenClosedAtTheTimeOfADroppedOne() {
        var closes = new RecentCloses();
        closes.closed(1, 100);
        assertThat(closes.mayInclude(99_999, 100)).isFalse();

        LongStream.range(2, 2 + RecentCloses.CAPACITY).forEach(inode -> closes.closed(inode, 101));

        assertThat(closes.mayInclude(1, 100)).isTrue();
        assertThat(closes.mayInclude(1, 101)).isFalse();
        assertThat(closes.mayInclude(2, 101)).isTrue();
    }
}
