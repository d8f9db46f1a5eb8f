package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.ChangelogEntry;

final class EntryRingTest {
    @ParameterizedTest
    @CsvSource({"3, 10, 3", "10000, 100, 4096", "2000, 1000, 524", "7, 200000, 2"})
    void returnsTheLastEntriesThatFit(int count, int length, int kept) {
        var ring = new EntryRing();
        List<ChangelogEntry> added = IntStream.rangeClosed(1, count)
                .mapToObj(version -> new ChangelogEntry(
                        version, Character.toString('a' + version % 150).repeat(length)))
                .toList();

        added.forEach(entry -> ring.add(entry, entry.version()));

        assertThat(ring.newestFirst(_ -> true)).isEqualTo(added.reversed().subList(0, kept));
        assertThat(ring.newestFirst(time -> time == count)).containsExactly(added.getLast());
    }
}
