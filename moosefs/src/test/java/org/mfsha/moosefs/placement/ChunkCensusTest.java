package org.mfsha.moosefs.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.wire.ChunkLocations;

/** A chunk is written as its pieces: the letter of a host, and the number of a part if four are needed. */
final class ChunkCensusTest implements ChunkLocations {
    private final SortedMap<Long, List<String>> files = new TreeMap<>();
    private Runnable afterEachBatch = () -> {};
    private long version;
    private long requests;

    @Override
    public Totals totals() {
        return new Totals(files.size(), version);
    }

    @Override
    public List<Inode> inodes(long first, int count) {
        requests += count;
        List<Inode> found = files.subMap(first, first + count).entrySet().stream()
                .map(file -> new Inode(file.getKey(), file.getValue().size()))
                .toList();
        afterEachBatch.run();
        return found;
    }

    @Override
    public List<List<Piece>> pieces(List<Position> positions) {
        assertThat(positions).hasSizeLessThanOrEqualTo(1_000);
        return positions.stream()
                .map(position -> files.get(position.inode()).get((int) position.index()))
                .map(chunk -> Stream.of(chunk.split(" ", -1))
                        .map(piece -> new Piece(
                                piece.substring(0, 1), piece.length() > 1 ? 4 : 1, piece.charAt(piece.length() - 1)))
                        .toList())
                .toList();
    }

    private ChunkCensus.Result census() throws IOException {
        var census = new ChunkCensus(address -> address);
        Optional<ChunkCensus.Result> result = Optional.empty();
        while (result.isEmpty()) {
            result = census.step(this);
        }
        return result.get();
    }

    @ParameterizedTest
    @CsvSource({
        "a b, 0",
        "a, 0",
        "a a, 1",
        "a a b, 0",
        "a a b c, 0",
        "a1 b2 c3 d4 e5, 0",
        "a1 a2 b3 c4 d5, 1",
        "a1 a2 b3 c3 d4 e5, 1",
        "a1 a2 b3 c4 d5 e, 0",
        "a1 a2 b3, 0"
    })
    void findsChunkThatDependsOnAHostWithSeveralPieces(String chunk, long exposed) throws Exception {
        files.put(2L, List.of(chunk));

        assertThat(census()).isEqualTo(new ChunkCensus.Result(exposed, exposed > 0 ? List.of("a") : List.of()));
        assertThat(requests).isLessThan(1_000);
    }

    @Test
    void visitsTheLastChunkOfALargeFileBehindAGap() throws Exception {
        files.put(2L, List.of());
        files.put(
                3_000_000L,
                Stream.concat(Stream.generate(() -> "a b").limit(2_000), Stream.of("b b"))
                        .toList());

        assertThat(census().hosts()).containsExactly("b");
    }

    @Test
    void endsAndMissesNoOldFileWhileOthersComeAndGo() throws Exception {
        files.put(900L, List.of());
        files.put(500_000L, List.of("a a"));
        afterEachBatch = () -> {
            if (files.remove(900L) != null) {
                files.put(5L, List.of());
                version += 2;
            }
        };

        assertThat(census().exposed()).isOne();
        assertThat(requests).isLessThan(2_000_000);
    }
}
