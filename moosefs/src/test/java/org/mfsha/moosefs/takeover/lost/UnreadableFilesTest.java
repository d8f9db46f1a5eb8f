package org.mfsha.moosefs.takeover.lost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.TestMetadataFiles;

class UnreadableFilesTest {
    private static final int NOW = 1_800_000_000;
    private static final int DIRECTORY = 2;

    @TempDir
    private Path directory;

    private record Chunk(int id, int version, int lockedUntil) {}

    /** @param parent 0 for the trash */
    private record File(int inode, int parent, List<Integer> chunks) {}

    private MetadataFile checkpoint(List<Chunk> chunks, List<File> files) throws IOException {
        ByteBuffer chunkSection =
                ByteBuffer.allocate(8 + 17 * (chunks.size() + 1)).putLong(1 << 20);
        chunks.forEach(chunk -> chunkSection
                .putLong(chunk.id())
                .putInt(chunk.version())
                .putInt(chunk.lockedUntil())
                .put((byte) 0));
        ByteBuffer nodes = ByteBuffer.allocate(1 << 20).putInt(1 << 20).putInt(files.size());
        ByteBuffer edges = ByteBuffer.allocate(1 << 20).putLong(0);
        edge(edges, 1, DIRECTORY, "directory");
        for (File file : files) {
            nodes.put((byte) 1)
                    .putInt(file.inode())
                    .put(new byte[27])
                    .putLong(0)
                    .putInt(file.chunks().size());
            file.chunks().forEach(chunk -> nodes.putLong(chunk));
            edge(edges, file.parent(), file.inode(), "file" + file.inode());
        }
        edge(edges, 0, 0, "");
        return MetadataFile.open(TestMetadataFiles.write(
                Files.createTempFile(directory, "metadata", ""),
                1,
                7,
                Map.of(
                        "CHNK 1.1", chunkSection.array(),
                        "NODE 1.4", Arrays.copyOf(nodes.array(), nodes.position() + 1),
                        "EDGE 1.1", Arrays.copyOf(edges.array(), edges.position()))));
    }

    private static void edge(ByteBuffer edges, int parent, int inode, String name) {
        edges.putInt(parent)
                .putInt(inode)
                .putLong(0)
                .putShort((short) name.length())
                .put(name.getBytes(StandardCharsets.US_ASCII));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # version now, used now, locked now, in the trash then, result
            5, true,  false, false, readable
            4, true,  false, false, readable
            6, true,  false, false, rewritten
            6, true,  false, true,  readable
            5, false, false, false, deleted
            5, false, true,  false, readable
            6, false, true,  false, rewritten
             , false, false, false, deleted
             , false, false, true,  readable
            """)
    void judgesFileByTheStateOfItsChunk(Integer version, boolean used, boolean locked, boolean inTrash, String expected)
            throws IOException {
        MetadataFile earlier =
                checkpoint(List.of(new Chunk(9, 5, 0)), List.of(new File(3, inTrash ? 0 : 1, List.of(9))));
        MetadataFile current = checkpoint(
                version == null ? List.of() : List.of(new Chunk(9, version, locked ? NOW + 1 : NOW - 1)),
                used ? List.of(new File(4, 1, List.of(9))) : List.of());

        UnreadableFiles files = UnreadableFiles.between(earlier, current, NOW);

        assertThat(files.deleted().get(3)).isEqualTo(expected.equals("deleted"));
        assertThat(files.rewritten().get(3)).isEqualTo(expected.equals("rewritten"));
    }

    /** File N has the chunks N and N + 1. Every 7th chunk is gone, and every 5th has a new version. */
    @Test
    void findsAllFilesThatShareTheChunks() throws IOException {
        List<Integer> ids = IntStream.range(10, 5_000).boxed().toList();
        List<Integer> remaining = ids.stream().filter(id -> id % 7 != 0).toList();
        MetadataFile earlier = checkpoint(
                ids.stream().map(id -> new Chunk(id, 1, 0)).toList(),
                ids.stream()
                        .limit(ids.size() - 1)
                        .map(id -> new File(id, DIRECTORY, List.of(id, id + 1)))
                        .toList());
        MetadataFile current = checkpoint(
                remaining.stream()
                        .map(id -> new Chunk(id, id % 5 == 0 ? 2 : 1, 0))
                        .toList(),
                remaining.stream().map(id -> new File(id, 1, List.of(id))).toList());

        UnreadableFiles files = UnreadableFiles.between(earlier, current, NOW);

        for (int inode = 10; inode < 4_999; inode++) {
            boolean deleted = inode % 7 == 0 || inode % 7 == 6;
            assertThat(files.deleted().get(inode)).isEqualTo(deleted);
            assertThat(files.rewritten().get(inode)).isEqualTo(!deleted && (inode % 5 == 0 || inode % 5 == 4));
        }
        assertThat(PathResolver.paths(earlier, List.of(14L, 13L)))
                .containsExactly("/directory/file14", "/directory/file13");
    }

    @Test
    void failsForUnknownLayoutInsteadOfFindingNoFile() throws IOException {
        MetadataFile newer = MetadataFile.open(
                TestMetadataFiles.write(directory.resolve("newer"), 1, 7, Map.of("CHNK 9.9", new byte[9])));

        assertThatThrownBy(() -> UnreadableFiles.between(newer, newer, NOW)).hasMessageContaining("section CHNK");
    }
}
